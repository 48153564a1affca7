/**
 * Performs runs in real time, several at once if the machine has capacity to spare. Each run has its own process, so that one
 * run's checkers cannot delay the clients and faults of another.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism, freemem, totalmem } from 'node:os';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import type { Job, JobReport } from '../../explore/runs/job.ts';
import { failedJob, runRealJob } from '../../explore/runs/real-job.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { unpackError, type WorkerReply } from '../../harness/run/worker-pool.ts';
import { cpuMeter } from '../../runtime/real/real-time/cpu-watch.ts';
import { builtFile } from '../built-file.ts';
import { performUnwatched } from '../runs/perform.ts';
import type { Searchers } from './search.ts';

/** Another run starts if the machine has stayed below both utilizations for this long. */
const observationMs = 3000;
const cpuUtilizationMax = 0.5;
const memoryUtilizationMax = 0.7;

/** The time that a stopped run gets to heal and clean up. */
const stopTimeoutMs = 60_000;

export class RealRuns implements Searchers {
  readonly width: number;
  readonly #waitsForIdle: boolean;
  readonly #localRegistry: Registry | undefined;
  readonly #running = new Set<Promise<unknown>>();
  #capacityQueue: Promise<void> = Promise.resolve();
  /** The first run is alone, because it builds the images that later runs reuse. */
  #hasEndedOnce = false;

  /**
   * @param width the number of runs at once. By default, there is up to one per core, as long as the machine is mostly idle.
   * @param local a registry with parts that were passed by value. The runs are then in this process, one at a time.
   */
  constructor(width: number | undefined, local?: Registry) {
    this.width = local === undefined ? (width ?? availableParallelism()) : 1;
    this.#waitsForIdle = width === undefined;
    this.#localRegistry = local;
  }

  /** Resolves when there is capacity for another run, for one caller at a time. */
  ready(): Promise<void> {
    this.#capacityQueue = this.#capacityQueue.then(() => this.#awaitCapacity());
    return this.#capacityQueue;
  }

  /** Aborting `signal` ends the run, and rejects once it has cleaned up. */
  async run({ job }: { readonly job: Job }, signal: AbortSignal = new AbortController().signal): Promise<JobReport> {
    signal.throwIfAborted();
    const local = this.#localRegistry;
    const report =
      local === undefined
        ? runInProcess(job, signal)
        : runRealJob(job, (spec, journal) => performUnwatched(spec, local, journal, signal));
    const ended: Promise<unknown> = report
      .catch(() => {})
      .finally(() => {
        this.#running.delete(ended);
        this.#hasEndedOnce = true;
      });
    this.#running.add(ended);
    await ended;
    signal.throwIfAborted();
    return report;
  }

  async close(): Promise<void> {
    await Promise.all(this.#running);
  }

  get #hasRoom(): boolean {
    return this.#hasEndedOnce && this.#running.size < this.width;
  }

  async #awaitCapacity(): Promise<void> {
    // The previous caller starts its run first.
    await setImmediate();
    while (this.#running.size > 0) {
      if (!this.#waitsForIdle && this.#hasRoom) return;
      const utilization = cpuMeter();
      const hasObservedFully = await Promise.race([...this.#running, sleep(observationMs, true, { ref: false })]);
      const isIdle = utilization() < cpuUtilizationMax && 1 - freemem() / totalmem() < memoryUtilizationMax;
      if (hasObservedFully === true && isIdle && this.#hasRoom) return;
    }
  }
}

/** The process has its own group, so that Ctrl-C reaches only the command, which then stops the run gracefully. */
async function runInProcess(job: Job, signal: AbortSignal): Promise<JobReport> {
  const child = fork(builtFile('engine/explore/real-worker.js'), {
    detached: true,
    execArgv: [],
    serialization: 'advanced',
    // Standard output is reserved for the command's result.
    stdio: ['ignore', 2, 2, 'ipc'],
  });
  let reply: WorkerReply<JobReport> | undefined;
  let timer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    if (child.connected) child.disconnect();
    timer = setTimeout(() => child.kill(), stopTimeoutMs);
  };
  child.on('message', (message) => {
    reply = message as WorkerReply<JobReport>;
  });
  signal.addEventListener('abort', stop);
  child.send(job);
  const [[code, killedBy]] = await Promise.all([once(child, 'exit'), once(child, 'disconnect')]).finally(() => {
    signal.removeEventListener('abort', stop);
    clearTimeout(timer);
  });
  if (reply === undefined)
    return failedJob(job.spec, `the process of the run ended with ${killedBy ?? `code ${code}`}`);
  if ('error' in reply) throw unpackError(reply.error);
  return reply.answer;
}

/**
 * Runs a job up to `runs` times, and returns the reports of the runs that ended.
 *
 * @param mayStart whether there is still time for another run
 */
export async function repeatJob(
  pool: RealRuns,
  job: Job,
  runs: number,
  signal: AbortSignal,
  mayStart: () => boolean = () => true,
): Promise<readonly JobReport[]> {
  const attempt = async (): Promise<readonly JobReport[]> => {
    await pool.ready();
    try {
      return mayStart() ? [await pool.run({ job }, signal)] : [];
    } catch (error) {
      if (signal.aborted) return [];
      throw error;
    }
  };
  return (await Promise.all(Array.from({ length: runs }, attempt))).flat();
}
