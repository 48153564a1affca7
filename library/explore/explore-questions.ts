/** What `explore` and `shrink` ask of a thread: to do a job, or to record what a run did. */
import { type Job, type JobReport, type Perform, runJob } from '../../exploring/job.ts';
import { type RecordedSchedule, ScheduleRecorder } from '../../exploring/recorded-schedule.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { performUnwatched } from '../runs/perform.ts';

export type Question = { readonly job: Job } | { readonly record: TestSpec };

export async function answer(question: Question, registry: Registry): Promise<JobReport | RecordedSchedule> {
  if ('job' in question) {
    const perform: Perform = async (spec, journal) => (await performUnwatched(spec, registry, journal)).results;
    return runJob(question.job, perform, registry);
  }
  const recorder = new ScheduleRecorder(question.record);
  // Where a node throws, what came before is what there is.
  await performUnwatched(question.record, registry, recorder).catch(() => {});
  return recorder.schedule();
}
