/** Records the file operations of programs as steps, and marks those that a power failure found not durable. */
import { constants, readlinkSync } from 'node:fs';
import { displayTime } from '../../../../history/display.ts';
import type { OpenStep } from '../../../protocols/conversation.ts';
import { payloadText } from '../../../protocols/decoder.ts';
import { type Disk, type DiskObserver, FileError, type Node } from '../../../real/fuse-disk/disk.ts';
import type { SystemCall } from '../../native/system-call.ts';
import { wallOffsetUs } from '../apis/clocks.ts';
import { diskOf } from '../fs/machine-disk.ts';
import type { Incarnation } from '../incarnation.ts';
import type { NativeProgram } from '../native/program.ts';
import type { StepRecorder } from './step-recorder.ts';

/** The steps since the last power failure that changed a disk. */
class Changes implements DiskObserver {
  /** The changes of the call that is running. */
  readonly latest: (() => boolean)[] = [];
  readonly recorded: { readonly step: OpenStep; readonly tests: readonly (() => boolean)[] }[] = [];

  static of(disk: Disk): Changes {
    disk.observer ??= new Changes();
    return disk.observer as Changes;
  }

  changed(isDurable: () => boolean): void {
    this.latest.push(isDurable);
  }

  beforePowerFailure(): void {
    for (const { step, tests } of this.recorded.splice(0)) step.isLost = !tests.every((isDurable) => isDurable());
  }
}

/** Performs a call, and records it unless `describe` returns undefined. */
function record<Result>(
  recorder: StepRecorder,
  program: Incarnation,
  disk: Disk,
  perform: () => Result,
  describe: (result: Result | undefined, hasChanged: boolean) => readonly [call: string, result?: string] | undefined,
): Result {
  const changes = Changes.of(disk);
  const add = (result: Result | undefined, error?: string): void => {
    const tests = changes.latest.splice(0);
    const [text, outcome = error] = describe(result, tests.length > 0) ?? [];
    if (text === undefined) return;
    const response = outcome === undefined ? undefined : { text: outcome, sentNs: recorder.timeOf(program) };
    changes.recorded.push({
      step: recorder.add(program, { kind: 'file', text, ...(response && { response }) }),
      tests,
    });
  };
  try {
    const result = perform();
    add(result);
    return result;
  } catch (error) {
    if (error instanceof FileError) add(undefined, error.code);
    throw error;
  }
}

export interface CallDetails {
  readonly fd?: number;
  readonly flags?: number;
  /** The buffer of a read or a write. */
  readonly bytes?: Uint8Array;
}

/** Records a system call of a Node.js program. Calls that neither read nor change anything appear only if they fail. */
export function recordFileCall<Result>(
  recorder: StepRecorder,
  program: Incarnation,
  { syscall, paths, flags = 0, bytes }: CallDetails & { readonly syscall: string; readonly paths: readonly unknown[] },
  perform: () => Result,
): Result {
  return record(recorder, program, diskOf(program.machine).disk, perform, (result, hasChanged) => {
    if (paths.length === 0 || syscall === 'realpath' || String(paths[0]).startsWith('/dev/')) return undefined;
    const call = `${syscall === 'write' && bytes === undefined ? 'fsync' : syscall} ${paths.join(' to ')}`;
    if (result === undefined) return [call];
    if (syscall === 'open')
      return hasChanged ? [`${flags & constants.O_TRUNC ? 'create or truncate' : 'create'} ${paths[0]}`] : undefined;
    const data = bytes && payloadText(Buffer.from(bytes.buffer, bytes.byteOffset, result as number));
    if (data !== undefined) return syscall === 'read' ? [call, data || 'end of file'] : [`${call}: ${data}`];
    if (!syscall.endsWith('stat')) return [call];
    // `Date.now` would count as one of the program's readings of the clock.
    const changedUs = 1000 * (result as unknown as Node).attributes.changedMs - wallOffsetUs(program);
    const changedNs = recorder.timeOf(program) - (program.machine.clock.monotonicNs(program.now) - 1000 * changedUs);
    return [call, `mtime ${changedNs < 0 ? 'before the load' : displayTime(changedNs)}`];
  });
}

/** The indexes of the path arguments of the native calls that have any. */
const pathArguments: readonly (readonly [name: RegExp, indexes: readonly number[]])[] = [
  [/^(?:rename|link)at/, [1, 3]],
  [/^(?:rename|link|symlink)$/, [0, 1]],
  [/^(?:open|mkdir|unlink)at$/, [1]],
  [/^(?:open|creat|mkdir|unlink|rmdir|truncate)$/, [0]],
];

/** Records a native program's syncs and, if the test has disk faults, its changes. */
export function recordNativeCall<Result>(
  recorder: StepRecorder,
  program: NativeProgram,
  call: SystemCall,
  perform: () => Result,
): Result {
  const { name, descriptor, process, args } = call;
  const [, indexes = []] = pathArguments.find(([pattern]) => pattern.test(name)) ?? [];
  return record(recorder, program, program.disk.disk, perform, (result, hasChanged) => {
    const isDelayed = typeof result === 'object' && result !== null && 'retryAfterNs' in result;
    if (isDelayed || !(hasChanged || result === undefined || name.includes('sync'))) return undefined;
    const paths = indexes.map((index) => call.readText(args[index] as number));
    if (indexes.length === 0 && descriptor.inode !== 0)
      paths.push(readlinkSync(`${program.kernel.root.path}/proc/${process}/fd/${call.int(0)}`));
    const data = /write(?:64)?$/.test(name) && `: ${payloadText(call.read(args[1], Math.min(args[2], 2 ** 20)))}`;
    return [`${name.replace(/(?<!cre)at2?$|64$/, '')} ${paths.join(' to ')}${data || ''}`];
  });
}
