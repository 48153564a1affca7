/** Classifies the paths below /proc. A file is modelled, or absent without harm, or absent and reported. */
import type { Incarnation } from '../incarnation.ts';
import { machineFiles } from './machine-files.ts';
import { type ProcessFacts, processFiles } from './process-files.ts';

/** Programs expect that these may be absent, because Linux has them only with a kernel option, a module, or a patch. */
const optionalMachineFiles =
  /^(?:cgroups|config\.gz|device-tree|pressure|version_signature|vz|bc|xen|net\/(?:if_inet6|ipv6_route|snmp6)|sys\/(?:crypto|net\/(?:ipv6|mptcp)|kernel\/(?:yama|numa_balancing|core_pattern)|vm\/(?:nr_hugepages|zone_reclaim_mode)))(?:\/|$)/;
const optionalProcessFiles =
  /^(?:attr|coredump_filter|loginuid|numa_maps|schedstat|smaps|smaps_rollup|wchan|[ug]id_map)(?:\/|$)/;

const textOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

export class ProcPath {
  /** The folder of a process, such as `self` or `7`. Undefined for a file of the machine. */
  readonly process: string | undefined;
  /** The folder in `task`, if the path is in one. */
  readonly thread: string | undefined;
  /** The rest of the path, which is empty for one of those folders and for /proc. */
  readonly name: string;

  /** Returns undefined if the path, which must be absolute and normalized, is not in /proc. */
  static parse(path: string): ProcPath | undefined {
    if (path === '/proc/mounts' || path === '/etc/mtab') return new ProcPath('self', undefined, 'mounts');
    const match = /^\/proc(?:\/(self|thread-self|\d+)(?:\/task\/(\d+))?)?(?:\/(.*))?$/s.exec(path);
    if (match === null) return undefined;
    const [, process, thread, name = ''] = match;
    return /^net(?:\/|$)/.test(name) ? new ProcPath(undefined, undefined, name) : new ProcPath(process, thread, name);
  }

  private constructor(process: string | undefined, thread: string | undefined, name: string) {
    this.process = process;
    this.thread = thread;
    this.name = name;
  }

  get isModelledFile(): boolean {
    return Object.hasOwn(this.process === undefined ? machineFiles : processFiles, this.name);
  }

  /** The modelled entries of a folder. It is empty for any other path. */
  get entries(): readonly string[] {
    const prefix = this.name === '' ? '' : `${this.name}/`;
    const paths = Object.keys(this.process === undefined ? machineFiles : processFiles);
    const below = paths.filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length));
    return [...new Set(below.map((path) => path.replace(/\/.*/, '')))];
  }

  get isOptional(): boolean {
    return (this.process === undefined ? optionalMachineFiles : optionalProcessFiles).test(this.name);
  }

  /** The name in a report, which is the same for all processes and descriptors. */
  get feature(): string {
    return `the file /proc/${this.process === undefined ? '' : 'PID/'}${this.name.replace(/\/\d+$/, '/N')}`;
  }

  /** Returns the content of a modelled file. */
  read(reader: Incarnation, describeProcess: () => ProcessFacts): string {
    const { process, name } = this;
    return textOf(
      (process === undefined ? machineFiles[name]?.(reader) : processFiles[name]?.(describeProcess())) ?? [],
    );
  }
}
