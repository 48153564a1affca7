/**
 * The volumes that a native plan's `initialize` command fills. They are prepared in a simulation of their own, with a
 * fixed seed, so that a run is the same whether or not it finds them in the cache.
 */

import type { ContainerPlan } from '../../../../harness/systems/container-system.ts';
import { databasePorts } from '../../../../harness/systems/databases.ts';
import manifest from '../../../../package.json' with { type: 'json' };
import { statOf, type TreeEntry } from '../../../file-tree.ts';
import { findProgram, fingerprintOf } from '../../../installed.ts';
import * as initialData from '../../../real/third-party/initial-data.ts';
import { withTimeout } from '../../../with-timeout.ts';
import { supervisorExecutable } from '../../native/executable.ts';
import { Machine } from '../incarnation.ts';
import { NativeDisk } from '../native/disk.ts';
import { linksOf } from '../network/links.ts';
import { runAs } from '../running.ts';
import { type Supervision, simulate } from '../simulate.ts';
import type { World } from '../world.ts';
import { SimulatedSandbox } from './sandbox.ts';

/** The contents of each volume. */
type Snapshot = readonly (readonly TreeEntry[])[];

/** The clocks are set back by this much, so that nothing in a snapshot is from the future. */
const ageMs = 3_600_000;

const snapshotsMax = 8;
const snapshots = new Map<string, Snapshot>();

/** The installations by their images. Reading one takes longer than a short run. */
const installations = new Map<string, string>();

/** Ends a run before any node starts. The caller prepares the snapshot, and runs the test again. */
export class SnapshotMissing extends Error {
  /** Calls `onStart` unless the snapshot is in the cache. */
  readonly prepare: (supervision: Supervision, onStart: () => void) => Promise<void>;

  constructor(plan: ContainerPlan, key: string) {
    super("a plan's volumes have not been prepared");
    this.prepare = async (supervision, onStart) => {
      const cached = await initialData.loadInitialData<Snapshot>(key);
      if (cached === undefined) onStart();
      const snapshot = cached ?? (await simulate(0, (world) => initialize(world, plan), supervision));
      if (cached === undefined) await initialData.saveInitialData(key, Promise.resolve(snapshot));
      if (snapshots.size >= snapshotsMax) snapshots.clear();
      snapshots.set(key, snapshot);
    };
  }
}

/** Throws a SnapshotMissing if this thread does not have the snapshot yet. */
export function restoreSnapshot(disk: NativeDisk, plan: ContainerPlan): void {
  const key = runAs(undefined, () => {
    const image = JSON.stringify(plan.image);
    if (!installations.has(image)) installations.set(image, `sim ${fingerprintOf(plan)}`);
    // A plan need not list its programs, and the simulator decides the order of the command's work.
    const files = (plan.initialize ?? []).flatMap((word) => [word, findProgram(word) ?? word]).map(statOf);
    const stamps = files.map((stats) => stats?.isFile() && [stats.size, stats.mtimeMs]);
    return initialData.initialDataKey(
      plan,
      JSON.stringify([installations.get(image), stamps, supervisorExecutable(), manifest.version]),
    );
  });
  const snapshot = snapshots.get(key);
  if (snapshot === undefined) throw new SnapshotMissing(plan, key);
  for (const [i, volume] of (plan.volumes ?? []).entries()) disk.unpack(volume, snapshot[i] ?? []);
}

async function initialize(world: World, plan: ContainerPlan): Promise<Snapshot> {
  const diskFor = (id: string, address: string): NativeDisk => {
    const machine = new Machine(world, id, address);
    machine.clock.bump(-ageMs);
    world.stateOf(linksOf).add(machine, []);
    return new NativeDisk(machine, false);
  };
  const disk = diskFor('initialize', '10.0.0.1');
  const execute = async (command: readonly string[], environment: ContainerPlan['environment'] = {}): Promise<void> => {
    const lines: string[] = [];
    const sandbox = new SimulatedSandbox(diskFor('migrate', '10.0.0.2'), { command, environment });
    await sandbox.attach((line) => lines.push(line));
    await sandbox.start();
    const code = await withTimeout(initialData.initializeTimeoutMs, () => sandbox.wait()).catch(() => undefined);
    if (code !== 0)
      throw initialData.commandFailed(
        command,
        code === undefined ? 'did not end' : `exited with code ${code}`,
        lines.join('\n'),
      );
  };
  const ports = Object.fromEntries(Object.values(databasePorts).map((port) => [port, port]));
  await initialData.runInitializer(
    plan,
    (each) => new SimulatedSandbox(disk, each),
    { host: disk.machine.address, ports, isSimulated: true },
    execute,
  );
  return (plan.volumes ?? []).map((volume) => disk.pack(volume));
}
