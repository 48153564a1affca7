import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { orUndefined } from '../../harness/support/or-undefined.ts';

/** Returns the CPU time of all threads of this process. It depends less on machine load than wall time does. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Returns the CPU time of a process, its running descendants, and all that they have waited for. It is 0 without /proc. */
export function cpuSecondsBelow(ancestor: number, includesAncestor: boolean): number {
  const ticksPerSecond = 100;
  const pids = (existsSync('/proc/self') ? readdirSync('/proc') : []).map(Number).filter(Number.isInteger);
  const stats = pids.flatMap((pid) => {
    const stat = orUndefined(() => readFileSync(`/proc/${pid}/stat`, 'latin1'));
    const fields = stat?.replace(/.*\) /s, '').split(' ').map(Number);
    return fields ? { pid, parent: fields[1], ticks: fields.slice(11, 15).reduce((sum, ticks) => sum + ticks) } : [];
  });
  const tree = stats.filter(({ pid, parent }) => (includesAncestor ? pid : parent) === ancestor);
  for (const { pid } of tree) tree.push(...stats.filter(({ parent }) => parent === pid));
  return tree.reduce((sum, { ticks }) => sum + ticks, 0) / ticksPerSecond;
}

export const childCpuSeconds = (): number => cpuSecondsBelow(process.pid, false);

/** Returns the CPU time of this process and, on Linux, of all that it has started. */
export const treeCpuSeconds = (): number => cpuSecondsBelow(process.pid, true) || cpuSeconds();

export interface ResourceUsage {
  readonly cpuS: number;
  readonly peakMb: number;
}

/** Returns the middle figure, or the higher of the two middle ones. */
export const median = (figures: readonly number[]): number => figures.toSorted((a, b) => a - b)[figures.length >> 1]!;
