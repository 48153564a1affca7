/** Describes the threads and processes of a supervised machine. The id 0 means the thread whose call is being handled. */

import { processors } from '../../machine/facts.ts';
import type { ProcessFacts } from '../../machine/proc/process-files.ts';
import { existsSync, readdirSync, readFileSync } from '../checkpoint/taped-files.ts';
import { ImageRoot } from '../containers/image-root.ts';
import type { Kernel } from '../kernel.ts';

/** The supervisor only stores these. They start at 0, and a new thread inherits those of its creator. */
const settings = ['nice', 'policy', 'excludedProcessors', 'ioPriority'] as const;

export type ThreadSetting = (typeof settings)[number];

/** The fields of `struct thread_description`. */
const fields = ['stateCode', 'id', 'startedNs', 'cpuNs', 'processCpuNs', 'childrenCpuNs', ...settings] as const;

export type ThreadInfo = Readonly<Record<(typeof fields)[number], number>>;

/** The lines of the kernel's `status` that are the same in every run. */
const stableStatusLines = /^(?:Umask|SigPnd|ShdPnd|SigBlk|SigIgn|SigCgt|CapInh|CapPrm|CapEff|CapAmb):.*/gm;

export const threadExists = ({ root }: Kernel, id: number): boolean =>
  id === 0 || existsSync(`${root.path}/proc/${id}`);

/** A zombie has only its times, and the supervisor has nothing. Their other fields are 0, including the id. */
export function threadInfoOf(kernel: Kernel, id: number): ThreadInfo {
  const { payload } = kernel.request('describeThread', [id]);
  return Object.fromEntries(fields.map((name, i) => [name, payload.readDoubleLE(8 * i)])) as ThreadInfo;
}

export function changeSetting(kernel: Kernel, id: number, setting: ThreadSetting, value: number): 0 {
  kernel.send('changeThreadSetting', [id, settings.indexOf(setting), value]);
  return 0;
}

export const processorIdsOf = ({ excludedProcessors }: ThreadInfo): readonly number[] =>
  processors.ids.filter((id) => (excludedProcessors & (1 << id)) === 0);

/** Returns the threads of all programs. The process 1 is the supervisor. */
export function allThreadIds({ root }: Kernel): readonly number[] {
  const pids = readdirSync(`${root.path}/proc`).filter((name) => Number(name) > 1);
  return pids.flatMap((pid) => readdirSync(`${root.path}/proc/${pid}/task`).map(Number));
}

/** Combines the kernel's process tree with the supervisor's states and times. `scope` selects the CPU time. */
export function processFactsOf(kernel: Kernel, id: number, scope: 'process' | 'thread'): ProcessFacts {
  const info = threadInfoOf(kernel, id);
  const status = readFileSync(`${kernel.root.path}/proc/${id || info.id}/status`, 'utf8');
  const text = (name: string): string => new RegExp(`^${name}:\t(.*)`, 'm').exec(status)?.[1] ?? '';
  const number = (name: string): number => Number.parseInt(text(name), 10);
  const unsupervisedState = text('State').startsWith('Z') ? 'Z' : 'S';
  const stableLines = id === 1 ? [] : (status.match(stableStatusLines) ?? []);
  const { root } = kernel;
  const isContainer = root instanceof ImageRoot;
  return {
    id: number('Pid'),
    pid: number('Tgid'),
    parent: number('PPid'),
    group: number('NSpgid'),
    session: number('NSsid'),
    name: id === 1 ? 'init' : text('Name'),
    state: info.id === 0 ? unsupervisedState : (String.fromCharCode(info.stateCode) as ProcessFacts['state']),
    threadCount: number('Threads'),
    startedNs: info.startedNs,
    cpuNs: scope === 'thread' ? info.cpuNs : info.processCpuNs,
    childrenCpuNs: info.childrenCpuNs,
    nice: info.nice,
    policy: info.policy,
    processorIds: processorIdsOf(info),
    pageBytes: kernel.pageBytes,
    statusLines: isContainer ? stableLines.filter((line) => !line.startsWith('Cap')) : stableLines,
    ...(isContainer && {
      mounts: root.mounts.map(({ path, mount }) => ({
        path,
        isInMemory: mount.kind === 'memory',
        isReadOnly: mount.isReadOnly ?? false,
      })),
      credentialLines: kernel
        .request('describeCredentials', [id || info.id])
        .payload.toString()
        .split('\n'),
    }),
  };
}
