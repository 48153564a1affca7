/** The worker thread of `explore` and `shrink`. */

import type { Registry } from '../../harness/resolved-test.ts';
import { serveJobs } from '../../harness/worker-pool.ts';
import { registryOf } from '../config/config.ts';
import { answer, type Question } from './worker-requests.ts';

/** Cached, because a worker receives specs of only one target. */
let registry: Promise<Registry> | undefined;

serveJobs(async (question: Question) => {
  registry ??= registryOf('job' in question ? question.job.spec : question.record);
  return answer(question, await registry);
});
