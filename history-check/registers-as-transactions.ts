/** Converts single register ops to transactions, so that the transactional checker can check them. */
import { ModelMismatch } from '../checkers/models/model.ts';
import { type History, okCode } from '../history/history.ts';
import { formatValue, isArray, type Value } from '../history/value.ts';

/** The name of the only register in a history without keys. */
const onlyKey = 'register';

/**
 * Turns each read, write, and cas into a transaction with the same history indexes. Linear.
 *
 * @throws ModelMismatch for any other op
 */
export function registersAsTransactions(history: History, nilReadIsUnknown: boolean): History {
  const values = new Map<number, Value>();
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    const key = history.key(line) ?? onlyKey;
    const [f, input] = [history.f(line), history.value(line)];
    const output = history.types[completion] === okCode ? history.value(completion) : null;
    let microOps: readonly Value[];
    if (f === 'write') microOps = [['w', key, input]];
    else if (f === 'read') microOps = output === null && nilReadIsUnknown ? [] : [['r', key, output]];
    else if (f === 'cas' && isArray(input) && input.length === 2) {
      microOps = [
        ['r', key, input[0]!],
        ['w', key, input[1]!],
      ];
    } else
      throw new ModelMismatch(
        line,
        `the op is ${f} with the value ${formatValue(input)}; expected read, write, or cas with a pair of values`,
      );
    values.set(line, microOps);
    if (completion >= 0) values.set(completion, microOps);
  }
  return history
    .withValues(values)
    .renamed(new Map(['read', 'write', 'cas'].map((f) => [f, 'txn'])))
    .revised({ keyIds: new Int32Array(history.length).fill(-1), keys: [] });
}
