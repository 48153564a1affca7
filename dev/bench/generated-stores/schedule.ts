/** Writes the schedule that exposes a store's bug. A trigger spells its path as the program does. */

import { bugs, cyclesOf, type Operation } from './bugs.ts';
import { type Design, type FileRole, recordBytes } from './design.ts';

const readPercent = 10;
/** The time that a store needs to start, with a margin. */
const startS = 1;

/** Returns the writes per second, and the time between two runs of `maintain` at that rate. */
function paceOf({ settings: { unit, every } }: Design): { readonly writeRate: number; readonly periodS: number } {
  if (unit === 'seconds') return { writeRate: Math.max(10, 100 / every), periodS: every };
  const writes = unit === 'bytes' ? every / recordBytes : every;
  const writeRate = Math.min(120, writes);
  return { writeRate, periodS: writes / writeRate };
}

const prefixes = { absolute: '/data/', dot: './', 'dot-dot': 'work/../', relative: '', 'dir-fd': '' };

/** Returns the start of the name of an operation's I/O site. */
function siteOf(operation: Operation, { language, files, settings }: Design): string {
  const [call, role, isTemporary] = operation.split(/[ .]/) as [string, FileRole, string?];
  const name = files[role].replace(/[\w-]*#/, '*') + (isTemporary ? '.' : '');
  if (call === 'fsync' || call === 'ftruncate') return `${call} /data/${name}`;
  const opening = language !== 'node' ? 'open' : call === 'create' ? 'create' : 'create or truncate';
  return `${call === 'create' || call === 'overwrite' ? opening : call} ${prefixes[settings.spelling]}${name}`;
}

export function scheduleOf(design: Design, seed: number): string {
  const { crashes, isRepairedByRestart, diskModel = 'ext4' } = bugs[design.bug];
  const { writeRate, periodS } = paceOf(design);
  const faults: string[] = [];
  const add = (atS: number, fault: string) => faults.push(`  - at ${atS.toFixed(3)} s ${fault}`);
  // A native program's `open` is an I/O site only in a test with a disk fault.
  add(0, 'slow-disk n1 2 times');
  add(0.001, 'restore-disks');
  let nowS = 0.01;
  for (const [index, crash] of crashes.entries()) {
    const { fault, after, during, stall } = crash;
    const cycles = cyclesOf(crash, design.mergeEvery);
    if (stall) add(nowS, `stall n1 for 500 ms in "${siteOf(stall, design)}"`);
    const armedS = nowS + (after === undefined ? 0.5 : during === 2 ? 1.5 : 0) * periodS;
    add(armedS, `${fault} n1${after ? ` on io:${siteOf(after, design)}` : ''}`);
    nowS = after === undefined ? armedS + 0.1 : nowS + 1.2 * cycles * periodS + startS;
    const isInterrupted = crashes[index + 1]?.during === 'recovery';
    add(nowS, isInterrupted ? 'start n1 wait 1 ms' : 'start n1');
    nowS += isInterrupted ? 0.002 : startS / 2;
  }
  // A twin may lack the operation of a trigger, and a run is unknown unless each kind of fault has occurred.
  for (const fault of new Set(isRepairedByRestart ? [] : crashes.map((crash) => crash.fault))) {
    add(nowS, `${fault} n1`);
    add(nowS + 0.3, 'start n1');
    nowS += startS;
  }
  const test = {
    target: 'cluster',
    workload: 'key-value',
    runtime: 'sim',
    'disk-model': diskModel,
    rate: Math.round(writeRate / (1 - readPercent / 100)),
    reads: readPercent,
    'time-limit': Math.ceil(nowS),
    seed,
  };
  const options = Object.entries(test).map(([name, value]) => `  ${name}: ${value}`);
  return ['ftest-schedule: 1', 'test:', ...options, 'faults:', ...faults, ''].join('\n');
}
