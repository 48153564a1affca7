/** The system calls that create, remove, and rename the entries of folders. */
import { constants } from 'node:fs';
import { File, Folder } from '../../../disk/disk.ts';
import { pageBytes } from '../../../disk/file-content.ts';
import type { CallHandlers } from '../program.ts';
import type { SystemCall } from '../system-call.ts';
import { type NativeDisk, workingFolder } from './disk.ts';
import type { MirroredEntry } from './file-mirror.ts';
import { untilKilled } from './sync-calls.ts';

const RENAME_EXCHANGE = 2;

/** The indexes of a path argument and, for the calls whose names end in `at`, of the folder that it is relative to. */
type PathArgument = readonly [path: number, folder?: number];

type Handler = CallHandlers[string];

function entryOf(
  call: SystemCall,
  disk: NativeDisk,
  [path, folder]: PathArgument,
  followsLast = false,
): MirroredEntry | undefined {
  const from = folder === undefined ? workingFolder : call.int(folder);
  return disk.mirror?.entryAt(disk.pathOf(call, call.readText(call.args[path] as number), from, followsLast));
}

/** @param linked The file of a hard link. Its inode number may change if an overlay copies it for that. */
function create(
  call: SystemCall,
  { disk, mirror }: NativeDisk,
  { folder, name, place }: MirroredEntry,
  linked?: File,
): number {
  disk.requireSpace(pageBytes);
  const result = call.execute();
  const node = result < 0 ? undefined : (linked ?? mirror?.nodeFor(place));
  if (node !== undefined) disk.link(folder, name, node);
  return result;
}

/** @param flagsIndex The argument that has the flags. Without it, they are those of creat(2). */
const opening =
  (argument: PathArgument, flagsIndex?: number): Handler =>
  (call, { disk }) => {
    const flags = flagsIndex === undefined ? constants.O_CREAT | constants.O_TRUNC : call.int(flagsIndex);
    const entry = flags & (constants.O_CREAT | constants.O_TRUNC) ? entryOf(call, disk, argument, true) : undefined;
    if (entry === undefined) return 'proceed';
    if (!disk.hasPower) return untilKilled;
    if (entry.node === undefined && flags & constants.O_CREAT) return create(call, disk, entry);
    if (!(entry.node instanceof File && flags & constants.O_TRUNC)) return 'proceed';
    const result = call.execute();
    if (result >= 0) disk.disk.resize(entry.node, 0);
    return result;
  };

/** @param source The existing name of a hard link, which the model needs too. */
const creating =
  (argument: PathArgument, source?: PathArgument): Handler =>
  (call, { disk }) => {
    const entry = entryOf(call, disk, argument);
    if (entry === undefined || entry.node !== undefined) return 'proceed';
    const linked = source && entryOf(call, disk, source)?.node;
    return disk.hasPower ? create(call, disk, entry, linked instanceof File ? linked : undefined) : untilKilled;
  };

const removing =
  (argument: PathArgument): Handler =>
  (call, { disk }) => {
    if (disk.mirror === undefined) return call.execute();
    const entry = entryOf(call, disk, argument);
    if (entry?.node === undefined) return 'proceed';
    if (!disk.hasPower) return untilKilled;
    disk.mirror?.copyAttributes(entry.node, entry.place);
    const result = call.execute();
    if (result < 0) return result;
    if (entry.node instanceof Folder) disk.disk.removeFolder(entry.folder, entry.name);
    else disk.disk.unlink(entry.folder, entry.name);
    return result;
  };

/** The kernel enforces RENAME_NOREPLACE, and creates the device of RENAME_WHITEOUT, which the model does not follow. */
const renaming =
  (source: PathArgument, target: PathArgument, flagsIndex?: number): Handler =>
  (call, { disk }) => {
    if (disk.mirror === undefined) return call.execute();
    const [from, to] = [entryOf(call, disk, source), entryOf(call, disk, target)];
    if (from?.node === undefined || to === undefined) return 'proceed';
    if (!disk.hasPower) return untilKilled;
    disk.mirror?.copyAttributes(to.node, to.place);
    const result = call.execute();
    if (result < 0) return result;
    disk.mirror?.preserve(from.node, to.place);
    if (flagsIndex !== undefined && call.int(flagsIndex) & RENAME_EXCHANGE) {
      disk.mirror?.preserve(to.node, from.place);
      disk.disk.exchange(from.folder, from.name, to.folder, to.name);
    } else disk.disk.rename(from.folder, from.name, to.folder, to.name, true);
    return result;
  };

export const nameCalls: CallHandlers = {
  open: opening([0], 1),
  openat: opening([1, 0], 2),
  creat: opening([0]),
  mkdir: creating([0]),
  mkdirat: creating([1, 0]),
  link: creating([1], [0]),
  linkat: creating([3, 2], [1, 0]),
  symlink: creating([1]),
  symlinkat: creating([2, 1]),
  unlink: removing([0]),
  unlinkat: removing([1, 0]),
  rmdir: removing([0]),
  rename: renaming([0], [1]),
  renameat: renaming([1, 0], [3, 2]),
  renameat2: renaming([1, 0], [3, 2], 4),
};
