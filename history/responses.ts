/**
 * Normalizes raw database responses that clients recorded, such as "OK" for a write, false for a cas, or a read's value
 * in a `result` field.
 */
import { Gaps } from './gaps.ts';
import { failCode, type History, okCode } from './history.ts';
import { isArray, nameOf, type Value, valuesEqual } from './value.ts';

/** Ops whose value is an argument, which a successful completion repeats. */
export const updateOps: ReadonlySet<string> = new Set(['write', 'cas', 'enqueue', 'add', 'push', 'put', 'append']);

/** Field names under which clients record a response. */
export const resultNames = [
  'result',
  'output',
  'response',
  'return',
  'returned',
  'ret',
  'res',
  'reply',
  'answer',
  'read',
];

/** Responses that only acknowledge success, in lower case. */
const acknowledgements = new Set([
  'ok',
  'true',
  'success',
  'succeeded',
  'done',
  'stored',
  'created',
  'updated',
  'ack',
  'acked',
]);

const isAcknowledgement = (value: Value): boolean =>
  value === true || acknowledgements.has(nameOf(value)?.toLowerCase() ?? '');

/** Fields that contradict the type `ok` if they are false. */
const statusNames = ['ok', 'success', 'succeeded', 'swapped', 'applied', 'committed'];

/** The error of a rejected cas. See `observeFailedCas`. */
const refusedCas = 'precondition-failed';

/**
 * Normalizes completions in linear time. Copies missing keys from the invocations, moves results into `value`, drops
 * plain acknowledgements, and turns a cas that returned false into a failure. Any other response to a write is a gap.
 */
export function withNormalizedResponses(history: History): History {
  if (history.packed !== undefined) return history;
  const edits = new Edits(history);
  const gaps = new Gaps();
  const hasExtras = history.hasExtras;
  for (const invocation of history.clientInvocations()) {
    const completion = history.completionOf(invocation);
    if (completion < 0) continue;
    const hasSameKey = history.keyIds[completion] === history.keyIds[invocation];
    if (!hasExtras && hasSameKey && (history.isNil(completion) || history.hasSameValue(invocation, completion)))
      continue;
    if (history.keyIds[completion] === -1 && history.keyIds[invocation]! >= 0) {
      edits.setKey(completion, history.keyIds[invocation]!);
    }
    if (history.types[completion] !== okCode) continue;
    const argument = history.value(invocation);
    const value = history.value(completion);
    const result = hasExtras ? resultOf(history, completion) : undefined;
    const f = history.f(invocation);
    const status = hasExtras ? statusNames.find((name) => history.extra(completion)?.[name] === false) : undefined;
    if (status !== undefined) gaps.add('both', `an op of type ok has "${status}": false`, history.line(completion));
    if (updateOps.has(f)) {
      if (result !== undefined && !confirms(f, result, argument)) {
        // A false, a 0, or a word may report a failure. Anything else, such as a version, is an observation.
        const mayBeFailure = f !== 'add' && (!result || nameOf(result) !== undefined);
        gaps.add(
          mayBeFailure ? 'both' : 'valid',
          `the results of ${f} ops are not supported`,
          history.line(completion),
        );
      }
      const response = result === undefined ? value : result;
      if (f === 'cas' && response === false) edits.failCas(completion);
      else if (value !== null && value !== argument && isAcknowledgement(value) && !valuesEqual(value, argument)) {
        // The set models interpret the boolean result of an add.
        if (f !== 'add' || typeof value !== 'boolean') edits.setValue(completion, null);
      }
    } else if (result !== undefined && (value === null || valuesEqual(value, argument))) {
      edits.setValue(completion, withResultInTuple(argument, result));
    }
  }
  return edits.apply().withGaps(gaps.list);
}

/** Whether the result of a write says only whether it was done. A 1 is the count of changed rows. */
const confirms = (f: string, result: Value, argument: Value): boolean =>
  result === null ||
  result === '' ||
  isAcknowledgement(result) ||
  (f === 'cas' && result === false) ||
  (f !== 'add' && result === 1) ||
  valuesEqual(result, argument);

function resultOf(history: History, line: number): Value | undefined {
  const extra = history.extra(line);
  if (extra === undefined) return undefined;
  const name = resultNames.find((each) => Object.hasOwn(extra, each));
  return name === undefined ? undefined : extra[name];
}

/** If the invocation is `[key nil]`, as with Jepsen's independent keys, puts the result in place of the nil. */
const withResultInTuple = (argument: Value, result: Value): Value =>
  isArray(argument) && argument.length === 2 && argument[1] === null && !isArray(result)
    ? [argument[0]!, result]
    : result;

/** Collects changes to individual lines. If there are none, `apply` returns the original history. */
class Edits {
  readonly #history: History;
  #keyIds: Int32Array | undefined;
  #types: Uint8Array | undefined;
  readonly #values = new Map<number, Value>();
  readonly #errors = new Map<number, Value>();

  constructor(history: History) {
    this.#history = history;
  }

  setKey(line: number, id: number): void {
    this.#keyIds ??= this.#history.keyIds.slice();
    this.#keyIds[line] = id;
  }

  setValue(line: number, value: Value): void {
    this.#values.set(line, value);
  }

  failCas(line: number): void {
    this.#types ??= this.#history.types.slice();
    this.#types[line] = failCode;
    this.#values.set(line, null);
    this.#errors.set(line, refusedCas);
  }

  apply(): History {
    const columns = {
      ...(this.#keyIds === undefined ? {} : { keyIds: this.#keyIds }),
      ...(this.#types === undefined ? {} : { types: this.#types }),
    };
    const history =
      this.#keyIds === undefined && this.#types === undefined ? this.#history : this.#history.revised(columns);
    return this.#values.size === 0 ? history : history.withValues(this.#values, this.#errors);
  }
}
