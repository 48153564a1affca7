/** Seconds that all threads of this process have used: a busy machine changes them less than the time on the wall. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

export interface Taken {
  readonly cpuS: number;
  readonly peakMb: number;
}

/** Flags of Node, with which the main thread of a process does this first. */
const first = (code: string): readonly string[] => [
  '--import',
  `data:text/javascript,import{isMainThread}from'node:worker_threads';const cpuS=()=>{const{user,system}=process.cpuUsage();return(user+system)/1e6};if(isMainThread){${code}}`,
];

/** With these flags a process says at its end what it took, behind all else that it wrote on stderr. */
export const tellingWhatItTook = first(
  "process.on('exit',()=>console.error('\\n'+JSON.stringify({cpuS:cpuS(),peakMb:process.resourceUsage().maxRSS/1024})))",
);

/** With these it gets one Ctrl-C when it has had so much CPU time. */
export const interruptedAfter = (cpuS: number): readonly string[] =>
  first(
    `const timer=setInterval(()=>{if(cpuS()<${cpuS})return;clearInterval(timer);process.kill(process.pid,'SIGINT')},1000).unref()`,
  );

export const takenOf = (stderr: string): Taken => JSON.parse(stderr.trimEnd().split('\n').at(-1) ?? '');
