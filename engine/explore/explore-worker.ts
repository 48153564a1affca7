/** The worker thread of `explore` and `shrink`. */

import { serveJobs } from '../../harness/support/worker-pool.ts';
import { withCodeFor } from '../worker-code.ts';
import type { WorkerRequest } from './worker-requests.ts';

serveJobs((request: WorkerRequest) => {
  const spec = 'job' in request ? request.job.spec : request.record;
  return withCodeFor(spec, ({ answerSearch }) => answerSearch(request, spec));
});
