/** Measures a command together with all processes that it starts. It needs Linux. */

import { readFileSync } from 'node:fs';
import { cpuSecondsBelow } from './cpu-time.ts';

export interface CommandCost {
  /** The time of the command and its descendants. */
  readonly cpuS: number;
  /** The time of the whole machine. If that is otherwise idle, a difference shows that some process was not counted. */
  readonly machineCpuS: number;
  readonly wallS: number;
  /** The highest growth of the machine's memory that cannot be reclaimed. It includes checkpoints. */
  readonly peakGb: number;
}

/** The time is polled, because no process waits for the launchers of native programs. */
const pollMs = 250;

/** Adds the ticks in user mode, in user mode with a low priority, and in the kernel. */
function machineCpuSeconds(): number {
  const ticks = readFileSync('/proc/stat', 'latin1').split(/\s+/).slice(1, 4);
  return ticks.reduce((sum, each) => sum + Number(each), 0) / 100;
}

function usedGb(): number {
  const lines = readFileSync('/proc/meminfo', 'latin1').matchAll(
    /^(?:AnonPages|Shmem|PageTables|SUnreclaim): *(\d+)/gm,
  );
  return ([...lines].reduce((sum, [, kib]) => sum + Number(kib), 0) * 1024) / 1e9;
}

/** @param command Has just been started. */
export async function costOf(command: Promise<unknown> & { readonly pid?: number | undefined }): Promise<CommandCost> {
  const start = { machineCpuS: machineCpuSeconds(), ms: performance.now(), gb: usedGb() };
  let [cpuS, peakGb] = [0, 0];
  const poll = setInterval(() => {
    cpuS = Math.max(cpuS, cpuSecondsBelow(command.pid!, true));
    peakGb = Math.max(peakGb, usedGb() - start.gb);
  }, pollMs);
  await command.finally(() => clearInterval(poll));
  const wallS = (performance.now() - start.ms) / 1000;
  return { cpuS, machineCpuS: machineCpuSeconds() - start.machineCpuS, wallS, peakGb };
}
