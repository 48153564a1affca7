/** Fixed facts about the machine of a native program. The real ones would differ between runs. */

import os from 'node:os';
import { runAs } from '../machine/running.ts';
import { existsSync } from './checkpoint/taped-files.ts';
import type { CallHandlers, NativeProgram } from './program.ts';
import { failure, type Outcome, type SystemCall } from './system-call.ts';

const processors = [0, 1];
const memoryKiB = 4 * 2 ** 20;
const diskBlocks = 2 ** 28;
const ext4Magic = 0xef53;
const release = '6.1.0';

/** The files below /proc that are the same in every run. Any other is either in `procFiles` or absent. */
const realProcFiles =
  /^(?:self|thread-self|\d+)\/(?:fd\b|task$|(?:task\/\d+\/)?(?:maps|comm|cmdline)$|exe|cwd|environ|auxv|limits)/;

const procFiles: Readonly<Record<string, (program: NativeProgram, pid: number) => string>> = {
  cpuinfo: () =>
    processors.map((id) => `processor\t: ${id}\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\n\n`).join(''),
  meminfo: () =>
    `MemTotal: ${memoryKiB} kB\nMemFree: ${memoryKiB / 2} kB\nMemAvailable: ${memoryKiB / 2} kB\nBuffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n`,
  stat: () => `${[' ', ...processors].map((id) => `cpu${id}${' 0'.repeat(10)}\n`).join('')}btime 1767224600\n`,
  uptime: ({ kernel }) => `${(kernel.monotonicNs / 1e9).toFixed(2)} 0.00\n`,
  loadavg: () => '0.00 0.00 0.00 1/1 1\n',
  mounts: () => '/dev/root / ext4 rw 0 0\n',
  version: () => `Linux version ${release}\n`,
  'self/mounts': () => '/dev/root / ext4 rw 0 0\n',
  'self/stat': (_, pid) =>
    `${pid} (program) R 1 ${pid} ${pid}${' 0'.repeat(13)} 1 0 0 67108864 16384${' 0'.repeat(28)}\n`,
  'self/statm': () => '16384 16384 0 0 0 0 0\n',
  'self/status': (_, pid) => `Name:\tprogram\nState:\tR (running)\nPid:\t${pid}\nTracerPid:\t0\nVmRSS:\t65536 kB\n`,
  'sys/kernel/hostname': ({ machine }) => `${machine.id}\n`,
  'sys/kernel/osrelease': () => `${release}\n`,
  'sys/kernel/random/uuid': () => `${crypto.randomUUID()}\n`,
  'sys/net/core/somaxconn': () => '4096\n',
  'sys/vm/max_map_count': () => '1048576\n',
  'sys/vm/overcommit_memory': () => '1\n',
};

/** The files that every machine has, besides /etc/hosts. */
export const systemFiles: Readonly<Record<string, string>> = {
  '/sys/devices/system/cpu/online': `0-${processors.at(-1)}\n`,
  '/sys/devices/system/cpu/possible': `0-${processors.at(-1)}\n`,
};

const open =
  (pathIndex: number): CallHandlers[string] =>
  (call, program) => {
    const [, name] = /^\/proc\/(.+)/.exec(call.readText(call.args[pathIndex] as number)) ?? [];
    if (name === undefined) return undefined;
    if (realProcFiles.test(name)) return 'proceed';
    const generate = procFiles[name.replace(/^(?:\d+|thread-self|self)(?:\/task\/\d+)?/, 'self')];
    const pid = Number.parseInt(name, 10) || call.process;
    const hasEnded = pid !== call.process && !existsSync(`${program.kernel.root.path}/proc/${pid}`);
    if (generate === undefined || hasEnded) return failure('ENOENT');
    const text = runAs(program, () => generate(program, pid));
    call.replaceText(pathIndex, program.kernel.root.writeScratch(text, 0o444, 'proc'));
    return call.execute();
  };

function uname(call: SystemCall, { machine }: NativeProgram): Outcome {
  const fields = ['Linux', machine.id, release, '#1', os.machine(), '(none)'];
  return call.write(call.args[0], Buffer.from(fields.map((field) => field.padEnd(65, '\0')).join('')));
}

function statfs(call: SystemCall): Outcome {
  const counts = [diskBlocks, diskBlocks / 2, diskBlocks / 2, diskBlocks, diskBlocks / 2];
  return call.execute() || call.writeWords(call.args[1], [ext4Magic, 4096, ...counts, 0, 255, 4096, 0]);
}

const succeed = (): Outcome => 0;

export const factCalls: CallHandlers = {
  open: open(0),
  openat: open(1),
  uname,
  statfs,
  fstatfs: statfs,
  sysinfo(call, { kernel }) {
    const [uptimeS, loads, memory] = [Math.floor(kernel.monotonicNs / 1e9), [0, 0, 0], [memoryKiB, memoryKiB / 2]];
    return call.writeWords(call.args[0], [uptimeS, ...loads, ...memory, 0, 0, 0, 0, 1, 0, 0, 1024]);
  },
  getrusage: (call) => call.write(call.args[1], Buffer.alloc(144)),
  times: (call, { kernel }) => call.writeWords(call.args[0], [0, 0, 0, 0]) + Math.floor(kernel.monotonicNs / 1e7),
  getcpu: (call) => call.write(call.args[0], Buffer.alloc(4)) + call.write(call.args[1], Buffer.alloc(4)),
  sched_getaffinity: (call) => call.writeWords(call.args[2], [2 ** processors.length - 1]) + 8,
  sched_setaffinity: succeed,
  sched_setscheduler: succeed,
  sched_setparam: succeed,
  setpriority: succeed,
  ioprio_set: succeed,
  ioprio_get: succeed,
  // The kernel returns 20 minus the nice value.
  getpriority: () => 20,
  // All pages count as resident.
  mincore: (call) => call.execute() || call.write(call.args[2], Buffer.alloc(Math.ceil(call.args[1] / 4096), 1)),
  // The C library unlocks a futex with priority inheritance to find out whether the kernel has them.
  futex: (call) => ((call.int(1) & 127) === 7 ? failure('ENOSYS') : undefined),
};
