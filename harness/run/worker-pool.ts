/** Pools of workers, each of which runs one job at a time. */

import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { getEnvironmentData, parentPort, setEnvironmentData, Worker } from 'node:worker_threads';
import { BadInput, type BadInputCode, SpecError } from '../diagnostics/bad-input.ts';
import { failureClasses, ProgramHung, ProgramNotStarted, WorkerEnded } from '../diagnostics/failures.ts';
import { SupervisorNeeded } from '../diagnostics/supervisor-needed.ts';
import { maskSecrets } from '../secrets/secrets.ts';

/** An error in the form in which it passes between threads. */
export interface PackedError {
  readonly name: string;
  readonly message: string;
  readonly code?: BadInputCode | undefined;
  /** Present for a `SupervisorNeeded`. */
  readonly need?: string;
  /** Present for some `ProgramHung`. */
  readonly yieldAt?: readonly string[];
  /** Present for some `ProgramNotStarted`. */
  readonly start?: ProgramNotStarted['start'];
}

export type WorkerReply<Answer> = { readonly answer: Answer } | { readonly error: PackedError };

export function packError(error: unknown): PackedError {
  const { name, message, code } = (error instanceof Error ? error : new Error(String(error))) as BadInput;
  return {
    name,
    message: maskSecrets(message),
    code,
    ...(error instanceof SupervisorNeeded && { need: maskSecrets(error.need) }),
    ...(error instanceof ProgramHung && error.yieldAt && { yieldAt: error.yieldAt }),
    ...(error instanceof ProgramNotStarted && error.start && { start: error.start }),
  };
}

/** Bad input and the failures of a run keep their class. Any other error keeps only its name. */
export function unpackError({ name, message, code, need, yieldAt, start }: PackedError): Error {
  if (start !== undefined) return new ProgramNotStarted(message, { start });
  if (need !== undefined) return new SupervisorNeeded(message, need);
  if (yieldAt !== undefined) return new ProgramHung(message, yieldAt);
  if (name === 'SpecError' || name === 'BadInput') {
    return new (name === 'SpecError' ? SpecError : BadInput)(message, code && { code });
  }
  const Failure = Object.hasOwn(failureClasses, name) ? failureClasses[name] : undefined;
  return Failure === undefined ? Object.assign(new Error(message), { name }) : new Failure(message);
}

/** Converts the outcome of a job into the form in which it passes between threads. */
export const replyFor = <Answer>(outcome: Promise<Answer>): Promise<WorkerReply<Answer>> =>
  outcome.then(
    (answer) => ({ answer }),
    (error: unknown) => ({ error: packError(error) }),
  );

/** Makes this worker thread answer the jobs of `startPool`. */
export function serveJobs<Job>(work: (job: Job) => Promise<unknown>): void {
  parentPort?.on('message', async (job: Job) => parentPort?.postMessage(await replyFor(work(job))));
}

export interface Pool<Job, Answer> {
  /**
   * Runs the job on the next free worker, in FIFO order. If the job throws, rejects with an error of the same name and
   * message. Aborting `signal` terminates the job's worker and replaces it.
   */
  run(job: Job, signal?: AbortSignal): Promise<Answer>;
  /** Terminates all workers, including busy ones. Their jobs never produce a result. */
  close(): Promise<void>;
}

/** Most allocations of a run are short-lived, so a large young generation saves a tenth of the time. */
export const workerLimits = { maxYoungGenerationSizeMb: 192 };

/** The workers that have no job. Callers that wait for one are served in FIFO order. */
class IdleWorkers<Each> {
  readonly #idle: Each[] = [];
  readonly #waiting: ((worker: Each) => void)[] = [];

  offer(worker: Each): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#idle.push(worker);
    else next(worker);
  }

  async take(): Promise<Each> {
    return this.#idle.pop() ?? new Promise<Each>((resolve) => this.#waiting.push(resolve));
  }
}

/**
 * Starts a pool that runs its jobs on this thread, `size` at a time. A signal cancels a job that has not started. After that, only
 * `work` can react to it.
 */
export function startLocalPool<Job, Answer>(
  work: (job: Job, signal?: AbortSignal) => Promise<Answer>,
  size = 1,
): Pool<Job, Answer> {
  const slots = new IdleWorkers<number>();
  for (let slot = 0; slot < size; slot++) slots.offer(slot);
  return {
    async run(job, signal) {
      const slot = await slots.take();
      try {
        // Waiting for the event loop between jobs lets timers and signal handlers run.
        await setImmediate();
        signal?.throwIfAborted();
        return await work(job, signal);
      } finally {
        slots.offer(slot);
      }
    },
    async close() {},
  };
}

/**
 * Starts `size` worker threads. `script` must be JavaScript. Workers do not inherit Node's options, because some, such
 * as `--input-type`, break them.
 *
 * @param threadData environment data that only these threads get.
 */
export function startPool<Job, Answer>(script: URL, size: number, threadData: ThreadData = {}): Pool<Job, Answer> {
  const workers = new Set<Worker>();
  const idle = new IdleWorkers<Worker>();
  const add = (): void => {
    const worker = startThread(script, threadData);
    workers.add(worker);
    idle.offer(worker);
  };
  for (let i = 0; i < size; i++) add();
  return {
    async run(job, signal) {
      const worker = await idle.take();
      let reply: WorkerReply<Answer>;
      try {
        reply = await replyOf<Job, Answer>(worker, job, signal);
      } catch (error) {
        // The worker has died, for example from lack of memory, or the job was aborted.
        workers.delete(worker);
        void worker.terminate();
        add();
        throw error;
      }
      idle.offer(worker);
      if ('answer' in reply) return reply.answer;
      throw unpackError(reply.error);
    },
    async close() {
      await Promise.all([...workers].map((worker) => worker.terminate()));
    },
  };
}

type ThreadData = Readonly<Record<string, string>>;

function startThread(script: URL, data: ThreadData): Worker {
  const previous = Object.keys(data).map((key) => [key, getEnvironmentData(key)] as const);
  for (const [key, value] of Object.entries(data)) setEnvironmentData(key, value);
  try {
    return new Worker(script, { resourceLimits: workerLimits, execArgv: [] });
  } finally {
    for (const [key, value] of previous) setEnvironmentData(key, value);
  }
}

async function replyOf<Job, Answer>(worker: Worker, job: Job, signal?: AbortSignal): Promise<WorkerReply<Answer>> {
  const exited = new AbortController();
  const onExit = (): void => exited.abort();
  worker.once('exit', onExit);
  try {
    worker.postMessage(job);
    const stopSignal = AbortSignal.any(signal === undefined ? [exited.signal] : [exited.signal, signal]);
    const [reply] = (await once(worker, 'message', { signal: stopSignal })) as [WorkerReply<Answer>];
    return reply;
  } catch (error) {
    if (exited.signal.aborted)
      throw new WorkerEnded("a worker thread exited during a run: the target's code must not call process.exit()");
    throw error;
  } finally {
    worker.off('exit', onExit);
  }
}
