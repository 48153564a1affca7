/** Takes blocks of work from a queue and runs them on this machine's threads. */

import { once } from 'node:events';
import { availableParallelism, hostname } from 'node:os';
import { findConfig } from '../../engine/config/config.ts';
import { RealRuns } from '../../engine/explore/real-runs.ts';
import { startWorkers, type Workers } from '../../engine/explore/shrink-finding.ts';
import type { Options } from '../../engine/options/table.ts';
import {
  type Block,
  pack,
  refusalOf,
  type TaskName,
  type Tasks,
  type WorkerPaths,
  withPaths,
} from '../../engine/queue/block.ts';
import { connectRedis, queueName } from '../../engine/queue/redis.ts';
import { createRegistry } from '../../engine/registry.ts';
import { type RunPool, startRunPool } from '../../engine/runs/run-pool.ts';
import { version } from '../../engine/version.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { WorkerReply } from '../../harness/run/worker-pool.ts';
import { withSecretsMasked } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { plural } from '../../history/display.ts';
import { startTrialPool, TrialPools } from '../../races/command/trial-pools.ts';
import type { BuiltSuite } from '../../suite/command/built-suite.ts';
import { refusalOfTest } from '../../suite/command/queued-tests.ts';

/** A block is handed to another worker if its lock is not renewed within this time. */
const lockMs = 10_000;
const stalledCheckMs = 5000;
/** A block is abandoned after this many attempts, because it may be what kills its workers. */
const attemptsMax = 4;
/** Runs take seconds, so one that lasts this long is stuck. */
const requestMsMax = 120_000;
/** A trial of a search for races may have to migrate a database and run a whole test suite. */
const trialMsMax = 1_800_000;
const progressEveryMs = 10_000;

/** Works until the signal is aborted, and then finishes the blocks that it has started. */
export async function work(
  url: string,
  options: Options<'worker'>,
  signal: AbortSignal,
  report: (message: string) => void,
): Promise<void> {
  const { suite: command, workers } = options;
  if (command === undefined) return takeBlocks(url, options, signal, report);
  const { withBuiltSuite } = await import('../../suite/command/built-suite.ts');
  return withBuiltSuite({ command, workers, signal, announce: report }, (suite) =>
    takeBlocks(url, options, signal, report, suite),
  );
}

async function takeBlocks(
  url: string,
  options: Options<'worker'>,
  signal: AbortSignal,
  report: (message: string) => void,
  suite?: BuiltSuite,
): Promise<void> {
  const config = await findConfig(options.config);
  const registry = createRegistry({ custom: config ?? {} });
  const width = options.workers ?? availableParallelism();
  const { bull, redis, place } = await connectRedis(url);
  const runner = createBlockRunner(
    registry,
    { config: config?.path, programDir: options.programDir, test: options.test },
    width,
    options.runtime,
    suite,
  );
  let done = 0;
  const worker = new bull.Worker<Block, string>(queueName, async ({ data }) => runner.run(data), {
    connection: redis,
    concurrency: width,
    name: hostname(),
    lockDuration: lockMs,
    stalledInterval: stalledCheckMs,
    maxStalledCount: attemptsMax,
    maxStartedAttempts: attemptsMax,
  });
  worker.on('completed', () => {
    done++;
  });
  worker.on('failed', (_, error) => report(`rejected a block: ${error.message}`));
  let isDisconnected = false;
  redis.on('close', () => {
    if (!isDisconnected && !signal.aborted) report(`lost the connection to Redis at ${place}; reconnecting`);
    isDisconnected = true;
  });
  redis.on('ready', () => {
    isDisconnected = false;
  });
  worker.on('error', () => {});
  report(`ftest ${version} is taking work from ${place}, ${plural(width, 'block')} at a time`);
  const timer = setInterval(() => report(`${plural(done, 'block')} done`), progressEveryMs);
  try {
    if (!signal.aborted) await once(signal, 'abort');
    await worker.close();
  } finally {
    clearInterval(timer);
    redis.disconnect();
    await runner.close();
  }
  report(`${plural(done, 'block')} done`);
}

/** Runs blocks on worker threads, so that the main thread stays free to renew their locks. */
function createBlockRunner(
  registry: Registry,
  paths: WorkerPaths,
  width: number,
  runtime: string | undefined,
  suite: BuiltSuite | undefined,
) {
  let runs: RunPool | undefined;
  let jobs: Workers | undefined;
  const real = new RealRuns(width);
  const trials = new TrialPools(() => startTrialPool(width));

  async function answer(request: Tasks[TaskName]['request'], block: Block): Promise<WorkerReply<unknown>> {
    const isTrial = 'trial' in request;
    const limitMs = isTrial || 'run' in request ? trialMsMax : requestMsMax;
    const timeout = AbortSignal.timeout(limitMs);
    try {
      if ('run' in request) return { answer: withSecretsMasked(await suite!.run(request.run, timeout)) };
      if ('spec' in request) {
        const job = { ...request, spec: withPaths(request.spec, block, paths) };
        // Every phase of a run in real time has its own time limit.
        if (!capabilitiesOf(job.spec.runtime).deterministic) {
          return { answer: await real.ready().then(() => real.run({ job })) };
        }
        jobs ??= startWorkers(width);
        return { answer: await jobs.run({ job }, timeout) };
      }
      const spec = withPaths(request, block, paths);
      if (isTrial) return { answer: await trials.run(block.coordinator, spec, timeout) };
      runs ??= startRunPool(width);
      return { answer: await runs.run(spec, timeout) };
    } catch (error) {
      const { name, message } = error as Error;
      if (!timeout.aborted) return { error: { name, message } };
      return { error: { name: 'TargetFailed', message: `a run did not end within ${limitMs / 1000} s` } };
    }
  }

  return {
    /** Runs a block and returns its packed results. Throws if the block must be rejected. */
    async run(block: Block): Promise<string> {
      const refusal = refusalOf(block, registry, paths, runtime, (test) => refusalOfTest(test, suite));
      if (refusal !== undefined) throw new Error(refusal);
      const replies: WorkerReply<unknown>[] = [];
      for (const request of block.requests) replies.push(await answer(request, block));
      return pack(replies);
    },

    async close(): Promise<void> {
      await Promise.all([runs?.close(), jobs?.close(), real.close(), trials.close()]);
    },
  };
}
