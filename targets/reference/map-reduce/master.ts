/**
 * The master accepts jobs, assigns their tasks to workers, and stores their output (Dean and Ghemawat 2004). Its log
 * also plays the role of the global file system. Only the jobs and the output of their last stage are durable.
 *
 * Any other lost output is recomputed on demand. A stage needs all output of the previous one, so the master walks back
 * from the last stage until it finds one whose input is complete. Zaharia et al. call this lineage (Resilient
 * Distributed Datasets, 2012).
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { errorReply, type Reply, type Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Origin } from '../../shared/outstanding-requests.ts';
import type { MapReduceConfig } from './config.ts';
import { functionByName, type Pair, type Split } from './functions.ts';
import type { Committed, Location, LogEntry, MapReduceBody, Messages, Submitted } from './messages.ts';

export const logName = 'jobs';

/** An upper bound on the attempts that one incarnation of the master starts. */
export const attemptsPerIncarnation = 1e9;

/** An attempt in progress. */
interface Attempt {
  readonly worker: string;
  readonly assign: Messages['assign'];
  ticks: number;
}

/** A task is completed if it has output, and idle if it has neither output nor attempts (§3.2). */
interface Task {
  readonly attempts: Attempt[];
  output: Location | undefined;
}

interface Stage {
  readonly tasks: readonly Task[];
  /** Duplicate completions. Only the bug `counts-copies` counts them. */
  copies: number;
}

/** The volatile state of a running job. */
interface Progress {
  readonly submitted: Submitted;
  readonly stages: readonly Stage[];
}

/** A committed output partition, and the attempt that produced it. */
interface File {
  readonly attempt: number;
  readonly pairs: readonly Pair[];
}

interface Job {
  readonly submitted: Submitted;
  state: 'running' | 'done' | 'failed';
  /** Indexed by partition. An entry is undefined until it is committed. */
  readonly files: (File | undefined)[];
}

export class Master {
  readonly #config: MapReduceConfig;
  readonly #out: Outbox<MapReduceBody>;
  readonly #workers: readonly string[];
  readonly #jobs = new Map<Scalar, Job>();
  readonly #running = new Map<Scalar, Progress>();
  #lastAttempt = 0;
  /** The number of ticks for which each worker has owed a reply. */
  readonly #silentTicks = new Map<string, number>();
  /** The workers that are marked as failed. */
  readonly #failed = new Set<string>();
  /** For invariants: the number of committed outputs, and the latest one. */
  commits = 0;
  committed: (Committed & { readonly partitions: number; readonly of: Submitted }) | undefined;

  constructor(config: MapReduceConfig, out: Outbox<MapReduceBody>, workers: readonly string[]) {
    this.#config = config;
    this.#out = out;
    this.#workers = workers;
  }

  get unfinished(): number {
    return this.#running.size;
  }

  // The log.

  start(incarnation: number, log: readonly Json[]): void {
    if (this.#config.bug !== 'reuses-attempts') this.#lastAttempt = incarnation * attemptsPerIncarnation;
    for (const entry of log as readonly LogEntry[]) this.#apply(entry);
    if (this.#config.masterFailure === 'aborts') {
      for (const job of this.#running.keys()) {
        this.#write({ type: 'aborted', job });
        this.#broadcastEnded(job);
      }
    }
    if (this.#running.size > 0) this.#out.cover('recovered');
    for (const job of this.#running.values()) this.#schedule(job);
  }

  #write(entry: LogEntry): void {
    this.#out.write({ type: 'append', log: logName, entries: [entry] });
    this.#apply(entry);
  }

  #apply(entry: LogEntry): void {
    if (entry.type === 'submitted') this.#begin(entry);
    else if (entry.type === 'committed') this.#commit(entry);
    else this.#end(entry.job, 'failed');
  }

  #begin(submitted: Submitted): void {
    const { job, splits, function: name } = submitted;
    const files = Array.from({ length: this.#config.partitions }, () => undefined);
    const { reduces } = functionByName(name);
    const stageOf = (tasks: readonly unknown[]): Stage => ({
      tasks: tasks.map(() => ({ attempts: [], output: undefined })),
      copies: 0,
    });
    this.#jobs.set(job, { submitted, state: 'running', files });
    this.#running.set(job, { submitted, stages: [stageOf(splits), ...reduces.map(() => stageOf(files))] });
  }

  #commit(entry: Committed): void {
    const { job: name, partition, attempt, output } = entry;
    const job = this.#jobs.get(name)!;
    const pairs = [...(job.files[partition]?.pairs ?? []), ...output];
    job.files[partition] = { attempt, pairs };
    this.commits++;
    this.committed = { ...entry, output: pairs, partitions: job.files.length, of: job.submitted };
    if (!job.files.includes(undefined)) this.#end(name, 'done');
  }

  #end(name: Scalar, state: 'done' | 'failed'): void {
    this.#jobs.get(name)!.state = state;
    this.#running.delete(name);
  }

  #broadcastEnded(job: Scalar): void {
    for (const worker of this.#workers) this.#out.send(worker, { type: 'ended', job });
  }

  // Clients.

  onAsk(src: string, { origin, request }: Messages['ask']): void {
    const reply = request.type === 'submit' ? this.#submit(origin, request) : this.#resultOf(request.key as Scalar);
    this.#out.send(src, { type: 'answer', origin, reply });
  }

  /**
   * Accepts a job. A retry succeeds again, but another job with the same name is rejected because it would share the
   * output.
   */
  #submit(origin: Origin, { key, function: name, splits }: Request): Reply {
    const job = this.#jobs.get(key as Scalar);
    const { client, id } = job?.submitted.origin ?? {};
    if (client === origin.client && id === origin.id) return { type: 'submit_ok' };
    if (job !== undefined && this.#config.bug !== 'accepts-again') {
      return errorReply('keyAlreadyExists', 'the job name already exists');
    }
    this.#write({
      type: 'submitted',
      job: key as Scalar,
      origin,
      function: name as string,
      splits: splits as readonly Split[],
    });
    this.#schedule(this.#running.get(key as Scalar)!);
    return { type: 'submit_ok' };
  }

  #resultOf(name: Scalar): Reply {
    const { state = 'none', files = [] } = this.#jobs.get(name) ?? {};
    return {
      type: 'result_ok',
      state,
      ...(state === 'done' ? { output: files.flatMap((file) => file?.pairs ?? []) } : {}),
    };
  }

  // Tasks.

  /** Assigns the idle tasks of the latest stage whose input is complete, and starts backups for stragglers (§3.6). */
  #schedule(job: Progress): void {
    const { stages, submitted } = job;
    const { files } = this.#jobs.get(submitted.job)!;
    let stage = stages.length - 1;
    while (stage > 0 && !isComplete(stages[stage - 1]!)) stage--;
    const isLast = stage === stages.length - 1;
    for (const [number, { attempts, output }] of stages[stage]!.tasks.entries()) {
      if (isLast ? files[number] !== undefined : output !== undefined) continue;
      const [first, backup] = attempts;
      if (first === undefined) this.#assign(job, stage, number);
      else if (backup === undefined && first.ticks > this.#config.backupTicks) {
        if (this.#assign(job, stage, number)) this.#out.cover('backup-begun');
      }
    }
  }

  /** Starts an attempt. Returns false if no worker is available. */
  #assign({ submitted, stages }: Progress, stage: number, number: number): boolean {
    const { attempts } = stages[stage]!.tasks[number]!;
    const worker = this.#pickWorker(attempts);
    if (worker === undefined) return false;
    const assign: Messages['assign'] = {
      type: 'assign',
      attempt: ++this.#lastAttempt,
      job: submitted.job,
      stage,
      task: number,
      function: submitted.function,
      split: stage === 0 ? submitted.splits[number]! : null,
      sources: stage === 0 ? [] : stages[stage - 1]!.tasks.flatMap(({ output }) => output ?? []),
      isLast: stage === stages.length - 1,
    };
    attempts.push({ worker, assign, ticks: 0 });
    this.#out.send(worker, assign);
    return true;
  }

  /** Picks, round-robin, a live worker that is not already running this task. */
  #pickWorker(attempts: readonly Attempt[]): string | undefined {
    const { length } = this.#workers;
    for (let i = 0; i < length; i++) {
      const worker = this.#workers[(this.#lastAttempt + i) % length]!;
      if (!this.#failed.has(worker) && !attempts.some((attempt) => attempt.worker === worker)) return worker;
    }
    return undefined;
  }

  onCompleted(src: string, completed: Messages['completed']): void {
    const { attempt, job: name, stage: index, task: number, output } = completed;
    if (output !== null) {
      this.#onOutput(name, number, attempt, output);
      return;
    }
    const job = this.#running.get(name);
    const stage = job?.stages[index];
    const task = stage?.tasks[number];
    if (job === undefined || stage === undefined || task === undefined) return;
    if (task.output === undefined) {
      task.output = { worker: src, attempt };
      task.attempts.splice(0);
    } else {
      // "If the master receives a completion message for an already completed map task, it ignores the message" (§3.3).
      this.#out.cover('copy-ignored');
      if (this.#config.bug !== 'counts-copies' || task.output.attempt === attempt) return;
      stage.copies++;
    }
    this.#schedule(job);
  }

  /**
   * Commits the first attempt to finish, like the paper's atomic rename. Later attempts have identical output (§3.3).
   */
  #onOutput(name: Scalar, partition: number, attempt: number, output: readonly Pair[]): void {
    const job = this.#jobs.get(name);
    if (job === undefined || job.state === 'failed') return;
    const file = job.files[partition];
    if (file !== undefined) {
      this.#out.cover('copy-ignored');
      if (this.#config.bug !== 'commits-each-attempt' || file.attempt === attempt) return;
    }
    const committed: Committed = { type: 'committed', job: name, partition, attempt, output };
    if (this.#config.bug === 'forgets-commits') this.#apply(committed);
    else this.#write(committed);
    if (job.state === 'done') this.#broadcastEnded(name);
    this.#running.get(name)?.stages.at(-1)?.tasks[partition]?.attempts.splice(0);
  }

  // Failures.

  onUnfetched({ attempt, job: name, stage, task, source }: Messages['unfetched']): void {
    const job = this.#running.get(name);
    if (job === undefined || this.#config.bug === 'keeps-lost-output') return;
    for (const each of job.stages[stage - 1]?.tasks ?? []) {
      if (each.output?.attempt === source.attempt) each.output = undefined;
    }
    endAttempts(job.stages[stage]?.tasks[task], ({ assign }) => assign.attempt === attempt);
    this.#schedule(job);
  }

  markAlive(worker: string): void {
    this.#silentTicks.delete(worker);
    this.#failed.delete(worker);
  }

  tick(): void {
    for (const worker of this.#failed) this.#out.send(worker, { type: 'ping' });
    const polled = new Set<string>();
    for (const { attempts } of this.#tasks()) {
      for (const attempt of attempts) {
        attempt.ticks++;
        polled.add(attempt.worker);
        this.#out.send(attempt.worker, attempt.assign);
      }
    }
    for (const worker of polled) {
      const ticks = (this.#silentTicks.get(worker) ?? 0) + 1;
      this.#silentTicks.set(worker, ticks);
      if (ticks > this.#config.silentTicks) this.#fail(worker);
    }
    for (const job of this.#running.values()) this.#schedule(job);
  }

  /**
   * Marks a worker as failed and resets its tasks, even completed ones: "their output is stored on the local disk(s) of
   * the failed machine and is therefore inaccessible" (§3.3).
   */
  #fail(worker: string): void {
    this.#out.cover('worker-failed');
    this.#failed.add(worker);
    for (const task of this.#tasks()) {
      endAttempts(task, (attempt) => attempt.worker === worker);
      if (task.output?.worker === worker && this.#config.bug !== 'keeps-lost-output') task.output = undefined;
    }
  }

  /** Yields the tasks of all running jobs. */
  *#tasks(): Iterable<Task> {
    for (const { stages } of this.#running.values()) for (const { tasks } of stages) yield* tasks;
  }
}

function endAttempts(task: Task | undefined, matches: (attempt: Attempt) => boolean): void {
  const index = task?.attempts.findIndex(matches) ?? -1;
  if (index >= 0) task!.attempts.splice(index, 1);
}

const isComplete = ({ tasks, copies }: Stage): boolean =>
  tasks.filter(({ output }) => output !== undefined).length + copies >= tasks.length;
