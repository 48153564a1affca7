import { formatValue, isArray, type Json, nameOf, toJson, type Value, valuesEqual } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { addTo } from '../group-by.ts';
import { RETURNED } from '../models/calls.ts';
import type { MicroOp } from '../models/multi-register.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, UncheckableOp, unexpectedInput, unexpectedResult } from './uncheckable-ops.ts';

export interface LongForkVerdict extends ObjectVerdict {
  readonly readCount: number;
  /** The numbers of reads that saw no write and that saw every write of their group. Neither can be part of a fork. */
  readonly earlyReadCount: number;
  readonly lateReadCount: number;
  /** The first 10 pairs of incomparable reads, identified by their completion lines. */
  readonly forks: readonly Fork[];
  /** The number of values that were read although they were never written or their writes failed. */
  readonly unexpectedCount: number;
}

export interface Fork {
  readonly reads: readonly [number, number];
  /** A key that only the first read saw, and one that only the second saw. */
  readonly keys: readonly [Json, Json];
}

/**
 * Checks transactions that are lists of `[r key value]` or a single `[w key value]`. The verdict is unknown if a key is
 * written twice. Takes O(n log n) time.
 */
export const longFork: Checker = objectChecker('long-fork', check);

const headlines = { 'long-fork': { name: 'Long fork', at: 'all' } } as const;

export const longForkProperty: Property = {
  name: 'long-fork',
  summary: 'All reads agree on the order of any two writes. Parallel snapshot isolation can violate this.',
  fs: ['txn', 'read', 'write'],
  checker: () => longFork,
  timeless: true,
  checkedFor: 'forks',
  headlines,
};

const forksMax = 10;

interface Write {
  readonly call: number;
  readonly value: Value;
}

interface Read {
  readonly call: number;
  /** The numbers of the keys that were not nil. */
  readonly visibleKeys: ReadonlySet<number>;
}

function check(object: ObjectCalls): LongForkVerdict {
  const { history, calls } = object;
  expectCalls(calls, 'long-fork', ['txn', 'read', 'write']);
  const keys = new ValueNumbers();
  const keyOf: Value[] = [];
  const numberOf = (key: Value): number => {
    const number = keys.of(key);
    if (number === keyOf.length) keyOf.push(key);
    return number;
  };
  const writes = new Map<number, Write>();
  const readers: number[] = [];
  for (let call = 0; call < calls.length; call++) {
    const txn = microOps(calls.input[call]!) ?? unexpectedInput(calls, call, 'a list of micro-ops');
    if (txn.every(({ isRead }) => isRead)) {
      if (calls.fate[call] === RETURNED) readers.push(call);
      continue;
    }
    const [write] = txn;
    if (txn.length !== 1 || write === undefined) unexpectedInput(calls, call, 'reads, or a single write');
    const earlier = writes.get(numberOf(write.key));
    if (earlier !== undefined) {
      const opsText = `the ops on lines ${history.line(calls.invocation[earlier.call]!)} and ${history.line(calls.invocation[call]!)}`;
      throw new UncheckableOp(`${opsText} write key ${formatValue(write.key)}; expected each key to be written once`);
    }
    writes.set(numberOf(write.key), { call, value: write.value });
  }

  const findings = new Findings<typeof headlines>();
  const groups = new Map<string, Read[]>();
  let earlyReadCount = 0;
  let lateReadCount = 0;
  for (const call of readers) {
    const txn = microOps(calls.output[call]!) ?? unexpectedResult(calls, call, 'a list of micro-ops');
    const values = new Map(txn.map(({ key, value }) => [numberOf(key), value]));
    const visibleKeys = new Set<number>();
    for (const [key, value] of values) {
      if (value === null) continue;
      visibleKeys.add(key);
      const write = writes.get(key);
      const hasWriteBegun = write !== undefined && calls.invocation[write.call]! < calls.completion[call]!;
      if (hasWriteBegun && valuesEqual(write.value, value)) continue;
      findings.add('unexpected', () => unexpectedRead(object, call, keyOf[key]!, value, write));
    }
    if (visibleKeys.size === 0) earlyReadCount++;
    if (visibleKeys.size === values.size) lateReadCount++;
    addTo(groups, [...values.keys()].sort((a, b) => a - b).join(' '), { call, visibleKeys });
  }

  const forks: Fork[] = [];
  for (const reads of groups.values()) {
    reads.sort((a, b) => a.visibleKeys.size - b.visibleKeys.size);
    for (let i = 1; i < reads.length; i++) {
      const [smaller, larger] = [reads[i - 1]!, reads[i]!];
      const onlyInSmaller = firstMissing(smaller.visibleKeys, larger.visibleKeys);
      if (onlyInSmaller === undefined) continue;
      const onlyInLarger = firstMissing(larger.visibleKeys, smaller.visibleKeys)!;
      const [one, other] = [keyOf[onlyInSmaller]!, keyOf[onlyInLarger]!];
      const endLine = [calls.completion[smaller.call]!, calls.completion[larger.call]!] as const;
      if (forks.length < forksMax) forks.push({ reads: endLine, keys: [toJson(one), toJson(other)] });
      findings.add('long-fork', () => ({
        lines: [...[smaller.call, larger.call].map((call) => calls.invocation[call]!), ...endLine],
        sentence: `Process ${calls.process[smaller.call]} saw ${formatValue(one)} written but not ${formatValue(other)} ${formatWhen(history, endLine[0])}, and process ${calls.process[larger.call]} saw ${formatValue(other)} written but not ${formatValue(one)} ${formatWhen(history, endLine[1])}.`,
      }));
    }
  }
  const untested = readers.length === 0 ? 'no keys were read' : undefined;
  return {
    ...verdictFrom(findings.reason(['long-fork', 'unexpected']), { untested }),
    readCount: readers.length,
    earlyReadCount,
    lateReadCount,
    forks,
    unexpectedCount: findings.count('unexpected'),
    findings: findings.reported,
  };
}

/** Parses a transaction. Returns undefined unless it is a non-empty list of reads and writes. */
function microOps(txn: Value): MicroOp[] | undefined {
  if (!isArray(txn) || txn.length === 0) return undefined;
  const ops: MicroOp[] = [];
  for (const op of txn) {
    if (!isArray(op) || op.length < 2) return undefined;
    const name = nameOf(op[0]);
    const isRead = name === 'r' || name === 'read';
    if (!isRead && name !== 'w' && name !== 'write') return undefined;
    ops.push({ isRead, key: op[1]!, value: op[2] ?? null });
  }
  return ops;
}

function firstMissing(from: ReadonlySet<number>, container: ReadonlySet<number>): number | undefined {
  for (const item of from) if (!container.has(item)) return item;
  return undefined;
}

function unexpectedRead(
  { history, key: object, calls, failed }: ObjectCalls,
  call: number,
  key: Value,
  value: Value,
  write: Write | undefined,
): { readonly lines: readonly number[]; readonly sentence: string } {
  const [startLine, endLine] = [calls.invocation[call]!, calls.completion[call]!];
  const readText = `Process ${calls.process[call]} read ${formatValue(value)} from ${formatValue(key)} ${formatWhen(history, endLine)}`;
  if (write !== undefined && valuesEqual(write.value, value)) {
    const line = calls.invocation[write.call]!;
    return {
      lines: [startLine, endLine, line],
      sentence: `${readText}, but its write began later, ${formatWhen(history, line)}.`,
    };
  }
  for (const [f, w] of [
    ['txn', 'w'],
    ['txn', 'write'],
    ['write', 'w'],
    ['write', 'write'],
  ] as const) {
    const line = failed.find(f, object, [[w, key, value]]);
    if (line === undefined) continue;
    const completion = history.completionOf(line);
    const cause = `its write failed ${formatWhen(history, completion)}`;
    return { lines: [startLine, endLine, line, completion], sentence: `${readText}, but ${cause}.` };
  }
  return { lines: [startLine, endLine], sentence: `${readText}, but no client tried to write it.` };
}
