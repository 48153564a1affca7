/** The runs of a search that ended in an error instead of a verdict. The search goes on, and stores them afterwards. */
import { getOrInsert } from '../../checkers/group-by.ts';
import type { Abort, JobReport } from '../../explore/runs/job.ts';
import { scheduleOf } from '../../harness/results/schedule-of.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { unpackError } from '../../harness/run/worker-pool.ts';
import { parseHistory } from '../../history/read.ts';
import { renderJunitError } from '../../reports/ci/junit.ts';
import type { Session } from '../progress.ts';
import { perform } from '../runs/perform.ts';
import { createStoredRun, maskAborted, type StoreOptions } from '../runs/stored-run.ts';
import { storedCommandOf } from './shrink-finding.ts';

/** A run of a search that ended in an error instead of a verdict. */
export interface AbortedRun {
  /** The error's message. */
  readonly reason: string;
  /** The command that repeats the run. */
  readonly reproduce: string;
  /** The folder with its history and logs, up to the error. */
  readonly store: string;
}

const kindsMax = 5;
/** If this many runs are aborted and none has a verdict, the error is not that of an odd run. */
const runsForCertainty = 3;

export class AbortedRuns {
  /** The first run with each error, without regard to the numbers in it. */
  readonly #firstOfKind = new Map<string, Abort>();
  #count = 0;
  #hasVerdict = false;

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  get all(): readonly Abort[] {
    return [...this.#firstOfKind.values()];
  }

  record({ abort, simulatedMs, validWhole, findings }: JobReport): void {
    this.#hasVerdict ||= simulatedMs > 0 || validWhole > 0 || findings.length > 0;
    if (abort === undefined) return;
    this.#count++;
    if (this.#firstOfKind.size < kindsMax)
      getOrInsert(this.#firstOfKind, abort.reason.replace(/\d+/g, '#'), () => abort);
  }

  /** Throws the first error if every run has had one, because the test itself is then wrong. */
  throwIfAllAborted(isSearchOver: boolean): void {
    const first = [...this.#firstOfKind.values()].find(({ error }) => error !== undefined);
    if (this.#hasVerdict || first?.error === undefined) return;
    if (isSearchOver || !first.hasBegun || this.#count >= runsForCertainty) throw unpackError(first.error);
  }

  async store(registry: Registry, options: StoreOptions, session: Session): Promise<readonly AbortedRun[]> {
    const stored: AbortedRun[] = [];
    for (const { spec, reason, recording } of this.#firstOfKind.values()) {
      const run = createStoredRun(spec, options, session);
      // The repetition is expected to end in the error that is being stored.
      if (recording === undefined) await perform(spec, registry, run, session.signal).catch(() => {});
      if (recording?.history) for (const op of parseHistory(recording.history).ops()) run.record(op);
      for (const line of recording?.logs ?? []) run.log(...line);
      maskAborted(run, spec);
      run.close();
      run.writeFile('junit.xml', renderJunitError(spec, new Error(reason)));
      if (spec.schedule !== undefined) run.writeFile('schedule.yaml', scheduleOf(spec));
      stored.push({ reason, reproduce: storedCommandOf(spec, options, session), store: run.path });
    }
    return stored;
  }
}
