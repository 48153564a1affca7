/** Notices when an isolated command has stopped working, as a test that has deadlocked does. A build may be silent for minutes. */
import { readdirSync, readFileSync } from 'node:fs';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { networkOf } from '../../runtime/real/isolation/namespaces.ts';

const intervalMs = 15_000;

/** In clock ticks, of which a second has 100. Timers and heartbeats use less. */
const busyTicksMin = 15;

/** Returns the CPU time of the processes in a network namespace, and of their children that have ended. See proc_pid_stat(5). */
function ticksIn(network: string | undefined): number {
  const processes = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && networkOf(name) === network);
  const times = processes.flatMap((id) => {
    const stat = orUndefined(() => readFileSync(`/proc/${id}/stat`, 'latin1')) ?? '';
    return stat.slice(stat.lastIndexOf(')')).split(' ').slice(12, 16);
  });
  return times.reduce((sum, ticks) => sum + Number(ticks), 0);
}

/** Calls `work` with a signal that aborts once the processes in the namespace of `processId` are idle. */
export async function withIdleSignal<Result>(
  processId: number,
  work: (idle: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  let before = 0;
  const timer = setInterval(() => {
    const ticks = ticksIn(networkOf(processId));
    if (Math.abs(ticks - before) < busyTicksMin) controller.abort();
    before = ticks;
  }, intervalMs);
  return work(controller.signal).finally(() => clearInterval(timer));
}
