/** Describes the file calls of native programs as steps. */

import { payloadText } from '../../../protocols/decoder.ts';
import { type FileCallText, fileCallTextOf } from '../../machine/recording/file-names.ts';
import { recordFileStep } from '../../machine/recording/file-steps.ts';
import type { StepRecorder } from '../../machine/recording/step-recorder.ts';
import { readlinkSync } from '../checkpoint/taped-files.ts';
import type { NativeProgram } from '../program.ts';
import type { SystemCall } from '../system-call.ts';
import { workingFolder } from './disk.ts';

/** The indexes of the path arguments of the native calls that have any. In a call whose name ends in `at`, each follows its folder. */
const pathArguments: readonly (readonly [name: RegExp, indexes: readonly number[]])[] = [
  [/^(?:rename|link)at/, [1, 3]],
  [/^(?:rename|link|symlink)$/, [0, 1]],
  [/^symlinkat$/, [0, 2]],
  [/^(?:open|mkdir|unlink)at$/, [1]],
  [/^(?:open|creat|mkdir|unlink|rmdir|truncate)$/, [0]],
];

const atSuffix = /(?<!cre)at2?$/;
const callsThatFollowLinks = /^(?:open|creat|truncate)/;

/** The changes that the simulator sees even without the disk model. */
const lastingChange = /^(?:rename|unlink|rmdir|f?truncate)/;

/** Returns the paths of a call, each resolved and as the program has spelled it. */
function pathsOf(call: SystemCall, { disk }: NativeProgram): readonly (readonly [path: string, given: string])[] {
  const { name, descriptor, args } = call;
  const ofDescriptor = (index: number): readonly [string, string] => {
    const path = readlinkSync(disk.linkOf(call, index));
    return [path, path];
  };
  if (name === 'splice' || name === 'copy_file_range') return [0, 2].map(ofDescriptor);
  const [, indexes] = pathArguments.find(([pattern]) => pattern.test(name)) ?? [];
  if (indexes === undefined) return descriptor.inode === 0 ? [] : [ofDescriptor(0)];
  return indexes.map((index) => {
    const given = call.readText(args[index] as number);
    const isContentOfLink = name.startsWith('symlink') && index === 0;
    if (isContentOfLink) return [given, given];
    const folder = atSuffix.test(name) ? call.int(index - 1) : workingFolder;
    return [disk.pathOf(call, given, folder, callsThatFollowLinks.test(name)), given];
  });
}

/** Returns the text of a call's step without its data, and the paths in it. */
export function describeFileCall(
  call: SystemCall,
  program: NativeProgram,
): FileCallText & { readonly paths: readonly string[] } {
  const pairs = pathsOf(call, program);
  const [paths, given] = [pairs.map(([path]) => path), pairs.map(([, spelled]) => spelled)];
  return { ...fileCallTextOf(program, call.name.replace(atSuffix, '').replace(/64$/, ''), paths, given), paths };
}

/** Records a native program's syncs, renames, removals, and truncations, and if the test has disk faults, its other changes. */
export function recordNativeCall<Result>(
  recorder: StepRecorder,
  program: NativeProgram,
  call: SystemCall,
  perform: () => Result,
): Result {
  const { name, args } = call;
  return recordFileStep(recorder, program, program.disk.disk, perform, (result, hasChanged) => {
    const isDelayed = typeof result === 'object' && result !== null && 'retryAfterNs' in result;
    const isChange = hasChanged || (result === 0 && lastingChange.test(name));
    if (isDelayed || !(isChange || result === undefined || name.includes('sync'))) return undefined;
    const bytes = /write(?:64)?$/.test(name) ? call.read(args[1], Math.min(args[2], 2 ** 20)) : undefined;
    return { ...describeFileCall(call, program), data: bytes && payloadText(bytes) };
  });
}
