/** The machines and the network under a cluster of processes. They are either this machine's or simulated. */

import type { RealTime } from '../../harness/run/real-time-driver.ts';
import type { DamagedFile, FileDamage } from '../../harness/spec/fault.ts';
import type { Body } from '../../node-contract/message.ts';
import type { DiskFault } from '../disk/faulty-disk.ts';
import type { ClockChange } from '../host/clock.ts';
import type { OnDiskEffect } from '../host/disk-effect.ts';
import type { Command, NodeProcess, NodeProcessEvents } from '../os/node-process.ts';

/** One incarnation of a node. */
export type RunningProcess = Pick<NodeProcess, 'ended' | 'write' | 'waitingLength' | 'signal'>;

/** A node as its machine sees it. */
export interface MachineNode {
  readonly id: string;
  readonly onDiskEffect: OnDiskEffect;
  /** Sends a message from the harness, if the node is running. */
  sendControl(body: Body): void;
  /** Returns the node's process if it is ready and not paused. */
  running(): RunningProcess | undefined;
}

/** A node's folder, CPU, clock, and disk, which outlive its incarnations. */
export interface NodeMachine {
  spawn(command: Command, events: NodeProcessEvents): RunningProcess;
  /** Called when an incarnation can receive orders, before `init`. */
  started?(): void;
  /** 100 is full speed. */
  setSpeed(percent: number): void;
  changeClock(change: ClockChange): void;
  /** Returns undefined if there is no eligible file. */
  damage(fault: FileDamage): Promise<DamagedFile | undefined>;
  failDisk(fault: DiskFault): void;
  /** Discards unsynced writes. Absent if a kill already does that. */
  failPower?(): void;
  /** Whether syncs may have silently lost data. If so, a kill also fails the power, to expose the loss. */
  readonly hasLostWrites?: boolean;
}

export interface Platform {
  readonly time: Pick<RealTime, 'clock' | 'alarm'>;
  /** Returns the path of a node's data folder. */
  folderOf(id: string): string;
  /** @param env Variables for the node's processes. */
  machineOf(node: MachineNode, env: Readonly<Record<string, string>>): NodeMachine;
  /** Calls `arrive` after the link's own latency plus `delayNs`. The link's own latency never reorders messages. */
  transmit(from: string, to: string, delayNs: number, arrive: () => void): void;
}
