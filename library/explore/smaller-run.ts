/** Shrinks a run that has a violation, and stores the result with its schedule. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { differenceOf } from '../../exploring/determinism.ts';
import type { Finding, JobReport } from '../../exploring/job.ts';
import type { RecordedSchedule } from '../../exploring/recorded-schedule.ts';
import { shrink } from '../../exploring/shrink.ts';
import type { Violation } from '../../exploring/violation.ts';
import { withDeadline } from '../../harness/deadline.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import { scheduleOf } from '../../harness/schedule/schedule-of.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { type Pool, startLocalPool, startPool } from '../../harness/worker-pool.ts';
import { displayText } from '../../history/display.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { builtFile } from '../built-file.ts';
import type { Session } from '../progress.ts';
import { perform, type TestedRun } from '../runs/perform.ts';
import { rerunStored, type StoreOptions } from '../runs/stored-run.ts';
import { answer, type Question } from './explore-questions.ts';

/** Threads that are started once, and do jobs until they are closed. */
export interface Workers extends Pool<Question, JobReport | RecordedSchedule> {
  readonly width: number;
}

/** With a `local` registry, which has parts that were passed by value, the jobs run in this thread. */
export const startWorkers = (width: number, local?: Registry): Workers =>
  local === undefined
    ? {
        ...startPool<Question, JobReport | RecordedSchedule>(builtFile('library/explore/explore-worker.js'), width),
        width,
      }
    : { ...startLocalPool((question: Question) => answer(question, local)), width: 1 };

/** A finding after shrinking, and the run in which it is stored. */
export interface ShrunkFinding {
  readonly small: SmallerRun;
  readonly stored: StoredFinding;
}

/** A run that goes on for so long after the time is given up. */
const lateMs = 5000;

export interface SmallerRun extends Finding {
  /** False where the time was over before. */
  readonly isSmallest: boolean;
  /** It was ended by Ctrl-C. */
  readonly isInterrupted?: boolean;
}

/** As small as it gets within the time. */
export async function makeSmaller(
  finding: Finding,
  workers: Workers,
  registry: Registry,
  forMs: number,
  signal: AbortSignal,
): Promise<SmallerRun> {
  const endMs = performance.now() + forMs;
  const late = withDeadline(signal, forMs + lateMs);
  const inTime = async (question: Question): Promise<JobReport | RecordedSchedule | undefined> => {
    try {
      return await workers.run(question, late);
    } catch (error) {
      if (late.aborted) return undefined;
      throw error;
    }
  };
  const isOver = (): boolean => signal.aborted || performance.now() >= endMs;
  const smallest = await shrink(finding, {
    width: workers.width,
    isOver,
    workloadOfGivenOps: (name) => workloadOfGivenOps(name, registry),
    record: async (spec) => (await inTime({ record: spec })) as RecordedSchedule | undefined,
    attempt: (specs, seeds) =>
      Promise.all(
        specs.map(async (spec) => {
          const job = { spec, runs: seeds, before: 0, wanted: finding.violation };
          const report = (await inTime({ job })) as JobReport | undefined;
          return report?.findings[0];
        }),
      ),
  });
  return { ...smallest, isSmallest: !isOver(), isInterrupted: signal.aborted };
}

function workloadOfGivenOps(name: string, { workloads }: Registry): string | undefined {
  const own = workloads.get(name);
  if (own === undefined || own.judgesAnyOps) return own?.name;
  return [...workloads.values()].find(({ service, judgesAnyOps }) => service === own.service && judgesAnyOps)?.name;
}

export interface StoredFinding {
  /** Undefined if the run ends in an error instead of a verdict, as when a node throws. */
  readonly outcome: TestedRun | undefined;
  /** Up to the error, where there is one. */
  readonly history: History;
  /** The schedule file, which does the run again. */
  readonly schedule: string;
  /** That of the finding; where the run has none now, how it differs from one more, or undefined if it does not. */
  readonly violation: Violation | undefined;
}

/** Runs it once more, with a folder in the store and a schedule file. */
export async function storeFinding(
  { spec, violation }: Finding,
  registry: Registry,
  options: StoreOptions,
  session: Pick<Session, 'commandLine'>,
): Promise<StoredFinding> {
  const folder = join(options.store, 'schedules');
  mkdirSync(folder, { recursive: true });
  const text = scheduleOf(spec, displayText(violation.reason));
  const schedule = writeBesideOthers(join(folder, `${spec.target}-${violation.checker}-${spec.seed}`), text);
  const named = spec.schedule === undefined ? spec : { ...spec, schedule: { ...spec.schedule, file: schedule } };
  try {
    const outcome = await rerunStored(named, registry, options, session);
    const { history, results } = outcome;
    if (results.valid === false || violation.checker === 'determinism')
      return { outcome, history, schedule, violation };
    const difference = differenceOf([...history.ops()], [...(await historyUntilError(named, registry)).ops()]);
    return { outcome, history, schedule, violation: difference };
  } catch (error) {
    if (violation.kind !== 'threw') throw error;
    return { outcome: undefined, history: await historyUntilError(named, registry), schedule, violation };
  }
}

/** Searches with one seed draw the same seeds, whatever they find. Gives the name of the file. */
function writeBesideOthers(stem: string, text: string): string {
  for (let number = 1; ; number++) {
    const path = `${stem}${number === 1 ? '' : `-${number}`}.yaml`;
    if (existsSync(path) && readFileSync(path, 'utf8') !== text) continue;
    writeFileSync(path, text);
    return path;
  }
}

/** A node that throws leaves no results, but the ops until then. */
async function historyUntilError(spec: TestSpec, registry: Registry): Promise<History> {
  const ops: Op[] = [];
  // The error is the one that is known already.
  await perform(spec, registry, { ...unrecorded, record: (op) => void ops.push(op) }).catch(() => {});
  return History.from(ops);
}
