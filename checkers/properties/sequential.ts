import { formatValue, isArray, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { RETURNED } from '../models/calls.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, unexpectedResult } from './uncheckable-ops.ts';

export interface SequentialVerdict extends ObjectVerdict {
  /** Reads that found all rows, some but not all, or none. */
  readonly allCount: number;
  readonly someCount: number;
  readonly noneCount: number;
  /** Reads that found a row but missed one that was inserted earlier. */
  readonly badCount: number;
}

/**
 * Checks reads that return `[key rows]`, or just the rows if the op has a key. Rows are in lookup order, with nil for a
 * missing row. Takes linear time.
 */
export const sequential: Checker = objectChecker('sequential', check);

const headlines = { 'out-of-order': { name: 'Later write seen without the earlier one' } } as const;

export const sequentialInsertsProperty: Property = {
  name: 'sequential-inserts',
  summary: "Each client's inserts become visible in the order it made them.",
  fs: ['write', 'read'],
  checker: () => sequential,
  checkedFor: 'inserts out of order',
  headlines,
};

function check({ history, key, calls }: ObjectCalls): SequentialVerdict {
  expectCalls(calls, 'sequential', ['write', 'read']);
  const findings = new Findings<typeof headlines>();
  const counts = { all: 0, some: 0, none: 0 };
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'read' || calls.fate[call] !== RETURNED) continue;
    const returned = calls.output[call]!;
    const pairedRows = rowsIn(returned);
    const rows =
      pairedRows ?? (key !== null && isArray(returned) ? returned : unexpectedResult(calls, call, '[key rows]'));
    const readKey = pairedRows === undefined ? key : (returned as readonly Value[])[0]!;
    const foundCount = rows.filter((row) => row !== null).length;
    counts[foundCount === 0 ? 'none' : foundCount === rows.length ? 'all' : 'some']++;
    const first = rows.findIndex((row) => row !== null);
    const missing = first < 0 ? -1 : rows.indexOf(null, first);
    if (missing < 0) continue;
    const [startLine, endLine] = [calls.invocation[call]!, calls.completion[call]!];
    findings.add('out-of-order', () => ({
      lines: [startLine, endLine],
      sentence: `Process ${calls.process[call]} read key ${formatValue(readKey)} ${formatWhen(history, endLine)} and found ${formatValue(rows[first]!)} (row ${first + 1} of ${rows.length} in lookup order), but not row ${missing + 1}, which was inserted earlier.`,
    }));
  }
  const reads = counts.all + counts.some + counts.none;
  return {
    ...verdictFrom(findings.reason(['out-of-order']), { untested: reads === 0 ? 'nothing was read' : undefined }),
    allCount: counts.all,
    someCount: counts.some,
    noneCount: counts.none,
    badCount: findings.count('out-of-order'),
    findings: findings.reported,
  };
}

function rowsIn(value: Value): readonly Value[] | undefined {
  if (!isArray(value) || value.length !== 2) return undefined;
  return isArray(value[1]) ? value[1] : undefined;
}
