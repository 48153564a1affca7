/** `runMany`: one test with many seeds. The first run that fails is stored with a report; runs that pass are not. */

import { availableParallelism } from 'node:os';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import { mayShareBoot } from '../../harness/results/boot-plan.ts';
import { type Results, type RunsResults, reproduceCommand } from '../../harness/results/results.ts';
import { asViolation, isSuspect } from '../../harness/results/scenario-errors.ts';
import { ScenarioRuns } from '../../harness/results/scenario-runs.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { receiveBroadcasts } from '../../harness/support/broadcast.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import type { LibraryOptions, Options } from '../options/table.ts';
import { type Session, splitControls } from '../progress.ts';
import { tryWriting } from '../searches/store-failures.ts';
import { withCheckpoints } from '../simulator/checkpoints.ts';
import { withRestarts } from '../simulator/restarts.ts';
import type { Subject } from '../spec/parts.ts';
import { prepareTest } from '../spec/prepare-test.ts';
import { readShard } from '../spec/seed-range.ts';
import type { TestedRun } from './perform.ts';
import { emitWarnings, type ManyRunsField, type ProgramRunSpec, type RunOptions } from './run.ts';
import { type RunPool, startRunPool } from './run-pool.ts';
import { RunSeries } from './run-series.ts';
import { RunsSum, reportedToJunit, writeRunsJunit } from './runs-results.ts';
import { inSeedOrder, type SeedRunner, type SeedTally, searchSeeds, TimeBox } from './seed-search.ts';
import { type ShardResults, storeShard } from './shard.ts';
import { explainerOfWholeRun, type InMemoryRun, performInMemory, rerunStored } from './stored-run.ts';
import { runUnstored } from './unstored-run.ts';
import { checkStore, checkWritable } from './writable.ts';

/** The options of `ftest TARGET --runs N` or `--for TIME`. */
export type RunManyOptions<State, Config, B extends Body, D extends Description> = Pick<
  LibraryOptions<'test'>,
  ManyRunsField
> &
  (RunOptions<State, Config, B, D> | ProgramRunSpec);

/** With fewer runs, a checkpoint would hardly be used. */
const sharingRunsMin = 5;

interface RunsOptions extends Options<'test'> {
  readonly runs: number;
  readonly series: RunSeries;
  /** Whether the runs may share their boots. */
  readonly sharesBoots: boolean;
  /** Called for each run that counts, in the order of the seeds. */
  onOutcome(results: Results): void;
  /** Present if the workload is a scenario. */
  readonly scenarioRuns: ScenarioRuns | undefined;
}

/**
 * Runs a test with consecutive seeds until one fails, using all cores in the simulator and one run at a time otherwise.
 * Resolves with the output of `--runs --json`. Throws a SpecError for an invalid option.
 */
export async function runMany<State, Config, B extends Body, D extends Description>(
  input: RunManyOptions<State, Config, B, D>,
): Promise<RunsResults | ShardResults> {
  return withRestarts(...splitControls(input), runSeeds);
}

async function runSeeds(session: Session, fields: object): Promise<RunsResults | ShardResults> {
  const { test, options, seeds, ...subject } = await prepareTest('test', fields);
  const { junit, shard, keepGoing = false } = options;
  if (junit !== undefined) checkWritable('--junit', junit);
  if (options.queue !== undefined) checkQueue(subject, options);
  const runs = options.runs === undefined && options.forMs !== undefined ? undefined : seeds.runs;
  await session.emit({ type: 'start', spec: subject.spec, runs, keepGoing });
  checkStore(options.store);
  emitWarnings(test, session);

  // No single run has to cover everything, so `strict` applies to the sum.
  const { strict } = specOptions(subject.spec);
  const spec = withOptions(subject.spec, { strict: false });
  const sum = new RunsSum();
  const each: Results[] = [];
  const count = (results: Results): void => {
    sum.add(results);
    if (junit !== undefined || shard !== undefined) each.push(results);
  };
  const series = new RunSeries({ ...spec, seed: options.seed ?? spec.seed });
  const scenarioRuns = spec.isScenario && new ScenarioRuns(series.specOf, keepGoing);
  const onOutcome = (results: Results): void => {
    if (scenarioRuns?.isOver) return;
    if (scenarioRuns === undefined) count(results);
    session.emit({ type: 'run', results: scenarioRuns?.add(results) ?? results });
  };
  const search = capabilitiesOf(spec.runtime).deterministic ? searchSimulator : searchRealTime;
  const stopReceiving = receiveBroadcasts(options.quiet ? [] : ['notice'], session.emit);
  const { tally, firstFailure } = await withCheckpoints(spec, subject.registry, (isAvailable) => {
    const isLongEnough = (options.runs ?? seeds.runs) >= sharingRunsMin;
    const isAllowed = options.checkpoints && mayShareBoot(spec) && options.queue === undefined;
    const sharesBoots = isAvailable && isLongEnough && isAllowed;
    const runsOptions = { ...options, runs: seeds.runs, series, sharesBoots, onOutcome, scenarioRuns };
    return search({ ...subject, spec }, runsOptions, session);
  })
    .catch((error: unknown) => Promise.reject(reportedToJunit(error, subject.spec, junit)))
    .finally(stopReceiving);
  for (const results of scenarioRuns?.all ?? []) count(results);
  if (firstFailure !== undefined) session.emit({ type: 'failure', run: firstFailure });
  const results = sum.results({
    firstFailure: firstFailure?.results ?? null,
    interrupted: tally.interrupted,
    isStrict: strict !== undefined,
  });
  const isInvalid = results.valid === false;
  if (junit !== undefined) tryWriting(session, () => writeRunsJunit(junit, subject.spec, each, results), isInvalid);
  if (shard === undefined) return results;
  // Only some shards may have needed these options, and each may have made its own certificates.
  const wholeSpec = withOptions(
    { ...subject.spec, seed: options.seed! },
    { supervised: undefined, yieldAt: undefined, startTime: options.startTime },
  );
  const wholeTest = { spec: wholeSpec, runs: options.runs!, keepGoing };
  const shardResults = { ...results, shard: { ...readShard(shard), ...wholeTest, store: options.store, each } };
  tryWriting(session, () => storeShard(shardResults), isInvalid);
  return shardResults;
}

function checkQueue({ spec, isLocal }: Subject, { runs, forMs }: Options<'test'>): void {
  if (runs === undefined || forMs !== undefined || !capabilitiesOf(spec.runtime).deterministic) {
    throw SpecError.conflict('--queue needs --runs N and the simulator, and cannot be combined with --for');
  }
  checkQueueable({ spec, isLocal });
}

/** Throws a SpecError if a job would have to contain code or name a program. */
export function checkQueueable({ spec, isLocal }: Pick<Subject, 'spec' | 'isLocal'>): void {
  if (spec.program !== undefined) {
    throw SpecError.conflict(
      '--queue cannot be combined with --bin, because a worker never runs a program that a job names: remove --queue',
    );
  }
  if (isLocal)
    throw SpecError.conflict(
      'a target, workload, or nemesis that is passed by value cannot be sent through a queue: put it in a config file',
    );
}

interface Searched {
  readonly tally: SeedTally;
  readonly firstFailure: TestedRun | undefined;
}

async function searchSimulator(
  { spec, registry, isLocal }: Subject,
  options: RunsOptions,
  session: Session,
): Promise<Searched> {
  const { queue, scenarioRuns, series, sharesBoots, keepGoing } = options;
  const size = Math.min(isLocal ? 1 : queue === undefined ? availableParallelism() : queuedRunsMax, options.runs);
  const pool =
    queue === undefined ? startRunPool(size, isLocal ? registry : undefined) : await startQueuedRuns(queue, session);
  // An interrupt does not wait for runs on other machines.
  const interrupted = queue === undefined ? undefined : session.signal;
  const runSpec = (each: TestSpec): Promise<Results | undefined> =>
    pool.run(each, interrupted).catch((error: unknown) => {
      if (interrupted?.aborted) return undefined;
      throw error;
    });
  const endsSeries = ({ seed, valid }: Results): boolean =>
    session.signal.aborted || (seed === spec.seed && valid === false && !keepGoing);
  const run = (seed: number): Promise<Results | undefined> =>
    sharesBoots ? series.runAfterFirst(seed, runSpec, endsSeries) : runSpec(series.specOf(seed));
  const tally = await search(spec, options, session.signal, Array<typeof run>(size).fill(run)).finally(() =>
    pool.close(),
  );
  // A config file is evaluated again for each run, so only a scenario that was passed by value can keep state.
  if (isLocal && !session.signal.aborted)
    await scenarioRuns?.checkForKeptState((seed) => runUnstored(series.specOf(seed), registry));
  const failed = firstFailureOf(tally, options);
  if (failed === undefined) return { tally, firstFailure: undefined };
  const firstFailure = await rerunStored(
    failed,
    registry,
    options,
    session,
    await explainerOfWholeRun(failed, session.signal),
  );
  if (firstFailure.results.valid !== false) {
    const message = `seed ${failed.seed} failed, but passed when it was repeated, so ${spec.target} is not deterministic: its nodes must not use a clock, randomness, or state outside the result of create`;
    session.emit({ type: 'notice', message });
  }
  return { tally, firstFailure };
}

function firstFailureOf({ firstFailure }: SeedTally, { scenarioRuns, series }: RunsOptions): TestSpec | undefined {
  if (scenarioRuns !== undefined) return scenarioRuns.firstFailure;
  return firstFailure === null ? undefined : series.specOf(firstFailure);
}

/** A few seconds of work. */
const runsPerBlock = 20;
/** Enough for hundreds of workers. After a failure, at most this many runs are wasted. */
const queuedRunsMax = 512 * runsPerBlock;

async function startQueuedRuns(url: string, { emit }: Session): Promise<RunPool> {
  const { startQueuePool } = await import('../queue/queue-pool.ts');
  const onWarning = (message: string): void => void emit({ type: 'warning', message });
  const pool = await startQueuePool({ url, task: 'runs', perBlock: runsPerBlock, onWarning });
  return {
    ...pool,
    // A worker loads the custom parts from its own config file, which the command to reproduce must not name.
    run: async (spec, signal) => ({ ...(await pool.run(spec, signal)), reproduce: reproduceCommand(spec) }),
  };
}

async function searchRealTime({ spec, registry }: Subject, options: RunsOptions, session: Session): Promise<Searched> {
  let firstFailure: TestedRun | undefined;
  const suspects = new Map<number, InMemoryRun>();
  const runner = async (seed: number): Promise<Results> => {
    const unstored = await performInMemory({ ...spec, seed }, registry, options, session);
    if (isSuspect(unstored.results) && options.scenarioRuns?.firstFailure === undefined) suspects.set(seed, unstored);
    if (unstored.results.valid !== false || firstFailure !== undefined) return unstored.results;
    firstFailure = await unstored.store();
    return firstFailure.results;
  };
  const tally = await search(spec, options, session.signal, [runner]);
  const failed = options.scenarioRuns?.firstFailure;
  const suspect = failed && suspects.get(failed.seed);
  if (failed && suspect) firstFailure = await suspect.store(failed, asViolation(suspect.results, spec));
  return { tally, firstFailure };
}

function search(
  spec: TestSpec,
  { runs, forMs = Number.POSITIVE_INFINITY, keepGoing = false, onOutcome, scenarioRuns }: RunsOptions,
  signal: AbortSignal,
  run: readonly ((seed: number) => Promise<Results | undefined>)[],
): Promise<SeedTally> {
  const reportOutcome = inSeedOrder<Results>({ first: spec.seed, keepGoing }, (_, results) => onOutcome(results));
  const time = new TimeBox(forMs);
  const runners = run.map(
    (each): SeedRunner =>
      async (seed) => {
        const results = await time.run(() => each(seed));
        if (results === undefined) return undefined;
        reportOutcome(seed, results);
        return results.valid;
      },
  );
  const hasTime = (): boolean => time.hasTime() && !scenarioRuns?.isOver;
  return searchSeeds({ first: spec.seed, runs, keepGoing, runners, signal, hasTime });
}
