/**
 * A worker pool that runs its work on other machines. BullMQ may deliver a block twice, and Redis loses blocks if it
 * crashes without an append-only file. The coordinator therefore keeps every block, resends lost ones, and counts each
 * result once.
 */

import { randomUUID } from 'node:crypto';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { type Pool, unpackError } from '../../harness/run/worker-pool.ts';
import { type Answers, type Block, blockOf, type TaskName, type Tasks, unpack } from './block.ts';
import { connectRedis, queueName } from './redis.ts';

/** Results that are not collected within this time belong to a coordinator that was killed. */
const keptForS = 3600;
const pollEveryMs = 2000;
/** A block's status is polled once it has been outstanding for this long. */
const pollAfterMs = 5000;
/** The length of the event stream. Results whose events are trimmed are found by polling. */
const eventsMax = 500;
/** An error is reported when this many polls in a row have failed with it. */
const failedPollsMin = 3;

interface PendingRequest<Task extends TaskName> {
  readonly request: Tasks[Task]['request'];
  readonly signal: AbortSignal | undefined;
  resolve(answer: Tasks[Task]['answer']): void;
  reject(error: Error): void;
}

interface OutstandingBlock<Task extends TaskName> {
  readonly block: Block<Task>;
  readonly waiting: readonly PendingRequest<Task>[];
  sinceMs: number;
}

export interface QueuePoolOptions<Task extends TaskName> {
  readonly url: string;
  readonly task: Task;
  /** The number of requests per block, which should amount to a few seconds of work. */
  readonly perBlock: number;
  /** Called once if no worker is connected, and once for each error that Redis keeps returning. */
  onWarning(message: string): void;
}

/** Connects to the queue. Requests made in the same turn of the event loop share a block. */
export async function startQueuePool<Task extends TaskName>({
  url,
  task,
  perBlock,
  onWarning,
}: QueuePoolOptions<Task>): Promise<Pool<Tasks[Task]['request'], Tasks[Task]['answer']>> {
  type WorkerRequest = Tasks[Task]['request'];
  type Answer = Tasks[Task]['answer'];
  const { bull, redis, place } = await connectRedis(url);
  const queue = new bull.Queue<Block<Task>, string>(queueName, {
    connection: redis,
    streams: { events: { maxLen: eventsMax } },
  });
  const eventsConnection = redis.duplicate();
  const events = new bull.QueueEvents(queueName, { connection: eventsConnection });
  // Both reconnect automatically.
  queue.on('error', () => {});
  events.on('error', () => {});
  await events.waitUntilReady();

  const coordinatorId = randomUUID();
  const outstanding = new Map<string, OutstandingBlock<Task>>();
  let unsent: PendingRequest<Task>[] = [];
  let sentCount = 0;
  let hasAnswered = false;
  let isClosed = false;

  const add = (id: string, { block }: OutstandingBlock<Task>): Promise<unknown> =>
    queue.add(task, block, { jobId: id, removeOnComplete: { age: keptForS }, removeOnFail: { age: keptForS } });

  function send(): void {
    const all = unsent;
    unsent = [];
    for (let i = 0; i < all.length; i += perBlock) {
      const waiting = all.slice(i, i + perBlock);
      const block = blockOf(
        task,
        waiting.map(({ request }) => request),
        coordinatorId,
      );
      const id = `${coordinatorId}-${sentCount++}`;
      const entry = { block, waiting, sinceMs: performance.now() };
      outstanding.set(id, entry);
      // If this fails, polling resends the block.
      add(id, entry).catch(() => {});
    }
  }

  /** Claims the callers that wait for a block. A duplicate result finds none. */
  function take(id: string): readonly PendingRequest<Task>[] {
    const waiting = outstanding.get(id)?.waiting ?? [];
    if (outstanding.delete(id)) queue.remove(id).catch(() => {});
    return waiting;
  }

  function onAnswer(id: string, text: string): void {
    if (!outstanding.has(id)) return;
    hasAnswered = true;
    const answers = unpack<Task>(text) as Answers<Task>;
    for (const [i, { resolve, reject }] of take(id).entries()) {
      const reply = answers[i]!;
      if ('answer' in reply) resolve(reply.answer);
      else reject(unpackError(reply.error));
    }
  }

  function onFailure(id: string, reason: string): void {
    for (const { reject } of take(id)) reject(new RuntimeFailed(`the queue at ${place}: ${reason}`));
  }

  events.on('completed', ({ jobId, returnvalue }) => onAnswer(jobId, returnvalue as string));
  events.on('failed', ({ jobId, failedReason }) => onFailure(jobId, failedReason));

  /** Recovers a result whose event was missed, or resends a block that Redis lost. */
  async function recover(id: string, entry: OutstandingBlock<Task>): Promise<void> {
    const job = await queue.getJob(id);
    if (!outstanding.has(id) || isClosed) return;
    if (job === undefined) await add(id, entry);
    else if (job.failedReason !== undefined && job.finishedOn !== undefined) onFailure(id, job.failedReason);
    else if (job.finishedOn !== undefined) onAnswer(id, job.returnvalue);
    entry.sinceMs = performance.now();
  }

  async function poll(): Promise<void> {
    const overdue = [...outstanding].filter(([, { sinceMs }]) => performance.now() - sinceMs > pollAfterMs);
    if (overdue.length === 0) return;
    if (!hasAnswered && (await queue.getWorkersCount()) === 0) {
      onWarning(`no worker is connected to the queue at ${place}: start one with ftest worker and the same URL`);
      hasAnswered = true;
    }
    await Promise.all(overdue.map(([id, entry]) => recover(id, entry)));
  }

  /** Each signal gets one listener, regardless of how many requests share it. */
  const signals = new Set<AbortSignal>();
  const rejectAborted = ({ target }: Event): void => {
    const all = [...unsent, ...[...outstanding.values()].flatMap(({ waiting }) => waiting)];
    for (const { signal, reject } of all) if (signal === target) reject((target as AbortSignal).reason);
  };
  function listenTo(signal: AbortSignal): void {
    if (!signals.has(signal)) signal.addEventListener('abort', rejectAborted, { once: true });
    signals.add(signal);
  }

  let failedPolls = 0;
  const reported = new Set<string>();
  function pollFailed(error: Error): void {
    if (isClosed || ++failedPolls < failedPollsMin || reported.has(error.message)) return;
    reported.add(error.message);
    onWarning(`the queue at ${place} keeps failing, so no work can be sent: ${error.message}`);
  }

  let polling = Promise.resolve();
  const timer = setInterval(() => {
    // Commands wait for a reconnection instead of failing.
    if (redis.status !== 'ready') pollFailed(new Error('the connection is lost'));
    polling = polling.then(poll).then(() => {
      if (redis.status === 'ready') failedPolls = 0;
    }, pollFailed);
  }, pollEveryMs);

  return {
    run(request: WorkerRequest, signal?: AbortSignal) {
      return new Promise<Answer>((resolve, reject) => {
        if (signal?.aborted) {
          reject(signal.reason);
          return;
        }
        if (signal !== undefined) listenTo(signal);
        if (unsent.length === 0) setImmediate(send);
        unsent.push({ request, signal, resolve, reject });
      });
    },
    async close() {
      isClosed = true;
      clearInterval(timer);
      for (const signal of signals) signal.removeEventListener('abort', rejectAborted);
      // Cancel the blocks that no worker has started.
      await settleOrTimeOut([...outstanding.keys()].map((id) => queue.remove(id)));
      outstanding.clear();
      redis.disconnect();
      eventsConnection.disconnect();
      await settleOrTimeOut([events.close(), queue.close()]);
    },
  };
}

/** Waits with a time limit, because Redis may be unreachable. */
const settleOrTimeOut = (all: readonly Promise<unknown>[]): Promise<unknown> =>
  Promise.race([Promise.allSettled(all), new Promise((resolve) => setTimeout(resolve, pollEveryMs).unref())]);
