/** The worker thread of `explore` and `shrink`. */

import type { Registry } from '../../harness/spec/resolved-test.ts';
import { serveJobs } from '../../harness/support/worker-pool.ts';
import { registryOf } from '../config/config.ts';
import { answer, type WorkerRequest } from './worker-requests.ts';

/** Cached, because a worker receives specs of only one target. */
let registry: Promise<Registry> | undefined;

serveJobs(async (request: WorkerRequest) => {
  registry ??= registryOf('job' in request ? request.job.spec : request.record);
  return answer(request, await registry);
});
