/** The ownership labels on containers, networks, and volumes, which let a later run identify leftovers. */
import { randomBytes } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';

export const runLabel = 'ftest.run';
const ownerLabel = 'ftest.owner';
/** Marks the resources that the user asked to keep. */
export const keptLabel = 'ftest.kept';

export type Labels = Readonly<Record<string, string>>;

/** Returns the labels for a new run that this process owns. */
export function newRunLabels(kept = false): Labels & { readonly [runLabel]: string } {
  const labels = { [runLabel]: randomBytes(4).toString('hex'), [ownerLabel]: ownerOf(process.pid) };
  return kept ? { ...labels, [keptLabel]: 'true' } : labels;
}

/**
 * Whether a resource's owner is gone, because it has exited or the machine has rebooted. Returns false for an owner in
 * another PID namespace, since its pid is meaningless here.
 */
export function isOrphan(labels: Labels): boolean {
  const owner = labels[ownerLabel];
  if (owner === undefined) return false;
  const [boot, namespace, pid] = owner.split(' ');
  const [bootHere, namespaceHere] = machine();
  // Windows and WSL share one Docker, but cannot see each other's processes.
  if (boot !== bootHere) return boot !== unknown && bootHere !== unknown;
  if (namespace !== namespaceHere) return false;
  return ownerOf(Number(pid)) !== owner;
}

/** Returns the owner's pid, relative to the owner's PID namespace. */
export const ownerPid = (labels: Labels): number => Number(labels[ownerLabel]?.split(' ')[2]);

/**
 * Identifies a process by boot id, PID namespace, pid, and start time. The start time is needed because pids are
 * reused.
 */
const ownerOf = (pid: number): string => [...machine(), pid, startedAt(pid)].join(' ');

/** Stands for what only /proc can tell. */
const unknown = 'unknown';

function machine(): readonly [boot: string, namespace: string] {
  if (process.platform !== 'linux') return [unknown, process.platform];
  return [readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(), readlinkSync('/proc/self/ns/pid')];
}

export const startField = 19;

/** Returns the fields of proc_pid_stat(5) after the name, which may contain any character. Throws if there are none. */
export function statOf(pid: number | string): readonly string[] {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  return text.slice(text.lastIndexOf(')') + 2).split(' ');
}

/** Returns a process's start time in clock ticks since boot, or an empty string if it is gone or a zombie. */
function startedAt(pid: number): string {
  try {
    if (process.platform !== 'linux') return process.kill(pid, 0) && unknown;
    const fields = statOf(pid);
    return fields[0] === 'Z' ? '' : (fields[startField] as string);
  } catch (error) {
    // The process exists, but belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM' ? unknown : '';
  }
}
