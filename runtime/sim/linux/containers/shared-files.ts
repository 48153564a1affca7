/**
 * The volumes and bind mounts that several containers share. Each machine has a copy. Only one machine runs at a time, and its step
 * ends after each change, which is then repeated on the other copies.
 *
 * Fault model: partitions and disk faults do not affect these files. Locks, sockets, named pipes, and mappings work only within one
 * machine, so a run ends if two machines would depend on them.
 */
import { dirname } from 'node:path';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { unmodelledFeaturesOf } from '../../machine/unmodelled.ts';
import {
  linkSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from '../checkpoint/taped-files.ts';
import { readRange, writeRange } from '../files/file-access.ts';
import { isAtOrBelow, lstatOf } from '../files/resolve-path.ts';
import type { Kernel, SharedUse } from '../kernel.ts';
import type { ImageRoot, PlacedMount } from './image-root.ts';

/** A file of one machine, by its resolved path. */
interface Copy {
  readonly root: ImageRoot;
  readonly path: string;
}

interface Sharer {
  readonly kernel: Kernel;
  readonly root: ImageRoot;
  readonly placed: PlacedMount;
}

const placeOf = ({ root, path }: Copy): string => root.path + path;
const childOf = ({ root, path }: Copy, name: string): Copy => ({ root, path: `${path}/${name}` });
const parentOf = ({ root, path }: Copy): Copy => ({ root, path: dirname(path) });

/** Returns the name by which all machines know a shared file. */
function sharedNameOf({ root, path }: Copy): string | undefined {
  const placed = root.mountAt(path);
  return placed?.mount.sharedAs && placed.mount.sharedAs + path.slice(placed.path.length);
}

/** Returns undefined if the mount does not show the file. */
function copyIn({ root, placed: { mount, source } }: Sharer, name: string | undefined): Copy | undefined {
  if (name === undefined || !isAtOrBelow(name, mount.sharedAs!)) return undefined;
  return { root, path: root.resolve(source + name.slice(mount.sharedAs!.length), false) };
}

function copyStatus(from: Copy, to: Copy): void {
  const status = from.root.statusOf(from.path);
  if (status !== undefined) to.root.setOwners([[to.path, status]]);
}

/**
 * Makes a copy equal to its original, which may have gone.
 *
 * @param offset The first byte that has been written. Without it, only the size of an existing file may have changed.
 */
function update(from: Copy, to: Copy, offset?: number): void {
  const [stats, existing] = [lstatOf(placeOf(from)), lstatOf(placeOf(to))];
  const isKept = stats?.isDirectory() ? existing?.isDirectory() : stats?.isFile() && existing?.isFile();
  if (!isKept) rmSync(placeOf(to), { recursive: true, force: true });
  if (stats === undefined || stats.isSocket()) return;
  if (!isKept) to.root.createFolder(stats.isDirectory() ? to.path : dirname(to.path));

  if (stats.isSymbolicLink()) {
    symlinkSync(readlinkSync(placeOf(from)), placeOf(to));
  } else if (stats.isFile()) {
    const [size, keptSize] = [Number(stats.size), isKept ? Number(existing?.size) : 0];
    const start = Math.min(offset ?? size, keptSize);
    if (!isKept) writeFileSync(placeOf(to), '', { flag: 'wx' });
    if (size < keptSize) truncateSync(placeOf(to), size);
    if (size > start) writeRange(placeOf(to), start, readRange(placeOf(from), start, size - start));
  } else if (stats.isDirectory() && !isKept) {
    for (const name of readdirSync(placeOf(from)).sort()) update(childOf(from, name), childOf(to, name));
  }
  copyStatus(from, to);
}

/** Returns false if the kernel refuses, as an overlay does for a folder of its lower layer. */
function attempt(change: typeof renameSync, from: Copy | undefined, to: Copy): boolean {
  try {
    if (from !== undefined) change(placeOf(from), placeOf(to));
    return from !== undefined;
  } catch {
    return false;
  }
}

class SharedFiles {
  readonly #sharers: Sharer[] = [];
  /** The machines that have locked, mapped, bound, or connected to each file. */
  readonly #coordinators = new Map<string, Kernel>();

  add(kernel: Kernel, root: ImageRoot, hasDiskFaults: boolean): void {
    for (const placed of root.mounts)
      if (placed.mount.sharedAs !== undefined) this.#sharers.push({ kernel, root, placed });
    kernel.onSharedUse = (use) => {
      if (hasDiskFaults && use.offset !== undefined)
        this.#noteUnmodelled(kernel, `a disk fault in the shared mount ${root.mountAt(use.path)?.path}`);
      this.#handle(kernel, root, use);
    };
  }

  #handle(kernel: Kernel, root: ImageRoot, use: SharedUse): void {
    const file = { root, path: use.path };
    const name = sharedNameOf(file);
    if (name === undefined) return;
    const own = root.mountAt(use.path);
    if (use.kind === 'coordinated' || use.kind === 'mapped') this.#checkCoordination(kernel, name, use);
    else if (lstatOf(placeOf(file))?.isFIFO()) this.#noteUnshared(kernel, 'a named pipe');
    else for (const sharer of this.#sharers) if (sharer.placed !== own) this.#repeat(sharer, file, use);
  }

  #repeat(sharer: Sharer, file: Copy, { kind, otherPath, offset }: SharedUse): void {
    const other = otherPath === undefined ? undefined : { root: file.root, path: otherPath };
    const [copy, otherCopy] = [file, other].map((each) => each && copyIn(sharer, sharedNameOf(each)));
    if (kind === 'renamed' && other && otherCopy) {
      if (!attempt(renameSync, copy, otherCopy)) rmSync(placeOf(otherCopy), { recursive: true, force: true });
      this.#updateWithFolder(sharer, other, otherCopy);
    }
    if (copy === undefined) return;
    if (kind === 'linked') attempt(linkSync, otherCopy, copy);
    this.#updateWithFolder(sharer, file, copy, offset);
  }

  #updateWithFolder({ kernel, placed }: Sharer, file: Copy, copy: Copy, offset?: number): void {
    update(file, copy, offset);
    if (offset === undefined && copy.path !== placed.source) copyStatus(parentOf(file), parentOf(copy));
    // A program may be waiting for an event of inotify.
    kernel.wake();
  }

  #checkCoordination(kernel: Kernel, name: string, { kind, path }: SharedUse): void {
    const earlier = this.#coordinators.get(name) ?? kernel;
    this.#coordinators.set(name, kernel);
    if (kind === 'mapped') this.#noteUnshared(kernel, 'a writable mapping');
    if (earlier === kernel || earlier.programs.size === 0) return;
    kernel.machine.world.fail(
      SpecError.unsupported(
        `${earlier.machine.id} and ${kernel.machine.id} both use ${path} as a lock, a socket, or shared memory, which the simulator does not support between containers: let them use the network, or use --runtime docker`,
      ),
    );
  }

  #noteUnshared(kernel: Kernel, subject: string): void {
    this.#noteUnmodelled(kernel, `the effect on other containers of ${subject} in a shared volume`);
  }

  #noteUnmodelled({ machine }: Kernel, feature: string): void {
    machine.world.stateOf(unmodelledFeaturesOf).add({ node: machine.id, process: machine.id, feature });
  }
}

export const sharedFilesOf = (): SharedFiles => new SharedFiles();
