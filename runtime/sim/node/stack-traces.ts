/** Reduces stack traces to the frames of the user's program. */
import { relative } from 'node:path';
import type { Incarnation } from './incarnation.ts';
import { runAs } from './running.ts';

/** The files that an incarnation has loaded. */
export const loadedFiles = (): Set<string> => new Set();

/** The URL of the folder that contains all of ftest's code, whether it is bundled or not. */
const ftestFolder = import.meta.url.replace(/(?:\/[^/]*){4}$/, '/');

/** Removes the simulator's own frames, and the frames of Node below them. */
export function withoutSimulatorFrames(text: string): string {
  if (!text.includes(ftestFolder)) return text;
  const isSimulatorFrame = (line: string): boolean =>
    /^\s+at /.test(line) && (line.includes(ftestFolder) || /\(node:(?:async_hooks|internal\/timers):/.test(line));
  // Node appends ` {` to the last frame of an error that has properties.
  return text
    .split('\n')
    .map((line, i) => (isSimulatorFrame(line) ? (line.endsWith(' {') ? ' {' : '') : `${i === 0 ? '' : '\n'}${line}`))
    .join('');
}

/** Where a program is. Each line is a file and a number, such as `server.js:12`. */
export interface CallSite {
  /** The innermost line outside node_modules. */
  readonly own: string | undefined;
  /** The innermost line, if it is inside node_modules. */
  readonly library: string | undefined;
  /** The name of the function that `own` calls. */
  readonly callee: string;
  /** Whether `own` is not running, but waits for the running code. */
  readonly isAwaiting: boolean;
}

function currentFrames(): readonly NodeJS.CallSite[] {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: 200, prepareStackTrace: (_: Error, frames: unknown) => frames });
  const { stack } = new Error();
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  return Array.isArray(stack) ? stack : [];
}

export function callSiteOf(incarnation: Incarnation): CallSite {
  const files = incarnation.stateOf(loadedFiles);
  const frames = currentFrames();
  const fileOf = (frame: NodeJS.CallSite): string => frame.getFileName() ?? '';
  const isInProgram = (file: string): boolean =>
    files.size > 0 ? files.has(file) : !/^(?:node:|$)/.test(file) && !file.includes(ftestFolder);
  // graceful-fs only wraps the functions of `fs`.
  const inProgram = frames.filter((frame) => isInProgram(fileOf(frame)) && !fileOf(frame).includes('graceful-fs'));
  const own = inProgram.find((frame) => !fileOf(frame).includes('node_modules'));
  const lineOf = (frame: NodeJS.CallSite | undefined): string | undefined =>
    frame && `${runAs(undefined, () => relative('', fileOf(frame).replace('file://', '')))}:${frame.getLineNumber()}`;
  const callee = own && frames[frames.indexOf(own) - 1];
  return {
    own: lineOf(own),
    isAwaiting: own?.isAsync() ?? false,
    library: inProgram[0] === own ? undefined : lineOf(inProgram[0]),
    callee: `${callee?.getFunctionName()} ${callee?.getMethodName()}`,
  };
}
