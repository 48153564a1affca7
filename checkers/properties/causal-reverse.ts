import { elementsIn, formatValue, type Json, toJson, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { RETURNED } from '../models/calls.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { originOf } from './elements.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, unexpectedResult } from './uncheckable-ops.ts';

export interface CausalReverseVerdict extends ObjectVerdict {
  readonly readCount: number;
  readonly errorCount: number;
  /** The first 10 reads that missed earlier writes. */
  readonly errors: readonly MissingWrites[];
  /** The number of values that were read although they were never written or their writes failed. */
  readonly unexpectedCount: number;
}

export interface MissingWrites {
  /** The read's completion line. */
  readonly read: number;
  /** The number of values that had to be visible, given those that the read returned. */
  readonly expectedCount: number;
  readonly missingCount: number;
  /** The first 100 missing values. */
  readonly missing: readonly Json[];
}

/** Checks `write` ops of one value and `read` ops that return a list or set of all values. Takes linear time. */
export const causalReverse: Checker = objectChecker('causal-reverse', check);

const headlines = { 'causal-reverse': { name: 'Later write seen without the earlier one' } } as const;

export const causalReverseProperty: Property = {
  name: 'causal-reverse',
  summary: 'A read that sees a write also sees every write acknowledged before that write began.',
  fs: ['write', 'read'],
  checker: () => causalReverse,
  checkedFor: 'writes seen without earlier ones',
  headlines,
};

const errorsMax = 10;
const missingMax = 100;

interface Write {
  readonly call: number;
  readonly value: Value;
  /** The number of writes that were acknowledged before this one began. */
  readonly priorAckCount: number;
  /** The zero-based position in acknowledgement order, or Infinity if unacknowledged. */
  rank: number;
}

function check(object: ObjectCalls): CausalReverseVerdict {
  const { history, calls } = object;
  expectCalls(calls, 'causal-reverse', ['write', 'read']);
  const numbers = new ValueNumbers();
  const writes: Write[] = [];
  const acknowledged: Write[] = [];
  const reads: number[] = [];
  for (const event of calls.events) {
    const call = event >>> 1;
    const isReturn = (event & 1) === 1;
    if (calls.f[call] === 'read') {
      if (isReturn) reads.push(call);
      continue;
    }
    const value = calls.input[call]!;
    const number = numbers.of(value);
    if (number === writes.length) {
      writes.push({ call, value, priorAckCount: acknowledged.length, rank: Number.POSITIVE_INFINITY });
    }
    const write = writes[number]!;
    if (!isReturn || calls.fate[call] !== RETURNED || write.rank < Number.POSITIVE_INFINITY) continue;
    write.rank = acknowledged.push(write) - 1;
  }

  const findings = new Findings<typeof headlines>();
  const errors: MissingWrites[] = [];
  let errorCount = 0;
  for (const call of reads) {
    const [startLine, endLine] = [calls.invocation[call]!, calls.completion[call]!];
    const values = elementsIn(calls.output[call]!) ?? unexpectedResult(calls, call, 'a list of all values written');
    const visible = new Set<Write>();
    let latest: Write | undefined;
    for (const value of values) {
      const write = writes[numbers.of(value)];
      if (write === undefined || calls.invocation[write.call]! > endLine) {
        findings.add('unexpected', () => {
          const origin = originOf(object, 'write', value);
          const writeLine = write === undefined ? -1 : calls.invocation[write.call]!;
          const cause =
            write === undefined ? origin.clause : `its write began later, ${formatWhen(history, writeLine)}`;
          return {
            lines: [startLine, endLine, writeLine, ...origin.lines],
            sentence: `Process ${calls.process[call]} read ${formatValue(value)} ${formatWhen(history, endLine)}, but ${cause}.`,
          };
        });
        continue;
      }
      visible.add(write);
      if (latest === undefined || write.priorAckCount > latest.priorAckCount) latest = write;
    }
    if (latest === undefined) continue;
    const expectedCount = latest.priorAckCount;
    let visibleCount = 0;
    for (const { rank } of visible) if (rank < expectedCount) visibleCount++;
    if (visibleCount === expectedCount) continue;
    errorCount++;
    if (errors.length >= errorsMax) continue;
    const missing = acknowledged.slice(0, expectedCount).filter((write) => !visible.has(write));
    errors.push({
      read: endLine,
      expectedCount,
      missingCount: missing.length,
      missing: missing.slice(0, missingMax).map(({ value }) => toJson(value)),
    });
    const [earlier, later] = [missing[0]!, latest];
    findings.add('causal-reverse', () => ({
      lines: [
        ...[earlier.call, later.call].flatMap((write) => [calls.invocation[write]!, calls.completion[write]!]),
        startLine,
        endLine,
      ],
      sentence: `Process ${calls.process[call]} read ${formatValue(later.value)} ${formatWhen(history, endLine)} but not ${formatValue(earlier.value)}, whose write was acknowledged ${formatWhen(history, calls.completion[earlier.call]!)}, before the write of ${formatValue(later.value)} began ${formatWhen(history, calls.invocation[later.call]!)}.`,
    }));
  }
  return {
    ...verdictFrom(findings.reason(['causal-reverse', 'unexpected']), {
      untested: reads.length === 0 ? 'nothing was read' : undefined,
    }),
    readCount: reads.length,
    errorCount,
    errors,
    unexpectedCount: findings.count('unexpected'),
    findings: findings.reported,
  };
}
