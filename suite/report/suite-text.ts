/** The sentences about a suite's tests, which the terminal and the page share. */
import { basename } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { groupBy } from '../../checkers/group-by.ts';
import { describeFrame, placeNameOf } from '../../harness/recording/code-places.ts';
import { displayCount, displayList, displayMs, displayText, plural } from '../../history/display.ts';
import { describeTest, isConfirmed, type SuiteFinding, type SuiteResults, type TestResult } from '../model/results.ts';
import {
  type Delays,
  delayKinds,
  type Stall,
  shortestTimerMs,
  type Variation,
  type WaitingThread,
} from '../model/test-run.ts';

const needs: Readonly<Record<SuiteFinding['needs'], string>> = {
  order: 'with another order of its threads',
  delay: 'after a delay',
  seed: 'with some seeds',
};

const delayTexts: Readonly<Record<keyof Delays, (time: string) => string>> = {
  threadsMs: (time) => `threads stall at random system calls, for up to ${time}`,
  loopbackMs: (time) => `packets on loopback take up to ${time}`,
  diskMs: (time) => `each sync takes ${time}`,
};

const shownMs = (ms: number): string => (ms < 1 ? `${Number(ms.toFixed(3))} ms` : displayMs(ms));

/** Returns a function that names the tests of a search. */
export function testNamer({ tests }: SuiteResults): (result: TestResult) => string {
  const hasOneProgram = new Set(tests.map(({ test }) => test.program)).size === 1;
  return ({ test }) => displayText(describeTest(test, hasOneProgram));
}

/** Continues a sentence that starts with the test's name. */
export const headlineOf = ({ ending, needs: need }: SuiteFinding): string =>
  `${ending === 'deadlock' ? 'deadlocks' : ending === 'hang' ? 'hangs' : 'fails'} ${needs[need]}`;

export function describeRate({ runs, failures, plain }: TestResult): string {
  const unvaried = `${displayCount(plain.failures)} of the ${displayCount(plain.runs)} without a stall or a delay`;
  return `It failed in ${displayCount(failures)} of ${plural(runs, 'run')}, and in ${unvaried}`;
}

function describeStall({ place, afterMs, until, skip, count, timeMs }: Stall): string {
  if (until !== undefined) {
    const other = `visit ${until.skip + 1} of ${placeNameOf(until.place)}`;
    return `${describeFrame(place)} stalls ${place.position}, until just after ${other}, if it arrives in the ${shownMs(timeMs)} before that`;
  }
  const visits = count === 1 ? `visit ${skip + 1}` : `visits ${skip + 1} to ${skip + count}`;
  const since = afterMs === undefined ? '' : ` after ${shownMs(afterMs)}`;
  return `${describeFrame(place)} stalls for ${shownMs(timeMs)} ${place.position}, at ${visits}${since}`;
}

/** Returns a line for each stall and delay. */
export const describeVariation = ({ stalls, delays }: Variation): readonly string[] => [
  ...stalls.map(describeStall).map(displayText),
  ...delayKinds.flatMap((kind) => (delays[kind] === undefined ? [] : delayTexts[kind](shownMs(delays[kind])))),
];

function describeNeed({ needs: need }: SuiteFinding): string {
  if (need === 'order') return `Its stalls last less than ${shortestTimerMs} ms together, so it needs no long delay.`;
  if (need === 'seed')
    return 'It needs no stall. The seed decides the order of threads at their system calls, and all random numbers.';
  return 'Its delays are long enough that the cause may be a tight timeout instead of a race.';
}

function describeEvidence(finding: SuiteFinding): readonly string[] {
  if (finding.evidence === undefined) return [];
  const { with: varied, without: plain } = finding.evidence;
  const counts = `Of ${varied.runs} other seeds, ${varied.failures} fail in this way with them, and ${plain.failures} without`;
  return [isConfirmed(finding) ? `${counts}.` : `${counts}, so they may only happen to matter with this seed.`];
}

/** Returns the sentences that say how much the finding shows. */
export const explainFinding = (finding: SuiteFinding): readonly string[] => [
  ...(finding.ending === 'deadlock' ? [] : [`This run ${displayText(finding.reason)}.`]),
  describeNeed(finding),
  ...describeEvidence(finding),
  ...(finding.isShrunk ? [] : ['Shrinking ran out of time, so fewer or shorter stalls may suffice.']),
  ...(finding.repeatsExactly === false
    ? ['A repetition differed, so the test depends on something that the simulator does not control.']
    : []),
];

/** Threads that wait at the same place share their lines. */
export function describeThreads(threads: readonly WaitingThread[]): readonly string[] {
  const alike = groupBy(threads, ({ state, frames }) => JSON.stringify([state, frames]));
  const lines = [...alike.values()].flatMap(([{ name, state, frames } = threads[0]!, ...others]) => [
    `${name}${others.length === 0 ? '' : ` and ${others.length} more`}: ${state}`,
    ...frames.map((frame) => `  ${describeFrame(frame)}`),
  ]);
  return lines.map(displayText);
}

export const outputLinesOf = (output: string): readonly string[] =>
  stripVTControlCharacters(output)
    .trimEnd()
    .split(/\r?\n/)
    .map((line) => displayText(line.replaceAll('\t', '    ')));

/** Returns a sentence for each reason why executables had no places, or else one about the passed tests that reached none. */
export function describeWithoutPlaces({ withoutPlaces, tests }: SuiteResults): readonly string[] {
  const count = tests.filter(({ status, places }) => status === 'passed' && places === 0).length;
  if (withoutPlaces.length === 0 && count > 0)
    return [
      `${plural(count, 'passed test')} reached no place with a second thread, and had stalls only at system calls.`,
    ];
  return [...groupBy(withoutPlaces, ({ reason }) => reason)].map(([reason, all]) => {
    const names = [...new Set(all.map(({ path }) => basename(path)))];
    return displayText(`Threads stalled only at system calls in ${displayList(names)}: ${reason}.`);
  });
}

/** Returns the range of the numbers of runs, such as `12 to 40 runs each`. */
export function describeRunsOf(tests: readonly TestResult[]): string {
  const counts = tests.map(({ runs }) => runs).sort((a, b) => a - b);
  const [fewest, most] = [counts[0]!, counts.at(-1)!];
  const range = `${fewest === most ? '' : `${displayCount(fewest)} to `}${plural(most, 'run')}`;
  return tests.length === 1 ? range : `${range} each`;
}
