/** Reports the facts of a machine through system calls and /sys. */
import os from 'node:os';
import { diskBytes, kernelVersion, memory, processors } from '../machine/facts.ts';
import type { CallHandlers, NativeProgram } from './program.ts';
import type { Outcome, SystemCall } from './system-call.ts';

const blockBytes = 4096;
const diskBlocks = diskBytes / blockBytes;
const ext4Magic = 0xef53;

/** The file systems that store nothing, so that their statistics are constant. */
const virtualMagics = { proc: 0x9fa0, pipes: 0x5049_5045, sockets: 0x534f_434b, terminals: 0x1cd1 };

/** ST_RDONLY, and ST_VALID, without which the C library ignores the flags. */
const keptMountFlags = 0x21;

/** The files that every machine has, besides /etc/hosts. */
export const systemFiles: Readonly<Record<string, string>> = Object.fromEntries([
  ...['online', 'possible', 'present'].map((name) => [
    `/sys/devices/system/cpu/${name}`,
    `0-${processors.ids.at(-1)}\n`,
  ]),
  ...processors.ids.flatMap((id) =>
    ['cur', 'min', 'max'].map((kind) => [
      `/sys/devices/system/cpu/cpu${id}/cpufreq/scaling_${kind}_freq`,
      `${1000 * processors.speedMHz}\n`,
    ]),
  ),
]);

function uname(call: SystemCall, { machine }: NativeProgram): Outcome {
  const fields = [
    'Linux',
    machine.hostName.slice(0, 64),
    kernelVersion.release,
    kernelVersion.build,
    os.machine(),
    '(none)',
  ];
  return call.write(call.args[0], Buffer.from(fields.map((field) => field.padEnd(65, '\0')).join('')));
}

function statfs(call: SystemCall): Outcome {
  const result = call.execute();
  if (result !== 0) return result;
  const { 0: magic = 0, 10: flags = 0 } = call.readWords(call.args[1], 11);
  const isVirtual = Object.values(virtualMagics).includes(magic);
  const total = isVirtual ? 0 : diskBlocks;
  const [blocks, inodes] = [
    [total, total / 2, total / 2],
    [total, total / 2],
  ];
  const [type, id, nameBytesMax] = [isVirtual ? magic : ext4Magic, 0, 255];
  return call.writeWords(call.args[1], [
    type,
    blockBytes,
    ...blocks,
    ...inodes,
    id,
    nameBytesMax,
    blockBytes,
    flags & keptMountFlags,
  ]);
}

/** supervisor/system-info.c repeats an answer until the uptime changes. */
function sysinfo(call: SystemCall, { kernel }: NativeProgram): Outcome {
  const fields = {
    uptimeS: Math.floor(kernel.monotonicNs / 1e9),
    loads: [0, 0, 0],
    memory: [memory.totalBytes, memory.freeBytes, 0, 0],
    swap: [0, 0],
    processCount: 1,
    highMemory: [0, 0],
    unitBytes: 1,
  };
  return call.writeWords(call.args[0], Object.values(fields).flat());
}

export const factCalls: CallHandlers = {
  uname,
  statfs,
  fstatfs: statfs,
  sysinfo,
  // All pages count as resident.
  mincore: (call, { kernel }) =>
    call.execute() || call.write(call.args[2], Buffer.alloc(Math.ceil(call.args[1] / kernel.pageBytes), 1)),
};
