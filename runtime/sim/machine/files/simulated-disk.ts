/**
 * The disk of a simulated machine, with the rules that are the same for Node.js programs and native ones:
 *
 * - Every file that a program changes is on the disk, whether or not it is in a volume. Only /dev/shm is in memory: disk
 *   faults do not affect it, and a power failure empties it.
 * - Volumes start empty, and only their files can be damaged, unless the plan has `keepsAllFiles`.
 * - The files of the real machine and of the plan are durable.
 * - A sync, or a write with O_DSYNC, takes a random time. Such a write makes only its own pages durable.
 * - A power failure keeps the modes and times of files, and the machine is then silent for a while.
 * - A followed log passes on each byte once, even if a power failure has shortened it.
 */
import { constants } from 'node:fs';
import type { DamagedFile, FileDamage } from '../../../../harness/spec/fault.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { Attributes, Folder, Node } from '../../../disk/disk.ts';
import { type DiskFault, FaultyDisk } from '../../../disk/faulty-disk.ts';
import type { ByteRange } from '../../../disk/file-content.ts';
import { applyDamage, dataEnd, fileToDamage } from '../../../disk/file-damage.ts';
import type { NodeDisk } from '../../../disk/node-disk.ts';
import type { OnDiskEffect } from '../../../host/disk-effect.ts';
import { syncLatency } from '../../timed/latency.ts';
import { user } from '../facts.ts';
import type { Incarnation, Machine } from '../incarnation.ts';

/** How long a machine stays silent after a power failure. It then resets its old connections. */
const rebootNs = 1000 * nsPerMs;

/** The latency of a sync of prepared data that has never changed. PostgreSQL syncs a thousand such files after a crash. */
const pristineSyncNs = 400_000;

export const memoryFolder = '/dev/shm';

/** Whether a resolved path is outside the kernel's own file systems, which include `memoryFolder`. */
export const isOnDisk = (path: string): boolean => !/^\/(?:dev|proc|sys)(?:\/|$)/.test(path);

/** Real files all get this time, because a fresh checkout changes theirs. */
export const importedMs = Date.UTC(2025, 0, 1);

export const attributesOf = (mode: number, timeMs = Date.now()): Attributes & { readonly bornMs: number } => ({
  bornMs: timeMs,
  mode,
  uid: user.id,
  gid: user.id,
  readMs: timeMs,
  changedMs: timeMs,
});

/** Adds an entry that is durable from the start, without syncing the program's own changes. */
export function addDurableEntry(folder: Folder, name: string, node: Node): void {
  node.links = 1;
  folder.set(name, node);
  folder.onDisk.set(name, node);
}

/** A file, a folder, or a link that has been created or changed on a machine. */
export interface WrittenEntry {
  readonly path: string;
  readonly isFile: boolean;
}

export const disksByNode = (): Map<string, SimulatedDisk> => new Map();

export abstract class SimulatedDisk implements NodeDisk {
  readonly machine: Machine;
  readonly ended = new Promise<void>(() => {});
  readonly folders = [];
  readonly disk: FaultyDisk;
  /** Receives what is written to the plan's log files, by path. */
  readonly followers = new Map<string, (bytes: Buffer) => void>();
  hasLostWrites = false;
  keepsAllFiles = false;
  /** Whether the disk must distinguish the node's data from the files that it had at its first start. */
  tracksData = false;
  /** If set, it replaces the random duration of a sync. */
  fixedSyncNs: number | undefined;
  #initialPaths: ReadonlySet<string> | undefined;
  /** The functions that kill the machine's programs when the power fails. */
  readonly onPowerFailure = new Set<() => void>();
  /** The resolved paths. */
  protected readonly volumes = new Set<string>();
  #syncsUntilTrigger = 0;
  #onTrigger = (): void => {};

  constructor(machine: Machine) {
    this.machine = machine;
    machine.world.stateOf(disksByNode).set(machine.id, this);
    const random = machine.world.randomStream(`disk ${machine.id}`);
    this.disk = new FaultyDisk(attributesOf(constants.S_IFDIR | 0o755, importedMs), random);
  }

  /** False between a torn write and the end of the machine's programs. */
  get hasPower(): boolean {
    return this.disk.powerFailedAtMs === undefined;
  }

  abstract addVolume(path: string): void;
  /** Writes a file of the plan. */
  abstract writeDurably(path: string, bytes: Buffer, mode?: number): void;
  /** Returns a text for each file that does not come from the real machine. It changes whenever the file is written. */
  abstract fileVersions(): ReadonlyMap<string, string>;
  protected abstract filesIn(volume: string): readonly { readonly path: string; readonly bytes: Buffer }[];
  /** Lists a folder before its entries. */
  protected abstract writtenEntries(): readonly WrittenEntry[];
  /** Whether the machine got this path from the real one. */
  protected abstract isReal(path: string): boolean;
  protected abstract read(path: string): Buffer;
  /** Removes the entries durably, in this order. */
  protected abstract remove(paths: readonly string[]): void;
  /** Calls `failPower` as soon as the machine's programs can be killed. */
  protected abstract onTornWrite(): void;
  /** Makes programs see the files that have survived a power failure, and an empty `memoryFolder`. */
  protected abstract reboot(): void;

  /** Updates the model with the changes that programs have made without a call. */
  protected collectChanges(): void {}

  async inject(fault: DiskFault): Promise<void> {
    if (fault.f === 'misdirect' || fault.f === 'ignored-fsync') this.hasLostWrites = true;
    if (fault.f === 'restore-disks') this.hasLostWrites = false;
    this.disk.inject(fault);
  }

  watchEffects(onEffect: OnDiskEffect): void {
    this.disk.onEffect = onEffect;
  }

  follow(path: string, follower: (bytes: Buffer) => void): void {
    this.followers.set(path, follower);
  }

  async syncAll(): Promise<void> {
    this.collectChanges();
    this.disk.syncAll();
  }

  /** Completes a sync, which may fail or cut the power. */
  sync(node: Node, range?: ByteRange): void {
    if (!this.hasPower) return;
    if (this.disk.tearsNextSync) this.collectChanges();
    this.disk.sync(node, range);
    if (!this.hasPower) this.onTornWrite();
  }

  async holdSync(nth: number, held: () => void): Promise<void> {
    [this.#syncsUntilTrigger, this.#onTrigger] = [nth, held];
  }

  /**
   * Returns the duration of a sync that begins now. A trigger fires shortly before the end, and does not prolong the sync,
   * so that a schedule with only the time of the fault has the same effect.
   */
  beginSync({ now, world, timing }: Incarnation, isPristine = false): number {
    const durationNs =
      (this.fixedSyncNs ?? (isPristine ? pristineSyncNs : syncLatency.sample(timing))) +
      Math.round(this.disk.delayMs * nsPerMs);
    if (--this.#syncsUntilTrigger === 0) world.at(now + Math.floor(0.9 * durationNs), world.harness, this.#onTrigger);
    return durationNs;
  }

  /**
   * Chooses whether a sync takes effect at its start, and so misses the writes during it, or at its end.
   */
  syncsAtStart({ timing }: Incarnation): boolean {
    return timing.chance(1, 2);
  }

  async reread(): Promise<void> {
    this.disk.reread();
  }

  async failPower(kill?: () => Promise<void>): Promise<void> {
    this.#goSilent();
    this.collectChanges();
    this.disk.restart();
    const killed = kill?.();
    // No program may still run while its files are replaced.
    for (const killProgram of this.onPowerFailure) killProgram();
    this.reboot();
    await killed;
  }

  /** Called when a program has been launched, but has not run yet. */
  noteStart(): void {
    if (this.tracksData) this.#initialPaths ??= new Set(this.writtenEntries().map(({ path }) => path));
  }

  /** Removes the entries that programs have created. No program may be running. */
  discardData(): void {
    this.disk.syncAll();
    const created = this.#data().filter(({ path }) => !this.isReal(path));
    this.remove(created.map(({ path }) => path).reverse());
  }

  /** Returns a warning if the node may have started with the data of a cluster that ran outside ftest. */
  describeOldData(): readonly string[] {
    const old = this.keepsAllFiles ? this.#data().find(({ path, isFile }) => isFile && this.isReal(path)) : undefined;
    if (old === undefined) return [];
    return [
      `${this.machine.id} wrote to its copy of ${old.path}, which existed before the run. If that is data from an earlier start, remove it, because every run begins with it.`,
    ];
  }

  #data(): readonly WrittenEntry[] {
    const initial = this.#initialPaths;
    return initial === undefined ? [] : this.writtenEntries().filter(({ path }) => !initial.has(path));
  }

  #filesToDamage(): readonly { readonly path: string; readonly bytes: Buffer }[] {
    const inVolumes = [...this.volumes].flatMap((volume) => this.filesIn(volume));
    if (!this.keepsAllFiles) return inVolumes;
    const known = new Set(inVolumes.map(({ path }) => path));
    const others = this.#data().filter(({ path, isFile }) => isFile && !known.has(path));
    return [...inVolumes, ...others.map(({ path }) => ({ path, bytes: this.read(path) }))];
  }

  damage(fault: FileDamage): DamagedFile | undefined {
    const files = this.#filesToDamage().map(({ path, bytes }) => ({
      path,
      bytes,
      sizeBytes: bytes.length,
      dataBytes: dataEnd(bytes),
    }));
    const file = fileToDamage(fault, this.machine.id, files);
    if (file === undefined) return undefined;
    const { content, done } = applyDamage(fault, this.machine.id, file.path, file.bytes);
    this.writeDurably(file.path, content);
    return done;
  }

  #goSilent(): void {
    const { machine } = this;
    machine.hasPower = false;
    machine.world.at(machine.world.now + rebootNs, undefined, () => Object.assign(machine, { hasPower: true }));
  }
}
