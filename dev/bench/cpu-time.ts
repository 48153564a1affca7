import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** Returns the CPU time of all threads of this process. It depends less on machine load than wall time does. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Returns the CPU time of this process's running children, and of all that they have waited for. It is 0 without /proc. */
export function childCpuSeconds(): number {
  const ticksPerSecond = 100;
  const stats = (existsSync('/proc/self') ? readdirSync('/proc') : []).flatMap((pid) => {
    try {
      return [readFileSync(`/proc/${pid}/stat`, 'latin1').replace(/.*\) /s, '').split(' ').map(Number)];
    } catch {
      return [];
    }
  });
  const children = stats.filter(([, parent]) => parent === process.pid);
  return children.flatMap((fields) => fields.slice(11, 15)).reduce((sum, ticks) => sum + ticks, 0) / ticksPerSecond;
}

export interface ResourceUsage {
  readonly cpuS: number;
  readonly peakMb: number;
}

/** Returns Node flags that run `code` on the main thread before the program starts. */
const preloadFlags = (code: string): readonly string[] => [
  '--import',
  `data:text/javascript,import{isMainThread}from'node:worker_threads';const cpuS=()=>{const{user,system}=process.cpuUsage();return(user+system)/1e6};if(isMainThread){${code}}`,
];

/** Node flags that make a process print its CPU time and peak memory as the last line of stderr. */
export const reportUsageFlags = preloadFlags(
  "process.on('exit',()=>console.error('\\n'+JSON.stringify({cpuS:cpuS(),peakMb:process.resourceUsage().maxRSS/1024})))",
);

/** Returns Node flags that make a process send itself one SIGINT after `cpuS` seconds of CPU time. */
export const interruptedAfter = (cpuS: number): readonly string[] =>
  preloadFlags(
    `const timer=setInterval(()=>{if(cpuS()<${cpuS})return;clearInterval(timer);process.kill(process.pid,'SIGINT')},1000).unref()`,
  );

export const parseUsage = (stderr: string): ResourceUsage => JSON.parse(stderr.trimEnd().split('\n').at(-1) ?? '');

/** Returns the middle figure, or the higher of the two middle ones. */
export const median = (figures: readonly number[]): number => figures.toSorted((a, b) => a - b)[figures.length >> 1]!;
