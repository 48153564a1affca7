/**
 * The system calls that change or sync files. The kernel executes each change, and the disk model then repeats it.
 * Without disk faults, only syncs and allocations are forwarded.
 */
import { constants, readFileSync, truncateSync } from 'node:fs';
import { posix } from 'node:path';
import { nsPerMs } from '../../../../history/time-units.ts';
import { File, Folder, type Node } from '../../../disk/disk.ts';
import { statOf } from '../../../disk/file-tree.ts';
import type { CallHandlers, NativeProgram } from '../program.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import { type NativeDisk, pageBytes, readRange, workingFolder } from './disk.ts';

/** Other threads run during a sync, which keeps the races around a commit visible. */
const syncNs = { min: 200_000, max: 2_000_000 };

const flags = { keepSize: 1, syncMapping: 4, anonymous: 0x20, exchange: 2 } as const;

/** A thread waits like this for the kill that follows a torn write. */
const untilKilled: Outcome = { retryAfterNs: 1000 * nsPerMs };

/** The indexes of a path argument and, for the calls whose names end in `at`, of the folder that it is relative to. */
type PathArgument = readonly [path: number, folder?: number];

function placeOf(call: SystemCall, disk: NativeDisk, [path, folder]: PathArgument): string {
  const text = call.readText(call.args[path] as number);
  return disk.locate(
    call,
    text,
    folder === undefined ? workingFolder : call.int(folder),
    /^(?:open|creat|truncate)/.test(call.name),
  );
}

const placeOfDescriptor = (call: SystemCall, disk: NativeDisk, fd = call.int(0)): string =>
  `${disk.kernel.root.path}/proc/${call.process}/fd/${fd}`;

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

/** @param flagsIndex The argument that may hold O_TRUNC. Without it, an existing file is always truncated. */
const creating = (argument: PathArgument, flagsIndex?: number): CallHandlers[string] =>
  changing(
    argument,
    ({ place, folder, name }, disk, call) => {
      const existing = nodeAt(disk, place);
      if (folder.entries.has(name)) {
        const truncates = flagsIndex === undefined || call.int(flagsIndex) & constants.O_TRUNC;
        if (existing instanceof File && truncates) disk.disk.resize(existing, 0);
      } else if (!call.name.startsWith('link')) disk.disk.link(folder, name, disk.nodeFor(place));
      // A file that was created with O_TMPFILE is new to the model, and counts as synced.
      else disk.disk.link(folder, name, existing ?? disk.durableNodeFor(place));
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
  const delayNs = (): number => disk.beginSync(program, timing.between(syncNs.min, syncNs.max));
  if (!disk.isModelled) return { result: 0, delayNs: delayNs() };
  if (disk.disk.powerFailedAtMs !== undefined) return untilKilled;
  if (!call.isRetry) return { retryAfterNs: delayNs() };
  const result = complete();
  if (disk.disk.powerFailedAtMs === undefined) return result;
  disk.onTornWrite();
  return untilKilled;
}

function syncNode(disk: NativeDisk, node: Node | undefined, place?: string): 0 {
  if (node instanceof File && disk.mappedFiles.has(node) && place !== undefined) {
    disk.copyChanges(node, 0, readRange(place, 0, node.content.size));
  }
  if (node !== undefined) disk.disk.sync(node);
  return 0;
}

function syncMapping(call: SystemCall, disk: NativeDisk): 0 {
  const [start, length] = call.args;
  const mappings = readFileSync(`${disk.kernel.root.path}/proc/${call.process}/maps`, 'latin1');
  for (const [, ...fields] of mappings.matchAll(/^(\w+)-(\w+) r..s (\w+) \S+ \d+ +(.*)$/gm)) {
    const [from = 0, to = 0, offset = 0] = fields.slice(0, 3).map((hex) => Number.parseInt(hex, 16));
    const [first, end] = [Math.max(start, from), Math.min(start + length, to)];
    const file = first < end ? nodeAt(disk, disk.locate(call, fields[3] as string)) : undefined;
    if (!(file instanceof File)) continue;
    disk.copyChanges(file, offset + first - from, call.read(first, end - first));
    disk.disk.sync(file);
  }
  return 0;
}

function mmap(call: SystemCall, { disk }: NativeProgram): Outcome {
  const file = call.int(3) & flags.anonymous ? undefined : nodeAt(disk, placeOfDescriptor(call, disk, call.int(4)));
  if (file instanceof File) disk.mappedFiles.add(file);
  return 'proceed';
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
    if (openFlags & constants.O_DSYNC) return sync(call, program, () => write() + syncNode(disk, file));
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
    syncNode(disk, disk.nodes.get(call.descriptor.inode), placeOfDescriptor(call, disk)),
  );
}

const syncAll: CallHandlers[string] = (call, program) =>
  sync(call, program, () => {
    void program.disk.syncAll();
    return 0;
  });

const renameAt = renaming([1, 0], [3, 2]);

export const fileCalls: CallHandlers = {
  open: creating([0], 1),
  openat: creating([1, 0], 2),
  creat: creating([0]),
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
    call.int(2) & flags.syncMapping ? sync(call, program, () => syncMapping(call, program.disk)) : 0,
  sync: syncAll,
  syncfs: syncAll,
};
