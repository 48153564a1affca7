/**
 * The system calls that change or sync files. The kernel executes each change, and the disk model then repeats it.
 * Without disk faults, only syncs and allocations are forwarded.
 */
import { constants, truncateSync } from 'node:fs';
import { posix } from 'node:path';
import { nsPerMs } from '../../../../history/time-units.ts';
import { statOf } from '../../../file-tree.ts';
import { File, Folder, type Node } from '../../../real/fuse-disk/disk.ts';
import { failure, type Outcome, type SystemCall } from '../../native/system-call.ts';
import { type NativeDisk, readRange, workingFolder } from './disk.ts';
import type { CallHandlers, NativeProgram } from './program.ts';

/** Other threads run during a sync, which keeps the races around a commit visible. */
const syncNs = { min: 200_000, max: 2_000_000 };

const pageBytes = 4096;
const flags = { keepSize: 1, syncMapping: 4, anonymous: 0x20, exchange: 2 } as const;

/** A thread waits like this for the kill that follows a torn write. */
const untilKilled: Outcome = { retryAfterNs: 1000 * nsPerMs };

/** The indexes of a path argument and, for the calls whose names end in `at`, of the folder that it is relative to. */
type PathArgument = readonly [path: number, folder?: number];

function placeOf(call: SystemCall, disk: NativeDisk, [path, folder]: PathArgument): string {
  const text = call.readText(call.args[path] as number);
  return disk.locate(call, text, folder === undefined ? workingFolder : call.int(folder));
}

const placeOfDescriptor = (call: SystemCall, disk: NativeDisk, fd = call.int(0)): string =>
  disk.locate(call, `/proc/${call.process}/fd/${fd}`);

function nodeAt(disk: NativeDisk, place: string): Node | undefined {
  const stats = statOf(place);
  return stats?.dev === disk.device ? disk.nodes.get(stats.ino) : undefined;
}

interface Entry {
  readonly place: string;
  readonly folder: Folder;
  readonly name: string;
}

/** Returns undefined if the path is outside the volumes. */
function entryOf(call: SystemCall, disk: NativeDisk, argument: PathArgument): Entry | undefined {
  const place = placeOf(call, disk, argument);
  const folder = nodeAt(disk, posix.dirname(place));
  return folder instanceof Folder ? { place, folder, name: posix.basename(place) } : undefined;
}

/** Executes a call that changes the entry, and calls `repeat` if it succeeds. */
const changing =
  (argument: PathArgument, repeat: (entry: Entry, disk: NativeDisk, call: SystemCall) => void, allocates = false) =>
  (call: SystemCall, { disk }: NativeProgram): Outcome => {
    const entry = entryOf(call, disk, argument);
    if (entry === undefined) return 'proceed';
    if (disk.disk.powerFailedAtMs !== undefined) return untilKilled;
    if (allocates && !entry.folder.entries.has(entry.name)) disk.disk.requireSpace(pageBytes);
    const result = call.execute();
    if (result >= 0) repeat(entry, disk, call);
    return result;
  };

/** @param flagsIndex The argument that may hold O_TRUNC. */
const creating = (argument: PathArgument, flagsIndex?: number): CallHandlers[string] =>
  changing(
    argument,
    ({ place, folder, name }, disk, call) => {
      const existing = nodeAt(disk, place);
      const isHardLink = call.name.startsWith('link') && existing !== undefined;
      if (!folder.entries.has(name)) disk.disk.link(folder, name, isHardLink ? existing : disk.nodeFor(place));
      else if (existing instanceof File && call.int(flagsIndex ?? 0) & constants.O_TRUNC) disk.disk.resize(existing, 0);
    },
    true,
  );

/** The model lacks the entries that no forwarded call created, such as Unix sockets. */
const removing = (argument: PathArgument): CallHandlers[string] =>
  changing(argument, ({ folder, name }, { disk }) => {
    const node = folder.entries.get(name)?.node;
    if (node instanceof Folder) disk.removeFolder(folder, name);
    else if (node !== undefined) disk.unlink(folder, name);
  });

const renaming = (from: PathArgument, to: PathArgument): CallHandlers[string] =>
  changing(from, ({ folder, name }, disk, call) => {
    const target = entryOf(call, disk, to);
    if (target !== undefined && folder.entries.has(name))
      disk.disk.rename(folder, name, target.folder, target.name, true);
  });

/** Syncs are delayed first, and take effect when they return. */
function sync(call: SystemCall, program: NativeProgram, complete: () => number): Outcome {
  const { disk, timing } = program;
  const delayNs = (): number => timing.between(syncNs.min, syncNs.max) + disk.disk.beginSync() * nsPerMs;
  if (!disk.isModelled) return { result: 0, delayNs: delayNs() };
  if (disk.disk.powerFailedAtMs !== undefined) return untilKilled;
  if (!call.isRetry) return { retryAfterNs: delayNs() };
  const result = complete();
  if (disk.disk.powerFailedAtMs === undefined) return result;
  disk.onTornWrite();
  return untilKilled;
}

/** A writable mapping of a file. Its changes cause no system call, so they are found by comparison at each sync. */
interface Mapping {
  readonly file: File;
  readonly process: number;
  readonly address: number;
  readonly offset: number;
  readonly length: number;
}

const mappingsOf = (): Map<string, Mapping> => new Map();

function syncNode(program: NativeProgram, node: Node | undefined, place?: string): 0 {
  const { disk } = program;
  const isMapped = [...program.stateOf(mappingsOf).values()].some(({ file }) => file === node);
  if (node instanceof File && isMapped && place !== undefined)
    copyChanges(disk, node, 0, readRange(place, 0, node.content.size));
  if (node !== undefined) disk.disk.sync(node);
  return 0;
}

function copyChanges(disk: NativeDisk, file: File, offset: number, bytes: Buffer): void {
  const known = Buffer.allocUnsafe(pageBytes);
  for (let at = 0; at < bytes.length; at += pageBytes) {
    const page = bytes.subarray(at, at + pageBytes);
    const length = Math.min(page.length, file.content.read(offset + at, known));
    if (known.compare(page, 0, length, 0, length) !== 0) disk.disk.write(file, offset + at, page.subarray(0, length));
  }
}

function syncMapping(call: SystemCall, program: NativeProgram): 0 {
  const [start, length] = call.args;
  for (const { file, process, address, offset, length: size } of program.stateOf(mappingsOf).values()) {
    if (process !== call.process || start < address || start >= address + size) continue;
    copyChanges(
      program.disk,
      file,
      offset + start - address,
      call.read(start, Math.min(length, address + size - start)),
    );
    program.disk.disk.sync(file);
  }
  return 0;
}

function mmap(call: SystemCall, program: NativeProgram): Outcome {
  const { disk } = program;
  const file = call.int(3) & flags.anonymous ? undefined : nodeAt(disk, placeOfDescriptor(call, disk, call.int(4)));
  if (!(file instanceof File)) return 'proceed';
  const [{ process }, address] = [call, call.execute()];
  const mapping = { file, process, address, offset: call.args[5], length: call.args[1] };
  if (address > 0) program.stateOf(mappingsOf).set(`${process} ${address}`, mapping);
  return address;
}

/** @param offsetIndex The argument with the offset, if the call does not use the descriptor's. */
const writing =
  (offsetIndex?: number): CallHandlers[string] =>
  (call, program) => {
    const { disk } = program;
    const { inode, position, flags: openFlags } = call.descriptor;
    const file = disk.nodes.get(inode);
    if (!(file instanceof File)) return 'proceed';
    const offset =
      offsetIndex === undefined || openFlags & constants.O_APPEND ? position : (call.args[offsetIndex] as number);
    const write = (): number => {
      if (disk.disk.isFull)
        disk.disk.requireSpace(file.content.bytesToAllocate(offset, call.name.endsWith('v') ? 1 : call.args[2]));
      const count = call.execute();
      if (count > 0) disk.disk.write(file, offset, readRange(placeOfDescriptor(call, disk), offset, count));
      return count;
    };
    if (openFlags & constants.O_DSYNC) return sync(call, program, () => write() + syncNode(program, file));
    return disk.disk.powerFailedAtMs === undefined ? write() : untilKilled;
  };

function resize(call: SystemCall, disk: NativeDisk, file: Node | undefined): Outcome {
  if (!(file instanceof File)) return 'proceed';
  if (disk.disk.powerFailedAtMs !== undefined) return untilKilled;
  const result = call.execute();
  if (result === 0) disk.disk.resize(file, call.args[1]);
  return result;
}

/** The file stays sparse, because filling preallocated logs would take most of a run's time and memory. */
function fallocate(call: SystemCall, { disk }: NativeProgram): Outcome {
  const [, , offset, length] = call.args;
  if (call.descriptor.inode === 0) return 'proceed';
  if ((call.int(1) & ~flags.keepSize) !== 0) return failure('EOPNOTSUPP');
  const [file, place] = [disk.nodes.get(call.descriptor.inode), placeOfDescriptor(call, disk)];
  const grows = call.int(1) === 0 && offset + length > (statOf(place)?.size ?? 0);
  if (file instanceof File) {
    disk.disk.requireSpace(file.content.bytesToAllocate(offset, length));
    file.content.reserve(offset, length);
    if (grows) disk.disk.resize(file, offset + length);
  }
  if (grows) truncateSync(place, offset + length);
  return 0;
}

function fsync(call: SystemCall, program: NativeProgram): Outcome {
  const { disk } = program;
  if (call.descriptor.inode === 0) return 'proceed';
  return sync(call, program, () =>
    syncNode(program, disk.nodes.get(call.descriptor.inode), placeOfDescriptor(call, disk)),
  );
}

const syncAll: CallHandlers[string] = (call, program) =>
  sync(call, program, () => {
    program.disk.disk.syncAll();
    return 0;
  });

const renameAt = renaming([1, 0], [3, 2]);

export const fileCalls: CallHandlers = {
  open: creating([0], 1),
  openat: creating([1, 0], 2),
  creat: creating([0]),
  mknod: creating([0]),
  mknodat: creating([1, 0]),
  mkdir: creating([0]),
  mkdirat: creating([1, 0]),
  link: creating([1]),
  linkat: creating([3, 2]),
  symlink: creating([1]),
  symlinkat: creating([2, 1]),
  unlink: removing([0]),
  unlinkat: removing([1, 0]),
  rmdir: removing([0]),
  rename: renaming([0], [1]),
  renameat: renameAt,
  renameat2: (call, program) => (call.int(4) & flags.exchange ? failure('EINVAL') : renameAt(call, program)),
  write: writing(),
  writev: writing(),
  pwrite64: writing(3),
  pwritev: writing(3),
  truncate: (call, { disk }) => resize(call, disk, nodeAt(disk, placeOf(call, disk, [0]))),
  ftruncate: (call, { disk }) => resize(call, disk, disk.nodes.get(call.descriptor.inode)),
  fallocate,
  mmap,
  fsync,
  fdatasync: fsync,
  msync: (call, program) =>
    call.int(2) & flags.syncMapping ? sync(call, program, () => syncMapping(call, program)) : 0,
  sync: syncAll,
  syncfs: syncAll,
};
