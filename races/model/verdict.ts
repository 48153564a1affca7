/** The verdict of a search for races. */

import type { Validity, Verdict } from '../../checkers/checker.ts';
import { conclude } from '../../harness/results/gaps.ts';
import { maskOutput } from '../../harness/secrets/secrets.ts';
import { plural } from '../../history/display.ts';
import type { RaceKind } from '../serial/outcome.ts';
import { abridged, type RaceGap } from './gaps.ts';
import { withoutAction, withRowNamesOf } from './names.ts';
import type { RaceCounts, RaceFinding, RaceIdentity, RacePair, RaceSearchResults } from './results.ts';

/** A finding of a search that has ended. */
export interface ReportedRace extends RaceFinding {
  /** Whether it makes the search invalid. That is false after `accept`, and for `reply` and `error` without `strict`. */
  readonly fails: boolean;
  /** The file with which `replay` checks it again. */
  readonly file: string;
  /** The command that does so, or null if a part of the test was passed by value. */
  readonly replay: string | null;
}

/** An entry of the accepted file that the search did not need. */
export interface StaleRace extends RaceIdentity {
  /** Its line in the file. */
  readonly line: number;
  /** A clause that says why it is stale. */
  readonly reason: string;
}

/** The result of `races`. */
export interface RaceResults extends RaceSearchResults {
  /** False if a finding fails. Otherwise unknown if too little was tested, a test could not be used, or the search was interrupted. */
  readonly valid: Validity;
  /** The reason for the verdict, in one line. */
  readonly reason: string;
  /** The findings that were not in the accepted file: those with `changedRequests` first, and then by seriousness. */
  readonly findings: readonly ReportedRace[];
  /** The name of the target. */
  readonly target: string;
  /** The name of the runtime. */
  readonly runtime: string;
  /** The seed of the search. */
  readonly seed: number;
  /** Whether a signal stopped the search. */
  readonly interrupted: boolean;
  /** Whether the time limit was given, instead of being the default. */
  readonly hasExplicitLimit: boolean;
  /** The percentage of the pairs that must be tested, if one was given. */
  readonly minTested?: number;
  /** Whether a finding can be replayed with real processes. A target with stand-ins cannot, and nor can a harvest. */
  readonly runsAsProcesses: boolean;
  /** Whether a finding can be replayed in Docker. Present only with `images`. */
  readonly runsInDocker?: boolean | undefined;
  /** The digest of each of the target's images, by its name. */
  readonly images?: Readonly<Record<string, string>> | undefined;
  /** The path of the accepted file, which need not exist. */
  readonly acceptedFile: string;
  /** The number of findings that `accept` has added to that file. */
  readonly newlyAccepted: number;
  /** The entries of that file that were not needed. */
  readonly stale: readonly StaleRace[];
  /** The tables and columns that the file excludes from the comparison. */
  readonly ignored: readonly string[];
  /** The command that repeats the search, or null if a part of the test was passed by value. */
  readonly reproduce: string | null;
  /** The folder of the stored search. */
  readonly store: string;
  /** The path of its HTML report, or null if none was written. */
  readonly report: string | null;
  /** The duration of the search. */
  readonly wallMs: number;
}

export const isFailing = (kind: RaceKind, isStrict = false): boolean =>
  isStrict || kind === 'state' || kind === 'crash';

/** Whether two lists name the same requests, in any order. A stored name may have its credential masked. */
export const areSameRequests = (one: readonly string[], other: readonly string[]): boolean =>
  JSON.stringify(one.map(maskOutput).sort()) === JSON.stringify(other.map(maskOutput).sort());

/** Like `areSameRequests`, but a stored name may spell out the name of a row. */
export const namesExactly = (stored: readonly string[], requests: readonly string[]): boolean =>
  [requests, requests.toReversed()].some((names) =>
    areSameRequests(
      stored,
      names.map((name, i) => withRowNamesOf(stored[i] ?? '', name)),
    ),
  );

/** Like `namesExactly`, but stored names without an action match every action. */
export const namesRequests = (stored: readonly string[], requests: readonly string[]): boolean =>
  namesExactly(stored, requests) || namesExactly(stored, requests.map(withoutAction));

/** Whether every order of a pair was tested without a finding. */
export const hasFullyPassed = ({ status, reason, ordersLeftOut }: RacePair): boolean =>
  (status === 'passed' || status === 'accepted') && reason === undefined && ordersLeftOut === 0;

export const hasFailedTest = ({ gaps = [] }: Pick<RaceResults, 'gaps'>): boolean =>
  gaps.some(({ code }) => code === 'test-failed');

type Extent = Pick<RaceResults, 'counts' | 'problems' | 'interrupted' | 'hasExplicitLimit' | 'minTested' | 'gaps'>;

/** Searches that were stored by version 0.4 have no gaps. */
const hasOnlyStageLimit = ({ gaps = [] }: Extent): boolean =>
  gaps.some(({ code }) => code === 'stage-limit') && !gaps.some(({ code }) => code === 'time-limit');

const lostWritesOf = ({ gaps = [] }: Extent): RaceGap | undefined => gaps.find(({ code }) => code === 'lost-write');

const describeShare = ({ pairs, pairsTested }: RaceCounts): string =>
  `the search tested only ${pairsTested} of ${plural(pairs, 'pair')} (${Math.floor((100 * pairsTested) / pairs)}%)`;

/** A team's own floor replaces the default ones. */
function whyTooFew(extent: Extent): string | undefined {
  const { counts, hasExplicitLimit, minTested } = extent;
  const { pairs, pairsTested, pairsNotTested, pairsLeftOut, distinctRequests, requestsRaced } = counts;
  if (minTested !== undefined)
    return 100 * pairsTested < minTested * pairs
      ? `${describeShare(counts)}, and --min-tested is ${minTested}`
      : undefined;
  const { routesHarvested = 0, routesReplayed = 0 } = counts;
  if (2 * routesReplayed < routesHarvested)
    return `only ${routesReplayed} of ${routesHarvested} harvested routes behave as in their tests`;
  if (pairsNotTested > pairsTested)
    return `${pairsNotTested} of ${pairsTested + pairsNotTested} attempted pairs could not be tested`;
  const unraced = distinctRequests - requestsRaced;
  const [limit, flag] = hasOnlyStageLimit(extent) ? ['stage', '--stages'] : ['time', '--for'];
  if (!hasExplicitLimit && pairsLeftOut > 0 && unraced > requestsRaced)
    return `the ${limit} limit left ${unraced} of ${distinctRequests} writing requests without any race: raise ${flag}`;
  return undefined;
}

/** Returns why a search cannot be valid even if it has no finding, or undefined if it can. */
export function whyInconclusive(extent: Extent): string | undefined {
  const { counts, problems, interrupted } = extent;
  if (interrupted) return 'the search was interrupted';
  if (problems.length > 0) return problems[0]!.split('\n', 1)[0]!.replace(/[.:]$/, '');
  const lost = extent.minTested === undefined ? lostWritesOf(extent) : undefined;
  if (lost !== undefined) return `${lost.reason}: ${abridged(lost.subjects, 3)}`;
  if (counts.pairsTested > 0) return whyTooFew(extent);
  if (hasOnlyStageLimit(extent)) return 'no pair was tested within the stage limit: raise --stages';
  return counts.pairsLeftOut > 0 ? 'the time limit was reached before any pair was tested' : 'no pair could be tested';
}

export function verdictOfRaces(
  search: Extent & Pick<RaceResults, 'findings' | 'accepted' | 'newlyAccepted'>,
): Pick<RaceResults, 'valid' | 'reason'> {
  const { findings, accepted, newlyAccepted, counts } = search;
  const found = plural(findings.length, 'finding');
  const obstacle = whyInconclusive(search);
  const checks: Readonly<Record<string, Verdict>> = {
    findings: { valid: !findings.some(({ fails }) => fails), reason: found },
    search: obstacle === undefined ? { valid: true } : { valid: 'unknown', reason: obstacle },
  };
  const isPartial = counts.pairsTested < counts.pairs;
  const caveats = [
    ...(hasFailedTest(search) ? ['a test failed'] : []),
    ...(lostWritesOf(search) ? ['a recorded write was not repeated'] : []),
    ...(isPartial ? [describeShare(counts)] : []),
  ].map((caveat) => ({ caveat }));
  const claim = (): string => {
    if (newlyAccepted > 0) return `${found} accepted`;
    if (findings.length > 0) return `${found} in which only the replies differ`;
    const noun = accepted.length > 0 ? 'new finding' : 'finding';
    return `no ${noun}${isPartial ? '' : ` in ${plural(counts.pairs, 'pair')}`}`;
  };
  const { valid, headline } = conclude(checks, caveats, claim());
  return { valid, reason: headline };
}
