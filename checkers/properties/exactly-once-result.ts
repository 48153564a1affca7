/**
 * Checks distributed jobs against MapReduce's guarantee: "our distributed implementation produces the same output as
 * would have been produced by a non-faulting sequential execution of the entire program" (Dean and Ghemawat, MapReduce,
 * 2004, §3.3). A name identifies at most one job.
 *
 * - A job's output equals that of a sequential execution on its input (`wrong-result`).
 * - At most one submission per name is accepted (`accepted-twice`), and every job was submitted (`not-submitted`).
 * - Once a result has been read, it does not change (`changed`) and the job does not run again (`undone`). A job that
 *   was accepted or observed never disappears (`forgotten`).
 * - Jobs finish within ten seconds once all faults have ended (`unfinished`).
 *
 * A job may fail, provided that the failure is permanent and every client sees it. A crashed submission may have been
 * accepted, so it can account for a job with a matching input if no submission was acknowledged. The verdict is unknown
 * if no job from the load phase finished, or if every job submitted after the heal failed.
 */

import { capitalize } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { fieldOf, formatValue, isArray, nameOf, type Value, valueKey } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { Findings } from './findings.ts';
import {
  checkObjects,
  linesOfCalls,
  type ObjectCalls,
  type ObjectsVerdict,
  type ObjectVerdict,
  verdictFrom,
} from './object-checker.ts';
import { lineOfPhase } from './phases.ts';
import type { Property } from './property.ts';
import { functionNames, runSequentially } from './sequential-jobs.ts';
import { expectCalls, unexpectedInput, unexpectedResult } from './uncheckable-ops.ts';

export interface ExactlyOnceResultVerdict extends ObjectVerdict {
  readonly state: JobState;
}

/** Job states in lifecycle order. The last two are terminal. */
const states = ['none', 'running', 'done', 'failed'] as const;
type JobState = (typeof states)[number];

/** The longest that a job may run after the start of the `final-reads` phase, when all faults have ended. */
const runtimeMsMax = 10_000;

/**
 * Checks a history of these ops, whose key is the job's name:
 *
 * - `submit` takes a map with `function` (word-count, inverted-index, or histogram) and `splits`, a list of word lists.
 * - `result` returns a map with `state` (none, running, done, or failed) and, if done, `output`, an unordered list of
 *   pairs.
 *
 * Takes linear time, plus one sequential execution per crashed submission of a job that has no acknowledged one.
 */
export function checkExactlyOnceResult(history: History): ObjectsVerdict<ExactlyOnceResultVerdict> {
  const recovery = lineOfPhase(history, 'recovery') ?? history.length;
  const [loadStates, recoveryStates] = [new Set<JobState>(), new Set<JobState>()];
  const verdict = checkObjects(history, (job) => {
    const jobVerdict = checkJob(job);
    (job.calls.invocation[0]! > recovery ? recoveryStates : loadStates).add(jobVerdict.state);
    return jobVerdict;
  });
  if (verdict.valid !== true) return verdict;
  const unknown = (reason: string) => ({ ...verdict, valid: 'unknown', reason }) as const;
  if (loadStates.size > 0 && !loadStates.has('done'))
    return unknown('no job finished during the load phase, so nothing was tested');
  if (!recoveryStates.has('failed') || recoveryStates.has('done')) return verdict;
  return unknown('every job submitted after the faults ended has failed');
}

export const exactlyOnceResult: Checker = { name: 'exactly-once-result', check: checkExactlyOnceResult };

const headlines = {
  'wrong-result': { name: 'Result differs from a sequential run' },
  'accepted-twice': { name: 'Job accepted twice', at: 'all' },
  changed: { name: 'Job result changed' },
  undone: { name: 'Finished job running again' },
  forgotten: { name: 'Job forgotten', at: 'missing' },
  'not-submitted': { name: 'Job that was never submitted' },
  unfinished: { name: 'Job never finished' },
} as const;

export const jobsProperty: Property = {
  name: 'jobs',
  summary: 'Each distributed job has the same result as on a single machine, and it never changes.',
  fs: ['submit', 'result'],
  checker: () => exactlyOnceResult,
  checkedFor: 'exactly-once results',
  headlines,
};

interface Read {
  readonly call: number;
  readonly state: JobState;
  readonly output: Value;
  /** A canonical form of the result that ignores the order of pairs. */
  readonly canonical: string;
}

const kinds = ['wrong-result', 'accepted-twice', 'changed', 'undone', 'forgotten', 'not-submitted', 'unfinished'];

function checkJob({ history, key, calls }: ObjectCalls): ExactlyOnceResultVerdict {
  expectCalls(calls, 'exactly-once-result', ['submit', 'result']);
  const findings = new Findings<typeof headlines>();
  const explainer = explainerFor(history, key, calls);
  const reads = readsIn(calls);
  const existsSince = checkOrder(calls, reads, findings, explainer);

  const ended = [...reads.values()].filter(({ state }) => state === 'done' || state === 'failed');
  const [first] = ended;
  const other = ended.find(({ canonical }) => canonical !== first?.canonical);
  if (first !== undefined && other !== undefined) findings.add('changed', () => explainer.changed(first, other));
  checkOrigin(calls, reads, ended, findings, explainer);

  const last = ended.length > 0 ? undefined : [...reads.values()].findLast(({ state }) => state === 'running');
  if (last !== undefined && isTooLong(history, calls.completion[existsSince!]!, calls.invocation[last.call]!)) {
    findings.add('unfinished', () => explainer.unfinished(last));
  }
  const isDone = ended.some(({ state }) => state === 'done');
  return {
    ...verdictFrom(findings.reason(kinds), {
      untested: isDone ? undefined : 'no read returned the job result',
    }),
    state: first?.state ?? (last === undefined ? 'none' : 'running'),
    findings: findings.reported,
  };
}

/** Returns the successful `result` ops, indexed by call. */
function readsIn(calls: Calls): ReadonlyMap<number, Read> {
  const reads = new Map<number, Read>();
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'result' || calls.fate[call] !== RETURNED) continue;
    const state = states.find((each) => each === nameOf(fieldOf(calls.output[call]!, 'state')));
    const output = fieldOf(calls.output[call]!, 'output') ?? null;
    if (state === undefined || (state === 'done' && !isArray(output))) {
      unexpectedResult(calls, call, 'a map with a state (none, running, failed, or done) and, if done, an output');
    }
    reads.set(call, {
      call,
      state,
      output,
      canonical: state === 'done' ? canonicalText(output as readonly Value[]) : state,
    });
  }
  return reads;
}

const canonicalText = (pairs: readonly Value[]): string =>
  pairs
    .map((pair) => valueKey(pair))
    .sort()
    .join(' ');

/** Checks each call against what was known when it began. Returns the first call that showed that the job exists. */
function checkOrder(
  calls: Calls,
  reads: ReadonlyMap<number, Read>,
  findings: Findings<typeof headlines>,
  explainer: Explainer,
): number | undefined {
  /** The first calls that showed that the job exists and that it has ended. */
  let existsSince: number | undefined;
  let ended: number | undefined;
  let accepted: number | undefined;
  const prior = new Map<number, { readonly existsSince: number | undefined; readonly ended: number | undefined }>();
  for (const event of calls.events) {
    const call = event >>> 1;
    if ((event & 1) === 0) {
      prior.set(call, { existsSince, ended });
      continue;
    }
    const before = prior.get(call)!;
    const state = reads.get(call)?.state;
    if (state === undefined) {
      const earlier = accepted ?? before.existsSince;
      if (earlier !== undefined) findings.add('accepted-twice', () => explainer.acceptedTwice(earlier, call));
      accepted ??= call;
    } else if (state === 'none') {
      const { existsSince: earlierCall } = before;
      if (earlierCall !== undefined) findings.add('forgotten', () => explainer.forgotten(earlierCall, call));
      continue;
    } else if (state === 'running') {
      const { ended: earlierCall } = before;
      if (earlierCall !== undefined) findings.add('undone', () => explainer.undone(earlierCall, call));
    } else ended ??= call;
    existsSince ??= call;
  }
  return existsSince;
}

/** Checks that some submission accounts for the observed job and its output. */
function checkOrigin(
  calls: Calls,
  reads: ReadonlyMap<number, Read>,
  ended: readonly Read[],
  findings: Findings<typeof headlines>,
  explainer: Explainer,
): void {
  const firstSeen = [...reads.values()]
    .filter(({ state }) => state !== 'none')
    .sort((a, b) => calls.completion[a.call]! - calls.completion[b.call]!)[0];
  if (firstSeen === undefined) return;
  const done = ended.filter(({ state }) => state === 'done');
  const submissions = calls.f.flatMap((f, call) => (f === 'submit' ? [call] : []));
  const accepted = submissions.filter((call) => calls.fate[call] === RETURNED);
  const earlierSubmissions = submissions.filter((call) => calls.invocation[call]! < calls.completion[firstSeen.call]!);
  const possible = accepted.length > 0 ? accepted : earlierSubmissions;
  if (possible.length === 0) findings.add('not-submitted', () => explainer.notSubmitted(firstSeen));
  if (possible.length === 0 || done.length === 0) return;
  const results = new Set(possible.map((call) => canonicalText(outputOf(calls, call))));
  for (const read of done) {
    if (!results.has(read.canonical)) findings.add('wrong-result', () => explainer.wrongResult(read, possible[0]!));
  }
}

function outputOf(calls: Calls, call: number): readonly Value[] {
  const input = calls.input[call]!;
  const output = runSequentially(nameOf(fieldOf(input, 'function')), fieldOf(input, 'splits'));
  return (
    output ??
    unexpectedInput(calls, call, `a map with a function (${functionNames.join(', ')}) and splits (lists of words)`)
  );
}

/** Whether a job that existed on line `existsSince` had exceeded `runtimeMsMax` on line `running`. */
function isTooLong(history: History, existsSince: number, running: number): boolean {
  const phase = lineOfPhase(history, 'final-reads');
  if (phase === undefined) return false;
  const beganNs = Math.max(history.time(phase), history.time(existsSince));
  return history.time(running) - beganNs >= runtimeMsMax * 1e6;
}

type Explainer = ReturnType<typeof explainerFor>;

/** Builds the sentence and lines of each kind of finding. */
function explainerFor(history: History, key: Value, calls: Calls) {
  return { wrongResult, acceptedTwice, changed, undone, forgotten, notSubmitted, unfinished };

  function wrongResult({ call, output }: Read, submission: number) {
    const actual = output as readonly Value[];
    const expected = outputOf(calls, submission);
    const [extra, missing] = [without(actual, expected), without(expected, actual)];
    const difference =
      extra.length === 0
        ? `it is missing ${formatValue(missing)}`
        : `it has ${formatValue(extra)} ${missing.length === 0 ? 'in excess' : `instead of ${formatValue(missing)}`}`;
    return finding(
      [submission, call],
      `${describeRead(call)} a result of ${job()} that differs from a sequential execution: ${difference}.`,
    );
  }

  function acceptedTwice(earlier: number, later: number) {
    const clause = calls.f[earlier] === 'submit' ? 'one had been accepted' : 'one had been seen';
    return finding(
      [earlier, later],
      `${capitalize(job())} from process ${calls.process[later]} was accepted ${endTime(later)}, although ${clause} ${endTime(earlier)}.`,
    );
  }

  function changed(one: Read, other: Read) {
    return finding(
      [one.call, other.call],
      `${describeRead(one.call)} that ${job()} ${describeOutcome(one)}, but process ${calls.process[other.call]} read ${endTime(other.call)} that it ${describeOutcome(other)}.`,
    );
  }

  function undone(earlier: number, later: number) {
    const prior = `${describeRead(earlier)} that ${job()} had ended`;
    return finding([earlier, later], `${prior}, but ${reportedLater(later)} that it was running.`);
  }

  function forgotten(earlier: number, later: number) {
    const clause = calls.f[earlier] === 'submit' ? 'was accepted' : 'was seen';
    const prior = `${capitalize(job())} ${clause} ${endTime(earlier)}`;
    return finding([earlier, later], `${prior}, but ${reportedLater(later)} that it did not exist.`);
  }

  function reportedLater(call: number): string {
    return `a later request by process ${calls.process[call]} showed ${endTime(call)}`;
  }

  function notSubmitted({ call }: Read) {
    return finding(
      [call],
      `${describeRead(call)} that ${job()} existed, but it had not been submitted or its submissions had failed.`,
    );
  }

  function unfinished({ call }: Read) {
    return finding([call], `${describeRead(call)} that ${job()} was still running, long after all faults had ended.`);
  }

  function finding(involved: readonly number[], sentence: string) {
    return { lines: linesOfCalls(calls, involved), sentence };
  }

  function job(): string {
    return key === null ? 'the job' : `job ${formatValue(key)}`;
  }

  function endTime(call: number): string {
    return formatWhen(history, calls.completion[call]!);
  }

  function describeRead(call: number): string {
    return `Process ${calls.process[call]} read ${endTime(call)}`;
  }
}

const describeOutcome = ({ state, output }: Read): string =>
  state === 'done' ? `had produced ${formatValue(output)}` : 'had failed';

/** Returns the multiset difference of `pairs` and `others`. */
function without(pairs: readonly Value[], others: readonly Value[]): readonly Value[] {
  const remaining = others.map((pair) => valueKey(pair));
  return pairs.filter((pair) => {
    const index = remaining.indexOf(valueKey(pair));
    if (index >= 0) remaining.splice(index, 1);
    return index < 0;
  });
}
