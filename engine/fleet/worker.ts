/** Takes blocks of work from a queue and runs them on this machine's threads. */
import { once } from 'node:events';
import { availableParallelism, hostname } from 'node:os';
import { capabilitiesOf } from '../../harness/capabilities.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import type { WorkerReply } from '../../harness/worker-pool.ts';
import { plural } from '../../history/display.ts';
import { findConfig } from '../config/config.ts';
import { RealRuns } from '../explore/real-runs.ts';
import { startWorkers, type Workers } from '../explore/shrink-finding.ts';
import type { Options } from '../options/table.ts';
import { createRegistry } from '../registry.ts';
import { type RunPool, startRunPool } from '../runs/run-pool.ts';
import { version } from '../version.ts';
import { type Block, pack, refusalOf, type TaskName, type Tasks, type WorkerPaths, withPaths } from './block.ts';
import { connectRedis, queueName } from './redis.ts';

/** A block is handed to another worker if its lock is not renewed within this time. */
const lockMs = 10_000;
const stalledLookMs = 5000;
/** A block is abandoned after this many attempts, because it may be what kills its workers. */
const startsMax = 4;
/** Runs take seconds, so one that lasts this long is stuck. */
const questionMsMax = 120_000;
const progressEveryMs = 10_000;

/** Works until the signal is aborted, and then finishes the blocks that it has started. */
export async function work(
  url: string,
  options: Options<'worker'>,
  signal: AbortSignal,
  say: (message: string) => void,
): Promise<void> {
  const config = await findConfig(options.config);
  const registry = createRegistry({ own: config ?? {} });
  const width = options.workers ?? availableParallelism();
  const { bull, redis, place } = await connectRedis(url);
  const runner = new BlockRunner(
    registry,
    { config: config?.path, programDir: options.programDir },
    width,
    options.runtime,
  );
  let done = 0;
  const worker = new bull.Worker<Block, string>(queueName, async ({ data }) => runner.run(data), {
    connection: redis,
    concurrency: width,
    name: hostname(),
    lockDuration: lockMs,
    stalledInterval: stalledLookMs,
    maxStalledCount: startsMax,
    maxStartedAttempts: startsMax,
  });
  worker.on('completed', () => {
    done++;
  });
  worker.on('failed', (_, error) => say(`rejected a block: ${error.message}`));
  let isAway = false;
  redis.on('close', () => {
    if (!isAway && !signal.aborted) say(`lost the connection to Redis at ${place}; reconnecting`);
    isAway = true;
  });
  redis.on('ready', () => {
    isAway = false;
  });
  worker.on('error', () => {});
  say(`ftest ${version} is taking work from ${place}, ${plural(width, 'block')} at a time`);
  const timer = setInterval(() => say(`${plural(done, 'block')} done`), progressEveryMs);
  try {
    if (!signal.aborted) await once(signal, 'abort');
    await worker.close();
  } finally {
    clearInterval(timer);
    redis.disconnect();
    await runner.close();
  }
  say(`${plural(done, 'block')} done`);
}

/** Runs blocks on worker threads, so that the main thread stays free to renew their locks. */
class BlockRunner {
  readonly #registry: Registry;
  readonly #paths: WorkerPaths;
  readonly #width: number;
  readonly #runtime: string | undefined;
  readonly #real: RealRuns;
  #runs: RunPool | undefined;
  #jobs: Workers | undefined;

  constructor(registry: Registry, paths: WorkerPaths, width: number, runtime: string | undefined) {
    this.#runtime = runtime;
    this.#real = new RealRuns(width);
    this.#registry = registry;
    this.#paths = paths;
    this.#width = width;
  }

  /** Runs a block and returns its packed results. Throws if the block must be rejected. */
  async run(block: Block): Promise<string> {
    const refusal = refusalOf(block, this.#registry, this.#paths, this.#runtime);
    if (refusal !== undefined) throw new Error(refusal);
    const replies: WorkerReply<unknown>[] = [];
    for (const question of block.questions) replies.push(await this.#answer(question, block));
    return pack(replies);
  }

  async #answer(question: Tasks[TaskName]['question'], block: Block): Promise<WorkerReply<unknown>> {
    const inTime = AbortSignal.timeout(questionMsMax);
    try {
      if ('spec' in question) {
        const job = { ...question, spec: withPaths(question.spec, block, this.#paths) };
        // Every phase of a run in real time has its own time limit.
        if (!capabilitiesOf(job.spec.runtime).deterministic) {
          return { answer: await this.#real.ready().then(() => this.#real.run({ job })) };
        }
        this.#jobs ??= startWorkers(this.#width);
        return { answer: await this.#jobs.run({ job }, inTime) };
      }
      this.#runs ??= startRunPool(this.#width);
      return { answer: await this.#runs.run(withPaths(question, block, this.#paths), inTime) };
    } catch (error) {
      const { name, message } = error as Error;
      if (!inTime.aborted) return { error: { name, message } };
      return { error: { name: 'TargetFailed', message: `a run did not end within ${questionMsMax / 1000} s` } };
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#runs?.close(), this.#jobs?.close(), this.#real.close()]);
  }
}
