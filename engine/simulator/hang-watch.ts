/** Detects a worker that does not return to its event loop. It measures CPU time, so a busy machine is not a stall. */
import { readFileSync, readlinkSync } from 'node:fs';
import { orUndefined } from '../../harness/support/or-undefined.ts';

export const checkEveryMs = 500;

/** The unit of the times in /proc. */
const tickMs = 10;

/** A thread that is blocked uses no CPU, so this share of real time always counts. */
const realTimeShareMin = 1 / 20;

/** Returns the kernel's id of the calling thread, or 0 if there is no /proc. */
export const currentThreadId = (): number =>
  orUndefined(() => Number(readlinkSync('/proc/thread-self').split('/').at(-1))) ?? 0;

/** Returns the CPU time of a thread. Without /proc, it returns that of the whole process, which is an upper bound. */
export function cpuMsOf(threadId: number): number {
  try {
    const stat = readFileSync(`/proc/self/task/${threadId}/stat`, 'latin1');
    const [user, system] = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11);
    return (Number(user) + Number(system)) * tickMs;
  } catch {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  }
}

/**
 * Returns a function to call every `checkEveryMs`, which returns how long the current step has run. A check counts at
 * most its own interval, so Ctrl-Z is not a stall. Nothing counts before the first step, while the config file loads.
 */
export function stepTimer(countBefore: number): (count: number, cpuMs: number) => number {
  let last = { count: countBefore, cpuMs: 0 };
  let stepMs = 0;
  return (count, cpuMs) => {
    const usedMs = Math.min(checkEveryMs, Math.max(cpuMs - last.cpuMs, checkEveryMs * realTimeShareMin));
    stepMs = count === last.count && count !== countBefore ? stepMs + usedMs : 0;
    last = { count, cpuMs };
    return stepMs;
  };
}
