/** Injects node faults in real time, for both processes and containers. */

import { setTimeout as wait } from 'node:timers/promises';
import {
  type CallFault,
  type CallHit,
  type DamagedFile,
  type Fault,
  type FileDamage,
  hasNeed,
} from '../../harness/spec/fault.ts';
import type { DiskFault } from '../disk/faulty-disk.ts';
import { damageRecord } from '../disk/file-damage.ts';
import type { ClockChange } from '../host/clock.ts';
import { nodeIn } from './real-nodes.ts';

/** The reason why the triggers of state machines are unsupported in real time: the node has moved on before the harness can react. */
export const triggerRefusal = 'real nodes keep running while a fault is being injected; use the simulator';

/** How long to wait for a node's next write to be torn. After that the node is killed. */
const tornWriteWaitMs = 200;

/** The default time for a graceful stop, which is also Docker's. */
const stopWaitMs = 10_000;

/** The fault operations of a node. Those that return a boolean return false if they had no effect. */
export interface FaultyNode {
  kill(): boolean | Promise<boolean>;
  /** Asks the node to exit, and kills it after `waitMs`. */
  stop?(waitMs: number): Promise<boolean>;
  /** @param waitMs The longest wait for the node to become ready. */
  start(waitMs?: number): boolean | Promise<boolean>;
  pause(): boolean | Promise<boolean>;
  resume(): boolean | Promise<boolean>;
  changeClock(change: ClockChange): void | Promise<void>;
  /** 100 is full speed. */
  setSpeed(percent: number): void | Promise<void>;
  /** Whether the node has crashed and has not been restarted. */
  readonly hasCrashed: boolean;
  /** Injects a disk fault. Returns false if the node is down. */
  failDisk?(fault: DiskFault): boolean | Promise<boolean>;
  /** Kills the node and discards its unsynced writes. Absent if `kill` already does that. */
  failPower?(): Promise<boolean>;
  /** Kills one of the node's processes. `start` and `resume` do not undo per-process faults. */
  killProcess?(name: string): Promise<boolean>;
  pauseProcess?(name: string): Promise<boolean>;
  startProcesses?(): Promise<void>;
  resumeProcesses?(): Promise<void>;
  armFailpoint?(fault: CallFault): boolean;
  /** Undoes `armFailpoint`, and resolves with the calls at which failpoints have fired. */
  restoreCalls?(): Promise<readonly CallHit[]>;
  /** Damages one of the node's files. Returns undefined if the node is running or has no eligible file. */
  damage(fault: FileDamage): Promise<DamagedFile | undefined>;
}

/** A state machine's host keeps unsynced writes in memory, so a kill is equivalent to a power failure. */
const failPower = (node: FaultyNode): boolean | Promise<boolean> => node.failPower?.() ?? node.kill();

/** Injects a node fault and returns it, narrowed to the affected nodes. Returns undefined for any other fault. */
export async function injectIntoNodes(
  fault: Fault,
  nodes: ReadonlyMap<string, FaultyNode>,
): Promise<Fault | undefined> {
  /** Applies `action` to each node and resolves with the ids of those that it affected. */
  const affected = async (
    ids: readonly string[],
    action: (node: FaultyNode) => boolean | undefined | Promise<boolean>,
  ): Promise<readonly string[]> => {
    const answers = await Promise.all(ids.map((id) => action(nodeIn(nodes, id))));
    return ids.filter((_, index) => answers[index]);
  };
  const all = [...nodes.keys()];
  /** Applies `action` to each node and resolves with the unchanged fault. */
  const applyToAll = async (
    ids: readonly string[],
    action: (node: FaultyNode, id: string) => unknown,
  ): Promise<Fault> => {
    await Promise.all(ids.map((id) => action(nodeIn(nodes, id), id)));
    return fault;
  };
  if (hasNeed(fault, 'failpoints'))
    return { ...fault, nodes: await affected(fault.nodes, (node) => node.armFailpoint?.(fault)) };
  if (hasNeed(fault, 'disk')) {
    // The hosts of state machines cannot ignore syncs.
    if (fault.f === 'ignored-fsync' && fault.nodes.some((id) => nodeIn(nodes, id).failPower === undefined))
      return undefined;
    return applyToAll(fault.nodes, (node) => node.failDisk?.(fault));
  }
  switch (fault.f) {
    case 'start':
      return { ...fault, nodes: await affected(fault.nodes, (node) => node.start(fault.waitMs)) };
    case 'kill':
    case 'pause':
    case 'resume':
      return { ...fault, nodes: await affected(fault.nodes, (node) => node[fault.f]()) };
    case 'stop':
      return { ...fault, nodes: await affected(fault.nodes, (node) => node.stop?.(fault.waitMs ?? stopWaitMs)) };
    case 'restore-calls': {
      const hits = await Promise.all([...nodes.values()].map((node) => node.restoreCalls?.() ?? []));
      return { ...fault, hits: hits.flat().sort((a, b) => a.atNs - b.atNs) };
    }
    case 'kill-process':
      return { ...fault, nodes: await affected(fault.nodes, (node) => node.killProcess?.(fault.process)) };
    case 'pause-process':
      return { ...fault, nodes: await affected(fault.nodes, (node) => node.pauseProcess?.(fault.process)) };
    case 'start-process':
      return applyToAll(all, (node) => node.startProcesses?.());
    case 'resume-process':
      return applyToAll(all, (node) => node.resumeProcesses?.());
    case 'lose-unfsynced':
      return { ...fault, nodes: await affected(fault.nodes, failPower) };
    case 'torn-write': {
      const writing = await affected(fault.nodes, (node) => node.failDisk?.(fault));
      await wait(tornWriteWaitMs);
      // Kill the nodes that did not write anything in the meantime.
      await affected(writing, failPower);
      return { ...fault, nodes: writing };
    }
    case 'restore-disks':
      return applyToAll(all, async (node) => {
        await node.failDisk?.(fault);
        return node.hasCrashed && node.start();
      });
    case 'bump':
      return applyToAll(Object.keys(fault.deltaMs), (node, id) =>
        node.changeClock({ f: 'bump', deltaMs: fault.deltaMs[id]! }),
      );
    case 'drift':
      return applyToAll(Object.keys(fault.partsPerMillion), (node, id) =>
        node.changeClock({ f: 'drift', partsPerMillion: fault.partsPerMillion[id]! }),
      );
    case 'strobe':
      return applyToAll(fault.nodes, (node) => node.changeClock(fault));
    case 'reset-clock':
      return applyToAll(all, (node) => node.changeClock(fault));
    case 'slow':
      return applyToAll(fault.nodes, (node) => node.setSpeed(fault.percent));
    case 'restore-speed':
      return applyToAll(all, (node) => node.setSpeed(100));
    case 'truncate':
    case 'bitflip': {
      const files = await Promise.all(fault.nodes.map((id) => nodeIn(nodes, id).damage(fault)));
      return damageRecord(
        fault,
        files.filter((file) => file !== undefined),
      );
    }
    default:
      return undefined;
  }
}
