/** Runs a cluster's nodes as processes of this machine. The hosts of state machines apply clock and disk faults. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { faultsWhere } from '../../../harness/spec/fault.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import { machineNs } from '../../cluster/observer.ts';
import { diskFaults } from '../../disk/node-disk.ts';
import { decodeDiskEffect } from '../../host/disk-effect.ts';
import { HostFaults } from '../../host/host-faults.ts';
import { damageFileIn } from '../../os/damage.ts';
import { NodeProcess, type NodeProcessEvents, type SpawnOptions } from '../../os/node-process.ts';
import type { Reaper } from '../../os/reaper.ts';
import { Throttle } from '../../os/throttle.ts';
import { type Refusals, realTimeRefusals, refusing, stateMachineRefusals } from '../../refusals.ts';
import type { MachineNode, NodeMachine, Platform } from '../../stdio-cluster/platform.ts';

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
      return localMachine(node, folder, reaper, { cwd: isProgram ? folder : undefined, env });
    },
    transmit(_from, _to, delayNs, arrive) {
      if (delayNs === 0) arrive();
      else setTimeout(arrive, delayNs / nsPerMs).unref();
    },
  };
}

function localMachine(node: MachineNode, folder: string, reaper: Watcher, options: SpawnOptions): NodeMachine {
  const faults = new HostFaults(node.sendControl);
  const throttle = new Throttle(node.running);
  return {
    spawn(command, events) {
      const exited: NodeProcessEvents['exited'] = (ended) => {
        if (spawned.group !== undefined) reaper.forget(spawned.group);
        events.exited(ended);
      };
      const log = (line: string): void => {
        const effect = decodeDiskEffect(line);
        if (effect === undefined) events.log(line);
        else node.onDiskEffect(effect);
      };
      const spawned: NodeProcess = new NodeProcess(command, { ...events, log, exited }, options);
      if (spawned.group !== undefined) reaper.watch(spawned.group);
      return spawned;
    },
    started() {
      for (const body of faults.active) node.sendControl(body);
    },
    setSpeed: (percent) => throttle.set(percent),
    changeClock: (change) => faults.changeClock(change),
    damage: (fault) => damageFileIn([{ source: folder, folder }], node.id, fault),
    failDisk(fault) {
      if (fault.f === 'ignored-fsync') throw new Error(`cannot inject ${fault.f} into processes: ${refusals[fault.f]}`);
      faults.failDisk(fault);
    },
  };
}

/** The faults that cannot be injected into processes, each with the reason. */
export const refusals: Refusals = { ...realTimeRefusals, ...stateMachineRefusals };

const programClockReason =
  "a program reads this machine's clock; clock faults need a state machine, or --runtime sim for JavaScript and Go";
const programDiskReason =
  "a program writes directly to this machine's disk; disk faults need a state machine, or --runtime sim for JavaScript and Go";

/** The additional faults that cannot be injected into a user's program. */
export const programRefusals: Refusals = {
  ...refusing(
    faultsWhere(({ family }) => family === 'clock'),
    programClockReason,
  ),
  ...refusing(
    [...diskFaults].filter((f) => f !== 'restore-disks' && !(f in refusals)),
    programDiskReason,
  ),
};
