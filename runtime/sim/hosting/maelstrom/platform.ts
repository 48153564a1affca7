/**
 * Simulated machines for Maelstrom programs. Fault model: every link and pipe has a small random latency, so the seed
 * decides the order of messages from different senders. A link keeps its own messages in order, as between real
 * processes. Each machine has its own clock, and the disk of fs/machine-disk.ts. A kill alone loses no writes.
 */

import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { type DiskModel, diskModelOf, isSupervised } from '../../../../harness/options/spec-options.ts';
import type { Test } from '../../../../harness/parts/test.ts';
import type { ProgramSpec } from '../../../../harness/spec/spec.ts';
import { randomStream } from '../../../../harness/support/random.ts';
import { needsDiskModel } from '../../../disk/node-disk.ts';
import type { Command } from '../../../os/node-process.ts';
import type { NodeMachine, Platform } from '../../../stdio-cluster/platform.ts';
import { programCommand } from '../../../stdio-cluster/program.ts';
import { NativeDisk } from '../../linux/files/disk.ts';
import { nativeLaunchOf } from '../../linux/launch.ts';
import { NativeProgram } from '../../linux/program.ts';
import { user } from '../../machine/facts.ts';
import type { SimulatedDisk } from '../../machine/files/simulated-disk.ts';
import { Machine } from '../../machine/incarnation.ts';
import { linksOf } from '../../machine/network/links.ts';
import { runAs } from '../../machine/running.ts';
import type { Streams } from '../../machine/streams.ts';
import type { World } from '../../machine/world.ts';
import { diskOf } from '../../nodejs/fs/machine-disk.ts';
import { settingsOf } from '../../nodejs/programs/node-options.ts';
import { type Launch, Program } from '../../nodejs/programs/program.ts';
import { clientLatency } from '../../timed/latency.ts';
import { changeClock } from '../clock-faults.ts';
import { driverTimeOf } from '../driver-time.ts';
import { type SimulatedCommand, simulatedCommandOf } from './command.ts';
import { goMain } from './go.ts';
import { SimulatedProcess } from './process.ts';

/** Every node has this working folder, on its own disk. */
const folder = '/var/lib/ftest';

type Start = Omit<Launch, 'output' | 'exited'>;

/** A program does not inherit ftest's environment, because a replay would depend on it. */
function startOf(command: Command): Start {
  const parsed = simulatedCommandOf(command);
  if (parsed === undefined)
    throw SpecError.unsupported(
      `cannot upgrade a Node.js program to ${command[0]} in the simulator: use --runtime process`,
    );
  const { file, args, go } = parsed;
  const place = { cwd: process.cwd(), commandEnv: {}, defaults: { HOME: user.home, PATH: '/usr/bin:/bin' } };
  const settings = settingsOf(parsed, place, (path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined));
  return { ...settings, file, args, cwd: folder, ...(go && { main: goMain(file, go) }) };
}

/** Makes the program's path absolute, because it runs in another folder. */
function nativeCommandOf([bin, ...args]: Command, script: SimulatedCommand | undefined): readonly string[] {
  if (script === undefined) return [existsSync(bin) ? resolve(bin) : bin, ...args];
  if (script.go !== undefined)
    throw SpecError.unsupported(`${bin} cannot run under the supervisor: test a native build`);
  return [script.runner, ...script.execArgv, script.file, ...script.args];
}

export function simulatedPlatform(world: World, test: Test): Platform {
  const random = randomStream(world.seed, 'links');
  const lastArrivals = new Map<string, number>();
  const starts = new Map<string, Start>();
  const simulated = (command: Command): SimulatedCommand | undefined =>
    runAs(undefined, () => simulatedCommandOf(command));
  const isNative = isSupervised(test.spec) || simulated(programCommand(test.spec.program as ProgramSpec)) === undefined;
  let count = 0;
  return {
    time: driverTimeOf(world),
    folderOf: () => folder,
    machineOf({ id, onDiskEffect }, env) {
      const machine = new Machine(world, id, `10.0.${Math.floor(count / 250)}.${(count++ % 250) + 1}`);
      world.stateOf(linksOf).add(machine, []);
      if (isNative) {
        const disk = new NativeDisk(machine, needsDiskModel(test));
        disk.watchEffects(onDiskEffect);
        return nodeMachineOf(disk, diskModelOf(test.spec), (command, streams) => {
          const plan = {
            command: nativeCommandOf(command, simulated(command)),
            environment: env,
            workingFolder: folder,
            volumes: [folder],
          };
          return new NativeProgram(disk, { ...runAs(undefined, () => nativeLaunchOf(disk, plan)), ...streams });
        });
      }
      const disk = diskOf(machine);
      disk.watchEffects(onDiskEffect);
      return nodeMachineOf(disk, diskModelOf(test.spec), (command, streams) => {
        const key = command.join('\0');
        const start = starts.get(key) ?? runAs(undefined, () => startOf(command));
        starts.set(key, start);
        return new Program(machine, { ...start, env: { ...start.env, HOSTNAME: id, ...env }, ...streams });
      });
    },
    transmit(from, to, delayNs, arrive) {
      const link = `${from} ${to}`;
      const time = Math.max(world.now + clientLatency.sample(random), lastArrivals.get(link) ?? 0);
      lastArrivals.set(link, time);
      world.at(time + Math.round(delayNs), world.harness, arrive);
    },
  };
}

function nodeMachineOf(
  disk: SimulatedDisk,
  model: DiskModel,
  start: (command: Command, streams: Streams) => Program | NativeProgram,
): NodeMachine {
  const { machine } = disk;
  let latest: SimulatedProcess | undefined;
  disk.disk.model = model;
  disk.addVolume(folder);
  void disk.syncAll();
  disk.onPowerFailure.add(() => latest?.signal('SIGKILL'));
  return {
    spawn(command, events) {
      void disk.reread();
      machine.hasPower = true;
      latest = new SimulatedProcess(machine, (streams) => start(command, streams), events);
      return latest;
    },
    setSpeed(percent) {
      machine.speedPercent = percent;
    },
    changeClock: (change) => changeClock(machine, change),
    damage: async (fault) => disk.damage(fault),
    failDisk: (fault) => void disk.inject(fault),
    failPower: () => void disk.failPower(),
    get hasLostWrites() {
      return disk.hasLostWrites;
    },
  };
}
