/**
 * The disk of a machine that runs native programs. The kernel holds the files in memory, as a page cache would. If the
 * test has disk faults, the disk model follows every change (file-calls.ts), and a power failure replaces the files with
 * what the model has persisted.
 */
import fs from 'node:fs';
import { posix } from 'node:path';
import { File, Folder, type Node, Special } from '../../../disk/disk.ts';
import { readTree, type TreeEntry, writeTree } from '../../../disk/file-tree.ts';
import { addDurableEntry, attributesOf, SimulatedDisk } from '../../machine/files/simulated-disk.ts';
import type { Machine } from '../../machine/incarnation.ts';
import { linksOf } from '../../machine/network/links.ts';
import { runAs } from '../../machine/running.ts';
import { nullTerminated } from '../frames.ts';
import { Kernel } from '../kernel.ts';
import { systemFiles } from '../machine-facts.ts';
import { nameServer } from '../sockets/message-sockets.ts';
import type { SystemCall } from '../system-call.ts';

/** The user as which the supervisor runs programs. */
const nobody = 'nobody:x:65534:65534::/tmp:/bin/sh\n';

/** AT_FDCWD, which stands for the working folder in place of a descriptor. */
export const workingFolder = -100;

export const pageBytes = 4096;

export class NativeDisk extends SimulatedDisk {
  readonly kernel: Kernel;
  /** The device number of the machine's own files. */
  readonly device: number;
  /** Whether the disk model follows the files. */
  readonly isModelled: boolean;
  /** The model's nodes by inode number. */
  readonly nodes = new Map<number, Node>();
  /** The files that a program has mapped for writing. */
  readonly mappedFiles = new Set<File>();
  /** The resolved paths. */
  readonly #volumes: string[] = [];
  /** The number of bytes of each log file that have been passed on. */
  readonly #followedBytes = new Map<string, number>();
  #hasStarted = false;

  constructor(machine: Machine, isModelled: boolean) {
    super(machine);
    this.isModelled = isModelled;
    this.kernel = runAs(undefined, () => new Kernel(machine, isModelled));
    this.device = runAs(undefined, () => fs.statSync(this.kernel.root.path).dev);
    this.kernel.onLogged = () => this.#followLogs();
  }

  addVolume(path: string): void {
    const volume = runAs(undefined, () => this.kernel.root.addVolume(path));
    if (!this.#volumes.includes(volume)) this.#volumes.push(volume);
  }

  writeDurably(path: string, bytes: Buffer, mode?: number): void {
    const content = path === '/etc/passwd' ? `${bytes}\n${nobody}` : bytes;
    runAs(undefined, () => {
      this.kernel.root.write(path, content, mode);
      const file = this.kernel.root.resolve(path, false);
      if (this.#hasStarted && this.#volumes.some((volume) => file.startsWith(`${volume}/`))) this.#model(file);
    });
  }

  /** Called outside the simulation before a program starts, with the words of its command and environment. */
  prepareFor(words: readonly string[]): void {
    const { root } = this.kernel;
    root.exposeMentioned(words.join('\n'));
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    const hosts = [['localhost', { address: '127.0.0.1' }] as const, ...this.machine.world.stateOf(linksOf).hostNames];
    root.write('/etc/hosts', hosts.map(([name, { address }]) => `${address} ${name}\n`).join(''));
    root.write('/etc/resolv.conf', `nameserver ${nameServer.address}\n`);
    for (const [path, text] of Object.entries(systemFiles)) root.write(path, text);
    for (const volume of this.#volumes) this.#model(volume);
  }

  /** Returns the path under which this process reaches a program's file. */
  locate({ process }: SystemCall, path: string, from = workingFolder, followsLast = true): string {
    const start = path.startsWith('/') ? '' : `/proc/${process}/${from === workingFolder ? 'cwd' : `fd/${from}`}/`;
    return this.#placeOf(start + path, followsLast);
  }

  #placeOf(path: string, followsLast = true): string {
    return this.kernel.root.path + this.kernel.root.resolve(path, followsLast);
  }

  /** Copies a part of a file into the model, as far as it differs. Changes through a mapping cause no system call. */
  copyChanges(file: File, offset: number, bytes: Buffer): void {
    const known = Buffer.allocUnsafe(pageBytes);
    for (let at = 0; at < bytes.length; at += pageBytes) {
      const page = bytes.subarray(at, at + pageBytes);
      const length = Math.min(page.length, file.content.read(offset + at, known));
      if (known.compare(page, 0, length, 0, length) !== 0) this.disk.write(file, offset + at, page.subarray(0, length));
    }
  }

  override async syncAll(): Promise<void> {
    for (const volume of this.mappedFiles.size > 0 ? this.#volumes : []) {
      for (const { path, bytes } of this.pack(volume)) {
        const file =
          bytes && this.nodes.get(runAs(undefined, () => fs.statSync(this.#placeOf(`${volume}/${path}`)).ino));
        if (file instanceof File && this.mappedFiles.has(file)) this.copyChanges(file, 0, bytes as Buffer);
      }
    }
    this.disk.syncAll();
  }

  /** Returns the contents of a volume. */
  pack(volume: string): readonly TreeEntry[] {
    return runAs(undefined, () => readTree(this.#placeOf(volume)));
  }

  /** Fills an empty volume before the first start. */
  unpack(volume: string, entries: readonly TreeEntry[]): void {
    runAs(undefined, () => writeTree(this.#placeOf(volume), entries));
  }

  override async reread(): Promise<void> {
    if (!this.disk.hasFailedSync) return;
    this.disk.reread();
    this.#restoreFiles();
  }

  override async failPower(kill?: () => Promise<void>): Promise<void> {
    const killed = super.failPower(kill);
    // No program may still run while its files are replaced.
    for (const killProgram of this.onPowerFailure) killProgram();
    this.#restoreFiles();
    await killed;
  }

  /** Called when a torn write has cut the power. Programs cannot be killed in the middle of a step. */
  onTornWrite(): void {
    const { world } = this.machine;
    world.at(world.now, world.harness, () => void this.failPower());
  }

  protected filesInVolumes(): readonly { readonly path: string; readonly bytes: Buffer }[] {
    return this.#volumes.flatMap((volume) =>
      this.pack(volume).flatMap(({ path, bytes }) =>
        bytes === undefined ? [] : [{ path: `${volume}/${path}`, bytes }],
      ),
    );
  }

  /** Adds a file or a folder to the model, as already durable. */
  #model(path: string): void {
    if (!this.isModelled) return;
    const place = this.kernel.root.path + path;
    const parent = this.#volumes.includes(path)
      ? this.disk.root
      : this.nodes.get(fs.statSync(posix.dirname(place)).ino);
    if (!(parent instanceof Folder)) {
      this.#model(posix.dirname(path));
      return;
    }
    const node = this.durableNodeFor(place);
    addDurableEntry(parent, parent === this.disk.root ? path : posix.basename(path), node);
    if (node instanceof Folder) for (const name of fs.readdirSync(place).sort()) this.#model(`${path}/${name}`);
  }

  durableNodeFor(place: string): Node {
    const node = this.nodeFor(place);
    if (!(node instanceof File)) return node;
    node.content.write(0, fs.readFileSync(place));
    node.content.sync();
    return node;
  }

  /** Creates the model's node for a new file, without its content. */
  nodeFor(place: string): Node {
    const stats = fs.lstatSync(place);
    const attributes = attributesOf(stats.mode, 0);
    const target = stats.isSymbolicLink() ? fs.readlinkSync(place) : '';
    const node = stats.isFile()
      ? new File(attributes)
      : stats.isDirectory()
        ? new Folder(attributes)
        : new Special(attributes, target, 0);
    this.nodes.set(stats.ino, node);
    return node;
  }

  /** Replaces the volumes' files with the model's. No program may be running. */
  #restoreFiles(): void {
    if (!this.isModelled || !this.#hasStarted) return;
    runAs(undefined, () => {
      this.nodes.clear();
      this.mappedFiles.clear();
      for (const volume of this.#volumes) {
        const place = this.kernel.root.path + volume;
        if (fs.statSync(place).dev !== this.device)
          throw new Error(`the volume ${volume} is not in the simulated machine`);
        for (const name of fs.readdirSync(place)) fs.rmSync(`${place}/${name}`, { recursive: true });
        this.#restore(place, this.disk.root.get(volume), new Map());
      }
    });
  }

  /** @param restored The place of each file that already exists, for its further hard links. */
  #restore(place: string, node: Node, restored: Map<Node, string>): void {
    const { mode } = node.attributes;
    if (restored.has(node)) fs.linkSync(restored.get(node) as string, place);
    else if (node instanceof Folder) fs.mkdirSync(place, { mode, recursive: true });
    else if (node instanceof File) writeSparse(place, node);
    else if (node.target === '') return;
    else fs.symlinkSync(node.target, place);
    restored.set(node, place);
    this.nodes.set(fs.lstatSync(place).ino, node);
    if (node instanceof Folder)
      for (const [name, entry] of node.entries) this.#restore(`${place}/${name}`, entry.node, restored);
  }

  override follow(path: string, follower: (bytes: Buffer) => void): void {
    super.follow(path, follower);
    this.kernel.send('follow', [], nullTerminated(path));
  }

  #followLogs(): void {
    for (const [path, follow] of this.followers) {
      const place = this.#placeOf(path);
      const size = fs.statSync(place, { throwIfNoEntry: false })?.size ?? 0;
      const start = Math.min(size, this.#followedBytes.get(path) ?? 0);
      this.#followedBytes.set(path, size);
      if (size > start) follow(readRange(place, start, size - start));
    }
  }
}

export function readRange(place: string, offset: number, length: number): Buffer {
  const fd = fs.openSync(place, 'r');
  try {
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, fs.readSync(fd, bytes, 0, length, offset));
  } finally {
    fs.closeSync(fd);
  }
}

function writeSparse(place: string, { content, attributes }: File): void {
  const fd = fs.openSync(place, 'wx', attributes.mode);
  for (const [offset, page] of content.pages()) fs.writeSync(fd, page, 0, page.length, offset);
  fs.ftruncateSync(fd, content.size);
  fs.closeSync(fd);
}
