/** The requests that `explore` and `shrink` send to a worker: run a job, or record a run as a schedule. */
import { type Job, type JobReport, type Perform, runJob } from '../../explore/runs/job.ts';
import { type RecordedSchedule, ScheduleRecorder } from '../../explore/shrink/recorded-schedule.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { discardedBy, performUnwatched } from '../runs/perform.ts';

export type WorkerRequest = { readonly job: Job } | { readonly record: TestSpec };

export interface AttemptReport extends JobReport {
  /** The schedule of the last run, which has the wanted violation. Present only for simulated programs. */
  readonly recorded?: RecordedSchedule | undefined;
}

/** Recording every attempt is much cheaper than repeating a run of programs in order to record it. */
async function runRecordedJob(job: Job, perform: Perform, registry: Registry): Promise<AttemptReport> {
  let recorder: ScheduleRecorder | undefined;
  const performRecorded: Perform = (spec, journal) => {
    recorder = new ScheduleRecorder(spec);
    return perform(spec, {
      ...journal,
      record(op) {
        recorder?.record(op);
        journal.record(op);
      },
    });
  };
  const report = await runJob(job, performRecorded, registry);
  return report.findings.length === 0 ? report : { ...report, recorded: recorder?.schedule() };
}

/** Rejects if `signal` aborts, which ends a run of programs at once. */
export async function answer(
  request: WorkerRequest,
  registry: Registry,
  signal?: AbortSignal,
): Promise<JobReport | RecordedSchedule> {
  const perform: Perform = async (spec, journal) => {
    signal?.throwIfAborted();
    return (await performUnwatched(spec, registry, journal, undefined, discardedBy(signal))).results;
  };
  const reply = await ('job' in request ? reportOn(request.job, perform, registry) : record(request.record, perform));
  signal?.throwIfAborted();
  return reply;
}

function reportOn(job: Job, perform: Perform, registry: Registry): Promise<JobReport> {
  const isShrinkingPrograms = job.wanted !== undefined && job.spec.simulator !== undefined;
  return (isShrinkingPrograms ? runRecordedJob : runJob)(job, perform, registry);
}

async function record(spec: TestSpec, perform: Perform): Promise<RecordedSchedule> {
  const recorder = new ScheduleRecorder(spec);
  // If a node throws, the schedule up to that point is still useful.
  await perform(spec, recorder).catch(() => {});
  return recorder.schedule();
}
