/**
 * A worker executes the tasks that the master assigns. It keeps intermediate output, in partitions, for the next stage
 * to fetch (§3.1), and sends the last stage's output to the master. Everything is in memory, so a crash has the same
 * effect as the paper's unreachable local disk.
 */

import type { Outbox } from '../../../node-contract/outbox.ts';
import { getOrInsert } from '../../shared/maps.ts';
import type { MapReduceConfig } from './config.ts';
import { functionByName, type Pair, partitionOf, reducePairs } from './functions.ts';
import type { Location, MapReduceBody, Messages } from './messages.ts';

/** An attempt in progress. */
interface Attempt {
  readonly task: Messages['assign'];
  readonly master: string;
  /** The fetched parts of each source attempt's output. Missing parts are undefined. */
  readonly inputs: Map<number, (readonly Pair[] | undefined)[]>;
  fetches: number;
  /** Whether all input has arrived. */
  isReady: boolean;
}

interface Output {
  readonly task: Messages['assign'];
  readonly partitions: readonly (readonly Pair[])[];
}

export class Worker {
  readonly #config: MapReduceConfig;
  readonly #out: Outbox<MapReduceBody>;
  readonly #attempts = new Map<number, Attempt>();
  /** Keyed by attempt. */
  readonly #outputs = new Map<number, Output>();
  #isWorking = false;

  constructor(config: MapReduceConfig, out: Outbox<MapReduceBody>) {
    this.#config = config;
    this.#out = out;
  }

  onAssign(src: string, task: Messages['assign']): void {
    const { attempt: number } = task;
    const output = this.#outputs.get(number);
    if (output !== undefined) {
      this.#report(src, output);
      return;
    }
    const existing = this.#attempts.get(number);
    const attempt = existing ?? { task, master: src, inputs: new Map(), fetches: 0, isReady: false };
    if (existing === undefined) this.#attempts.set(number, attempt);
    else this.#out.send(src, { type: 'running', attempt: number });
    this.#fetch(attempt);
  }

  // The shuffle.

  #fetch(attempt: Attempt): void {
    const { task, fetches } = attempt;
    const missing = task.sources.filter((source) => !this.#isFetched(attempt, source));
    if (missing.length === 0) this.#begin(attempt);
    else if (fetches === this.#config.fetchesMax) this.#reportLostInput(attempt, missing[0]!);
    else {
      attempt.fetches++;
      for (const { worker, attempt: number } of missing) {
        this.#out.send(worker, { type: 'fetch', attempt: number, partition: task.task, reader: task.attempt });
      }
    }
  }

  #isFetched({ inputs }: Attempt, { attempt }: Location): boolean {
    const parts = inputs.get(attempt);
    if (parts === undefined) return false;
    return this.#config.bug === 'ends-at-last-part' ? parts.at(-1) !== undefined : !parts.includes(undefined);
  }

  onFetch(src: string, { attempt, partition, reader }: Messages['fetch']): void {
    const output = this.#outputs.get(attempt);
    if (output === undefined && this.#config.bug !== 'lost-is-empty') {
      this.#out.send(src, { type: 'gone', attempt, reader });
      return;
    }
    const pairs = output?.partitions[partition] ?? [];
    const { pairsPerPart } = this.#config;
    const parts = Math.max(1, Math.ceil(pairs.length / pairsPerPart));
    for (let part = 0; part < parts; part++) {
      const partPairs = pairs.slice(part * pairsPerPart, (part + 1) * pairsPerPart);
      this.#out.send(src, { type: 'part', attempt, reader, part, parts, pairs: partPairs });
    }
  }

  onPart({ attempt: source, reader, part, parts, pairs }: Messages['part']): void {
    const attempt = this.#attempts.get(reader);
    if (attempt === undefined || attempt.isReady) return;
    const input = getOrInsert(attempt.inputs, source, () => Array.from({ length: parts }, () => undefined));
    input[part] = pairs;
    if (attempt.task.sources.every((each) => this.#isFetched(attempt, each))) this.#begin(attempt);
  }

  onGone({ attempt: source, reader }: Messages['gone']): void {
    const attempt = this.#attempts.get(reader);
    const lost = attempt?.task.sources.find((each) => each.attempt === source);
    if (attempt !== undefined && lost !== undefined && !attempt.isReady) this.#reportLostInput(attempt, lost);
  }

  #reportLostInput({ task, master }: Attempt, source: Location): void {
    const { attempt, job, stage, task: number } = task;
    this.#attempts.delete(attempt);
    this.#out.cover('input-lost');
    this.#out.send(master, { type: 'unfetched', attempt, job, stage, task: number, source });
  }

  // Execution.

  #begin(attempt: Attempt): void {
    attempt.isReady = true;
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#out.setTimer('work', 1, this.#config.taskMsMax);
  }

  /** Completes every attempt whose input has arrived. */
  work(): void {
    this.#isWorking = false;
    for (const [number, attempt] of this.#attempts) {
      if (!attempt.isReady) continue;
      this.#attempts.delete(number);
      const output = { task: attempt.task, partitions: this.#execute(attempt) };
      this.#outputs.set(number, output);
      this.#report(attempt.master, output);
    }
  }

  /** Discards the attempts and output of a job that has ended. */
  onEnded({ job }: Messages['ended']): void {
    for (const tasks of [this.#attempts, this.#outputs]) {
      for (const [number, { task }] of tasks) if (task.job === job) tasks.delete(number);
    }
  }

  #execute({ task, inputs }: Attempt): readonly (readonly Pair[])[] {
    const { function: name, stage, split, sources, isLast } = task;
    const input = sources.flatMap(({ attempt }) => (inputs.get(attempt) ?? []).flatMap((pairs) => pairs ?? []));
    const pairs = split === null ? reducePairs(name, stage, input) : functionByName(name).map(split, task.task);
    if (isLast) return [pairs];
    const partitions: Pair[][] = Array.from({ length: this.#config.partitions }, () => []);
    for (const pair of pairs) partitions[partitionOf(pair, partitions.length)]!.push(pair);
    return partitions;
  }

  #report(master: string, { task, partitions }: Output): void {
    const { attempt, job, stage, task: number, isLast } = task;
    const output = isLast ? partitions[0]! : null;
    this.#out.send(master, { type: 'completed', attempt, job, stage, task: number, output });
  }
}
