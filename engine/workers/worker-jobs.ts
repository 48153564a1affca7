/** The work of ftest's pools of threads. It is built twice: as part of the library, and as a script (see worker-code.ts). */
import type { JobReport } from '../../explore/runs/job.ts';
import type { RecordedSchedule } from '../../explore/shrink/recorded-schedule.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { registryOf } from '../config/config.ts';
import { answer, type WorkerRequest } from '../explore/worker-requests.ts';

export { runUnstored } from '../runs/unstored-run.ts';

/** Cached, because a worker of a search receives specs of only one target. */
let registry: Promise<Registry> | undefined;

export async function answerSearch(request: WorkerRequest, spec: TestSpec): Promise<JobReport | RecordedSchedule> {
  registry ??= registryOf(spec, 'inherited');
  return answer(request, await registry);
}
