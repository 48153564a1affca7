/** Returns the CPU time of all threads of this process. It depends less on machine load than wall time does. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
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
