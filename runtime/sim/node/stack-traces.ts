/** Reduces stack traces to the frames of the user's program. */
import { relative } from 'node:path';
import type { Incarnation } from './incarnation.ts';
import { runAs } from './running.ts';

/** The files that an incarnation has loaded. */
export const loadedFiles = (): Set<string> => new Set();

/** The URL of the folder that contains all of ftest's code, whether it is bundled or not. */
const ftestFolder = import.meta.url.replace(/(?:\/[^/]*){4}$/, '/');

const parseFrame = (frame: string): RegExpExecArray | null =>
  /^\s+at (?:.*? \(|async )?(.+?):(\d+):\d+\)?$/.exec(frame);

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

/** Returns the frames of the program's own files, innermost first, each with the text of the frame that it called. */
function programFramesOf(incarnation: Incarnation): readonly { readonly location: string; readonly callee: string }[] {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: 200, prepareStackTrace: undefined });
  const { stack = '' } = new Error();
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  const files = incarnation.stateOf(loadedFiles);
  return stack.split('\n').flatMap((frame, i, frames) => {
    const [, file = '', line] = parseFrame(frame) ?? [];
    const isUserCode = files.size > 0 ? files.has(file) : line && !/^node:/.test(file) && !file.includes(ftestFolder);
    if (!isUserCode) return [];
    return {
      location: `${runAs(undefined, () => relative('', file.replace('file://', '')))}:${line}`,
      callee: frames[i - 1] ?? '',
    };
  });
}

const isOwnCode = ({ location }: { readonly location: string }): boolean => !location.includes('node_modules');

/** Describes where the program is: its innermost frame, and the innermost one outside node_modules if that differs. */
export function callSiteOf(incarnation: Incarnation): string | undefined {
  const frames = programFramesOf(incarnation);
  const [innermost, own] = [frames[0]?.location, frames.find(isOwnCode)?.location];
  return own === undefined || own === innermost ? innermost : `${innermost} (from ${own})`;
}

/**
 * Returns the line outside node_modules that is sending a request. Returns undefined if a library sends it later, or if
 * the line only returns a connection to its pool, which then sends another caller's request.
 */
export function issuingLineOf(incarnation: Incarnation): string | undefined {
  const frame = incarnation.stateOf(loadedFiles).size === 0 ? undefined : programFramesOf(incarnation).find(isOwnCode);
  return frame === undefined || /release|pool|\bend\b|close|destroy/i.test(frame.callee) ? undefined : frame.location;
}
