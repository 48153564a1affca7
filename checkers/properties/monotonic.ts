/**
 * Checks that row numbers increase in timestamp order (the `monotonic` workload of Jepsen's CockroachDB tests). Each
 * `add` inserts a row with a new maximum number and its transaction's timestamp. A final `read` returns all rows
 * ordered by timestamp. Excessive clock skew can make this order differ from the transaction order.
 *
 * With several tables, a serializable database may reorder the rows of different clients, but not those of one client.
 */
import { type History, okCode } from '../../history/history.ts';
import { fsOf, isWithin } from '../../history/invoked-fs.ts';
import { entriesOf, exactInteger, fieldOf, formatValue, isArray, type Json, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Calls, CRASHED, RETURNED } from '../models/calls.ts';
import { listedElements } from './elements.ts';
import { Findings } from './findings.ts';
import { counterHeadlines, growingCounters } from './growing-counters.ts';
import type { FindingKind } from './headlines.ts';
import { integerOf } from './numbers.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, Untested, unexpectedResult } from './uncheckable-ops.ts';

/** Lists are truncated to 100 entries. */
export interface MonotonicVerdict extends ObjectVerdict {
  readonly rowCount: number;
  /** Numbers that were acknowledged before the read began but are missing from it. */
  readonly lostCount: number;
  readonly lost: readonly Json[];
  /** Numbers that appear in more than one row. */
  readonly duplicateCount: number;
  readonly duplicates: readonly Json[];
  /** Numbers that were read although their add failed. */
  readonly revivedCount: number;
  readonly revived: readonly Json[];
  /** Numbers that were read although their add crashed. */
  readonly recoveredCount: number;
  readonly recovered: readonly Json[];
  /** Rows with a lower timestamp than the previous row. */
  readonly orderByErrorCount: number;
  /** Rows whose number does not exceed that of the previous row. */
  readonly reorderCount: number;
  /** Reorderings among the rows of one client, node, or table. 0 if the rows lack that field. */
  readonly reorderPerClientCount: number;
  readonly reorderPerNodeCount: number;
  readonly reorderPerTableCount: number;
}

/**
 * Checks the final read in linear time. A row is an integer or a map with `val` and optionally `sts` (timestamp),
 * `proc` (client), `node`, and `tb` (table). An add returns its row. The verdict is unknown without a read.
 */
export const monotonic = (): Checker => objectChecker('monotonic', check);

/** Jepsen has two tests named monotonic. The ops determine which one applies. */
const rowsOrCounters: Checker = {
  name: 'monotonic',
  check: (history) => (fsOf(history).includes('inc') ? growingCounters : monotonic()).check(history),
};

const headlines = {
  // The read may have gone to a node that has not received the write yet.
  lost: { name: 'Acknowledged write missing from the last read', at: 'missing' },
  duplicate: { name: 'Two rows with the same number' },
  'order-by': { name: 'Order by' },
  'reordered-per-client': { name: 'Reordered per client' },
  'reordered-per-node': { name: 'Reordered per node' },
  'reordered-per-table': { name: 'Reordered per table' },
  ...counterHeadlines,
} as const;

export const monotonicProperty: Property = {
  name: 'monotonic',
  summary: 'Row values increase in timestamp order, or per-key counters never decrease.',
  fs: ['add', 'read', 'inc'],
  recognizes: (fs, history) => isWithin(fs, ['inc', 'read']) && returnsMaps(history),
  checker: () => rowsOrCounters,
  checkedFor: 'rows out of order',
  headlines,
};

/** Whether some op returned a map. */
const returnsMaps = (history: History): boolean =>
  history.clientInvocations().some((line) => {
    const completion = history.completionOf(line);
    return (
      completion >= 0 && history.types[completion] === okCode && entriesOf(history.value(completion)) !== undefined
    );
  });

const NONE = -1;

interface Row {
  readonly number: bigint;
  readonly timestamp: bigint | undefined;
  readonly from: Readonly<Record<Origin, Value | undefined>>;
}

type Origin = 'client' | 'node' | 'table';

function check({ history, calls, key, failed }: ObjectCalls): MonotonicVerdict {
  expectCalls(calls, 'monotonic', ['add', 'read']);
  const read = finalRead(calls);
  const [startLine, endLine] = [calls.invocation[read]!, calls.completion[read]!];
  const rows = rowsIn(calls.output[read]!) ?? unexpectedResult(calls, read, 'a list of rows');
  const findings = new Findings<typeof headlines>();
  const readNumbers = new Set<bigint>();
  const duplicates = new Set<bigint>();
  for (const { number } of rows) {
    if (readNumbers.has(number)) {
      if (!duplicates.has(number)) {
        findings.add('duplicate', () => ({
          lines: [startLine, endLine],
          sentence: `The final read ${formatWhen(history, endLine)} returned more than one row with the number ${number}.`,
        }));
      }
      duplicates.add(number);
    }
    readNumbers.add(number);
  }

  const lost: bigint[] = [];
  const recovered = new Set<bigint>();
  const acknowledged = new Set<bigint>();
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'add') continue;
    if (calls.fate[call] === CRASHED) {
      const number = numberIn(calls.input[call]!);
      if (number !== undefined && readNumbers.has(number)) recovered.add(number);
      continue;
    }
    const number = numberIn(calls.output[call]!) ?? unexpectedResult(calls, call, 'the row that was added');
    acknowledged.add(number);
    if (readNumbers.has(number) || calls.completion[call]! > startLine) continue;
    lost.push(number);
    findings.add('lost', () => ({
      lines: [calls.invocation[call]!, calls.completion[call]!, startLine, endLine],
      sentence: `Process ${calls.process[call]} added ${number} ${formatWhen(history, calls.completion[call]!)}, but the final read, which began ${formatWhen(history, startLine)}, does not have it.`,
    }));
  }
  for (const number of acknowledged) recovered.delete(number);

  const revived: bigint[] = [];
  for (const number of readNumbers) {
    if (acknowledged.has(number) || recovered.has(number)) continue;
    const line = failed.find('add', key, exactInteger(number));
    if (line === undefined) continue;
    revived.push(number);
    findings.add('revived', () => ({
      lines: [line, history.completionOf(line), startLine, endLine],
      sentence: `The final read ${formatWhen(history, endLine)} returned ${number}, but its add failed ${formatWhen(history, history.completionOf(line))}.`,
    }));
  }

  const reportOrder = (kind: FindingKind<typeof headlines>, [one, next]: readonly [Row, Row], suffix: string): void =>
    findings.add(kind, () => ({
      lines: [startLine, endLine],
      sentence: `The final read ${formatWhen(history, endLine)} returned ${describe(next)} after ${describe(one)}${suffix}.`,
    }));
  for (const pair of neighbours(rows, undefined)) {
    const [one, next] = pair;
    if (one.timestamp !== undefined && next.timestamp !== undefined && one.timestamp > next.timestamp) {
      reportOrder('order-by', pair, ', although rows should be ordered by timestamp');
    }
    if (one.number >= next.number) reportOrder('reordered', pair, '');
  }
  for (const origin of ['client', 'node', 'table'] as const) {
    for (const pair of neighbours(rows, origin)) {
      const [one, next] = pair;
      if (one.number < next.number) continue;
      reportOrder(`reordered-per-${origin}`, pair, `, both from ${origin} ${formatValue(next.from[origin]!)}`);
    }
  }
  const violationKinds = ['lost', 'duplicate', 'revived', 'order-by', 'reordered'];
  const list = (numbers: Iterable<bigint>): readonly Json[] => listedElements([...numbers].map(exactInteger));
  return {
    ...verdictFrom(findings.reason(violationKinds)),
    rowCount: rows.length,
    lostCount: lost.length,
    lost: list(lost),
    duplicateCount: duplicates.size,
    duplicates: list(duplicates),
    revivedCount: revived.length,
    revived: list(revived),
    recoveredCount: recovered.size,
    recovered: list(recovered),
    orderByErrorCount: findings.count('order-by'),
    reorderCount: findings.count('reordered'),
    reorderPerClientCount: findings.count('reordered-per-client'),
    reorderPerNodeCount: findings.count('reordered-per-node'),
    reorderPerTableCount: findings.count('reordered-per-table'),
    findings: findings.reported,
  };
}

function finalRead({ length, f, fate, completion, output }: Calls): number {
  let last = NONE;
  for (let call = 0; call < length; call++) {
    if (f[call] !== 'read' || fate[call] !== RETURNED || output[call] === null) continue;
    if (last === NONE || completion[call]! > completion[last]!) last = call;
  }
  if (last === NONE) throw new Untested('the rows were never read');
  return last;
}

/** Yields consecutive rows with the same `origin`, or all consecutive rows if it is undefined. */
function* neighbours(rows: readonly Row[], origin: Origin | undefined): Iterable<readonly [Row, Row]> {
  const last = new Map<unknown, Row>();
  for (const row of rows) {
    const group = origin === undefined ? 'anywhere' : row.from[origin];
    if (group === undefined) continue;
    const groupKey = typeof group === 'object' ? formatValue(group, Number.POSITIVE_INFINITY) : group;
    const before = last.get(groupKey);
    if (before !== undefined) yield [before, row];
    last.set(groupKey, row);
  }
}

function rowsIn(value: Value): readonly Row[] | undefined {
  if (value === null) return [];
  if (!isArray(value)) return undefined;
  const rows: Row[] = [];
  for (const each of value) {
    const number = numberIn(each);
    if (number === undefined) return undefined;
    const firstField = (...names: readonly string[]): Value | undefined =>
      names.map((name) => fieldOf(each, name)).find((found) => found !== undefined && found !== null);
    const from = { client: firstField('proc', 'process'), node: firstField('node'), table: firstField('tb', 'table') };
    rows.push({ number, timestamp: integerOf(firstField('sts', 'timestamp') ?? null), from });
  }
  return rows;
}

const numberIn = (row: Value): bigint | undefined => integerOf(fieldOf(row, 'val') ?? row);

const describe = ({ number, timestamp }: Row): string =>
  timestamp === undefined ? String(number) : `${number} (timestamp ${timestamp})`;
