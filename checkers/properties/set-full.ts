/**
 * Checks a set that is read throughout the run (Jepsen, checker.clj, `set-full`). An element is:
 *
 * - *known* once its add is acknowledged or a read that returns it completes.
 * - *stable* if the last-invoked read that could have seen it returned it.
 * - *lost* if that read, or any node's final read, began after it was known and missed it.
 * - *never read* otherwise.
 * - *stale* if it is stable but some read that began after it was known missed it. Stale elements violate
 *   linearizability. In an eventually consistent set they measure the convergence time.
 *
 * Ordering uses line indexes, and timestamps are only used for latencies. Unlike Jepsen, the checker also rejects
 * *unexpected* elements, which no client had tried to add before the read completed.
 */
import type { History } from '../../history/history.ts';
import { elementsIn, formatValue, type Json, toJson, type Value } from '../../history/value.ts';
import { firstWhere } from '../binary-search.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { RETURNED } from '../models/calls.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { listedElements, originOf } from './elements.ts';
import { finalRound, readerOf, unknownIfUnread, withFailedReadersNote } from './final-round.ts';
import { Findings } from './findings.ts';
import {
  checkObjects,
  type ObjectCalls,
  type ObjectsVerdict,
  type ObjectVerdict,
  verdictFrom,
} from './object-checker.ts';
import type { Property } from './property.ts';
import { type Quantiles, quantilesOf } from './quantiles.ts';
import { isStillGrowing, pendingElementsReason } from './still-growing.ts';
import { expectCalls, unexpectedResult } from './uncheckable-ops.ts';

export interface SetFullOptions {
  /** Whether a stale read is a violation. Defaults to false. */
  readonly linearizable?: boolean;
  /** Whether a read may return an element more than once. Defaults to false. */
  readonly allowDuplicates?: boolean;
}

/** Lists of elements are truncated to 100 entries. */
export interface SetFullVerdict extends ObjectVerdict {
  /** Distinct elements whose add did not fail. */
  readonly attemptCount: number;
  readonly stableCount: number;
  readonly lostCount: number;
  readonly lost: readonly Json[];
  readonly neverReadCount: number;
  readonly neverRead: readonly Json[];
  readonly staleCount: number;
  readonly stale: readonly Json[];
  /** The 8 elements that took longest to become stable. */
  readonly worstStale: readonly StaleElement[];
  /** Elements that appeared more than once in a single read. */
  readonly duplicatedCount: number;
  /** Each duplicated element with its highest count in one read. */
  readonly duplicated: readonly { readonly element: Json; readonly times: number }[];
  /** Elements that were read although their adds crashed. */
  readonly recoveredCount: number;
  readonly recovered: readonly Json[];
  /** Elements that were read although they were never added or their adds failed. */
  readonly unexpectedCount: number;
  readonly unexpected: readonly Json[];
  /** For stable elements, the time from being known to the start of the last read that missed them, or 0. */
  readonly stableLatencyNs?: Quantiles;
  /** For lost elements, the time from being known to the start of the last read that returned them, or 0. */
  readonly lostLatencyNs?: Quantiles;
}

export interface StaleElement {
  readonly element: Json;
  /** The line by which it was known. */
  readonly known: number;
  /** The invocation line of the last read that missed it. */
  readonly lastAbsent: number;
  /** Absent if the history has no timestamps. */
  readonly latencyNs?: number;
}

/** The verdict is unknown if no element is stable or lost. Takes linear time, except for sorting the latencies. */
export function checkSetFull(history: History, options: SetFullOptions = {}): ObjectsVerdict<SetFullVerdict> {
  const round = finalRound(history, 'ordinary');
  const finalReadLines = new Set(round);
  const isGrowing = isStillGrowing(history);
  const verdict = checkObjects(history, (object) => check(object, finalReadLines, isGrowing, options));
  const unread = verdict.valid === true ? unknownIfUnread(history, round) : undefined;
  return withFailedReadersNote(history, round, { ...verdict, ...unread });
}

export const setFull = (options: SetFullOptions = {}): Checker => ({
  name: 'set-full',
  check: (history) => checkSetFull(history, options),
});

export const setFullProperty: Property = {
  name: 'set-full',
  summary: 'A set that is read throughout the test. Reports lost, stale, and never-read elements, and their latencies.',
  fs: ['add', 'read'],
  checker: () => setFull(),
  checkedFor: 'lost elements',
  ifValid: ['no acknowledged element lost', 'lostCount'],
};

const NONE = -1;
const worstMax = 8;
const duplicatedMax = 100;

/** One element's observations. Reads are numbered in invocation order, and NONE marks a missing line or read. */
interface Element {
  readonly value: Value;
  /** The line on which its first add began. */
  readonly addLine: number;
  /** The first line on which an add of it was acknowledged. */
  acknowledged: number;
  /** The earliest completion line of a read that returned it. */
  firstReadLine: number;
  /** The last read that returned it, and the start of the unbroken run of such reads that ends there. */
  lastRead: number;
  firstOfRun: number;
  /** Its count in the last read, and its highest count in any read. */
  times: number;
  timesMax: number;
}

function check(
  object: ObjectCalls,
  finalReadLines: ReadonlySet<number>,
  isGrowing: boolean,
  options: SetFullOptions,
): SetFullVerdict {
  const { history, calls } = object;
  const { invocation, completion, fate, process } = calls;
  expectCalls(calls, 'set-full', ['add', 'read']);
  const numbers = new ValueNumbers();
  const elements: Element[] = [];
  const reads: number[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] === 'read') {
      if (fate[call] === RETURNED) reads.push(call);
      continue;
    }
    const value = calls.input[call]!;
    const number = numbers.of(value);
    if (number === elements.length) elements.push(newElement(value, invocation[call]!));
    const element = elements[number]!;
    if (fate[call] !== RETURNED) continue;
    if (element.acknowledged === NONE || completion[call]! < element.acknowledged) {
      element.acknowledged = completion[call]!;
    }
  }

  const findings = new Findings();
  const unexpected = new Map<number, Value>();
  for (let read = 0; read < reads.length; read++) {
    const call = reads[read]!;
    const [startLine, endLine] = [invocation[call]!, completion[call]!];
    const describeRead = () => `The read by process ${process[call]} that ended ${formatWhen(history, endLine)}`;
    for (const value of elementsIn(calls.output[call]!) ?? unexpectedResult(calls, call, 'all elements')) {
      const number = numbers.of(value);
      const element = elements[number];
      if (element === undefined || element.addLine > endLine) {
        if (unexpected.has(number)) continue;
        unexpected.set(number, value);
        findings.add('unexpected', () => {
          const origin = originOf(object, 'add', value);
          const cause =
            element === undefined ? origin.clause : `its add began later, ${formatWhen(history, element.addLine)}`;
          return {
            ...(element === undefined && origin.variant !== undefined && { variant: origin.variant }),
            lines: [startLine, endLine, element?.addLine ?? NONE, ...origin.lines],
            sentence: `${describeRead()} returned ${formatValue(value)}, but ${cause}.`,
          };
        });
      } else if (element.lastRead === read) {
        element.times++;
        if (element.timesMax === 1) {
          findings.add('duplicated', () => ({
            lines: [startLine, endLine],
            sentence: `${describeRead()} returned ${formatValue(value)} more than once.`,
          }));
        }
        element.timesMax = Math.max(element.timesMax, element.times);
      } else {
        if (element.firstReadLine === NONE || endLine < element.firstReadLine) element.firstReadLine = endLine;
        if (element.lastRead !== read - 1 || element.lastRead === NONE) element.firstOfRun = read;
        element.lastRead = read;
        element.times = 1;
        element.timesMax = Math.max(element.timesMax, 1);
      }
    }
  }

  /** For each element, a final read that should have returned it but did not. */
  const missedFinally = new Map<Element, number>();
  for (const call of reads.filter((read) => finalReadLines.has(invocation[read]!))) {
    const returned = new Set(elementsIn(calls.output[call]!)!.map((value) => numbers.of(value)));
    elements.forEach((element, number) => {
      const known = knownAt(element);
      if (known !== NONE && known < invocation[call]! && !returned.has(number)) missedFinally.set(element, call);
    });
  }

  const lastOpen = new LastOpenReads(reads.map((call) => completion[call]!));
  const lost: Value[] = [];
  const neverRead: Value[] = [];
  const recovered: Value[] = [];
  const duplicated: { element: Json; times: number }[] = [];
  let duplicatedCount = 0;
  const stale: { value: Value; known: number; absent: number; latencyNs: number }[] = [];
  const stableLatencies: number[] = [];
  const lostLatencies: number[] = [];
  let stableCount = 0;
  let pendingCount = 0;
  let isAcknowledgedLost = false;
  for (const element of elements) {
    const { value, addLine, acknowledged, firstReadLine, lastRead } = element;
    if (firstReadLine !== NONE && acknowledged === NONE) recovered.push(value);
    if (element.timesMax > 1 && duplicatedCount++ < duplicatedMax) {
      duplicated.push({ element: toJson(value), times: element.timesMax });
    }
    const known = knownAt(element);
    const finalRead = missedFinally.get(element);
    const missing = lastRead === NONE || lastRead < reads.length - 1 ? reads.length - 1 : element.firstOfRun - 1;
    // A read that began before the add did may miss the element, even if it ended later.
    const isMissed = missing !== NONE && invocation[reads[missing]!]! > addLine;
    const isStable = isMissed ? lastRead > missing : lastRead !== NONE && lastRead === lastOpen.after(addLine);
    if (isStable && finalRead === undefined) {
      stableCount++;
      const absent = isMissed ? invocation[reads[missing]!]! : NONE;
      const latencyNs = absent > known ? history.time(absent) - history.time(known) : 0;
      if (latencyNs >= 0) stableLatencies.push(latencyNs);
      if (absent > known) stale.push({ value, known, absent, latencyNs });
      continue;
    }
    const missingRead = finalRead ?? (isMissed ? reads[missing]! : NONE);
    const absent = missingRead === NONE ? NONE : invocation[missingRead]!;
    const isPending = isGrowing && known !== NONE && firstReadLine === NONE;
    if (isPending) pendingCount++;
    if (known === NONE || absent < known || isPending) {
      neverRead.push(value);
      continue;
    }
    lost.push(value);
    isAcknowledgedLost ||= acknowledged !== NONE;
    const present = lastRead === NONE ? NONE : invocation[reads[lastRead]!]!;
    const latencyNs = present > known ? history.time(present) - history.time(known) : 0;
    if (latencyNs >= 0) lostLatencies.push(latencyNs);
    findings.add('lost', () => {
      const read = isStable
        ? `the final read of ${readerOf(history, absent)}, which began`
        : `the last read, which process ${process[missingRead]} began`;
      // No read has returned the element since this one.
      const first = isStable
        ? missingRead
        : (reads.find((call, i) => i > lastRead && invocation[call]! > known) ?? missingRead);
      return {
        // Another node's read that has the element proves nothing if it comes later.
        lines: [
          addLine,
          known,
          lastRead !== NONE && completion[reads[lastRead]!]! < absent ? present : NONE,
          invocation[first]!,
          completion[first]!,
          absent,
          completion[missingRead]!,
        ],
        ...(first !== missingRead && { firstShown: completion[first]! }),
        sentence: `${knownSentence(history, element, known)}, but ${read} ${formatWhen(history, absent)}, did not return it.`,
      };
    });
  }
  stale.sort((a, b) => b.latencyNs - a.latencyNs || a.known - b.known);
  for (const { value, known, absent } of stale) {
    const element = elements[numbers.of(value)]!;
    findings.add('stale', () => ({
      lines: [element.addLine, known, absent],
      sentence: `${knownSentence(history, element, known)}, but a read that began ${formatWhen(history, absent)} did not return it.`,
    }));
  }

  const violation = findings.reason([
    'lost',
    ...(options.allowDuplicates ? [] : ['duplicated']),
    'unexpected',
    ...(options.linearizable ? ['stale'] : []),
  ]);
  const untested = stableCount === 0 ? 'no read showed whether any element was retained' : undefined;
  const stableLatencyNs = quantilesOf(stableLatencies);
  const lostLatencyNs = quantilesOf(lostLatencies);
  return {
    ...verdictFrom(violation, { unknown: pendingElementsReason(pendingCount), untested }),
    attemptCount: elements.length,
    stableCount,
    lostCount: lost.length,
    lost: listedElements(lost),
    neverReadCount: neverRead.length,
    neverRead: listedElements(neverRead),
    staleCount: stale.length,
    stale: listedElements(stale.map(({ value }) => value)),
    worstStale: stale.slice(0, worstMax).map(({ value, known, absent, latencyNs }) => ({
      element: toJson(value),
      known,
      lastAbsent: absent,
      ...(latencyNs >= 0 ? { latencyNs } : {}),
    })),
    duplicatedCount,
    duplicated,
    recoveredCount: recovered.length,
    recovered: listedElements(recovered),
    unexpectedCount: unexpected.size,
    unexpected: listedElements([...unexpected.values()]),
    ...(stableLatencyNs === undefined ? {} : { stableLatencyNs }),
    ...(lostLatencyNs === undefined ? {} : { lostLatencyNs }),
    findings: isAcknowledgedLost ? findings.reported : findings.withVariant('lost', 'vanished'),
  };
}

const newElement = (value: Value, addLine: number): Element => ({
  value,
  addLine,
  acknowledged: NONE,
  firstReadLine: NONE,
  lastRead: NONE,
  firstOfRun: NONE,
  times: 0,
  timesMax: 0,
});

/** The line from which an element is known to exist, or NONE. */
const knownAt = ({ firstReadLine, acknowledged }: Element): number =>
  firstReadLine === NONE || (acknowledged !== NONE && acknowledged < firstReadLine) ? acknowledged : firstReadLine;

function knownSentence(history: History, { value, acknowledged }: Element, known: number): string {
  const verb = known === acknowledged ? 'acknowledged' : 'read';
  return `${formatValue(value)} was ${verb} ${formatWhen(history, known)}`;
}

/** Finds the last-invoked read that was still in flight at a given line. */
class LastOpenReads {
  /** Candidates in invocation order, with decreasing completion lines. No other read can be the answer. */
  readonly #reads: number[] = [];
  readonly #completions: readonly number[];

  constructor(completions: readonly number[]) {
    this.#completions = completions;
    for (let read = 0; read < completions.length; read++) {
      while (this.#reads.length > 0 && completions[this.#reads.at(-1)!]! < completions[read]!) this.#reads.pop();
      this.#reads.push(read);
    }
  }

  after(line: number): number {
    const count = firstWhere(0, this.#reads.length, (i) => this.#completions[this.#reads[i]!]! <= line);
    return count === 0 ? NONE : this.#reads[count - 1]!;
  }
}
