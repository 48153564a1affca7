/** Sends the runs of a suite to the workers of a queue, each of which has built the suite itself. */

import type { Session } from '../../engine/progress.ts';
import type { QueuedTest } from '../model/test-run.ts';
import type { BuiltSuite, TestRunner } from './built-suite.ts';

/** The runs that are in flight when the time is over must still fit into the grace period. */
const inFlightMax = 256;

const runsPerBlock = 4;

export async function withQueuedTests<Result>(
  url: string,
  { native }: BuiltSuite,
  { emit }: Session,
  work: (runner: TestRunner) => Promise<Result>,
): Promise<Result> {
  const { startQueuePool } = await import('../../engine/queue/queue-pool.ts');
  const onWarning = (message: string): void => void emit({ type: 'warning', message });
  const pool = await startQueuePool({ url, task: 'tests', perBlock: runsPerBlock, onWarning });
  return work({
    width: inFlightMax,
    run: (run, signal) => pool.run({ run, digest: native.programs.get(run.test.program)!.digest }, signal),
  }).finally(() => pool.close());
}

/** Returns the reason why a worker must reject a run, or undefined if it has that test. */
export function refusalOfTest({ run, digest }: QueuedTest, suite: BuiltSuite | undefined): string | undefined {
  if (suite === undefined) return 'the search has a suite, but a worker has none: start it with the same --suite';
  const { program, name } = run.test;
  if (suite.native.programs.get(program)?.digest !== digest)
    return `a worker has another build of ${program}: start it in a copy of the project at the same path, with the same compiler`;
  const isListed = suite.native.tests.some((test) => test.program === program && test.name === name);
  return isListed ? undefined : `a worker does not have the test ${name}: start it with the same --suite`;
}
