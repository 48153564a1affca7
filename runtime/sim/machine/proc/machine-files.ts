/** The modelled files in /proc that describe the whole machine, in the formats of proc(5). Counters stay at zero. */
import { sha1Of } from '../../../../harness/support/hashes.ts';
import { diskBytes, initialUptimeNs, interfacesOf, kernelVersion, memory, processors, uptimeNsOf } from '../facts.ts';
import type { Incarnation } from '../incarnation.ts';
import { runAs } from '../running.ts';
import { wallOffsetUs } from '../wall-clock.ts';

const zeros = (count: number): string => ' 0'.repeat(count);

const describeProcessor = (id: number): readonly string[] => [
  `processor\t: ${id}`,
  `model name\t: ${processors.model}`,
  `cpu MHz\t\t: ${processors.speedMHz.toFixed(3)}`,
  'physical id\t: 0',
  `siblings\t: ${processors.ids.length}`,
  `core id\t\t: ${id}`,
  `cpu cores\t: ${processors.ids.length}`,
  '',
];

const memoryBytes = {
  MemTotal: memory.totalBytes,
  MemFree: memory.freeBytes,
  MemAvailable: memory.freeBytes,
  Buffers: 0,
  Cached: 0,
  Active: memory.totalBytes - memory.freeBytes,
  Inactive: 0,
  SwapTotal: 0,
  SwapFree: 0,
  Shmem: 0,
};

function bootIdOf({ machine }: Incarnation): string {
  const digits = sha1Of(machine.id);
  return digits.replace(/(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5');
}

/** The lines of each file, by its path below /proc. */
export const machineFiles: Readonly<Record<string, (reader: Incarnation) => readonly string[]>> = {
  cmdline: () => ['root=/dev/root'],
  cpuinfo: () => processors.ids.flatMap(describeProcessor),
  diskstats: () => [` 240 0 root${zeros(17)}`],
  filesystems: () => ['nodev\ttmpfs', 'nodev\tproc', '\text4'],
  loadavg: () => ['0.00 0.00 0.00 1/1 1'],
  meminfo: () => Object.entries(memoryBytes).map(([name, bytes]) => `${name}: ${bytes / 1024} kB`),
  partitions: () => ['major minor  #blocks  name', '', ` 240 0 ${diskBytes / 1024} root`],
  stat: (reader) => [
    ...[' ', ...processors.ids].map((id) => `cpu${id}${zeros(10)}`),
    'intr 0',
    'ctxt 0',
    `btime ${Math.floor(wallOffsetUs(reader) / 1e6 - initialUptimeNs / 1e9)}`,
    'processes 0',
    'procs_running 1',
    'procs_blocked 0',
    `softirq${zeros(11)}`,
  ],
  swaps: () => ['Filename\tType\tSize\tUsed\tPriority'],
  uptime: ({ machine, now }) => [`${(uptimeNsOf(machine, now) / 1e9).toFixed(2)} 0.00`],
  version: () => [`Linux version ${kernelVersion.release} ${kernelVersion.build}`],
  vmstat: () => ['pgpgin', 'pgpgout', 'pswpin', 'pswpout', 'pgfault', 'pgmajfault'].map((name) => `${name} 0`),
  'net/dev': ({ machine }) => [
    'Inter-| Receive | Transmit',
    ' face |bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop fifo colls carrier compressed',
    ...interfacesOf(machine).map(({ name }) => `${name.padStart(6)}:${zeros(16)}`),
  ],
  'sys/fs/file-max': () => ['1048576'],
  'sys/fs/nr_open': () => ['1048576'],
  'sys/fs/pipe-max-size': () => ['1048576'],
  'sys/kernel/cap_last_cap': () => ['40'],
  'sys/kernel/hostname': ({ machine }) => [machine.hostName],
  'sys/kernel/ngroups_max': () => ['65536'],
  'sys/kernel/osrelease': () => [kernelVersion.release],
  'sys/kernel/ostype': () => ['Linux'],
  'sys/kernel/pid_max': () => ['4194304'],
  'sys/kernel/random/boot_id': (reader) => [bootIdOf(reader)],
  'sys/kernel/random/uuid': (reader) => [runAs(reader, () => crypto.randomUUID())],
  'sys/kernel/threads-max': () => ['32768'],
  'sys/net/core/somaxconn': () => ['4096'],
  'sys/vm/max_map_count': () => ['1048576'],
  'sys/vm/overcommit_memory': () => ['1'],
  'sys/vm/swappiness': () => ['0'],
};
