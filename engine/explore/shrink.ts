/** `shrink`: minimizes a stored run that has a violation. */

import { availableParallelism } from 'node:os';
import { realViolationOf } from '../../explore/runs/real-job.ts';
import { violationOf } from '../../explore/runs/violation.ts';
import { type RecordedSchedule, ScheduleRecorder } from '../../explore/shrink/recorded-schedule.ts';
import type { HitRate } from '../../explore/shrink/shrink-by-repetition.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import type { Results } from '../../harness/results/results.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { readHistory } from '../../history/read.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import type { RecordedRun } from '../../reports/store/recorded-run.ts';
import { workloads } from '../../workloads/index.ts';
import { readOptions } from '../options/read-options.ts';
import { type LibraryOptions, withDefaults } from '../options/table.ts';
import { type Controls, type Session, splitControls } from '../progress.ts';
import { checkStore } from '../runs/writable.ts';
import { withCheckpoints } from '../simulator/checkpoints.ts';
import { withRestartsOfSpec } from '../simulator/restarts.ts';
import { openRun, type StoredRunInput, withGivenCommand } from '../spec/parts.ts';
import { realShrinkMs, shrinkRealRun } from './real-finding.ts';
import { RealRuns } from './real-runs.ts';
import {
  experimentControlsOf,
  type ShrunkFinding,
  shrinkFinding,
  startProgramWorkers,
  startWorkers,
  storeFinding,
  type Workers,
} from './shrink-finding.ts';

/** The options of `ftest shrink`. */
export interface ShrinkOptions<State, Config, B extends Body, D extends Description>
  extends LibraryOptions<'shrink'>,
    StoredRunInput<State, Config, B, D>,
    Controls {}

/** The result of `shrink`. */
export interface ShrinkResults {
  /** The results of the minimized run, which is stored. Null if that run ends in an error. */
  readonly shrunk: Results | null;
  /** The path of the minimized run's schedule file. */
  readonly schedule: string;
  /** How often the schedule showed the violation when it was repeated. Present only for runs in real time. */
  readonly hitRate?: HitRate;
}

/**
 * Minimizes a stored run, and resolves with the output of `ftest shrink --json`. If aborted, it stores the
 * smallest run so far. Throws a BadInput if the run has no violation or cannot be repeated.
 */
export async function shrink<State, Config, B extends Body, D extends Description>(
  input: ShrinkOptions<State, Config, B, D>,
): Promise<ShrinkResults> {
  const [session, { run: path, target, workload, nemesis, ...fields }] = splitControls(
    input as ShrinkOptions<unknown, unknown, Body, Description>,
  );
  const explicitOptions = readOptions('shrink', fields, ['run', 'target']);
  const options = withDefaults('shrink', explicitOptions);
  const {
    run,
    spec: storedSpec,
    registry,
    isLocal,
  } = await openRun(path, options.config, { target, workload, nemesis }, checkShrinkable);
  const spec = withGivenCommand(storedSpec, options);
  // Reject unknown parts here, because an error from a worker loses its class.
  resolveTest(spec, registry);
  const violation = violationOf(run.results!, true)!;
  checkStore(options.store);
  await session.emit({ type: 'start', spec });
  if (!capabilitiesOf(spec.runtime).deterministic) {
    const original = {
      spec,
      results: { ...run.results!, store: run.path },
      history: await readHistory(run.historyPath),
    };
    const pool = new RealRuns(undefined, isLocal ? registry : undefined);
    const shrunk = await shrinkRealRun(
      original,
      realViolationOf(run.results!, true)!,
      pool,
      explicitOptions.forMs ?? realShrinkMs,
      options,
      session,
    );
    session.emit({ type: 'shrunk', shrunk });
    return { shrunk: shrunk.stored.outcome!.results, schedule: shrunk.stored.schedule, hitRate: shrunk.small.hitRate! };
  }
  const shrinkSimulated = async (_: Session, each: TestSpec): Promise<ShrunkFinding> => {
    const cost = options.checkpoints ? run.results?.cost : undefined;
    const finding = { spec: each, violation, cost, recorded: await storedScheduleOf(run, each) };
    const workers = startWorkersFor(each, registry, isLocal);
    const small = await shrinkFinding(finding, workers, registry, options.forMs, session.signal).finally(() =>
      workers.close(),
    );
    const stored = await storeFinding({ ...small, ...experimentControlsOf(session) }, registry, options, session);
    return { small, stored };
  };
  const { small, stored } = await withCheckpoints(spec, registry, () =>
    withRestartsOfSpec(session, spec, shrinkSimulated),
  );
  if (stored.violation?.checker !== violation.checker) {
    const reason = stored.violation?.reason ?? 'check whether the target or ftest has changed since the run';
    throw BadInput.conflict(`the violation in ${path} does not recur: ${reason}`);
  }
  session.emit({ type: 'shrunk', shrunk: { small, stored } });
  return { shrunk: stored.outcome?.results ?? null, schedule: stored.schedule };
}

function startWorkersFor(spec: TestSpec, registry: Registry, isLocal: boolean): Workers {
  const width = availableParallelism();
  if (isLocal) return startWorkers(width, registry);
  // A custom checker may block its thread, which only the end of that thread stops.
  const isBuiltIn = registry.workloads.get(spec.workload) === workloads.get(spec.workload);
  const checksHere = spec.simulator !== undefined && (isBuiltIn || spec.isScenario || spec.program !== undefined);
  return checksHere ? startProgramWorkers(width, registry) : startWorkers(width);
}

/** Returns undefined for state machines, whose runs are cheap to repeat, and whose steps are not in the history. */
async function storedScheduleOf({ historyPath }: RecordedRun, spec: TestSpec): Promise<RecordedSchedule | undefined> {
  if (spec.simulator === undefined) return undefined;
  const recorder = new ScheduleRecorder(spec);
  for (const op of (await readHistory(historyPath)).ops()) recorder.record(op);
  return recorder.schedule();
}

function checkShrinkable(path: string, { spec, results }: RecordedRun): void {
  if (capabilitiesOf(spec.runtime).hosts.includes('existing-cluster')) {
    throw BadInput.unsupported(`${path} ran on an existing cluster, but only targets that ftest starts can be shrunk`);
  }
  if (results === undefined || violationOf(results, true) === undefined) {
    throw BadInput.invalidValue(`${path} has no violation to shrink: its verdict is ${results?.valid ?? 'missing'}`);
  }
}
