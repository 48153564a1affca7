/** Makes a run with a violation small, stores the smaller one with its schedule, and tells what happens in it. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Finding, JobReport } from '../exploring/job.ts';
import type { RecordedSchedule } from '../exploring/recorded-schedule.ts';
import { shrink } from '../exploring/shrink.ts';
import { storyOf } from '../exploring/story.ts';
import { asTyped } from '../harness/as-typed.ts';
import { withDeadline } from '../harness/deadline.ts';
import type { Registry } from '../harness/resolved-test.ts';
import { scheduleOf } from '../harness/schedule/schedule-of.ts';
import { readTimedStep } from '../harness/schedule/step-words.ts';
import { nodeIdsOf } from '../harness/spec.ts';
import { type Pool, startPool } from '../harness/worker-pool.ts';
import { renderSummary } from '../reports/terminal.ts';
import type { Question } from './explore-questions.ts';
import { type Outcome, runStored, type StoreOptions } from './stored-run.ts';
import { terminal } from './terminal.ts';

/** Threads that are started once, and do jobs until they are closed. */
export interface Workers extends Pool<Question, JobReport | RecordedSchedule> {
  readonly width: number;
}

export const startWorkers = (width: number): Workers => ({
  ...startPool<Question, JobReport | RecordedSchedule>(new URL('./explore-worker.js', import.meta.url), width),
  width,
});

/** A run that goes on for so long after the time is given up. */
const lateMs = 5000;

export interface SmallerRun extends Finding {
  /** False where the time was over before. */
  readonly isSmallest: boolean;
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
  return { ...smallest, isSmallest: !isOver() };
}

function workloadOfGivenOps(name: string, { workloads }: Registry): string | undefined {
  const own = workloads.get(name);
  if (own === undefined || own.judgesAnyOps) return own?.name;
  return [...workloads.values()].find(({ service, judgesAnyOps }) => service === own.service && judgesAnyOps)?.name;
}

export interface StoredFinding {
  /** Undefined where the run ends in an error, as when a node throws: that is no verdict. */
  readonly outcome: Outcome | undefined;
  /** The schedule file, which does the run again. */
  readonly schedule: string;
}

/** Runs it once more, with a folder in the store and a schedule file. */
export async function storeFinding(
  { spec, violation }: Finding,
  registry: Registry,
  options: StoreOptions,
): Promise<StoredFinding> {
  const folder = join(options.store, 'schedules');
  mkdirSync(folder, { recursive: true });
  const schedule = join(folder, `${spec.target}-${violation.checker}-${spec.seed}.yaml`);
  writeFileSync(schedule, scheduleOf(spec, violation.reason));
  const named = spec.schedule === undefined ? spec : { ...spec, schedule: { ...spec.schedule, file: schedule } };
  try {
    const outcome = await runStored(named, registry, { ...options, quiet: true }, new AbortController().signal);
    return { outcome, schedule };
  } catch (error) {
    if (violation.kind !== 'threw') throw error;
    return { outcome: undefined, schedule };
  }
}

/** What happens, event by event where there are few, and the summary of the run. */
export function describeFinding({ spec, isSmallest }: SmallerRun, { outcome, schedule }: StoredFinding): string {
  const again = asTyped(`ftest ${spec.target} --schedule ${schedule}`);
  const more = asTyped(`ftest shrink ${outcome?.results.store ?? 'store/latest'} --for 5m`);
  const command = `  smaller   ${again}\n${isSmallest ? '' : `            The time was over: ${more} may leave out more.\n`}`;
  if (outcome === undefined) return command;
  const look = `  look      ${asTyped(`ftest playground ${schedule}`)}\n`;
  const { results, history } = outcome;
  const nodeIds = nodeIdsOf(outcome.spec);
  const steps = (outcome.spec.schedule?.steps ?? []).map((text) => readTimedStep(text, nodeIds));
  const story = storyOf(history, results.nodeChanges, nodeIds, steps);
  const events = story.length === 0 ? ['Too much to be told here: the playground shows it.'] : story;
  const isEachNeeded = isSmallest && spec.nemesis.length === 0 && (spec.schedule?.faults.length ?? 0) > 0;
  const cause = isEachNeeded ? ['Each fault is needed: the run was done without each in turn.'] : [];
  const told = ['', 'What happens:', ...events.map((sentence) => `  ${sentence}`), ...cause];
  return [command + look + told.join('\n'), '', renderSummary(outcome, terminal())].join('\n');
}
