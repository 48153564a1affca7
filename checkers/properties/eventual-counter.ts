/**
 * Checks an eventually consistent counter (Maelstrom, g-counter and pn-counter). A final read must return the sum of
 * all acknowledged adds and any subset of the indeterminate ones. Earlier reads may return anything. Each key is a
 * separate counter.
 */

import { failCode, type History, okCode } from '../../history/history.ts';
import { exactInteger, formatValue, type Json, toJson } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { getOrInsert } from '../group-by.ts';
import { checkFinalRound, describeFailedReaders, isOk } from './final-round.ts';
import { Findings } from './findings.ts';
import { integerOf } from './numbers.ts';
import { checkAllKeys, type ObjectVerdict, type Undecided, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { UncheckableOp, unknownCall } from './uncheckable-ops.ts';

export interface EventualCounterVerdict extends ObjectVerdict {
  /** The number of successful final reads. See `finalRound`. */
  readonly finalReadCount: number;
  readonly errorCount: number;
  /** The sum of the adds that were acknowledged before the last final read began. */
  readonly sum: Json;
}

/** An inclusive range. */
type Range = readonly [least: bigint, greatest: bigint];

/** If the possible sums need more ranges than this, only the lowest and highest sums are checked. */
const rangesMax = 10_000;

/** Checks `add` ops of an integer and `read` ops. A read with `final?` set to true is a final read. */
export const eventualCounter: Checker = {
  name: 'eventual-counter',
  check: (history): EventualCounterVerdict | Undecided =>
    checkFinalRound(history, (round) => checkAllKeys(history, () => checkRound(history, round))),
};

const headlines = { 'wrong-sum': { name: 'Wrong count', isOld: true } } as const;

export const gCounterProperty: Property = {
  name: 'g-counter',
  summary: "Maelstrom's grow-only counter: every node eventually reads the correct sum.",
  fs: ['add', 'read'],
  checker: () => eventualCounter,
  checkedFor: 'the sum in final reads',
  headlines,
};

export const pnCounterProperty: Property = {
  ...gCounterProperty,
  name: 'pn-counter',
  summary: "Maelstrom's increment/decrement counter: every node eventually reads the correct sum.",
};

function checkRound(history: History, round: readonly number[]): EventualCounterVerdict {
  const counters = new Map<number, Counter>();
  const counterOf = (line: number): Counter =>
    getOrInsert(counters, history.keyIds[line]!, () => ({ adds: [], lastAddEnd: -1 }));
  for (const line of history.clientInvocations()) {
    const f = history.f(line);
    if (f === 'read') continue;
    if (f !== 'add') throw unknownCall(f, line, 'eventual-counter', ['add', 'read']);
    const counter = counterOf(line);
    counter.adds.push(line);
    counter.lastAddEnd = Math.max(counter.lastAddEnd, line, history.completionOf(line));
  }
  const findings = new Findings<typeof headlines>();
  const reads = round.filter((line) => isOk(history, line));
  let sum = 0n;
  let unknown = describeFailedReaders(history, round);
  for (const read of reads) {
    const [startLine, endLine] = [read, history.completionOf(read)];
    const counter = counterOf(read);
    if (startLine > counter.lastAddEnd) counter.afterAllAdds ??= sumsFor(history, counter.adds, startLine, endLine);
    const { certain, possible, ranges, isExact } =
      counter.afterAllAdds ?? sumsFor(history, counter.adds, startLine, endLine);
    sum = certain;
    const readValue = numberAt(history, endLine);
    if (ranges.some(([min, max]) => min <= readValue && readValue <= max)) {
      const isBound = readValue === certain || readValue === ranges[0]![0] || readValue === ranges.at(-1)![1];
      if (!isExact && !isBound)
        unknown ??= `the ${possible.length} indeterminate adds have too many possible sums to check ${readValue}`;
      continue;
    }
    const expected =
      possible.length === 0 ? `${certain}` : `${certain} plus any subset of ${possible.length} indeterminate adds`;
    const keyClause = counters.size > 1 ? ` of key ${formatValue(history.key(read) ?? null)}` : '';
    findings.add('wrong-sum', () => ({
      lines: [startLine, endLine],
      sentence: `The final read${keyClause} by process ${history.process(endLine)} ${formatWhen(history, endLine)} shows ${readValue}, but the sum is ${expected}.`,
    }));
  }
  return {
    ...verdictFrom(findings.reason(['wrong-sum']), {
      unknown,
      untested: reads.length === 0 ? 'there was no final read' : undefined,
    }),
    finalReadCount: reads.length,
    errorCount: findings.count('wrong-sum'),
    sum: toJson(exactInteger(sum)),
    findings: findings.reported,
  };
}

interface Counter {
  /** The invocation lines of its adds, ascending. */
  readonly adds: number[];
  /** The last line on which an add began or ended. */
  lastAddEnd: number;
  /** Cached sums for reads that begin after `lastAddEnd`. */
  afterAllAdds?: Sums;
}

/** The sums that a read may return. */
interface Sums {
  /** The sum of the adds that were acknowledged when the read began. */
  readonly certain: bigint;
  /** The other adds that may have taken effect before the read completed. */
  readonly possible: readonly bigint[];
  readonly ranges: readonly Range[];
  /** False if the ranges were merged, so that they include impossible sums. */
  readonly isExact: boolean;
}

function sumsFor(history: History, adds: readonly number[], startLine: number, endLine: number): Sums {
  let certain = 0n;
  const possible: bigint[] = [];
  for (const add of adds) {
    if (add > endLine) break;
    const completion = history.completionOf(add);
    if (completion >= 0 && history.types[completion] === failCode) continue;
    const amount = numberAt(history, add);
    if (completion >= 0 && history.types[completion] === okCode && completion < startLine) certain += amount;
    else possible.push(amount);
  }
  return { certain, possible, ...sumsOf(certain, possible) };
}

function numberAt(history: History, line: number): bigint {
  const number = integerOf(history.value(line));
  if (number !== undefined) return number;
  throw new UncheckableOp(`expected an integer as the value of the ${history.f(line)}`, line);
}

/** Returns every sum of `certain` and a subset of `possible`, as ascending ranges of consecutive integers. */
function sumsOf(certain: bigint, possible: readonly bigint[]): Pick<Sums, 'ranges' | 'isExact'> {
  let isExact = true;
  let ranges: readonly Range[] = [[certain, certain]];
  for (const amount of possible) {
    if (amount === 0n) continue;
    const shifted = ranges.map(([min, max]): Range => [min + amount, max + amount]);
    ranges = mergeRanges([...ranges, ...shifted]);
    if (ranges.length <= rangesMax) continue;
    ranges = [[ranges[0]![0], ranges.at(-1)![1]]];
    isExact = false;
  }
  return { ranges, isExact };
}

function mergeRanges(ranges: readonly Range[]): readonly Range[] {
  const sorted = ranges.toSorted((a, b) => (a[0] < b[0] ? -1 : 1));
  const result: [bigint, bigint][] = [];
  for (const [min, max] of sorted) {
    const last = result.at(-1);
    if (last === undefined || min > last[1] + 1n) result.push([min, max]);
    else if (max > last[1]) last[1] = max;
  }
  return result;
}
