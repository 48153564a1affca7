/** Seconds that all threads of this process have used: a busy machine changes them less than the time on the wall. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

export interface Taken {
  readonly cpuS: number;
  readonly peakMb: number;
}

/** Flags of Node, with which a process says at its end what it took, behind all else that it wrote on stderr. */
export const tellingWhatItTook = [
  '--import',
  `data:text/javascript,import{isMainThread}from'node:worker_threads';if(isMainThread)process.on('exit',()=>{const{user,system}=process.cpuUsage();console.error('\\n'+JSON.stringify({cpuS:(user+system)/1e6,peakMb:process.resourceUsage().maxRSS/1024}))})`,
];

export const takenOf = (stderr: string): Taken => JSON.parse(stderr.trimEnd().split('\n').at(-1) ?? '');
