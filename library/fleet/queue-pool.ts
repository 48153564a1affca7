/**
 * Does the work of a pool on other machines. BullMQ delivers a block at least once, and what Redis forgets, as when it is
 * killed without a file to append to, it does not deliver at all: so whoever wants the answers keeps the blocks, looks
 * after them, and counts each answer once.
 */
import { randomUUID } from 'node:crypto';
import type { Pool } from '../../harness/worker-pool.ts';
import { RuntimeFailed } from '../../runtime/failure.ts';
import { type Answers, type Block, blockOf, type TaskName, type Tasks, unpack } from './block.ts';
import { connectRedis, queueName } from './redis.ts';

/** Answers that nobody has taken away by then belong to a search that was killed. */
const keptForS = 3600;
const lookEveryMs = 2000;
/** A block is looked after when it has been away for so long. */
const awayMs = 5000;
/** Answers come with events: of more than this, the oldest may be missed, and are found by looking. */
const eventsMax = 500;

interface Waiting<Task extends TaskName> {
  readonly question: Tasks[Task]['question'];
  readonly signal: AbortSignal | undefined;
  resolve(answer: Tasks[Task]['answer']): void;
  reject(error: Error): void;
}

interface Away<Task extends TaskName> {
  readonly block: Block<Task>;
  readonly waiting: readonly Waiting<Task>[];
  sinceMs: number;
}

export interface QueuePoolOptions<Task extends TaskName> {
  readonly url: string;
  readonly task: Task;
  /** Questions that make some seconds of work. */
  readonly perBlock: number;
  /** Told once when there is nobody to do the work. */
  onLonely(message: string): void;
}

/** What is asked in the same turn of the event loop shares a block. */
export async function startQueuePool<Task extends TaskName>({
  url,
  task,
  perBlock,
  onLonely,
}: QueuePoolOptions<Task>): Promise<Pool<Tasks[Task]['question'], Tasks[Task]['answer']>> {
  type Question = Tasks[Task]['question'];
  type Answer = Tasks[Task]['answer'];
  const { bull, redis, place } = await connectRedis(url);
  const queue = new bull.Queue<Block<Task>, string>(queueName, {
    connection: redis,
    streams: { events: { maxLen: eventsMax } },
  });
  const listening = redis.duplicate();
  const events = new bull.QueueEvents(queueName, { connection: listening });
  // Both connect again by themselves.
  queue.on('error', () => {});
  events.on('error', () => {});
  await events.waitUntilReady();

  const name = randomUUID();
  const away = new Map<string, Away<Task>>();
  let asked: Waiting<Task>[] = [];
  let sent = 0;
  let hasAnswered = false;
  let isClosed = false;

  const add = (id: string, { block }: Away<Task>): Promise<unknown> =>
    queue.add(task, block, { jobId: id, removeOnComplete: { age: keptForS }, removeOnFail: { age: keptForS } });

  function send(): void {
    const all = asked;
    asked = [];
    for (let i = 0; i < all.length; i += perBlock) {
      const waiting = all.slice(i, i + perBlock);
      const block = blockOf(
        task,
        waiting.map(({ question }) => question),
      );
      const id = `${name}-${sent++}`;
      const gone = { block, waiting, sinceMs: performance.now() };
      away.set(id, gone);
      // Where Redis loses it, it is missed later.
      add(id, gone).catch(() => {});
    }
  }

  /** The first answer counts; a block that was done twice has two. */
  function take(id: string): readonly Waiting<Task>[] {
    const waiting = away.get(id)?.waiting ?? [];
    if (away.delete(id)) queue.remove(id).catch(() => {});
    return waiting;
  }

  function answered(id: string, text: string): void {
    if (!away.has(id)) return;
    hasAnswered = true;
    const answers = unpack<Task>(text) as Answers<Task>;
    for (const [i, { resolve, reject }] of take(id).entries()) {
      const reply = answers[i]!;
      if ('answer' in reply) resolve(reply.answer);
      else reject(Object.assign(new Error(reply.error.message), { name: reply.error.name }));
    }
  }

  function failed(id: string, reason: string): void {
    for (const { reject } of take(id)) reject(new RuntimeFailed(`the queue at ${place}: ${reason}`));
  }

  events.on('completed', ({ jobId, returnvalue }) => answered(jobId, returnvalue as string));
  events.on('failed', ({ jobId, failedReason }) => failed(jobId, failedReason));

  /** Whose event was missed, and what Redis has forgotten. */
  async function lookAfter(id: string, gone: Away<Task>): Promise<void> {
    const job = await queue.getJob(id);
    if (!away.has(id) || isClosed) return;
    gone.sinceMs = performance.now();
    if (job === undefined) await add(id, gone);
    else if (job.failedReason !== undefined && job.finishedOn !== undefined) failed(id, job.failedReason);
    else if (job.finishedOn !== undefined) answered(id, job.returnvalue);
  }

  async function look(): Promise<void> {
    const missed = [...away].filter(([, { sinceMs }]) => performance.now() - sinceMs > awayMs);
    if (missed.length === 0) return;
    if (!hasAnswered && (await queue.getWorkersCount()) === 0) {
      onLonely(
        `no worker takes anything from the queue at ${place}: start some there, with ftest worker and the same URL`,
      );
      hasAnswered = true;
    }
    await Promise.all(missed.map(([id, gone]) => lookAfter(id, gone)));
  }

  /** One listener each, however many wait. */
  const signals = new Set<AbortSignal>();
  const giveUp = ({ target }: Event): void => {
    const all = [...asked, ...[...away.values()].flatMap(({ waiting }) => waiting)];
    for (const { signal, reject } of all) if (signal === target) reject((target as AbortSignal).reason);
  };
  function heed(signal: AbortSignal): void {
    if (!signals.has(signal)) signal.addEventListener('abort', giveUp, { once: true });
    signals.add(signal);
  }

  let looking = Promise.resolve();
  const timer = setInterval(() => {
    looking = looking.then(look).catch(() => {});
  }, lookEveryMs);

  return {
    run(question: Question, signal?: AbortSignal) {
      return new Promise<Answer>((resolve, reject) => {
        if (signal?.aborted) {
          reject(signal.reason);
          return;
        }
        if (signal !== undefined) heed(signal);
        if (asked.length === 0) setImmediate(send);
        asked.push({ question, signal, resolve, reject });
      });
    },
    async close() {
      isClosed = true;
      clearInterval(timer);
      for (const signal of signals) signal.removeEventListener('abort', giveUp);
      // What nobody has begun yet need not be done.
      await inTime([...away.keys()].map((id) => queue.remove(id)));
      away.clear();
      redis.disconnect();
      listening.disconnect();
      await inTime([events.close(), queue.close()]);
    },
  };
}

/** Redis may be away. */
const inTime = (all: readonly Promise<unknown>[]): Promise<unknown> =>
  Promise.race([Promise.allSettled(all), new Promise((resolve) => setTimeout(resolve, lookEveryMs).unref())]);
