/** The faults of a simulated machine's disk, whichever kind of program uses it. */
import { constants } from 'node:fs';
import type { DamagedFile, FileDamage } from '../../../../harness/spec/fault.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { Attributes, Folder, Node } from '../../../disk/disk.ts';
import { type DiskFault, FaultyDisk } from '../../../disk/faulty-disk.ts';
import { applyDamage, dataEnd, fileToDamage } from '../../../disk/file-damage.ts';
import type { NodeDisk } from '../../../disk/node-disk.ts';
import type { Incarnation, Machine } from '../incarnation.ts';

/** How long a machine stays silent after a power failure. It then resets its old connections. */
const rebootNs = 1000 * nsPerMs;

/** Real files all get this time, because a fresh checkout changes theirs. */
export const importedMs = Date.UTC(2025, 0, 1);

export const attributesOf = (mode: number, timeMs = Date.now()): Attributes & { readonly bornMs: number } => ({
  bornMs: timeMs,
  mode,
  uid: 0,
  gid: 0,
  readMs: timeMs,
  changedMs: timeMs,
});

/** Adds an entry that is durable from the start, without syncing the program's own changes. */
export function addDurableEntry(folder: Folder, name: string, node: Node): void {
  node.links = 1;
  folder.set(name, node);
  folder.onDisk.set(name, node);
}

export abstract class SimulatedDisk implements NodeDisk {
  readonly machine: Machine;
  readonly ended = new Promise<void>(() => {});
  readonly folders = [];
  readonly disk = new FaultyDisk(attributesOf(constants.S_IFDIR | 0o755, importedMs));
  /** Receives what is written to the plan's log files, by path. */
  readonly followers = new Map<string, (bytes: Buffer) => void>();
  hasLostWrites = false;
  /** Called when a torn write has cut the power. */
  readonly onPowerFailure = new Set<() => void>();
  #syncsUntilTrigger = 0;
  #onTrigger = (): void => {};

  constructor(machine: Machine) {
    this.machine = machine;
  }

  abstract addVolume(path: string): void;
  /** Writes a file of the plan. */
  abstract writeDurably(path: string, bytes: Buffer, mode?: number): void;
  protected abstract filesInVolumes(): readonly { readonly path: string; readonly bytes: Buffer }[];

  async inject(fault: DiskFault): Promise<void> {
    if (fault.f === 'misdirect' || fault.f === 'ignored-fsync') this.hasLostWrites = true;
    if (fault.f === 'restore-disks') this.hasLostWrites = false;
    this.disk.inject(fault);
  }

  follow(path: string, follower: (bytes: Buffer) => void): void {
    this.followers.set(path, follower);
  }

  async syncAll(): Promise<void> {
    this.disk.syncAll();
  }

  async holdSync(nth: number, held: () => void): Promise<void> {
    [this.#syncsUntilTrigger, this.#onTrigger] = [nth, held];
  }

  /**
   * Returns the duration of a sync that begins now. A trigger fires shortly before the end, and does not prolong the sync,
   * so that a schedule with only the time of the fault has the same effect.
   */
  beginSync({ now, world }: Incarnation, latencyNs: number): number {
    const durationNs = latencyNs + Math.round(this.disk.delayMs * nsPerMs);
    if (--this.#syncsUntilTrigger === 0) world.at(now + Math.floor(0.9 * durationNs), world.harness, this.#onTrigger);
    return durationNs;
  }

  async reread(): Promise<void> {
    this.disk.reread();
  }

  async failPower(kill?: () => Promise<void>): Promise<void> {
    this.goSilent();
    this.disk.restart();
    await kill?.();
  }

  damage(fault: FileDamage): DamagedFile | undefined {
    const files = this.filesInVolumes().map(({ path, bytes }) => ({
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

  protected goSilent(): void {
    const { machine } = this;
    machine.hasPower = false;
    machine.world.at(machine.world.now + rebootNs, undefined, () => Object.assign(machine, { hasPower: true }));
  }
}
