/** Measures how busy the machine's cores are, and whether the CPU quota of ftest's container is used up. */
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import type { Runtime } from '../../../harness/run/interfaces.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';

const sampleEveryMs = 500;
/** Above this utilization, processes wait for a core most of the time. */
const saturatedAbove = 0.95;

/** Returns a function that gives the utilization, from 0 to 1, since its previous call. A throttled container is at 1. */
export function cpuMeter(): () => number {
  let last = readCounters();
  return () => {
    const [before, now] = [last, readCounters()];
    last = now;
    if (now.throttled > before.throttled) return 1;
    return now.total > before.total ? 1 - (now.idle - before.idle) / (now.total - before.total) : 0;
  };
}

function readCounters(): Readonly<Record<'idle' | 'total' | 'throttled', number>> {
  let [idle, total] = [0, 0];
  for (const { times } of cpus()) {
    idle += times.idle;
    total += times.idle + times.user + times.nice + times.sys + times.irq;
  }
  // The file exists only on Linux with cgroup v2.
  const stat = orUndefined(() => readFileSync('/sys/fs/cgroup/cpu.stat', 'utf8')) ?? '';
  return { idle, total, throttled: Number(/^nr_throttled (\d+)/m.exec(stat)?.[1] ?? 0) };
}

/** ftest's process is starved if it spends this fraction of a sample waiting for a CPU. */
const starvedAbove = 0.1;

/** The total time for which the main thread has been ready to run but had no CPU. Undefined except on Linux. */
const runQueueMs = (): number | undefined =>
  orUndefined(() => Number(readFileSync('/proc/self/schedstat', 'utf8').split(' ')[1]) / 1e6);

/** Adds `cpuSaturation` and `cpuStarvation` to the runtime's executions. Start-up does not count, because it is meant to use every core. */
export const withCpuWatch = (runtime: Runtime): Runtime => ({
  ...runtime,
  async execute(session) {
    let [saturatedMs, starvedMs, totalMs] = [0, 0, 0];
    let timer: NodeJS.Timeout | undefined;
    const watch = (): void => {
      const utilization = cpuMeter();
      let [lastMs, lastQueuedMs] = [performance.now(), runQueueMs()];
      timer = setInterval(() => {
        const ms = performance.now() - lastMs;
        lastMs += ms;
        totalMs += ms;
        const queuedMs = runQueueMs();
        // Without the kernel's count, a late timer is the best sign.
        const waitedMs = queuedMs === undefined ? ms - sampleEveryMs : queuedMs - (lastQueuedMs ?? 0);
        lastQueuedMs = queuedMs;
        if (utilization() <= saturatedAbove) return;
        saturatedMs += ms;
        if (waitedMs > starvedAbove * ms) starvedMs += ms;
      }, sampleEveryMs).unref();
    };
    const execution = await runtime
      .execute({
        ...session,
        begin(view) {
          watch();
          return session.begin(view);
        },
      })
      .finally(() => clearInterval(timer));
    const shareOf = (ms: number): number => (totalMs === 0 ? 0 : ms / totalMs);
    return { ...execution, cpuSaturation: shareOf(saturatedMs), cpuStarvation: shareOf(starvedMs) };
  },
});
