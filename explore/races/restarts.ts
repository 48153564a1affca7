/**
 * Decides whether a crash needs a restart. That of a large application costs as much as ten runs, so the retry goes to a spare copy
 * that has had no request yet, if a start would not notice the crash. A new finding is always confirmed with a real restart.
 */

import { getOrInsert } from '../../checkers/group-by.ts';
import { overlaps, resourcesOf } from '../../harness/races/access.ts';
import type { Background, Recording } from '../../harness/races/trial.ts';
import type { Resources } from '../../harness/statements/footprint.ts';
import { interruptionsOf } from './orders.ts';
import { needsColdRuns, type TestRequest } from './test-requests.ts';
import { plainExperiment, type Trials, Untestable } from './trials.ts';

/** The boot of two copies and the restart that shows whether they help cost as much as this many crashes. */
const crashesMin = 3;

export class Restarts {
  readonly #trials: Trials;
  readonly #requests: readonly TestRequest[];
  readonly #background: Background;
  readonly #mayUseSpare: boolean;
  /** The data that a start of each role uses, or undefined if that is unknown. */
  readonly #starts = new Map<string, Promise<Resources | undefined>>();

  constructor(trials: Trials, requests: readonly TestRequest[], { idle, uncompared, unreadableLinks }: Recording) {
    this.#trials = trials;
    this.#requests = requests;
    this.#background = idle!.background;
    const crashes = requests.flatMap(({ statements }) => interruptionsOf(statements)).length;
    const hasUnseenState = uncompared.length + unreadableLinks.length > 0;
    this.#mayUseSpare =
      trials.hasCostlyStart && trials.test.withTwoCopies !== undefined && crashes >= crashesMin && !hasUnseenState;
  }

  /** A start that writes, or reads what the request writes, may load or repair the remains of a crash. */
  async canUseSpare({ request: { role }, writes }: TestRequest): Promise<boolean> {
    if (!this.#mayUseSpare) return false;
    const start = await getOrInsert(this.#starts, role, () => this.#observeStart(role));
    return start?.writes.length === 0 && !overlaps(start.reads, writes);
  }

  /** Restarts before the role's last writing request, where a start has the most data to look at. */
  async #observeStart(role: string): Promise<Resources | undefined> {
    const { position, name } = this.#requests.findLast(({ isWriting, request }) => isWriting && request.role === role)!;
    const experiment = plainExperiment({
      position,
      name,
      script: { type: 'restart' },
      background: this.#background,
      isCold: needsColdRuns(this.#requests),
    });
    try {
      const { statements } = await this.#trials.perform(experiment, 'main');
      return resourcesOf(statements.filter(({ isFromWorker }) => !isFromWorker));
    } catch (error) {
      if (error instanceof Untestable) return undefined;
      throw error;
    }
  }
}
