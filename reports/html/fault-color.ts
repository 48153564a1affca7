import { type FaultFamily, faultDescriptors } from '../../harness/spec/fault.ts';

/** The suffix of a `--fault-` variable and a `fault-` class in the style sheet. */
export type FaultColor = 'partition' | 'packet' | 'kill' | 'pause' | 'clock' | 'disk';

const colors: Readonly<Record<FaultFamily, FaultColor>> = {
  partition: 'partition',
  packet: 'packet',
  crash: 'kill',
  pause: 'pause',
  slowdown: 'pause',
  clock: 'clock',
  disk: 'disk',
  order: 'disk',
  administration: 'pause',
};

/** Returns the color of a fault's family. Other tools write `start-partition` for `partition`. */
export const faultColor = (f: string): FaultColor =>
  colors[faultDescriptors.get(f.replace(/^start-/, ''))?.family ?? 'disk'];
