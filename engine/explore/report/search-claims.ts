/** The claims of a search and their limits, as plain text for the terminal, the page, and JUnit. */

import { runErrorChecker } from '../../../explore/runs/job.ts';
import type { Formation } from '../../../explore/self-checks/formation.ts';
import { describeError, kindOfError } from '../../../harness/results/errors-without-faults.ts';
import { conclude, describeSetAside } from '../../../harness/results/gaps.ts';
import { isRoutineGap } from '../../../harness/results/run-gap-kinds.ts';
import { capitalize, displayCount, displayList, displayMs, plural } from '../../../history/display.ts';
import { listAtMost } from '../../../reports/explain/field-text.ts';
import { describeEffort, describeFaultKinds } from '../../../reports/terminal/search-progress.ts';
import type { ExploreFinding, ExploreResults } from '../explore-results.ts';
import { describeTriedPoints } from './crash-points-text.ts';

/** Something that the verdict does not cover. */
export interface Limit {
  /** One or more sentences. */
  readonly text: string;
  /** A sentence with the flag or the line that would cover it. */
  readonly remedy?: string | undefined;
  /** The command of a run that shows it. */
  readonly reproduce?: string | undefined;
}

const namesListedMax = 6;
const longerSearch = 'Search longer with --for.';

export const sentence = (clause: string): string => `${clause.replace(/\.$/, '')}.`;

/** A pass names only the runs that had a verdict. */
export function headlineOf({ valid, reason, findings, runs, progress, gaps = [] }: ExploreResults): string {
  if (valid === false) return `${plural(findings.length, 'violation')} found in ${plural(runs, 'run')}`;
  if (valid === 'unknown') return `no violation found, but the search is inconclusive: ${reason}`;
  const inconclusive = progress.unknown + progress.limits;
  const extent = inconclusive === 0 ? plural(runs, 'run') : plural(runs - inconclusive, 'conclusive run');
  const faults = Object.keys(progress.faults).length === 0 ? ' without faults' : '';
  return conclude({}, gaps, `no violation found in ${extent}${faults}`).headline;
}

export const headlineOfFinding = ({ shrunk, violation: { checker, reason }, isUnshrunk }: ExploreFinding): string =>
  // The headline of a whole run may describe another of its violations.
  shrunk?.headline && (!isUnshrunk || shrunk.headline.checker === checker)
    ? shrunk.headline.line
    : `${checker}: ${reason}`;

/** Returns what the runs did, by label. */
export function testedBy(results: ExploreResults): readonly (readonly [label: string, text: string])[] {
  const { progress, workloads = [], nodeCounts = [], situations = [], corpus } = results;
  const reached = situations.filter(({ isReached }) => isReached).map(({ situation }) => situation);
  const earlier = corpus?.earlierRuns ? `, after ${plural(corpus.earlierRuns, 'run')} of earlier searches` : '';
  const rows = {
    runs: `${describeEffort(progress)}${earlier}`,
    [progress.activity === undefined ? 'workloads' : 'tests']: workloads.join(', '),
    nodes: nodeCounts.join(', '),
    server: progress.versions?.join(' and ') ?? '',
    faults: describeFaultKinds(progress) || 'none',
    crashes: describeTriedPoints(results.crashPoints),
    reached: reached.join(', '),
  };
  return [...Object.entries(rows).filter(([, text]) => text !== ''), ...selfChecksOf(results)];
}

/** Returns what the self-checks have shown, by label. */
export function selfChecksOf({ formation, controlNoticedBy }: ExploreResults): readonly (readonly [string, string])[] {
  const rows = {
    'node loss': formation === undefined ? '' : describeFormation(formation),
    control: controlNoticedBy === undefined ? '' : `the ${controlNoticedBy} check noticed a deliberate loss of data`,
  };
  return Object.entries(rows).filter(([, text]) => text !== '');
}

function describeFormation({ survivesAfterMs, formationMs, takeoverMs, lostNode }: Formation): string {
  const wait = `, once the cluster had ${displayMs(survivesAfterMs)} to form; most runs had --formation ${formationMs / 1000}`;
  return `a write succeeded ${displayMs(takeoverMs)} after the loss of ${lostNode === 'leader' ? 'the leader' : lostNode}${survivesAfterMs > 0 ? wait : ''}`;
}

/** Returns the evidence that the verdict leaves out, apart from routine gaps. The entries that prevent a pass come first. */
export function setAsideBy(results: ExploreResults): readonly Limit[] {
  const { gaps = [], abortedRuns = [], warnings = [], errorsWithoutFaults = [], nearMisses = [], findings } = results;
  const errors = errorsWithoutFaults.filter(
    (error) => !findings.some(({ violation }) => violation.kind === kindOfError(error)),
  );
  return [
    ...gaps
      .filter((gap) => !isRoutineGap(gap))
      .map((gap) => ({ text: capitalize(describeSetAside(gap)), remedy: gap.remedy, reproduce: gap.reproduce })),
    ...abortedRuns.map(({ reason, reproduce }) => ({
      text: sentence(`A run ended in an error instead of a verdict: ${reason}`),
      reproduce,
    })),
    ...errors.map((error) => ({
      text: sentence(`A client threw an error before any fault: ${describeError(error)}`),
      remedy: 'With --strict, it is a finding.',
      reproduce: error.reproduce,
    })),
    ...warnings.map((warning) => ({ text: `Warning: ${warning}` })),
    ...inconclusiveRunsOf(results),
    ...nearMisses.map(({ reason, store }) => ({
      text: sentence(`A run came close to a violation: ${reason}`),
      remedy: `It is stored in ${store}.`,
    })),
  ];
}

/** One example of each kind of inconclusive run. An error of the test is preferred, and then a failed recovery, which may hide lost data. */
function inconclusiveRunsOf({ progress, doubts }: ExploreResults): readonly Limit[] {
  const kinds = [
    ['unknown', progress.unknown, 'ended as unknown'],
    ['limit', progress.limits, 'hit a known limitation'],
  ] as const;
  return kinds.flatMap(([kind, count, outcome]) => {
    if (count === 0) return [];
    const runs = doubts.filter((each) => each.kind === kind && each.checker !== runErrorChecker);
    const example =
      runs.find(({ isUnexplained }) => isUnexplained) ?? runs.find(({ checker }) => checker === 'recovery') ?? runs[0];
    const quotation = example === undefined ? '' : `, for example ${example.checker}: ${example.reason}`;
    return {
      text: sentence(`${plural(count, 'run')} ${outcome}${quotation}`),
      remedy: example?.limitation && sentence(`The limitation: ${example.limitation}`),
      reproduce: example?.reproduce,
    };
  });
}

/** Returns what no run has tested, the most important first. */
export function untestedBy(results: ExploreResults): readonly Limit[] {
  const { progress, observations, skippedFaults, skippedWorkloads = [], unreached, crashPoints = [] } = results;
  const untriedPoints = crashPoints.filter(({ isTried, isUnreachable }) => !isTried && !isUnreachable);
  const unreachablePoints = crashPoints.filter(({ isUnreachable }) => isUnreachable);
  const limitIf = (isTrue: unknown, text: string, remedy?: string): readonly Limit[] =>
    isTrue ? [{ text, remedy }] : [];
  return [
    ...limitIf(
      observations?.peerPorts.length === 0,
      'Replication: the nodes sent no data to each other in the runs that were observed.',
      "If they should form a cluster, check that they know each other's addresses.",
    ),
    ...limitIf(
      Object.keys(progress.faults).length === 0 && skippedFaults === undefined,
      'Faults: no run had any.',
      'Choose some with --nemesis.',
    ),
    ...limitIf(skippedFaults, sentence(`Faults: ${skippedFaults}`)),
    ...limitIf(
      untriedPoints.length > 0,
      `${plural(untriedPoints.length, 'crash point')}, such as ${untriedPoints[0]?.site}.`,
      results.corpus === undefined
        ? 'Search longer with --for, or in several parts with --continue.'
        : 'The next search with --continue goes on with them.',
    ),
    ...limitIf(
      unreachablePoints.length > 0,
      `${plural(unreachablePoints.length, 'crash point')} that occurred only during another fault, such as ${unreachablePoints[0]?.site}.`,
    ),
    ...missedSituationsOf(results),
    ...limitIf(unreached.length > 0, `Unreached coverage points: ${listAtMost(unreached, namesListedMax)}.`),
    ...unreachedCodeOf(results),
    ...skippedWorkloads.map(({ workload, reason, reproduce }) => ({
      text: sentence(`The workload ${workload}, because ${reason}`),
      reproduce,
    })),
  ];
}

/** Situations with the same remedy share an entry. Those that the search tried in vain come first. */
function missedSituationsOf({ situations = [], untriedSituations = [] }: ExploreResults): readonly Limit[] {
  const missed = situations.filter(({ isReached, hasViolation }) => !isReached && !hasViolation);
  const remedyOf = ({ lacks, needs }: (typeof missed)[number]): string => {
    const advice = needs === undefined ? longerSearch : `Search longer, or lower its threshold with ${needs}.`;
    if (lacks === 'failover') return 'No other node was seen to take over.';
    return lacks === 'snapshot' ? `No snapshot was seen. ${advice}` : advice;
  };
  const rows = [
    ...[
      ...missed.filter(({ lacks }) => lacks === 'failover'),
      ...missed.filter(({ lacks }) => lacks !== 'failover'),
    ].map((each) => ({ situation: each.situation, remedy: remedyOf(each) })),
    ...untriedSituations.map(({ situation, needs }) => ({
      situation,
      remedy: needs.join() === 'a longer search' ? longerSearch : `Needs ${needs.join(', and ')}.`,
    })),
  ];
  return [...new Set(rows.map(({ remedy }) => remedy))].map((remedy) => {
    const names = rows.filter((row) => row.remedy === remedy).map(({ situation }) => situation);
    return { text: `${capitalize(listAtMost(names, namesListedMax))}.`, remedy };
  });
}

function unreachedCodeOf({ sites = [], unreachedCode = [], functionCoverage }: ExploreResults): readonly Limit[] {
  const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);
  const share = (missed: number, total: number, noun: string): readonly string[] =>
    missed === 0 ? [] : [`${displayCount(missed)} of ${plural(total, noun)}`];
  const own = functionCoverage?.executables.flatMap(({ packages }) => packages).filter((each) => !each.isDependency);
  const code = [
    ...share(
      sum(unreachedCode.map(({ unreachedLines }) => unreachedLines)),
      sum(unreachedCode.map(({ lines }) => lines)),
      'line',
    ),
    ...share(
      sum(own?.map(({ unreached }) => unreached.length) ?? []),
      sum(own?.map(({ functions }) => functions) ?? []),
      'function',
    ),
  ];
  const unfaulted = share(sites.filter(({ faults }) => faults.length === 0).length, sites.length, 'I/O site');
  return [
    ...unfaulted.map((count) => ({ text: `Faults at ${count}.`, remedy: longerSearch })),
    ...(code.length === 0 ? [] : [{ text: `Unreached code: ${displayList(code)}.` }]),
  ];
}

export const describeLimit = ({ text, remedy }: Limit): string => (remedy ? `${text} ${remedy}` : text);
