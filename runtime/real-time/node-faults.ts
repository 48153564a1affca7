/** Faults of nodes, in real time: the same for processes and for containers. */
import { setTimeout as wait } from 'node:timers/promises';
import { type DamagedFile, type Fault, type FileDamage, isFileDamage, type StrobeFault } from '../../harness/fault.ts';
import { damageDone } from '../file-damage.ts';
import type { DiskFault } from '../fuse-disk/faulty-disk.ts';
import { nodeIn } from './real-nodes.ts';

/** In real time a node has long gone on when the harness hears of it. */
export const whyNoMoments = 'real nodes go on while a fault is on its way; for that use the simulator';

/** Within this time a node that is to die in its next write has died, or is killed. */
const tearingMs = 200;

/** The nodes that may end by themselves from this fault on: their files are damaged, or their disks fail. */
export const mayEnd = (fault: Fault): readonly string[] =>
  isFileDamage(fault) || ['torn-write', 'eio', 'enospc', 'failed-fsync', 'misdirect'].includes(fault.f)
    ? (fault as FileDamage).nodes
    : [];

/** What a fault can do to a node. What it could not do, as to kill what does not run, gives false. */
interface FaultyNode {
  kill(): boolean | Promise<boolean>;
  start(): boolean | Promise<boolean>;
  pause(): boolean | Promise<boolean>;
  resume(): boolean | Promise<boolean>;
  bump(deltaMs: number): void | Promise<void>;
  drift(partsPerMillion: number): void | Promise<void>;
  strobe(fault: StrobeFault): void | Promise<void>;
  resetClock(): void | Promise<void>;
  /** 100 is full speed. */
  setSpeed(percent: number): void | Promise<void>;
  /** It has ended without being killed, and has not come back. */
  readonly hasEndedByItself: boolean;
  /** Its disk does so from now on; false where the node is down. */
  failDisk?(fault: DiskFault): boolean | Promise<boolean>;
  /** Kills it, and loses what it had not synced; left out where a kill does. */
  failPower?(): Promise<boolean>;
  /** One process of several; those that are hit are left alone by `start` and `resume`. */
  killProcess?(name: string): Promise<boolean>;
  pauseProcess?(name: string): Promise<boolean>;
  startProcesses?(): Promise<void>;
  resumeProcesses?(): Promise<void>;
  /** Damages one of its files; undefined where it is not down, or has none. */
  damage(fault: FileDamage): Promise<DamagedFile | undefined>;
}

/** The host of a node of ftest's own keeps in its memory what was not synced: there a kill loses all of it. */
const failPower = (node: FaultyNode): boolean | Promise<boolean> => node.failPower?.() ?? node.kill();

/** The fault with the nodes that it concerned; undefined where it is none of nodes. */
export async function injectIntoNodes(
  fault: Fault,
  nodes: ReadonlyMap<string, FaultyNode>,
): Promise<Fault | undefined> {
  /** Does this to each; resolves with those that it concerned. */
  const concerned = async (
    ids: readonly string[],
    act: (node: FaultyNode) => boolean | undefined | Promise<boolean>,
  ): Promise<readonly string[]> => {
    const answers = await Promise.all(ids.map((id) => act(nodeIn(nodes, id))));
    return ids.filter((_, index) => answers[index]);
  };
  switch (fault.f) {
    case 'kill':
    case 'start':
    case 'pause':
    case 'resume':
      return { ...fault, nodes: await concerned(fault.nodes, (node) => node[fault.f]()) };
    case 'kill-process':
      return { ...fault, nodes: await concerned(fault.nodes, (node) => node.killProcess?.(fault.process)) };
    case 'pause-process':
      return { ...fault, nodes: await concerned(fault.nodes, (node) => node.pauseProcess?.(fault.process)) };
    case 'start-process':
      await Promise.all([...nodes.values()].map((node) => node.startProcesses?.()));
      return fault;
    case 'resume-process':
      await Promise.all([...nodes.values()].map((node) => node.resumeProcesses?.()));
      return fault;
    case 'lose-unfsynced':
      return { ...fault, nodes: await concerned(fault.nodes, failPower) };
    case 'torn-write': {
      const writing = await concerned(fault.nodes, (node) => node.failDisk?.(fault));
      await wait(tearingMs);
      // Those that have written nothing.
      await concerned(writing, failPower);
      return { ...fault, nodes: writing };
    }
    case 'eio':
    case 'enospc':
    case 'failed-fsync':
    case 'slow-disk':
    case 'misdirect':
      await Promise.all(fault.nodes.map((id) => nodeIn(nodes, id).failDisk?.(fault)));
      return fault;
    case 'ignored-fsync':
      // No host of a node of ftest's own does so.
      if (fault.nodes.some((id) => nodeIn(nodes, id).failPower === undefined)) return undefined;
      await Promise.all(fault.nodes.map((id) => nodeIn(nodes, id).failDisk?.(fault)));
      return fault;
    case 'restore-disks':
      await Promise.all(
        [...nodes.values()].map(async (node) => {
          await node.failDisk?.(fault);
          return node.hasEndedByItself && node.start();
        }),
      );
      return fault;
    case 'bump':
      await Promise.all(Object.entries(fault.deltaMs).map(([id, deltaMs]) => nodeIn(nodes, id).bump(deltaMs)));
      return fault;
    case 'drift':
      await Promise.all(Object.entries(fault.partsPerMillion).map(([id, ppm]) => nodeIn(nodes, id).drift(ppm)));
      return fault;
    case 'strobe':
      await Promise.all(fault.nodes.map((id) => nodeIn(nodes, id).strobe(fault)));
      return fault;
    case 'slow':
      await Promise.all(fault.nodes.map((id) => nodeIn(nodes, id).setSpeed(fault.percent)));
      return fault;
    case 'restore-speed':
      await Promise.all([...nodes.values()].map((node) => node.setSpeed(100)));
      return fault;
    case 'reset-clock':
      await Promise.all([...nodes.values()].map((node) => node.resetClock()));
      return fault;
    case 'truncate':
    case 'bitflip': {
      const files = await Promise.all(fault.nodes.map((id) => nodeIn(nodes, id).damage(fault)));
      return damageDone(
        fault,
        files.filter((file) => file !== undefined),
      );
    }
    default:
      return undefined;
  }
}
