/** Worker threads, each doing one job at a time. */
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';

/** What a worker answers to a job. */
export type WorkerReply<Answer> =
  | { readonly answer: Answer }
  | { readonly error: { readonly name: string; readonly message: string } };

/** A worker that ended by itself, which ftest's own code never does. */
export class WorkerEnded extends Error {
  override readonly name = 'WorkerEnded';
}

export interface Pool<Job, Answer> {
  /**
   * Does the job as soon as a worker is free, those asked for first going first. Rejects with the name and message of
   * what it threw. A signal ends a job that is under way, with its worker, and another worker takes the place.
   */
  run(job: Job, signal?: AbortSignal): Promise<Answer>;
  /** Ends the workers, also those that are at work: what they were asked for is never answered. */
  close(): Promise<void>;
}

/** Most of what a run allocates is garbage at once: room for it saves a tenth of the time. */
export const workerLimits = { maxYoungGenerationSizeMb: 192 };

/** A pool that does its jobs in this thread, one at a time. A signal cancels a job only before it starts. */
export function startLocalPool<Job, Answer>(work: (job: Job) => Promise<Answer>): Pool<Job, Answer> {
  let last: Promise<unknown> = Promise.resolve();
  return {
    run(job, signal) {
      // Waiting for the event loop between jobs lets timers and signal handlers run.
      const answer = last
        .then(() => setImmediate())
        .then(() => (signal?.aborted ? Promise.reject(signal.reason) : work(job)));
      last = answer.catch(() => {});
      return answer;
    },
    async close() {},
  };
}

/** `script` must be JavaScript. Workers do not inherit Node's options, because some, such as `--input-type`, break them. */
export function startPool<Job, Answer>(script: URL, size: number): Pool<Job, Answer> {
  const workers = new Set<Worker>();
  const idle: Worker[] = [];
  const waiting: ((worker: Worker) => void)[] = [];
  const offer = (worker: Worker): void => {
    const next = waiting.shift();
    if (next === undefined) idle.push(worker);
    else next(worker);
  };
  const add = (): void => {
    const worker = new Worker(script, { resourceLimits: workerLimits, execArgv: [] });
    workers.add(worker);
    offer(worker);
  };
  for (let i = 0; i < size; i++) add();
  return {
    async run(job, signal) {
      const worker = idle.pop() ?? (await new Promise<Worker>((resolve) => waiting.push(resolve)));
      let reply: WorkerReply<Answer>;
      try {
        reply = await replyOf<Job, Answer>(worker, job, signal);
      } catch (error) {
        // The thread is gone, as when it runs out of memory, or is to go.
        workers.delete(worker);
        void worker.terminate();
        add();
        throw error;
      }
      offer(worker);
      if ('answer' in reply) return reply.answer;
      throw Object.assign(new Error(reply.error.message), { name: reply.error.name });
    },
    async close() {
      await Promise.all([...workers].map((worker) => worker.terminate()));
    },
  };
}

async function replyOf<Job, Answer>(worker: Worker, job: Job, signal?: AbortSignal): Promise<WorkerReply<Answer>> {
  const ended = new AbortController();
  const onExit = (): void => ended.abort();
  worker.once('exit', onExit);
  try {
    worker.postMessage(job);
    const either = AbortSignal.any(signal === undefined ? [ended.signal] : [ended.signal, signal]);
    const [reply] = (await once(worker, 'message', { signal: either })) as [WorkerReply<Answer>];
    return reply;
  } catch (error) {
    if (ended.signal.aborted) throw new WorkerEnded('code of the target ended its thread, as process.exit() does');
    throw error;
  } finally {
    worker.off('exit', onExit);
  }
}
