/** The system calls that change the content of a file. */
import { constants } from 'node:fs';
import { allocationModes, File, type Node } from '../../../disk/disk.ts';
import { statOf, truncateSync } from '../checkpoint/taped-files.ts';
import type { CallHandlers, NativeProgram } from '../program.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import { openFileOf } from './descriptor-info.ts';
import type { NativeDisk } from './disk.ts';
import { readRange, withAccess } from './file-access.ts';
import { syncNode, untilKilled, waitForDisk } from './sync-calls.ts';

const { O_APPEND, O_DSYNC, O_RDWR, O_WRONLY } = constants;

/** The flags of preadv2 and pwritev2 in Linux 6.1. The remaining one, RWF_HIPRI, is only a hint. */
const transferFlags = { dataSync: 2, sync: 4, noWait: 8, append: 0x10, all: 0x1f } as const;

const unmodelledAllocations: Readonly<Record<number, string>> = { 8: 'COLLAPSE_RANGE', 32: 'INSERT_RANGE' };

/** The limit of ext4. */
const fileBytesMax = 2 ** 44 - 4096;

const buffersMax = 1024;

interface Write {
  /** The argument that has the descriptor. */
  readonly descriptorIndex: number;
  readonly offset: number;
  readonly isSync: boolean;
  /** Returns the number of bytes that the program wants to write. */
  readonly length: () => number;
}

function write(call: SystemCall, program: NativeProgram, { descriptorIndex, offset, isSync, length }: Write): Outcome {
  const { disk } = program;
  const link = disk.linkOf(call, descriptorIndex);
  const file = disk.mirror?.nodeOfDescriptor(link);
  if (!(file instanceof File)) return isSync ? waitForDisk(call, program, () => call.execute()) : 'proceed';
  const perform = (): number => {
    if (disk.disk.isFull && offset >= 0) disk.disk.requireSpace(file.content.bytesToAllocate(offset, length()));
    const count = call.execute();
    if (count <= 0) return count;
    disk.disk.write(file, offset, readRange(link, offset, count));
    if (isSync) syncNode(disk, file, link, { offset, length: count });
    return count;
  };
  if (isSync) return waitForDisk(call, program, perform);
  disk.overlaps.written(call.descriptor.inode, program.now);
  return disk.hasPower ? perform() : untilKilled;
}

/** Describes a call of the `write` family. On Linux, O_APPEND overrides the call's offset. */
function writeAt(call: SystemCall, offset = -1): Write {
  const { position, flags } = call.descriptor;
  return {
    descriptorIndex: 0,
    offset: offset === -1 || flags & O_APPEND ? position : offset,
    isSync: (flags & O_DSYNC) !== 0,
    length: () => (call.name.includes('writev') ? lengthOfBuffers(call) : call.args[2]),
  };
}

function lengthOfBuffers(call: SystemCall): number {
  const words = call.readWords(call.args[1], 2 * Math.max(0, Math.min(call.int(2), buffersMax)));
  return words.reduce((sum, word, i) => (i % 2 === 1 ? sum + word : sum), 0);
}

/** Returns the error for the flags of preadv2 or pwritev2, if they are unknown or not modelled. */
function refuseTransferFlags(call: SystemCall, program: NativeProgram): number | undefined {
  if (call.int(5) & ~transferFlags.all) return failure('EOPNOTSUPP');
  if (statOf(program.disk.linkOf(call))?.isFile() ?? true) return undefined;
  return program.reportUnmodelled(call, `${call.name} with flags on a socket, pipe, or device`, 'EOPNOTSUPP');
}

function pwritev2(call: SystemCall, program: NativeProgram): Outcome {
  const flags = call.int(5);
  const refusal = refuseTransferFlags(call, program);
  if (refusal !== undefined) return refusal;
  if (call.descriptor.inode === 0) return 'proceed';
  if (flags & transferFlags.noWait) return program.reportUnmodelled(call, 'a write with RWF_NOWAIT', 'EOPNOTSUPP');
  const plain = writeAt(call, flags & transferFlags.append ? statOf(program.disk.linkOf(call))?.size : call.args[3]);
  const isSync = plain.isSync || (flags & (transferFlags.dataSync | transferFlags.sync)) !== 0;
  return write(call, program, { ...plain, isSync });
}

function preadv2(call: SystemCall, program: NativeProgram): Outcome {
  const refusal = refuseTransferFlags(call, program);
  if (refusal !== undefined) return refusal;
  // All data counts as cached, because RWF_NOWAIT would otherwise reveal the real page cache.
  call.replaceNumber(5, 0);
  return call.execute();
}

/** Serves copy_file_range and splice, whose arguments have the same order. */
function copy(call: SystemCall, program: NativeProgram): Outcome {
  const [, , , offsetAddress, length] = call.args;
  const { position, flags } = openFileOf(call, program.kernel, call.int(2));
  const offset = offsetAddress === 0 ? position : (call.readWords(offsetAddress, 1)[0] as number);
  return write(call, program, { descriptorIndex: 2, offset, isSync: (flags & O_DSYNC) !== 0, length: () => length });
}

function splice(call: SystemCall, program: NativeProgram): Outcome {
  const ends = [0, 2].map((index) => statOf(program.disk.linkOf(call, index)));
  if (ends.every((end) => end?.isFile() || end?.isFIFO())) return copy(call, program);
  return program.reportUnmodelled(call, 'splice with a socket or a device', 'EINVAL');
}

function resize(call: SystemCall, disk: NativeDisk, file: Node | undefined): Outcome {
  if (disk.mirror === undefined) return call.execute();
  if (!(file instanceof File)) return 'proceed';
  if (!disk.hasPower) return untilKilled;
  const result = call.execute();
  if (result === 0) disk.disk.resize(file, call.args[1]);
  return result;
}

/** The file stays sparse, because filling preallocated logs would take most of a run's time and memory. */
function fallocate(call: SystemCall, program: NativeProgram): Outcome {
  const { disk } = program;
  const { keepSize, punchHole, zeroRange } = allocationModes;
  const [mode, offset, length] = [call.int(1), call.args[2], call.args[3]];
  const { inode, flags } = call.descriptor;
  if (inode === 0 || offset < 0 || length <= 0 || !(flags & (O_WRONLY | O_RDWR))) return 'proceed';
  if (mode in unmodelledAllocations)
    return program.reportUnmodelled(call, `fallocate with FALLOC_FL_${unmodelledAllocations[mode]}`, 'EOPNOTSUPP');
  if (mode !== (punchHole | keepSize) && mode & ~(keepSize | zeroRange)) return failure('EOPNOTSUPP');
  if (offset + length > fileBytesMax) return failure('EFBIG');
  if (!disk.hasPower) return untilKilled;
  const link = disk.linkOf(call);
  const file = disk.mirror?.nodeOfDescriptor(link);
  if (file instanceof File) disk.disk.allocate(file, { offset, length }, mode);
  const grows = !(mode & keepSize) && offset + length > (statOf(link)?.size ?? 0);
  if (grows) withAccess(link, () => truncateSync(link, offset + length));
  if (!(mode & (punchHole | zeroRange))) return 0;
  // tmpfs cannot zero a range, but a hole reads the same.
  call.replaceNumber(1, punchHole | keepSize);
  return call.execute();
}

const writeAtPosition: CallHandlers[string] = (call, program) => write(call, program, writeAt(call));
const writeAtOffset: CallHandlers[string] = (call, program) => write(call, program, writeAt(call, call.args[3]));

export const writeCalls: CallHandlers = {
  write: writeAtPosition,
  writev: writeAtPosition,
  pwrite64: writeAtOffset,
  pwritev: writeAtOffset,
  pwritev2,
  preadv2,
  copy_file_range: copy,
  splice,
  sendfile: (call, program) => write(call, program, { ...writeAt(call), length: () => call.args[3] }),
  truncate: (call, { disk }) =>
    resize(call, disk, disk.mirror?.entryAt(disk.pathOf(call, call.readText(call.args[0])))?.node),
  ftruncate: (call, { disk }) => resize(call, disk, disk.mirror?.nodeOfDescriptor(disk.linkOf(call))),
  fallocate,
};
