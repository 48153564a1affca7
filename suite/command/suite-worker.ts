/** The worker thread that simulates a project's own tests. */

import { serveJobs } from '../../harness/run/worker-pool.ts';
import type { TestProgram, TestRun } from '../model/test-run.ts';
import { runTest } from '../run/run-test.ts';

export interface TestRequest {
  readonly program: TestProgram;
  readonly run: TestRun;
}

serveJobs(({ program, run }: TestRequest) => runTest(program, run));
