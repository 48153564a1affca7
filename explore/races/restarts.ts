/**
 * Decides whether a crash needs a restart. That of a large application costs as much as ten runs, so the retry goes to a spare copy
 * that has had no request yet, if a start would not notice the crash. A new finding is always confirmed with a real restart.
 */

import { getOrInsert } from '../../checkers/group-by.ts';
import { overlaps, resourcesOf } from '../../harness/races/access.ts';
import type { Background, Recording, Script } from '../../harness/races/trial.ts';
import type { Resources } from '../../harness/statements/footprint.ts';
import { interruptionsOf } from './orders.ts';
import { needsColdRuns, type TestRequest, tablesOf } from './test-requests.ts';
import { plainExperiment, type Run, type Trials, Untestable } from './trials.ts';

/** The spare's start, its checkpoints, and the restart that may be needed to judge it cost as much as this many crashes. */
const crashesMin = 3;

function unlessUntestable(error: unknown): undefined {
  if (error instanceof Untestable) return undefined;
  throw error;
}

/** Returns the data that changes during a test. That is unknown if harvested cases load their own, or a request was not watched. */
function changedDataOf({ requests, idle, directWrites }: Recording): Resources['writes'] | undefined {
  if (requests.some(({ origin, exclusion }) => (origin ?? exclusion) !== undefined)) return undefined;
  const statements = [...requests.flatMap((request) => request.statements), ...idle!.strayWork];
  const changes = [...requests.flatMap((request) => request.changes), ...idle!.changes];
  return [...resourcesOf(statements).writes, ...tablesOf(changes), ...directWrites];
}

export class Restarts {
  readonly #trials: Trials;
  readonly #requests: readonly TestRequest[];
  readonly #background: Background;
  readonly #mayUseSpare: boolean;
  readonly #changed: Resources['writes'] | undefined;
  /** The data that a start of each role uses, or undefined if that is unknown. */
  readonly #starts = new Map<string, Promise<Resources | undefined>>();

  constructor(trials: Trials, requests: readonly TestRequest[], recording: Recording) {
    const { idle, uncompared, unreadableLinks } = recording;
    this.#trials = trials;
    this.#requests = requests;
    this.#background = idle!.background;
    const crashes = requests.flatMap(({ statements }) => interruptionsOf(statements)).length;
    const hasUnseenState = uncompared.length + unreadableLinks.length > 0;
    this.#mayUseSpare = trials.hasCostlyStart && crashes >= crashesMin && !hasUnseenState;
    this.#changed = changedDataOf(recording);
  }

  /** A start that writes, or reads what the request writes, may load or repair the remains of a crash. */
  async canUseSpare({ request: { role }, writes }: TestRequest): Promise<boolean> {
    const allowsCopy = this.#trials.test.withTwoCopies?.roles?.some(
      (each) => each.role === role && each.nodes.length > 1,
    );
    if (!this.#mayUseSpare || !allowsCopy) return false;
    const start = await getOrInsert(this.#starts, role, () => this.#observeStart(role).catch(unlessUntestable));
    return start?.writes.length === 0 && !overlaps(start.reads, writes);
  }

  /**
   * The spare starts before the test, and a later start does the same if it reads the same data. Otherwise the node is restarted
   * before the role's last writing request, where a start has the most data to look at.
   */
  async #observeStart(role: string): Promise<Resources> {
    const writing = this.#requests.filter(({ isWriting, request }) => isWriting && request.role === role);
    if (this.#changed !== undefined) {
      const crashed = writing.find(({ statements }) => interruptionsOf(statements).length > 0) ?? writing[0]!;
      const { spareStart } = await this.#performAt(crashed, { type: 'serial', order: [] }, role);
      const start = spareStart && resourcesOf(spareStart);
      if (start !== undefined && (start.writes.length > 0 || !overlaps(start.reads, this.#changed))) return start;
    }
    const { statements } = await this.#performAt(writing.at(-1)!, { type: 'restart' });
    return resourcesOf(statements.filter(({ isFromWorker }) => !isFromWorker));
  }

  #performAt({ position, name }: TestRequest, script: Script, spareRole?: string): Promise<Run> {
    const outline = { position, name, script, background: this.#background, isCold: needsColdRuns(this.#requests) };
    return this.#trials.perform({ ...plainExperiment(outline), spareRole }, 'main');
  }
}
