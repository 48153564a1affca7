/** Describes the file calls of Node.js programs as steps. */

import { constants } from 'node:fs';
import { displayTime } from '../../../../history/display.ts';
import type { Node } from '../../../disk/disk.ts';
import { payloadText } from '../../../protocols/decoder.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { type FileCallText, fileCallTextOf } from '../../machine/recording/file-names.ts';
import { recordFileStep } from '../../machine/recording/file-steps.ts';
import type { StepRecorder } from '../../machine/recording/step-recorder.ts';
import { wallOffsetUs } from '../../machine/wall-clock.ts';
import { diskOf } from './machine-disk.ts';

export interface CallDetails {
  readonly fd?: number;
  readonly flags?: number;
  readonly isSync?: boolean;
  /** The buffer of a read or a write. */
  readonly bytes?: Uint8Array;
}

export const creationNameOf = (flags: number): string => (flags & constants.O_TRUNC ? 'create or truncate' : 'create');

/** The paths of a call. Resolving them takes time, which most calls can save. */
export interface CallPaths {
  readonly given: readonly unknown[];
  resolved(): readonly string[];
}

export const callTextOf = (program: Incarnation, call: string, paths: CallPaths): FileCallText =>
  fileCallTextOf(program, call, paths.resolved(), paths.given);

/** Records a system call of a Node.js program. Calls that neither read nor change anything appear only if they fail. */
export function recordFileCall<Result>(
  recorder: StepRecorder,
  program: Incarnation,
  { syscall, paths, flags = 0, bytes, isSync }: CallDetails & { readonly syscall: string; readonly paths: CallPaths },
  perform: () => Result,
): Result {
  return recordFileStep(recorder, program, diskOf(program.machine).disk, perform, (result, hasChanged) => {
    const [first] = paths.given;
    if (first === undefined || syscall === 'realpath' || String(first).startsWith('/dev/')) return undefined;
    if (syscall === 'open' && result !== undefined)
      return hasChanged ? callTextOf(program, creationNameOf(flags), paths) : undefined;
    const call = callTextOf(program, syscall === 'write' && isSync ? 'fsync' : syscall, paths);
    if (result === undefined) return call;
    const data = bytes && payloadText(Buffer.from(bytes.buffer, bytes.byteOffset, result as number));
    if (data !== undefined) return syscall === 'read' ? { ...call, outcome: data || 'end of file' } : { ...call, data };
    if (!syscall.endsWith('stat')) return call;
    // `Date.now` would count as one of the program's readings of the clock.
    const changedUs = 1000 * (result as unknown as Node).attributes.changedMs - wallOffsetUs(program);
    const changedNs = recorder.timeOf(program) - (program.machine.clock.monotonicNs(program.now) - 1000 * changedUs);
    return { ...call, outcome: `mtime ${changedNs < 0 ? 'before the load' : displayTime(changedNs)}` };
  });
}
