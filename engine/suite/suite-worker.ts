/** The worker thread that simulates a project's own tests. */
import type { TestProgram, TestRun } from '../../harness/suite/test-run.ts';
import { serveJobs } from '../../harness/support/worker-pool.ts';
import { runTest } from '../../runtime/sim/hosting/suite/run-test.ts';

export interface TestRequest {
  readonly program: TestProgram;
  readonly run: TestRun;
}

serveJobs(({ program, run }: TestRequest) => runTest(program, run));
