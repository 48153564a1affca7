/** The worker thread of run-pool.ts. It runs each spec in memory and replies with the results. */

import { serveJobs } from '../../harness/run/worker-pool.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { withCodeFor } from './worker-code.ts';

serveJobs((spec: TestSpec) => withCodeFor(spec, ({ runUnstored }) => runUnstored(spec)));
