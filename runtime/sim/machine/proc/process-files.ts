/** The modelled files in the folder of a process or a thread in /proc, in the formats of proc(5). */
import { constants } from 'node:os';
import { memory, ticksOf, user } from '../facts.ts';

export interface ProcessFacts {
  /** The id of the thread, which is `pid` for the main thread. */
  readonly id: number;
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  readonly name: string;
  readonly state: keyof typeof stateNames;
  readonly threadCount: number;
  /** The uptime at the start. */
  readonly startedNs: number;
  readonly cpuNs: number;
  readonly childrenCpuNs: number;
  readonly nice: number;
  readonly policy: number;
  readonly processorIds: readonly number[];
  readonly pageBytes: number;
  /** Further lines for `status`, such as the signal masks. */
  readonly statusLines: readonly string[];
  /** The lines about its user. Default: those of the machine's only user. */
  readonly credentialLines?: readonly string[];
  /** The mounts of a container. */
  readonly mounts?: readonly { readonly path: string; readonly isInMemory: boolean; readonly isReadOnly: boolean }[];
}

const stateNames = { R: 'running', S: 'sleeping', T: 'stopped', Z: 'zombie' };

const residentPagesOf = ({ pageBytes }: ProcessFacts): number => memory.residentBytes / pageBytes;
const residentSize = `${memory.residentBytes / 1024} kB`;

const mountsOf = ({ mounts = [] }: ProcessFacts) => [
  { source: '/dev/root', path: '/', type: 'ext4', access: 'rw', device: '240:0' },
  { source: 'proc', path: '/proc', type: 'proc', access: 'ro', device: '0:1' },
  ...mounts.map(({ path, isInMemory, isReadOnly }) => ({
    ...(isInMemory ? { source: 'tmpfs', type: 'tmpfs' } : { source: '/dev/root', type: 'ext4' }),
    path: path.replaceAll(' ', '\\040'),
    access: isReadOnly ? 'ro' : 'rw',
    device: '240:0',
  })),
];

const statFieldCount = 52;

export const processorMaskOf = (ids: readonly number[]): number => ids.reduce((mask, id) => mask | (1 << id), 0);

function stat(facts: ProcessFacts): string {
  // The numbers are those of the manual page.
  const fields: Readonly<Record<number, string | number>> = {
    1: facts.id,
    2: `(${facts.name})`,
    3: facts.state,
    4: facts.parent,
    5: facts.group,
    6: facts.session,
    8: -1,
    14: ticksOf(facts.cpuNs),
    16: ticksOf(facts.childrenCpuNs),
    18: 20 + facts.nice,
    19: facts.nice,
    20: facts.threadCount,
    22: ticksOf(facts.startedNs),
    23: memory.residentBytes,
    24: residentPagesOf(facts),
    38: constants.signals.SIGCHLD,
    39: facts.processorIds[0] ?? 0,
    41: facts.policy,
  };
  return Array.from({ length: statFieldCount }, (_, i) => fields[i + 1] ?? 0).join(' ');
}

const onlyUserLines = [...['Uid', 'Gid'].map((name) => `${name}:${`\t${user.id}`.repeat(4)}`), 'Groups:\t'];

const status = (facts: ProcessFacts): readonly string[] => [
  `Name:\t${facts.name}`,
  `State:\t${facts.state} (${stateNames[facts.state]})`,
  `Tgid:\t${facts.pid}`,
  `Pid:\t${facts.id}`,
  `PPid:\t${facts.parent}`,
  'TracerPid:\t0',
  ...(facts.credentialLines ?? onlyUserLines),
  ...['VmPeak', 'VmSize', 'VmHWM', 'VmRSS', 'RssAnon', 'VmData'].map((name) => `${name}:\t${residentSize}`),
  ...['RssFile', 'RssShmem', 'VmSwap'].map((name) => `${name}:\t0 kB`),
  `Threads:\t${facts.threadCount}`,
  ...facts.statusLines,
  `Cpus_allowed:\t${processorMaskOf(facts.processorIds).toString(16)}`,
  `Cpus_allowed_list:\t${facts.processorIds.join(',')}`,
  'voluntary_ctxt_switches:\t0',
  'nonvoluntary_ctxt_switches:\t0',
];

const ioCounters = ['rchar', 'wchar', 'syscr', 'syscw', 'read_bytes', 'write_bytes', 'cancelled_write_bytes'];

/** The lines of each file, by its name. */
export const processFiles: Readonly<Record<string, (facts: ProcessFacts) => readonly string[]>> = {
  cgroup: () => ['0::/'],
  cpuset: () => ['/'],
  io: () => ioCounters.map((name) => `${name}: 0`),
  mountinfo: (facts) =>
    mountsOf(facts).map(
      ({ source, path, type, access, device }, i) =>
        `${i + 2} ${i === 0 ? 1 : 2} ${device} / ${path} ${access} - ${type} ${source} ${access}`,
    ),
  mounts: (facts) => mountsOf(facts).map(({ source, path, type, access }) => `${source} ${path} ${type} ${access} 0 0`),
  oom_score_adj: () => ['0'],
  stat: (facts) => [stat(facts)],
  statm: (facts) => [`${residentPagesOf(facts)} ${residentPagesOf(facts)} 0 0 0 0 0`],
  status,
};
