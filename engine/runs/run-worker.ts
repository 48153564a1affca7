/** The worker thread of run-pool.ts. It runs each spec in memory and replies with the results. */

import { serveJobs } from '../../harness/support/worker-pool.ts';
import { runUnstored } from './unstored-run.ts';

serveJobs(runUnstored);
