/** Decides what a native program finds at a path in /proc, for all calls that open or inspect a file. */
import { constants } from 'node:fs';
import { posix } from 'node:path';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { ProcPath } from '../../machine/proc/proc-path.ts';
import { existsSync, readFileSync } from '../checkpoint/taped-files.ts';
import type { NativeProgram } from '../program.ts';
import { readSocketList, socketLists } from '../sockets/socket-lists.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import { withoutImage } from './restored-maps.ts';
import { processFactsOf } from './thread-info.ts';

/** The kernel's own entries of a process are harmless if they are the same in every run, or are links to other files. */
const realEntries = /^(?:auxv|children|cmdline|comm|environ|exe|limits|maps|task|(?:cwd|fd|root)(?:\/.*)?)$/s;

/** Returns the id of the process or thread that the path describes. */
function subjectOf({ process, thread }: ProcPath, call: SystemCall): number {
  if (process === 'thread-self') return 0;
  return Number(thread ?? (process === 'self' ? call.process : process));
}

/** Returns the kernel's own folder of the path's process or thread, or its /proc. */
function realFolderOf(path: ProcPath, call: SystemCall, { kernel }: NativeProgram): string {
  // /proc/net is a link to `self`, which only the machine's own processes can follow.
  const { process = path.name.startsWith('net/') ? 'self' : '', thread } = path;
  const folder = `${kernel.root.path}/proc/${process.endsWith('self') ? call.process : process}`;
  return thread === undefined ? folder : `${folder}/task/${thread}`;
}

/** The supervisor's real names depend on where ftest has cached it. */
const supervisorFiles = new Map([
  ['cmdline', 'init\0'],
  ['comm', 'init\n'],
]);

function contentOf(path: ProcPath, call: SystemCall, program: NativeProgram): string {
  const scope = path.thread !== undefined || path.process === 'thread-self' ? 'thread' : 'process';
  return path.read(program, () => processFactsOf(program.kernel, subjectOf(path, call), scope));
}

/** Opens a file with the current content. Other calls can use the kernel's own file. */
function useSnapshot(path: ProcPath, call: SystemCall, program: NativeProgram, content?: string): Outcome {
  if (call.name !== 'open' && call.name !== 'openat') return 'proceed';
  const pathIndex = call.name === 'open' ? 0 : 1;
  if (call.int(pathIndex + 1) & (constants.O_WRONLY | constants.O_RDWR)) {
    return program.reportUnmodelled(call, `${path.feature} for writing`, 'EROFS');
  }
  const text = content ?? contentOf(path, call, program);
  call.replaceText(pathIndex, program.kernel.root.writeScratch(text, 0o444, 'proc'));
  return call.execute();
}

/** With the outcome `proceed`, the supervisor handles the call as it does for any other path. */
export function handleProcPath(call: SystemCall, program: NativeProgram): Outcome {
  if (program.kernel.hidesOwnStat && call.procPath === '/proc/self/stat') return failure('ENOENT');
  const path = ProcPath.parse(posix.resolve('/', call.procPath));
  if (path === undefined || path.entries.length > 0) return 'proceed';
  if (path.process === '1' && supervisorFiles.has(path.name)) {
    return useSnapshot(path, call, program, supervisorFiles.get(path.name));
  }
  const list = socketLists.get(path.name);
  if (list !== undefined) return useSnapshot(path, call, program, readSocketList(list, call, program.kernel));
  if (path.name === 'maps') {
    const maps = withoutImage(
      orUndefined(() => readFileSync(`${realFolderOf(path, call, program)}/maps`, 'utf8')) ?? '',
    );
    if (maps !== undefined) return useSnapshot(path, call, program, maps);
  }
  if (path.process !== undefined && realEntries.test(path.name)) return 'proceed';
  // Nothing is missing from the model if Linux lacks the file too.
  if (path.isOptional || !existsSync(`${realFolderOf(path, call, program)}/${path.name}`)) return failure('ENOENT');
  return path.isModelledFile
    ? useSnapshot(path, call, program)
    : program.reportUnmodelled(call, path.feature, 'ENOENT');
}
