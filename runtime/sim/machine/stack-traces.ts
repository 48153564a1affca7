/** Reduces stack traces to the frames of the user's program. */

import { relative } from 'node:path';
import { frameAt, framesMax, isDataAccessFile } from '../../../application/causes/calling-frames.ts';
import { getOrInsert } from '../../../checkers/group-by.ts';
import type { CallingFrame } from '../../../harness/recording/decoded-request.ts';
import type { Incarnation } from './incarnation.ts';
import { runAs } from './running.ts';
import { type SourceLine, sourceMapOf } from './source-maps.ts';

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
  /** The names of the function that `own` calls, which may be an anonymous wrapper, and of the next one. */
  readonly callee: string;
  /** Whether `own` is not running, but waits for the running code. */
  readonly isAwaiting: boolean;
  /** Absent if only drivers and ORMs are on the stack. */
  readonly callers: Callers | undefined;
}

/** The frames of the application and its frameworks. */
export interface Callers {
  /** The innermost line. */
  readonly line: string;
  /** Whether that line waits for the running code. */
  readonly isAwaiting: boolean;
  /** Whether the running code may be handing a connection to another caller. */
  mayHandOver(): boolean;
  /** Most stacks are never shown, so they are read on demand. */
  frames(): readonly CallingFrame[];
}

/** A line that returns a connection to its pool may thereby send the request of another caller. */
export const handsOver = /release|\bend\b|close|destroy/i;

function currentFrames(): readonly NodeJS.CallSite[] {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: 200, prepareStackTrace: (_: Error, frames: unknown) => frames });
  const { stack } = new Error();
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  return Array.isArray(stack) ? stack : [];
}

/**
 * Asks the installed formatter of stack traces for a frame's line. A test runner such as Vitest compiles a file in memory,
 * so only its formatter has the source map. Returns undefined if the formatter leaves the line as it is.
 */
function formattedSourceOf(frame: NodeJS.CallSite): SourceLine | undefined {
  const text = String(Error.prepareStackTrace?.(new Error(), [frame]));
  const [, file, line] = /(?:\(|at (?:async )?)(?:file:\/\/)?(\/.*):(\d+):\d+\)?$/.exec(text) ?? [];
  return file === undefined || Number(line) === frame.getLineNumber() ? undefined : { file, line: Number(line) };
}

const sourceMaps = (): Map<string, ReturnType<typeof sourceMapOf>> => new Map();

export function callSiteOf(incarnation: Incarnation): CallSite {
  const files = incarnation.stateOf(loadedFiles);
  const frames = currentFrames();
  const fileOf = (frame: NodeJS.CallSite): string => frame.getFileName() ?? '';
  const isInProgram = (file: string): boolean =>
    files.size > 0 ? files.has(file) : !/^(?:node:|$)/.test(file) && !file.includes(ftestFolder);
  // graceful-fs only wraps the functions of `fs`.
  const inProgram = frames.filter((frame) => isInProgram(fileOf(frame)) && !fileOf(frame).includes('graceful-fs'));
  const sourceOf = (frame: NodeJS.CallSite): SourceLine => {
    const [file, line] = [fileOf(frame).replace('file://', ''), frame.getLineNumber() ?? 0];
    if (file.includes('node_modules')) return { file, line };
    const formatted = files.size > 0 ? undefined : runAs(undefined, () => formattedSourceOf(frame));
    if (formatted !== undefined) return formatted;
    const maps = incarnation.world.stateOf(sourceMaps);
    return runAs(undefined, () => getOrInsert(maps, file, () => sourceMapOf(file))(line, frame.getColumnNumber() ?? 1));
  };
  // A bundle also contains libraries.
  const own = inProgram.find((frame) => !sourceOf(frame).file.includes('node_modules'));
  const lineOf = (frame: NodeJS.CallSite | undefined): string | undefined => {
    const source = frame && sourceOf(frame);
    return source && `${runAs(undefined, () => relative('', source.file))}:${source.line}`;
  };
  const callees = own ? frames.slice(0, frames.indexOf(own)).slice(-2) : [];
  const isCaller = (frame: NodeJS.CallSite): boolean => !isDataAccessFile(sourceOf(frame).file);
  const caller = inProgram.find(isCaller);
  const describe = (frame: NodeJS.CallSite): CallingFrame => frameAt(lineOf(frame) as string, frame.getFunctionName());
  return {
    callers: caller && {
      line: `${fileOf(caller)}:${caller.getLineNumber()}`,
      isAwaiting: caller.isAsync(),
      mayHandOver: () =>
        frames.slice(0, frames.indexOf(caller)).some((frame) => handsOver.test(frame.getFunctionName() ?? '')),
      frames: () => inProgram.filter(isCaller).slice(0, framesMax).map(describe),
    },
    own: lineOf(own),
    isAwaiting: own?.isAsync() ?? false,
    library: inProgram[0] === own ? undefined : lineOf(inProgram[0]),
    callee: callees.map((frame) => `${frame.getFunctionName()} ${frame.getMethodName()}`).join(' '),
  };
}
