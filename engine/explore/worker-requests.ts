/** The requests that `explore` and `shrink` send to a worker: run a job, or record a run as a schedule. */
import { type Job, type JobReport, type Perform, runJob } from '../../explore/search/job.ts';
import { type RecordedSchedule, ScheduleRecorder } from '../../explore/shrink/recorded-schedule.ts';
import type { Registry } from '../../harness/spec/resolved-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { performUnwatched } from '../runs/perform.ts';

export type WorkerRequest = { readonly job: Job } | { readonly record: TestSpec };

export async function answer(request: WorkerRequest, registry: Registry): Promise<JobReport | RecordedSchedule> {
  if ('job' in request) {
    const perform: Perform = async (spec, journal) => (await performUnwatched(spec, registry, journal)).results;
    return runJob(request.job, perform, registry);
  }
  const recorder = new ScheduleRecorder(request.record);
  // If a node throws, the schedule up to that point is still useful.
  await performUnwatched(request.record, registry, recorder).catch(() => {});
  return recorder.schedule();
}
