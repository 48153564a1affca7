/**
 * The volumes that a native plan's `initialize` command or a container's first start fills. They are prepared in a simulation of their own, with a
 * fixed seed, so that a run is the same whether or not it finds them in the cache. That simulation begins at the run's start time, and the run's
 * clocks continue from its end, so the data is neither old nor from the future.
 */

import type { Announce } from '../../../../harness/run/interfaces.ts';
import { sha1Of } from '../../../../harness/support/hashes.ts';
import type { Ownership } from '../../../../harness/systems/container-settings.ts';
import { databasePorts, type PreparedData } from '../../../../harness/systems/databases.ts';
import type { NodePlan, ScratchServer } from '../../../../harness/systems/server-definition.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import manifest from '../../../../package.json' with { type: 'json' };
import { statOf, type TreeEntry } from '../../../disk/file-tree.ts';
import { findProgram, fingerprintOf } from '../../../installed.ts';
import {
  type Execute,
  emptyDataOf,
  entryPathOf,
  initializeTimeoutMs,
  loadInitialData,
  newCommandOutput,
  preparingNotice,
  runInitializer,
  saveInitialData,
  withCommand,
} from '../../../servers/initial-data.ts';
import { withTimeout } from '../../../with-timeout.ts';
import { ImageRoot } from '../../linux/containers/image-root.ts';
import { supervisorExecutable } from '../../linux/executable.ts';
import { NativeDisk } from '../../linux/files/disk.ts';
import { Machine } from '../../machine/incarnation.ts';
import { linksOf } from '../../machine/network/links.ts';
import { runAs } from '../../machine/running.ts';
import type { World } from '../../machine/world.ts';
import { type Supervision, simulate } from '../simulate.ts';
import { runFirstStart } from './first-start.ts';
import { type Read, ReadRecorder, ReadSet } from './read-set.ts';
import { SimulatedSandbox } from './sandbox.ts';
import { sharedVolumeOf } from './shared-volumes.ts';

interface Snapshot {
  /** The contents of each volume. There are none if a first start cannot be cached. */
  readonly volumes: readonly (readonly TreeEntry[])[];
  /** The owner of each of those files, if they are a container's. */
  readonly owners?: readonly (readonly [path: string, ownership: Ownership])[];
  readonly prepared: PreparedData | undefined;
  /** The snapshot is valid while these reads of its migration would have the same results. */
  readonly reads: readonly Read[];
  /** The simulated time that its preparation took, rounded up to seconds. */
  readonly durationMs: number;
}

interface LoadedSnapshot extends Snapshot {
  readonly readSet: ReadSet;
  /** Whether it has been loaded or checked since `checkSnapshotsAgain`. Checking it again would never end if a file keeps changing. */
  isFresh: boolean;
}

/** The time at which a database's empty data is created. It precedes every start time. */
const emptyDataStartMs = Date.UTC(2000, 6);

const snapshotsMax = 8;
const snapshots = new Map<string, LoadedSnapshot>();

/** The digests of the installations, by their images. Reading one takes longer than a short run. */
const installations = new Map<string, string>();

/** Ends a run before any node starts. The caller prepares the snapshot, and runs the test again. */
export class SnapshotMissing extends Error {
  readonly #plan: NodePlan;
  readonly #path: string;
  readonly #startMs: number;

  constructor(plan: NodePlan, path: string, startMs: number) {
    super("a plan's volumes have not been prepared");
    this.#plan = plan;
    this.#path = path;
    this.#startMs = startMs;
  }

  /** Announces the work, unless the cache has a valid snapshot. */
  async prepare(supervision: Supervision, announce: Announce | undefined): Promise<void> {
    const cached = await loadInitialData<Snapshot>(this.#path);
    let snapshot = cached && loaded(cached);
    const changedPath = snapshot?.readSet.changedPath();
    if (snapshot === undefined || changedPath !== undefined) {
      announce?.(preparingNotice(this.#plan, changedPath));
      const empty = await emptySnapshotOf(this.#plan, supervision);
      const made = await makeSnapshot(this.#plan, this.#startMs, supervision, empty);
      await saveInitialData(this.#path, Promise.resolve(made));
      snapshot = loaded(made);
    }
    if (snapshots.size >= snapshotsMax) snapshots.clear();
    snapshots.set(this.#path, snapshot);
  }
}

async function emptySnapshotOf(plan: NodePlan, supervision: Supervision): Promise<Snapshot | undefined> {
  const empty = emptyDataOf(plan, installationOf(plan));
  if (empty === undefined) return undefined;
  const cached = await loadInitialData<Snapshot>(empty.path);
  if (cached !== undefined) return cached;
  const made = await makeSnapshot(empty.plan, emptyDataStartMs, supervision);
  await saveInitialData(empty.path, Promise.resolve(made));
  return made;
}

function makeSnapshot(plan: NodePlan, startMs: number, supervision: Supervision, base?: Snapshot): Promise<Snapshot> {
  const main = async (world: World): Promise<Snapshot> => {
    world.wallClock.startMs = startMs;
    const contents = await initialize(world, plan, base);
    return { ...contents, durationMs: 1000 * Math.ceil(world.now / nsPerMs / 1000) };
  };
  return simulate(0, main, supervision);
}

const loaded = (snapshot: Snapshot): LoadedSnapshot => ({
  ...snapshot,
  readSet: new ReadSet(snapshot.reads),
  isFresh: true,
});

let checkedSearch: string | undefined;

/**
 * Called before each run, because files may have changed since the previous one.
 *
 * @param search Identifies the search if the run is driven. Its runs are compared, so they need the same data.
 */
export function checkSnapshotsAgain(search?: string): void {
  if (search !== undefined && search === checkedSearch) return;
  checkedSearch = search;
  for (const snapshot of snapshots.values()) snapshot.isFresh = false;
}

/**
 * Throws a SnapshotMissing if this thread does not have a valid snapshot.
 *
 * @param imageFolder Given if the runs that use it are to share the files. Their inode numbers then differ between commands.
 */
export function restoreSnapshot(disk: NativeDisk, plan: NodePlan, imageFolder?: string): PreparedData | undefined {
  const { wallClock } = disk.machine.world;
  const path = runAs(undefined, () => entryPathOf(plan, `${installationOf(plan)} ${wallClock.startMs}`, true));
  const snapshot = snapshots.get(path);
  const isValid = ({ isFresh, readSet }: LoadedSnapshot): boolean =>
    isFresh || runAs(undefined, () => readSet.changedPath()) === undefined;
  if (snapshot === undefined || !isValid(snapshot)) throw new SnapshotMissing(plan, path, wallClock.startMs);
  snapshot.isFresh = true;
  unpackVolumes(disk, plan, snapshot, imageFolder);
  if (snapshot.volumes.length > 0) wallClock.preparationMs = Math.max(wallClock.preparationMs, snapshot.durationMs);
  const prepared = withCommand(snapshot.prepared, plan.preparation?.migrate);
  if (prepared?.origin.migrate === undefined) return prepared;
  return { ...prepared, origin: { ...prepared.origin, migrateFiles: snapshot.readSet.openedFiles } };
}

/** Identifies the programs that make a plan's snapshot. Must be called outside the simulation. */
function installationOf(plan: NodePlan): string {
  const simulator = [supervisorExecutable(), manifest.version];
  const { container, entrypoint, command, preparation } = plan;
  if (container !== undefined)
    return JSON.stringify([container.image.digest, preparation ? [] : [entrypoint, command], simulator]);
  const image = JSON.stringify(plan.image);
  if (!installations.has(image)) {
    const fingerprint = `sim ${fingerprintOf(plan)}`;
    installations.set(image, sha1Of(fingerprint));
  }
  // A plan need not list its programs, and the simulator decides the order of the command's work.
  const files = (plan.initialize ?? []).flatMap((word) => [word, findProgram(word) ?? word]).map(statOf);
  const stamps = files.map((stats) => stats?.isFile() && [stats.size, stats.mtimeMs]);
  return JSON.stringify([installations.get(image), stamps, ...simulator]);
}

export function unpackVolumes(
  disk: NativeDisk,
  plan: NodePlan,
  { volumes, owners = [] }: Pick<Snapshot, 'volumes' | 'owners'>,
  imageFolder?: string,
): void {
  for (const [i, volume] of (plan.volumes ?? []).entries()) {
    const entries = volumes[i];
    if (entries === undefined) continue;
    disk.unpack(volume, entries, imageFolder && runAs(undefined, () => sharedVolumeOf(entries, imageFolder)));
  }
  if (disk.kernel.root instanceof ImageRoot) disk.kernel.root.setOwners(owners);
}

/** The server ends with the simulation. */
async function startScratchServer(disk: NativeDisk, { command, readyLine }: ScratchServer): Promise<void> {
  const sandbox = new SimulatedSandbox(disk, { command });
  let onReady: () => void;
  const ready = new Promise<void>((resolve) => {
    onReady = resolve;
  });
  const { ended } = await sandbox.attach((line) => readyLine.test(line) && onReady());
  await sandbox.start();
  await withTimeout(initializeTimeoutMs, () => Promise.race([ready, ended]));
}

function packVolumes(disk: NativeDisk, { volumes: folders = [] }: NodePlan): Pick<Snapshot, 'volumes' | 'owners'> {
  const { root } = disk.kernel;
  const volumes = folders.map((folder) => disk.pack(folder));
  if (!(root instanceof ImageRoot)) return { volumes };
  const paths = folders.flatMap((folder, i) => [`${folder}/`, ...volumes[i]!.map(({ path }) => `${folder}/${path}`)]);
  return { volumes, owners: paths.map((path) => [path, root.statusOf(path)!]) };
}

async function initialize(
  world: World,
  plan: NodePlan,
  base: Snapshot | undefined,
): Promise<Omit<Snapshot, 'durationMs'>> {
  const recorder = runAs(undefined, () => new ReadRecorder());
  const diskFor = (id: string, address: string, isContainer = false): NativeDisk => {
    const machine = new Machine(world, id, address);
    world.stateOf(linksOf).add(machine, []);
    return new NativeDisk(machine, false, isContainer);
  };
  const disk = diskFor('initialize', '10.0.0.1', plan.container !== undefined);
  const port = plan.container?.firstStartPort;
  if (port !== undefined) {
    disk.kernel.watchPaths((path, use) => recorder.add(path, use));
    const isComplete = await runFirstStart(disk, plan, port);
    return { ...(isComplete ? packVolumes(disk, plan) : { volumes: [] }), prepared: undefined, reads: recorder.reads };
  }
  const execute: Execute = async (command, environment, scratchServers) => {
    const output = runAs(undefined, newCommandOutput);
    const commandDisk = diskFor('migrate', '10.0.0.2');
    for (const server of scratchServers) await startScratchServer(commandDisk, server);
    commandDisk.kernel.watchPaths((path, use) => recorder.add(path, use));
    const sandbox = new SimulatedSandbox(commandDisk, { command, environment });
    await sandbox.attachToStreams((line, isStderr) => output.add(line, isStderr));
    await sandbox.start();
    const code = await withTimeout(initializeTimeoutMs, () => sandbox.wait()).catch(() => undefined);
    if (code === 0) return;
    const reason = code === undefined ? 'did not end' : `exited with code ${code}`;
    throw runAs(undefined, () => output.failure(command, reason));
  };
  const ports = Object.fromEntries(Object.values(databasePorts).map((port) => [port, port]));
  const prepared = await runInitializer(
    plan,
    (each) => new SimulatedSandbox(disk, each),
    { host: disk.machine.address, ports, isSimulated: true },
    execute,
    () => base && unpackVolumes(disk, plan, base),
  );
  return {
    ...packVolumes(disk, plan),
    prepared: withCommand(prepared, undefined),
    reads: recorder.reads,
  };
}
