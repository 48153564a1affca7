/**
 * Finds a node's processes, using /proc on Linux and `ps` elsewhere. A process belongs to a node if it is in the node's
 * process group, has the node's marker in its environment, or descends from a process that belongs to the node. This
 * finds processes that have left the group, such as PostgreSQL's backends, and orphans. It misses a daemon that has
 * also overwritten its environment; machine.ts detects those by the node's ports.
 */

import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { startField, statOf } from '../../os/labels.ts';

/** Identifies the processes of one incarnation of a node's program. */
export interface ProcessFamily {
  /** The program's process group id, which equals its pid. */
  readonly group: number;
  /** A `NAME=value` entry in the program's environment, which its descendants inherit. */
  readonly marker: string;
  /** Processes that are already known to belong to the family. */
  readonly pids?: ReadonlySet<number>;
}

export interface ListedProcess {
  readonly pid: number;
  /** The process group id. */
  readonly group: number;
  readonly isStopped: boolean;
  /** Whether the process is in uninterruptible sleep, where signals are deferred. */
  readonly isInKernel: boolean;
}

/** Lists a family's live processes. */
export const processesOf = async (family: ProcessFamily): Promise<readonly ListedProcess[]> =>
  parseFamily(await (process.platform === 'linux' ? listFromProc(family) : listWithPs()), family);

/** Returns the output of `ps`, with each process's environment after its arguments. */
async function listWithPs(): Promise<string> {
  const args = ['-AEww', '-o', 'pid=,ppid=,pgid=,stat=,args='];
  const { stdout } = await promisify(execFile)('ps', args, { maxBuffer: Number.POSITIVE_INFINITY }).catch(
    (error: Error) => {
      throw new RuntimeFailed(`could not list the nodes' processes with ps: ${error.message}`);
    },
  );
  return stdout;
}

/**
 * Builds the same lines from /proc, with only the marker as text. This is much cheaper than starting `ps`, and each
 * fault needs several listings.
 */
async function listFromProc({ group: familyGroup, marker }: ProcessFamily): Promise<string> {
  const harnessStart = Number(statOf('self')[startField]);
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const lines = pids.map(async (pid) => {
    const fields = statOf(pid);
    // A process that is older than this one cannot be its descendant.
    if (Number(fields[startField]) < harnessStart) return '';
    const [state, parent, group] = fields;
    // This read is asynchronous because it blocks while the process is busy in the kernel.
    const environment =
      Number(group) === familyGroup ? '' : await readFile(`/proc/${pid}/environ`, 'latin1').catch(() => '');
    return `${pid} ${parent} ${group} ${state} ${environment.includes(marker) ? marker : ''}`;
  });
  // A process may exit while it is read.
  return (await Promise.all(lines.map((line) => line.catch(() => '')))).join('\n');
}

/** @param output One process per line: pid, parent pid, group id, state, and command line. */
export function parseFamily(
  output: string,
  { group: familyGroup, marker, pids }: ProcessFamily,
): readonly ListedProcess[] {
  const rows = output.split('\n').flatMap((line) => {
    const [, pid, parent, group, state = '', commandLine = ''] =
      line.match(/^\s*(\d+)\s+(\d+)\s+(\d+)\s+(\S+)(.*)$/) ?? [];
    if (pid === undefined) return [];
    const isKnownMember =
      Number(group) === familyGroup || commandLine.split(' ').includes(marker) || pids?.has(Number(pid));
    return [{ pid: Number(pid), parent: Number(parent), group: Number(group), state, isSeed: isKnownMember }];
  });
  const found = new Set(rows.filter(({ isSeed: isKnownMember }) => isKnownMember).map(({ pid }) => pid));
  // Iteration also visits the elements that are added during it, so this finds all descendants.
  for (const each of found) for (const { pid, parent } of rows) if (parent === each) found.add(pid);
  return rows
    .filter(({ pid, state }) => found.has(pid) && !state.startsWith('Z'))
    .map(({ pid, group, state }) => ({
      pid,
      group,
      isStopped: /^[Tt]/.test(state),
      isInKernel: /^[DU]/.test(state),
    }));
}
