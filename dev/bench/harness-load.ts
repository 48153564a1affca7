/** Measures the duration, completed ops, and CPU time of a run's main phase. */
import { readdirSync, readFileSync } from 'node:fs';
import type { CountingJournal, Journal } from '../../harness/ports.ts';
import type { History } from '../../history/history.ts';
import type { Op, Process } from '../../history/op.ts';
import { machineNs } from '../../runtime/real/real-time/observer.ts';

export interface Load {
  /** The number of completed ops, including those that are not ok. */
  readonly ops: number;
  readonly notOk: number;
  readonly seconds: number;
  /** CPU seconds by component. */
  readonly cpu: Readonly<Record<string, number>>;
}

/** USER_HZ, the unit of times in /proc. */
const ticksPerSecond = 100;

/** Returns the total CPU time of the processes, over all their threads. */
export const cpuSecondsOf = (pids: readonly (number | string)[]): number =>
  pids.map(cpuSecondsOfOne).reduce((sum, seconds) => sum + seconds, 0);

function cpuSecondsOfOne(pid: number | string): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

export function harnessCpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Returns the processes whose command lines contain all of `words`. */
export function pidsWith(...words: readonly string[]): readonly string[] {
  return readdirSync('/proc').filter(
    (name) => /^\d+$/.test(name) && words.every((word) => commandLine(name).includes(word)),
  );
}

function commandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
  } catch {
    // The process has just exited.
    return '';
  }
}

export class LoadMeter implements Journal {
  readonly #journal: CountingJournal;
  readonly #cpuSeconds: () => Readonly<Record<string, number>>;
  #on = false;
  #ops = 0;
  #notOk = 0;
  #beganNs = 0;
  #cpuBefore: Readonly<Record<string, number>> = {};
  #load: Load | undefined;

  /** @param cpuSeconds Returns the cumulative CPU seconds by component. */
  constructor(journal: CountingJournal, cpuSeconds: () => Readonly<Record<string, number>>) {
    this.#journal = journal;
    this.#cpuSeconds = cpuSeconds;
  }

  /** The measurement. Throws if the main phase has not ended. */
  get load(): Load {
    if (this.#load === undefined) throw new Error('the main phase of the run has not ended');
    return this.#load;
  }

  record(op: Op): void {
    this.#journal.record(op);
    if (op.f === 'phase') this.#turn(op);
    else if (this.#on && op.type !== 'invoke') this.#count(op);
  }

  log(node: string, time: number, text: string): void {
    this.#journal.log(node, time, text);
  }

  flush(): void {
    this.#journal.flush();
  }

  digest(): ReturnType<CountingJournal['digest']> {
    return this.#journal.digest();
  }

  #count({ type }: Op): void {
    this.#ops++;
    if (type !== 'ok') this.#notOk++;
  }

  #turn({ value }: Op): void {
    // Each phase change appears twice in the history.
    if (value === 'faults') {
      if (this.#on) return;
      this.#on = true;
      this.#cpuBefore = this.#cpuSeconds();
      this.#beganNs = machineNs();
    } else if (this.#on) {
      this.#on = false;
      const seconds = (machineNs() - this.#beganNs) / 1e9;
      const used = Object.entries(this.#cpuSeconds()).map(([whose, after]) => [whose, after - this.#cpuBefore[whose]!]);
      this.#load = { ops: this.#ops, notOk: this.#notOk, seconds, cpu: Object.fromEntries(used) };
    }
  }
}

/** The warm-up time for the first election and for JIT compilation in the nodes. */
const settlingNs = 5e9;

/** Returns the sorted latencies of the ok ops in the main phase, excluding ops invoked during the warm-up. */
export function latenciesMs(history: History): readonly number[] {
  const latencies: number[] = [];
  const invokedNs = new Map<Process, number>();
  let settledNs = Number.POSITIVE_INFINITY;
  for (let i = 0; i < history.length; i++) {
    const { process, type, f, value, time } = history.op(i);
    if (f === 'phase' && value !== 'faults') break;
    if (f === 'phase') settledNs = time + settlingNs;
    else if (type === 'invoke') invokedNs.set(process, time);
    else if (type === 'ok' && invokedNs.get(process)! >= settledNs)
      latencies.push((time - invokedNs.get(process)!) / 1e6);
  }
  return latencies.sort((a, b) => a - b);
}
