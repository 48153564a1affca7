/** Checks that the episodes of a schedule have taken place. Otherwise a pass would say less than the schedule suggests. */

import type { History } from '../../history/history.ts';
import { fieldOf } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { armsFailpoint } from './fault-conditions.ts';
import { countFaults } from './faults.ts';
import { lineOfPhase } from './phases.ts';

/** The phase that is recorded if the load ends because the system has not recovered after an episode. */
export const notRecovered = 'not-recovered';

export interface EpisodesVerdict extends Verdict {
  /** The number of episodes that have ended. */
  readonly episodes: number;
  /** Set if it is unknown only because none of the aimed faults has fired. */
  readonly hasMissedAims?: true;
}

export interface PlannedEpisodes {
  readonly count: number;
  /** Whether a fault waits for a system call, or for a trigger on its own nodes. */
  readonly hasAimedFaults: boolean;
}

export const episodes = (planned: PlannedEpisodes): Checker => ({
  name: 'episodes',
  check: (history) => checkEpisodes(history, planned),
});

function checkEpisodes(history: History, { count, hasAimedFaults }: PlannedEpisodes): EpisodesVerdict {
  const ended = lastEpisodeOf(history);
  if (lineOfPhase(history, notRecovered) !== undefined) {
    const reason = `the system did not recover within its recovery time after episode ${ended} of ${count}, so the load ended there`;
    return { valid: 'unknown', reason, episodes: ended };
  }
  if (!hasAimedFaults || hasAimedFault(history)) return { valid: true, episodes: ended };
  const reason = 'no trigger or failpoint of the episodes fired, so those faults were not tested';
  return { valid: 'unknown', reason, episodes: ended, hasMissedAims: true };
}

function lastEpisodeOf(history: History): number {
  const numbers = [...history.nemesisLines()]
    .filter((line) => history.f(line) === 'settle')
    .map((line) => fieldOf(history.value(line), 'episode'));
  return Number(numbers.findLast((number) => number !== undefined) ?? 0);
}

/** The completion of a fault lists the triggers at which it has fired. */
const hasAimedFault = (history: History): boolean =>
  Object.keys(countFaults(history)).some(armsFailpoint) ||
  history.nemesisLines().some((line) => fieldOf(history.value(line), 'moments') !== undefined);
