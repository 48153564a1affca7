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

/** Describes where the program is: its innermost frame, and the innermost one outside node_modules if that differs. */
export function callSiteOf(incarnation: Incarnation): string | undefined {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: 200, prepareStackTrace: undefined });
  const { stack = '' } = new Error();
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  const files = incarnation.stateOf(loadedFiles);
  const locations = stack.split('\n').flatMap((frame) => {
    const [, file = '', line] = parseFrame(frame) ?? [];
    const isUserCode = files.size > 0 ? files.has(file) : line && !/^node:/.test(file) && !file.includes(ftestFolder);
    return isUserCode ? `${runAs(undefined, () => relative('', file.replace('file://', '')))}:${line}` : [];
  });
  const userLocation = locations.find((location) => !location.includes('node_modules'));
  return userLocation === undefined || userLocation === locations[0]
    ? locations[0]
    : `${locations[0]} (from ${userLocation})`;
}
