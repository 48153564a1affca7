/** The worker thread of `explore` and `shrink`. */

import { serveJobs } from '../../harness/run/worker-pool.ts';
import type { WorkerRequest } from '../explore/worker-requests.ts';
import { withCodeFor } from './worker-code.ts';

serveJobs((request: WorkerRequest) => {
  const spec = 'job' in request ? request.job.spec : request.record;
  return withCodeFor(spec, ({ answerSearch }) => answerSearch(request, spec));
});
