/** Runs a cluster's nodes as processes of this machine. The hosts of state machines apply clock and disk faults. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { DamagedFile, FileDamage } from '../../../harness/fault.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { ClockChange } from '../../host/clock.ts';
import { HostFaults } from '../../host/host-faults.ts';
import type { DiskFault } from '../fuse-disk/faulty-disk.ts';
import { damageFileIn } from '../os/damage.ts';
import { type Command, NodeProcess, type NodeProcessEvents, type SpawnOptions } from '../os/node-process.ts';
import type { Reaper } from '../os/reaper.ts';
import { Throttle } from '../os/throttle.ts';
import { machineNs } from '../real-time/observer.ts';
import type { MachineNode, NodeMachine, Platform, RunningProcess } from './platform.ts';
import { refusals } from './refusals.ts';

type Watcher = Pick<Reaper, 'watch' | 'forget'>;

/** @param isProgram Whether the nodes are a user's program, which runs with its data folder as the working folder. */
export function localPlatform(directory: string, reaper: Watcher, isProgram: boolean): Platform {
  const folderOf = (id: string): string => join(directory, id);
  return {
    time: { clock: machineNs },
    folderOf,
    machineOf(node, env) {
      const folder = folderOf(node.id);
      if (isProgram) mkdirSync(folder);
      return new LocalMachine(node, folder, reaper, { cwd: isProgram ? folder : undefined, env });
    },
    transmit(_from, _to, delayNs, arrive) {
      if (delayNs === 0) arrive();
      else setTimeout(arrive, delayNs / nsPerMs).unref();
    },
  };
}

class LocalMachine implements NodeMachine {
  readonly #node: MachineNode;
  readonly #folder: string;
  readonly #reaper: Watcher;
  readonly #options: SpawnOptions;
  readonly #faults = new HostFaults((body) => this.#node.sendControl(body));
  readonly #throttle = new Throttle(() => this.#node.running());

  constructor(node: MachineNode, folder: string, reaper: Watcher, options: SpawnOptions) {
    this.#node = node;
    this.#folder = folder;
    this.#reaper = reaper;
    this.#options = options;
  }

  spawn(command: Command, events: NodeProcessEvents): RunningProcess {
    const exited: NodeProcessEvents['exited'] = (ended) => {
      if (spawned.group !== undefined) this.#reaper.forget(spawned.group);
      events.exited(ended);
    };
    const spawned: NodeProcess = new NodeProcess(command, { ...events, exited }, this.#options);
    if (spawned.group !== undefined) this.#reaper.watch(spawned.group);
    return spawned;
  }

  started(): void {
    for (const body of this.#faults.active) this.#node.sendControl(body);
  }

  setSpeed(percent: number): void {
    this.#throttle.set(percent);
  }

  changeClock(change: ClockChange): void {
    this.#faults.changeClock(change);
  }

  damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    const folder = this.#folder;
    return damageFileIn([{ source: folder, folder }], this.#node.id, fault);
  }

  failDisk(fault: DiskFault): void {
    if (fault.f === 'ignored-fsync') throw new Error(`cannot inject ${fault.f} into processes: ${refusals[fault.f]}`);
    this.#faults.failDisk(fault);
  }
}
