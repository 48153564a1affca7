/** `explore`: searches for a violation in rounds of many runs, shrinks what it finds, and stores it. */

import { availableParallelism } from 'node:os';
import type { Validity } from '../../checkers/checker.ts';
import type { UnreachedCode } from '../../explore/search/code-coverage.ts';
import { notDeterministic } from '../../explore/search/determinism.ts';
import { Exploration, type Progress } from '../../explore/search/exploration.ts';
import { type Finding, type InconclusiveRun, isShorter } from '../../explore/search/job.ts';
import { runError } from '../../explore/search/real-job.ts';
import type { RealSpace } from '../../explore/search/real-settings.ts';
import { type SearchSpace, spaceOf } from '../../explore/search/settings.ts';
import type { Violation } from '../../explore/search/violation.ts';
import type { HitRate } from '../../explore/shrink/shrink-by-repetition.ts';
import { capabilitiesOf } from '../../harness/capabilities.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { ErrorWithoutFault } from '../../harness/errors-without-faults.ts';
import { type Results, reproduceCommand } from '../../harness/results.ts';
import { checkFaults } from '../../harness/run.ts';
import { SpecError, type TestSpec } from '../../harness/spec.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import { nodeSupportOf } from '../../runtime/sim/node/node-support.ts';
import type { LibraryOptions } from '../options/table.ts';
import { type Controls, type Session, splitControls } from '../progress.ts';
import { createRegistry } from '../registry.ts';
import { checkQueueable } from '../runs/run-many.ts';
import { checkStore } from '../runs/writable.ts';
import type { Parts } from '../spec/parts.ts';
import { type PreparedTest, prepareTest } from '../spec/prepare-test.ts';
import { realShrinkMs, shrinkRealRun, storeRecording } from './real-finding.ts';
import { RealRuns } from './real-runs.ts';
import { Search, type Searchers } from './search.ts';
import { type ShrunkFinding, shrinkFinding, startWorkers, storeFinding, type Workers } from './shrink-finding.ts';
import { describeSkipped, type SkippedWorkload, skippedWorkloads } from './workload-trials.ts';

/** The options of `ftest explore`. The search chooses the load and the faults at random, except for those given here. */
export interface ExploreOptions<State, Config, B extends Body, D extends Description>
  extends Omit<LibraryOptions<'explore'>, keyof Parts>,
    Parts<State, Config, B, D>,
    Controls {
  readonly target: NonNullable<Parts<State, Config, B, D>['target']>;
}

/** The options of `ftest explore --bin PROGRAM`. */
export interface ProgramExploreOptions extends LibraryOptions<'explore'>, Controls {
  readonly bin: string;
  readonly args?: readonly string[] | undefined;
}

/** A violation that `explore` found and shrank. */
export interface ExploreFinding {
  /** The checker that failed, and its reason. */
  readonly violation: Violation;
  /** Seconds since the search began. */
  readonly foundAfterS: number;
  /** The command for the run in which the violation was found. */
  readonly reproduce: string;
  /** The results of the minimized run, which is stored. Null if that run ends in an error. */
  readonly shrunk: Results | null;
  /** The path of the minimized run's schedule file. */
  readonly schedule: string;
  /** How often the schedule showed the violation when it was repeated. Present only for runs in real time. */
  readonly hitRate?: HitRate;
}

/** The result of `explore`. */
export interface ExploreResults {
  /** False if there is a finding, and unknown if the search was inconclusive. */
  readonly valid: Validity;
  /** Why the verdict is unknown. */
  readonly reason?: string;
  readonly target: string;
  /** The seed of the search. With the same number of rounds, it gives the same findings in the simulator. */
  readonly seed: number;
  /** The number of runs. */
  readonly runs: number;
  /** The number of runs whose verdict was unknown. */
  readonly unknown: number;
  /** Statistics of the search. */
  readonly progress: Progress;
  /** The target's coverage points that no run reached. */
  readonly unreached: readonly string[];
  /** For each of the user's files, the lines that no run executed. Present only for Node.js programs. */
  readonly unreachedCode?: readonly UnreachedCode[];
  /** For each checker, the first run that was unknown or showed a known limitation. */
  readonly doubts: readonly (Omit<InconclusiveRun, 'spec'> & { readonly reproduce: string })[];
  /** For each kind of error that a client threw before any fault, the first run that had it. Absent if there is none. */
  readonly errorsWithoutFaults?: readonly (ErrorWithoutFault & { readonly reproduce: string })[];
  /** The workloads of the target's services that the search left out. Absent if there is none. */
  readonly skippedWorkloads?: readonly SkippedWorkload[];
  /** The first violation, followed by a broken invariant if there is one. With `keepGoing`, one of each kind. */
  readonly findings: readonly ExploreFinding[];
  /** Whether the search was aborted. */
  readonly interrupted: boolean;
}

/** A run of Node.js programs costs far more than one of state machines. */
const shrinkForMsDefault = ({ simulator }: TestSpec): number => (simulator === undefined ? 30_000 : 120_000);
/** The default duration of a search in real time, which is enough for a few dozen runs. */
const realSearchMs = 600_000;
const snapshotEveryMs = 250;

/** Enough runs per round to keep a few dozen threads busy. */
const queuedBreadth = 16;
const queuedRealBreadth = 4;
/** A few seconds of work. */
const jobsPerBlock = 8;
const queuedJobsMax = 4096 * jobsPerBlock;

/**
 * Searches many runs for a violation, then shrinks and stores it. Resolves with the output of
 * `ftest explore --json`. Throws a SpecError for an invalid option.
 */
export async function explore<State, Config, B extends Body, D extends Description>(
  input: ExploreOptions<State, Config, B, D> | ProgramExploreOptions,
): Promise<ExploreResults> {
  const [session, fields] = splitControls(input);
  const prepared = await prepareTest('explore', fields);
  const { spec, registry, isLocal, options } = prepared;
  const { system } = prepared.test;
  const isRealTime = !capabilitiesOf(spec.runtime).deterministic;
  if (options.queue !== undefined) checkQueueable(prepared);
  const unsendable = options.queue !== undefined && isRealTime && (await import('../fleet/block.ts')).unqueueable(spec);
  if (unsendable) throw new SpecError(unsendable, { code: 'conflict' });
  checkStore(options.store);
  const space = isRealTime ? await realSpaceOf(prepared) : await simulatedSpaceOf(prepared);
  await session.emit({ type: 'start', spec });
  const nodeSupport = nodeSupportOf();
  if (spec.simulator !== undefined && nodeSupport.status === 'untested') {
    session.emit({ type: 'warning', message: nodeSupport.message });
  }
  const skipsAnyOrder = 'anyOrder' in space && !space.anyOrder && !space.fixed.has('nemesis');
  if (!options.quiet && system.kind === 'state-machine' && skipsAnyOrder) {
    session.emit({ type: 'notice', message: `skipping any-order, which ${spec.target} does not claim to tolerate` });
  }
  const noDisks = 'runtime' in space && system.kind === 'server' && space.runtime.refuses('lose-unfsynced', system);
  if (!options.quiet && noDisks && !space.fixed.has('nemesis')) {
    session.emit({ type: 'notice', message: `skipping power failures: ${noDisks}` });
  }
  const [width, local] = [options.workers ?? availableParallelism(), isLocal ? registry : undefined];
  const workers = isRealTime ? new RealRuns(width, local) : startWorkers(width, local);
  let searchers: Searchers = workers;
  try {
    const { queue } = options;
    if (queue !== undefined) searchers = await startQueuedJobs(queue, isRealTime ? 1 : jobsPerBlock, session);
    const breadth = options.breadth ?? (queue === undefined ? 1 : isRealTime ? queuedRealBreadth : queuedBreadth);
    const forMs = prepared.given.forMs ?? (isRealTime ? realSearchMs : options.forMs);
    const skipped = await skippedWorkloads(prepared, searchers, session.signal);
    for (const each of options.quiet ? [] : skipped) session.emit({ type: 'notice', message: describeSkipped(each) });
    const names = skipped.map(({ workload }) => workload);
    const search = new Search(
      new Exploration(withoutWorkloads(space, names), spec.seed, breadth),
      searchers,
      { ...options, forMs },
      session,
    );
    const emitSnapshot = (): unknown => session.emit({ type: 'search', snapshot: search.snapshot() });
    const timer = session.isObserved && !options.quiet ? setInterval(emitSnapshot, snapshotEveryMs) : undefined;
    await search.run().finally(() => clearInterval(timer));
    session.emit({
      type: 'searched',
      progress: search.exploration.progress,
      marks: system.kind === 'state-machine' ? system.marks : {},
    });
    for (const job of search.abandoned) {
      const again = asTyped(`${reproduceCommand(job.spec)}${job.runs > 1 ? ` --runs ${job.runs}` : ''}`);
      const message = `abandoned a run that did not end; to reproduce it: ${again}`;
      session.emit({ type: 'notice', message });
    }
    const results = resultsOf(
      search,
      await shrinkFindings(search, workers, prepared, session),
      prepared,
      session.signal,
    );
    return skipped.length === 0 ? results : { ...results, skippedWorkloads: skipped };
  } finally {
    await Promise.all([...new Set([workers, searchers])].map((pool) => pool.close()));
  }
}

function withoutWorkloads(space: SearchSpace | RealSpace, names: readonly string[]): SearchSpace | RealSpace {
  const kept = (workloads: readonly string[]): readonly string[] => workloads.filter((name) => !names.includes(name));
  if ('test' in space) {
    const workloads = new Map([...space.registry.workloads].filter(([name]) => !names.includes(name)));
    return { ...space, registry: { ...space.registry, workloads } };
  }
  const services = space.services.map(kept).filter(({ length }) => length > 0);
  const fallback = [space.base.workload];
  return {
    ...space,
    workloads: services.length > 0 ? kept(space.workloads) : fallback,
    services: services.length > 0 ? services : [fallback],
  };
}

async function simulatedSpaceOf({ spec, registry, given, test }: PreparedTest<'explore'>): Promise<SearchSpace> {
  const sim = await registry.runtimes.get('sim')?.();
  // A program implements one workload, and its nodes may have been named.
  const ofProgram = spec.program === undefined ? [] : ['workload', ...(spec.nodeNames === undefined ? [] : ['nodes'])];
  return spaceOf(spec, new Set([...Object.keys(given), ...ofProgram]), test.system, registry, ({ faults }) =>
    faults.some((fault) => sim?.refuses(fault, test.system) !== undefined),
  );
}

async function realSpaceOf({ spec, registry, isLocal, given, test }: PreparedTest<'explore'>): Promise<RealSpace> {
  if (test.system.kind === 'existing-cluster') {
    throw new SpecError(
      `explore needs a target that ftest starts, but ${spec.target} is an existing cluster: use --runs or --for instead`,
      { code: 'unsupported' },
    );
  }
  const runtime = await registry.runtimes.get(spec.runtime)!();
  checkFaults(test, runtime);
  // The runs load a config file only if the test names one of its parts.
  const known =
    isLocal || spec.config !== undefined
      ? registry
      : { ...createRegistry({ ofProgram: spec.program !== undefined }), targets: registry.targets };
  return { test, fixed: new Set(Object.keys(given)), registry: known, runtime };
}

async function startQueuedJobs(url: string, perBlock: number, { emit }: Session): Promise<Searchers> {
  const { startQueuePool } = await import('../fleet/queue-pool.ts');
  const onWarning = (message: string): void => void emit({ type: 'warning', message });
  const pool = await startQueuePool({ url, task: 'jobs', perBlock, onWarning });
  return {
    width: queuedJobsMax,
    close: () => pool.close(),
    async run({ job }, signal) {
      const report = await pool.run(job, signal);
      // A worker uses its own config file and installation, which the results must not name.
      const { config, options } = job.spec;
      const local = <Run extends { readonly spec: TestSpec }>(run: Run): Run => ({
        ...run,
        spec: { ...run.spec, ...(config !== undefined && { config }), options },
      });
      const { findings, doubts, errors = [] } = report;
      return { ...report, findings: findings.map(local), doubts: doubts.map(local), errors: errors.map(local) };
    },
  };
}

async function shrinkFindings(
  { exploration, foundAfterMs }: Search,
  workers: Workers | RealRuns,
  { spec, registry, options }: PreparedTest<'explore'>,
  session: Session,
): Promise<readonly ExploreFinding[]> {
  const forMs =
    options.shrinkForMs ?? (options.rounds === undefined ? shrinkForMsDefault(spec) : Number.POSITIVE_INFINITY);
  const findings: ExploreFinding[] = [];
  const shrink = async (found: Finding): Promise<ShrunkFinding> => {
    if (!(workers instanceof RealRuns)) {
      const small = await shrinkFinding(found, workers, registry, forMs, session.signal);
      const followsInvariant = !options.keepGoing && findings.length > 0;
      return { small, stored: await storeFinding({ ...small, followsInvariant }, registry, options, session) };
    }
    const run = await storeRecording(found, options, session);
    const message = `found a violation of ${found.violation.checker}, and stored the run in ${run.results.store}`;
    if (!options.quiet) session.emit({ type: 'notice', message });
    return shrinkRealRun(run, found.violation, workers, options.shrinkForMs ?? realShrinkMs, options, session);
  };
  for (const found of options.keepGoing ? exploration.findings : firstFindings(exploration.findings)) {
    const { small, stored } = await shrink(found);
    const again =
      stored.violation ?? notDeterministic(`a violation of ${found.violation.checker} did not recur`, found.spec);
    const finding = {
      violation: again.checker === 'determinism' ? again : found.violation,
      foundAfterS: Number(((foundAfterMs.get(found) ?? 0) / 1000).toFixed(1)),
      reproduce: reproduceCommand(found.spec),
      shrunk: stored.outcome?.results ?? null,
      schedule: stored.schedule,
      ...(small.hitRate && { hitRate: small.hitRate }),
    };
    findings.push(finding);
    session.emit({ type: 'shrunk', shrunk: { small, stored }, finding });
  }
  // The terminal shows an invariant first, but the results begin with its symptom.
  return options.keepGoing ? findings : findings.reverse();
}

/** Returns the first finding, preceded by the shortest broken invariant. Shrinking a real run twice would take too long. */
function firstFindings(findings: readonly Finding[]): readonly Finding[] {
  const [first] = findings;
  if (first === undefined || first.recording !== undefined) return findings.slice(0, 1);
  const [broken, ...others] = findings.filter(({ violation }) => violation.checker === 'invariants');
  if (broken === undefined) return [first];
  const shortest = others.reduce((best, other) => (isShorter(other, best) ? other : best), broken);
  return first === broken ? [shortest] : [shortest, first];
}

function resultsOf(
  { exploration, abandoned }: Search,
  findings: readonly ExploreFinding[],
  { spec, options }: PreparedTest<'explore'>,
  signal: AbortSignal,
): ExploreResults {
  const { progress, unreached, unreachedCode, runsMin } = exploration;
  const runs = progress.shortRuns + progress.longRuns;
  // A user who gives the number of rounds has decided how many runs are enough.
  const isTooShort = options.rounds === undefined && runs < runsMin;
  const tooShort = `the search completed only ${runs} of the ${runsMin} runs that it needs; give it more time with --for`;
  const [reason] = [
    ...(signal.aborted ? ['interrupted'] : []),
    // A very short search also gives its last run too little time to end.
    ...(abandoned.length > 0 ? [isTooShort ? `a run did not end, and ${tooShort}` : 'a run did not end'] : []),
    ...(isTooShort ? [tooShort] : []),
    ...(progress.validWhole === 0 ? ['no complete run was valid'] : []),
    ...(exploration.doubts.some(({ checker }) => checker === runError) ? ['a run ended in an error'] : []),
    ...(progress.realTime && 2 * progress.unknown > progress.longRuns ? ['most runs were inconclusive'] : []),
  ];
  return {
    ...(findings.length > 0 ? { valid: false } : reason === undefined ? { valid: true } : { valid: 'unknown', reason }),
    target: spec.target,
    seed: spec.seed,
    runs,
    unknown: progress.unknown,
    progress,
    unreached,
    ...(unreachedCode.length === 0 ? {} : { unreachedCode }),
    doubts: exploration.doubts.map(withCommand),
    ...(exploration.errors.length > 0 && { errorsWithoutFaults: exploration.errors.map(withCommand) }),
    findings,
    interrupted: signal.aborted,
  };
}

const withCommand = <Run extends { readonly spec: TestSpec }>({ spec, ...run }: Run) => ({
  ...run,
  reproduce: reproduceCommand(spec),
});
