/** Shrinks a run that has a violation, and stores the result with its schedule. */

import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { firstDifference } from '../../explore/runs/determinism.ts';
import type { Finding, JobReport } from '../../explore/runs/job.ts';
import { type Violation, violationOf } from '../../explore/runs/violation.ts';
import type { RecordedSchedule } from '../../explore/shrink/recorded-schedule.ts';
import { type FindingToShrink, type Shrinker, shrink, withSourceLines } from '../../explore/shrink/shrink.ts';
import type { HitRate } from '../../explore/shrink/shrink-by-repetition.ts';
import { exploredOptionsOf } from '../../explore/space/settings.ts';
import { delaysPastHeal } from '../../explore/space/site-schedules.ts';
import { isNodeFailure } from '../../harness/diagnostics/failures.ts';
import { reproduceCommand } from '../../harness/results/results.ts';
import { scheduleOf } from '../../harness/results/schedule-of.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { type Pool, startLocalPool, startPool } from '../../harness/run/worker-pool.ts';
import { type TestSpec, unlessRejected } from '../../harness/spec/spec.ts';
import { withDeadline } from '../../harness/support/deadline.ts';
import { writeAtomically } from '../../harness/support/write-atomically.ts';
import { testsCluster } from '../../harness/systems/target-kind.ts';
import { displayText } from '../../history/display.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { tuningParametersOf } from '../../node-contract/system.ts';
import { builtFile } from '../built-file.ts';
import type { Session } from '../progress.ts';
import { type Explanation, type FindingContext, FindingExplainer } from '../runs/causes/finding-explainer.ts';
import { perform, type TestedRun } from '../runs/perform.ts';
import { type Origin, rerunStored, type StoreOptions } from '../runs/stored-run.ts';
import { type StoreObserver, tryWriting } from '../searches/store-failures.ts';
import { type AttemptReport, answer, type WorkerRequest } from './worker-requests.ts';

/** A pool of worker threads that run jobs until it is closed. */
export interface Workers extends Pool<WorkerRequest, JobReport | RecordedSchedule> {
  readonly width: number;
}

/** With a `localRegistry`, which has parts that were passed by value, the jobs run in this thread. */
export const startWorkers = (width: number, localRegistry?: Registry): Workers =>
  localRegistry === undefined
    ? {
        ...startPool<WorkerRequest, JobReport | RecordedSchedule>(builtFile('engine/workers/explore-worker.js'), width),
        width,
      }
    : { ...startLocalPool((request: WorkerRequest) => answer(request, localRegistry)), width: 1 };

/**
 * Starts workers for simulated programs, whose runs each get a thread from the simulator. The jobs only wait and check, so they
 * stay in this thread. A short command then loads ftest only half as often.
 */
export const startProgramWorkers = (width: number, registry: Registry): Workers => ({
  ...startLocalPool((request: WorkerRequest, signal) => answer(request, registry, signal), width),
  width,
});

/** A finding after shrinking, and the run in which it is stored. */
export interface ShrunkFinding {
  readonly small: ShrunkRun;
  readonly stored: StoredFinding;
}

/** The grace period for runs after the time limit for shrinking. */
const graceMs = 5000;

export interface ShrunkRun extends Finding {
  /** Whether shrinking finished within its time limit. */
  readonly isSmallest: boolean;
  /** Whether shrinking was aborted. */
  readonly isInterrupted?: boolean;
  /** Present only for runs in real time. */
  readonly hitRate?: HitRate;
}

/** Shrinks a finding for at most `forMs`. Finding its source lines may take as long again. */
export async function shrinkFinding(
  finding: FindingToShrink,
  workers: Workers,
  registry: Registry,
  forMs: number,
  signal: AbortSignal,
): Promise<ShrunkRun> {
  const shrinker = shrinkerOf(finding, workers, registry, forMs, signal);
  const smallest = await shrink(finding, shrinker);
  const isSmallest = !shrinker.isOver();
  const explainable = await withSourceLines(smallest, shrinkerOf(finding, workers, registry, forMs, signal));
  return { ...(explainable ?? smallest), isSmallest, isInterrupted: signal.aborted };
}

function shrinkerOf(
  finding: Finding,
  workers: Workers,
  registry: Registry,
  forMs: number,
  signal: AbortSignal,
): Shrinker {
  const endMs = performance.now() + forMs;
  const deadline = withDeadline(signal, forMs + graceMs);
  const runBeforeDeadline = async (request: WorkerRequest): Promise<JobReport | RecordedSchedule | undefined> => {
    try {
      return await workers.run(request, deadline);
    } catch (error) {
      if (deadline.aborted) return undefined;
      throw error;
    }
  };
  const isOver = (): boolean => signal.aborted || performance.now() >= endMs;
  const system = registry.targets.get(finding.spec.target);
  const recordings = new WeakMap<TestSpec, RecordedSchedule | undefined>();
  return {
    width: workers.width,
    isCluster: testsCluster(system, finding.spec),
    tuningParameters: system && tuningParametersOf(system).map(({ name }) => name),
    exploredOptions: system && exploredOptionsOf(system, finding.spec).map(({ name }) => name),
    isOver,
    workloadForExplicitOps: (name) => workloadForExplicitOps(name, finding.spec, registry),
    record: async (spec) =>
      recordings.get(spec) ?? ((await runBeforeDeadline({ record: spec })) as RecordedSchedule | undefined),
    attempt: (specs, seeds) =>
      Promise.all(
        specs.map(async (spec) => {
          if (!isSupported(spec, registry)) return undefined;
          if (finding.spec.schedule && delaysPastHeal(spec) && !delaysPastHeal(finding.spec)) return undefined;
          const job = { spec, runs: seeds, before: 0, wanted: finding.violation };
          const report = (await runBeforeDeadline({ job })) as AttemptReport | undefined;
          for (const found of report?.findings ?? []) recordings.set(found.spec, report?.recorded);
          return report?.findings.find((found) => mayReplace(finding, found));
        }),
      ),
  };
}

/** A half-open connection would be another cause of the same symptom, and a stale read says less than a lost write. */
const mayReplace = (original: Finding, found: Finding): boolean =>
  (!found.violation.hasHalfOpenConnection || original.violation.hasHalfOpenConnection === true) &&
  !(original.violation.effect === 'lost-data' && found.violation.effect === 'stale-read');

/** A smaller test may have a number of nodes, or lack an option, that the target does not support. */
const isSupported = (spec: TestSpec, registry: Registry): boolean =>
  spec.simulator === undefined || unlessRejected(() => resolveTest(spec, registry)) !== undefined;

function workloadForExplicitOps(name: string, { program }: TestSpec, { workloads }: Registry): string | undefined {
  const workload = workloads.get(name);
  if (workload === undefined || workload.checksAnyOps) return workload?.name;
  // Maelstrom's workloads have weaker guarantees than the others of their service.
  if (program !== undefined) return undefined;
  return [...workloads.values()].find(({ service, checksAnyOps }) => service === workload.service && checksAnyOps)
    ?.name;
}

export interface StoredFinding {
  /** Undefined if the run ends in an error instead of a verdict, as when a node throws. */
  readonly outcome: TestedRun | undefined;
  /** The history, up to the error if there was one. */
  readonly history: History;
  /** Absent for runs in real time. */
  readonly explanation?: Explanation;
  /** The path of the schedule file that reproduces the run. */
  readonly schedule: string;
  /** The finding's violation. If it did not recur, this is the difference between two further runs, if there is one. */
  readonly violation: Violation | undefined;
}

/** Lets a session stop the experiments that explain a finding, and see their progress. */
export const experimentControlsOf = ({ signal, emit }: Session, isQuiet = false): FindingContext => ({
  signal,
  ...(!isQuiet && { notify: (message) => void emit({ type: 'notice', message }) }),
});

/** Repeats a finding's run, and stores it with its schedule file. */
export async function storeFinding(
  { spec, violation, ...context }: Finding & FindingContext,
  registry: Registry,
  options: StoreOptions,
  session: Origin,
): Promise<StoredFinding> {
  const [saved, schedule] = storeSchedule({ spec, violation }, options, session);
  try {
    const explainer = new FindingExplainer(saved, context);
    const outcome = await rerunStored(saved, registry, options, session, explainer);
    const { history, results } = outcome;
    if (results.valid === false || violationOf(results) !== undefined || violation.checker === 'determinism')
      return { outcome, history, schedule, violation, explanation: explainer.explanation };
    const difference = firstDifference([...history.ops()], [...(await historyUntilError(saved, registry)).ops()], spec);
    return { outcome, history, schedule, violation: difference };
  } catch (error) {
    if (violation.kind !== 'threw' || !isNodeFailure(error)) throw error;
    const explainer = new FindingExplainer(saved, context);
    const history = await historyUntilError(saved, registry, explainer);
    explainer.explainError(history);
    return { outcome: undefined, history, schedule, violation, explanation: explainer.explanation };
  }
}

/** Writes a finding's schedule file. Returns the spec that names the file, and its path. */
export const storeSchedule = (
  { spec, violation }: Finding,
  options: StoreOptions,
  observer: StoreObserver,
): readonly [TestSpec, string] =>
  writeSchedule(spec, violation.checker, displayText(violation.reason), options, observer);

/** Returns the command for a run of a search. If the search planned its faults, it writes them to a schedule file. */
export const storedCommandOf = (spec: TestSpec, options: StoreOptions, observer: StoreObserver = {}): string =>
  reproduceCommand(
    spec.schedule === undefined ? spec : writeSchedule(spec, 'search', 'A run of a search.', options, observer)[0],
  );

function writeSchedule(
  spec: TestSpec,
  kind: string,
  title: string,
  { store }: StoreOptions,
  observer: StoreObserver,
): readonly [TestSpec, string] {
  const folder = join(store, 'schedules');
  const text = scheduleOf(spec, title);
  const file = pathFor(text, join(folder, `${spec.target}-${kind}-${spec.seed}`));
  tryWriting(observer, () => {
    mkdirSync(folder, { recursive: true });
    if (!existsSync(file)) writeAtomically(file, text);
  });
  return [spec.schedule === undefined ? spec : { ...spec, schedule: { ...spec.schedule, file } }, file];
}

/** Returns a path that no different schedule has. Searches with the same seed produce the same file names. */
function pathFor(text: string, stem: string): string {
  for (let number = 1; ; number++) {
    const path = `${stem}${number === 1 ? '' : `-${number}`}.yaml`;
    if (!existsSync(path) || readFileSync(path, 'utf8') === text) return path;
  }
}

/** Returns the history of a run up to the point at which a node throws. */
async function historyUntilError(spec: TestSpec, registry: Registry, explainer?: FindingExplainer): Promise<History> {
  const ops: Op[] = [];
  const journal = { ...unrecorded, record: (op: Op) => void ops.push(op) };
  // The caller already has this error.
  await perform(spec, registry, explainer?.watching(journal) ?? journal).catch(() => {});
  return History.from(ops);
}
