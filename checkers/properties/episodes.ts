/** Checks that the episodes of a schedule have taken place. Otherwise a pass would say less than the schedule suggests. */

import { displayList } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { fieldOf } from '../../history/value.ts';
import { armsFailpoint } from '../../node-contract/fault.ts';
import type { Checker, Verdict } from '../checker.ts';
import { countFaults } from './faults.ts';
import { lineOfPhase } from './phases.ts';

/** The phase that is recorded if the load ends because the system has not recovered after an episode. */
export const notRecovered = 'not-recovered';

const listedAimsMax = 3;

export interface EpisodesVerdict extends Verdict {
  /** The number of episodes that have ended. */
  readonly ended: number;
  /** Set if it is unknown only because some kind of aimed fault has never fired. */
  readonly hasMissedAims?: true;
}

/** A fault that waits for a system call, or for a trigger on its own nodes. */
export interface Aim {
  readonly f: string;
  /** The call or the trigger. */
  readonly place: string;
}

export interface PlannedEpisodes {
  readonly count: number;
  readonly aims: readonly Aim[];
}

export const episodes = (planned: PlannedEpisodes): Checker => ({
  name: 'episodes',
  check: (history) => checkEpisodes(history, planned),
});

function checkEpisodes(history: History, { count, aims }: PlannedEpisodes): EpisodesVerdict {
  const ended = lastEpisodeOf(history);
  if (lineOfPhase(history, notRecovered) !== undefined) {
    const reason = `the system did not recover within its recovery time after episode ${ended} of ${count}, so the load ended there`;
    return { valid: 'unknown', reason, ended };
  }
  const fired = firedKindsOf(history);
  const missed = [...new Set(aims.filter(({ f }) => !fired.has(f)).map(({ f, place }) => `${f} at "${place}"`))];
  if (missed.length === 0) return { valid: true, ended };
  const rest = missed.length > listedAimsMax ? [`${missed.length - listedAimsMax} more`] : [];
  const reason = `these faults never fired, so they were not tested: ${displayList([...missed.slice(0, listedAimsMax), ...rest])}`;
  return { valid: 'unknown', reason, ended, hasMissedAims: true };
}

function lastEpisodeOf(history: History): number {
  const numbers = [...history.nemesisLines()]
    .filter((line) => history.f(line) === 'settle')
    .map((line) => fieldOf(history.value(line), 'episode'));
  return Number(numbers.findLast((number) => number !== undefined) ?? 0);
}

/** The completion of a fault lists the triggers at which it has fired as `moments`. */
function firedKindsOf(history: History): ReadonlySet<string> {
  const triggered = [...history.nemesisLines()].filter((line) => fieldOf(history.value(line), 'moments') !== undefined);
  const failpoints = Object.keys(countFaults(history)).filter(armsFailpoint);
  return new Set([...triggered.map((line) => history.f(line)), ...failpoints]);
}
