/** The worker thread of run-pool.ts. It runs each spec in memory and replies with the results. */

import type { TestSpec } from '../../harness/spec/spec.ts';
import { serveJobs } from '../../harness/support/worker-pool.ts';
import { withCodeFor } from '../worker-code.ts';

serveJobs((spec: TestSpec) => withCodeFor(spec, ({ runUnstored }) => runUnstored(spec)));
