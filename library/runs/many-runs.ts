/** `--runs N` and `--for 5m`: many seeds; the first run that fails is stored with a report, what passes is not. */
import { availableParallelism } from 'node:os';
import { MemoryJournal } from '../../harness/memory-journal.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import { type Results, reproduceCommand } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { type RunPool, startRunPool } from './run-pool.ts';
import { type RunsResults, RunsSum } from './runs-results.ts';
import { inSeedOrder, type SeedRunner, type SeedTally, searchSeeds } from './seed-search.ts';
import { type Outcome, openRun, perform, runStored, type StoreOptions, store } from './stored-run.ts';
import { TimeBox } from './time-box.ts';

export interface RunsOptions extends StoreOptions {
  readonly runs: number;
  /** In milliseconds, where time is limited too. */
  readonly for?: number | undefined;
  readonly keepGoing: boolean;
  /** The URL of a Redis, where other machines are to do them. */
  readonly queue?: string | undefined;
  /** Called for each run that counts, in the order of the seeds. */
  readonly onOutcome: (results: Results) => void;
}

export interface RunsOutcome {
  readonly results: RunsResults;
  /** The run of the lowest failing seed, stored. */
  readonly firstFailure: Outcome | undefined;
}

/** The seeds from the spec's on: over all cores in the simulator, one after the other in real time. */
export async function runMany(
  asked: TestSpec,
  registry: Registry,
  options: RunsOptions,
  signal: AbortSignal,
): Promise<RunsOutcome> {
  // Of many runs no single one need test everything.
  const { strict, ...others } = asked.options;
  const spec = { ...asked, options: others };
  const sum = new RunsSum();
  const onOutcome = (results: Results): void => {
    sum.add(results);
    options.onOutcome(results);
  };
  const search = spec.runtime === 'sim' ? searchSimulator : searchRealTime;
  const { tally, firstFailure } = await search(spec, registry, { ...options, onOutcome }, signal);
  const results = sum.results({
    firstFailure: firstFailure?.results ?? null,
    interrupted: tally.interrupted,
    isStrict: strict !== undefined,
  });
  return { results, firstFailure };
}

interface Found {
  readonly tally: SeedTally;
  readonly firstFailure: Outcome | undefined;
}

async function searchSimulator(
  spec: TestSpec,
  registry: Registry,
  options: RunsOptions,
  signal: AbortSignal,
): Promise<Found> {
  const size = Math.min(options.queue === undefined ? availableParallelism() : queuedRunsMax, options.runs);
  const pool = options.queue === undefined ? startRunPool(size) : await startQueuedRuns(options.queue);
  /** What other machines do is not waited for. */
  const interrupted = options.queue === undefined ? undefined : signal;
  const run = (seed: number): Promise<Results | undefined> =>
    pool.run({ ...spec, seed }, interrupted).catch((error: unknown) => {
      if (interrupted?.aborted) return undefined;
      throw error;
    });
  let tally: SeedTally;
  try {
    tally = await search(spec, options, signal, Array<typeof run>(size).fill(run));
  } finally {
    await pool.close();
  }
  if (tally.firstFailure === null) return { tally, firstFailure: undefined };
  // The same seed is the same run: this time with a store and a report.
  const firstFailure = await runStored(
    { ...spec, seed: tally.firstFailure },
    registry,
    { ...options, quiet: true },
    new AbortController().signal,
  );
  return { tally, firstFailure };
}

/** Some seconds of work. */
const runsPerBlock = 20;
/** Enough for hundreds of workers; after a failure no more than these are done in vain. */
const queuedRunsMax = 512 * runsPerBlock;

async function startQueuedRuns(url: string): Promise<RunPool> {
  const { startQueuePool } = await import('../fleet/queue-pool.ts');
  const onLonely = (message: string): void => void process.stderr.write(`warning: ${message}\n`);
  const pool = await startQueuePool({ url, task: 'runs', perBlock: runsPerBlock, onLonely });
  return {
    ...pool,
    // A worker has the user's own parts from another file.
    run: async (spec, signal) => ({ ...(await pool.run(spec, signal)), reproduce: reproduceCommand(spec) }),
  };
}

async function searchRealTime(
  spec: TestSpec,
  registry: Registry,
  options: RunsOptions,
  signal: AbortSignal,
): Promise<Found> {
  let firstFailure: Outcome | undefined;
  const runner = async (seed: number): Promise<Results> => {
    const journal = new MemoryJournal();
    const outcome = await perform({ ...spec, seed }, registry, journal, signal);
    if (outcome.results.valid !== false || firstFailure !== undefined) return outcome.results;
    // No seed brings this run back: what was recorded is stored now.
    const run = openRun(outcome.spec, options);
    journal.copyTo(run);
    firstFailure = await store(run, outcome, options);
    return firstFailure.results;
  };
  const tally = await search(spec, options, signal, [runner]);
  return { tally, firstFailure };
}

function search(
  spec: TestSpec,
  { runs, for: forMs = Number.POSITIVE_INFINITY, keepGoing, onOutcome }: RunsOptions,
  signal: AbortSignal,
  run: readonly ((seed: number) => Promise<Results | undefined>)[],
): Promise<SeedTally> {
  const sayOutcome = inSeedOrder<Results>({ first: spec.seed, keepGoing }, (_, results) => onOutcome(results));
  const time = new TimeBox(forMs);
  const runners = run.map(
    (each): SeedRunner =>
      async (seed) => {
        const results = await time.run(() => each(seed));
        if (results === undefined) return undefined;
        sayOutcome(seed, results);
        return results.valid;
      },
  );
  return searchSeeds({ first: spec.seed, runs, keepGoing, runners, signal, hasTime: time.hasTime });
}
