/** Takes blocks of work from a queue and runs them on this machine's threads. */
import { once } from 'node:events';
import { availableParallelism, hostname } from 'node:os';
import type { Registry } from '../../harness/resolved-test.ts';
import type { TestSpec } from '../../harness/spec.ts';
import type { WorkerReply } from '../../harness/worker-pool.ts';
import { plural } from '../../history/display.ts';
import { findConfig } from '../config/config.ts';
import { startWorkers, type Workers } from '../explore/smaller-run.ts';
import type { Options } from '../options/table.ts';
import { createRegistry } from '../registry.ts';
import { type RunPool, startRunPool } from '../runs/run-pool.ts';
import { version } from '../version.ts';
import { type Block, pack, refusalOf, type TaskName, type Tasks } from './block.ts';
import { connectRedis, queueName } from './redis.ts';

/** What a worker has begun and does not renew is another's after this time. */
const lockMs = 10_000;
const stalledLookMs = 5000;
/** A block that ends its workers, as a node may that never comes back, is given up. */
const startsMax = 4;
/** A run of seconds that goes on for so long does not end. */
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
  const hands = new Hands(registry, config?.path, width);
  let done = 0;
  const worker = new bull.Worker<Block, string>(queueName, async ({ data }) => hands.carryOut(data), {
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
  worker.on('failed', (_, error) => say(`refused a block: ${error.message}`));
  let isAway = false;
  redis.on('close', () => {
    if (!isAway && !signal.aborted) say(`Redis at ${place} is away: waits for it`);
    isAway = true;
  });
  redis.on('ready', () => {
    isAway = false;
  });
  worker.on('error', () => {});
  say(`ftest ${version} takes work from ${place}, ${plural(width, 'block')} at a time`);
  const timer = setInterval(() => say(`${plural(done, 'block')} done`), progressEveryMs);
  try {
    if (!signal.aborted) await once(signal, 'abort');
    await worker.close();
  } finally {
    clearInterval(timer);
    redis.disconnect();
    await hands.close();
  }
  say(`${plural(done, 'block')} done`);
}

/** The threads that do the work, so that this one is free to say that it goes on. */
class Hands {
  readonly #registry: Registry;
  /** The file that the user's own parts come from. */
  readonly #config: string | undefined;
  readonly #width: number;
  #runs: RunPool | undefined;
  #jobs: Workers | undefined;

  constructor(registry: Registry, config: string | undefined, width: number) {
    this.#registry = registry;
    this.#config = config;
    this.#width = width;
  }

  /** Gives the packed answers. Throws a sentence for a block that it does not do. */
  async carryOut(block: Block): Promise<string> {
    const refusal = refusalOf(block, this.#registry, this.#config !== undefined);
    if (refusal !== undefined) throw new Error(refusal);
    const config = block.isOwn && this.#config !== undefined ? { config: this.#config } : {};
    const replies: WorkerReply<unknown>[] = [];
    for (const question of block.questions) replies.push(await this.#answer(question, config));
    return pack(replies);
  }

  async #answer(
    question: Tasks[TaskName]['question'],
    config: Pick<TestSpec, 'config'>,
  ): Promise<WorkerReply<unknown>> {
    const inTime = AbortSignal.timeout(questionMsMax);
    try {
      if ('spec' in question) {
        this.#jobs ??= startWorkers(this.#width);
        const job = { ...question, spec: { ...question.spec, ...config } };
        return { answer: await this.#jobs.run({ job }, inTime) };
      }
      this.#runs ??= startRunPool(this.#width);
      return { answer: await this.#runs.run({ ...question, ...config }, inTime) };
    } catch (error) {
      const { name, message } = error as Error;
      if (!inTime.aborted) return { error: { name, message } };
      return { error: { name: 'TargetFailed', message: `a run has not ended within ${questionMsMax / 1000} s` } };
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#runs?.close(), this.#jobs?.close()]);
  }
}
