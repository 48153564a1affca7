/**
 * Checks tasks that take effect after they are accepted, as in a job queue or an outbox. The ops are those of a set, and a
 * read lists an element once for each time that it took effect.
 */
import type { History } from '../../history/history.ts';
import type { Checker } from '../checker.ts';
import { isOk } from './final-round.ts';
import { lineOfPhase } from './phases.ts';
import type { Property } from './property.ts';
import { checkSet } from './set.ts';

export type Delivery = 'exactly-once' | 'at-least-once' | 'at-most-once';

export const tasks = (delivery: Delivery = 'exactly-once'): Checker => ({
  name: 'tasks',
  check(history) {
    const verdict = checkSet(history, (round) => ({
      loss: delivery === 'at-most-once' ? 'allowed' : 'forbidden',
      duplicates: delivery === 'at-least-once' ? 'allowed' : 'forbidden',
      pending: whyPending(history, round),
    }));
    // A system that drops every task satisfies at-most-once, but the run then shows nothing.
    if (verdict.valid !== true || verdict.okCount !== 0) return verdict;
    return { ...verdict, valid: 'unknown', reason: 'no task took effect' };
  },
});

/** Returns the reason why a missing task may still take effect, if there is one. */
function whyPending(history: History, round: readonly number[]): string | undefined {
  if (!round.some((line) => isOk(history, line))) return 'no final read succeeded';
  if (lineOfPhase(history, 'not-converged') === undefined) return undefined;
  return 'the wait for the backlog reached its limit: extend it with --settle-timeout';
}

export const tasksProperty: Property = {
  name: 'tasks',
  summary: 'Accepted tasks, each of which a final read must list exactly once.',
  fs: ['add', 'read'],
  checker: () => tasks(),
  checkedFor: 'lost and repeated tasks',
  headlines: {
    lost: { name: 'Lost task', at: 'missing' },
    duplicated: { name: 'Task took effect more than once', at: 'all' },
  },
  ifValid: ['every accepted task took effect', 'lostCount'],
};
