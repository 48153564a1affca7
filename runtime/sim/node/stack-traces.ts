/** Reduces stack traces to the frames of the user's program. */
import { relative } from 'node:path';
import type { Incarnation } from './incarnation.ts';
import { runAs } from './running.ts';

/** The files that an incarnation has loaded. */
export const loadedFiles = (): Set<string> => new Set();

/** The URL of the folder that contains all of ftest's code, whether it is bundled or not. */
const ownFolder = import.meta.url.replace(/(?:\/[^/]*){4}$/, '/');

const placeOf = (frame: string): RegExpExecArray | null => /^\s+at (?:.*? \(|async )?(.+?):(\d+):\d+\)?$/.exec(frame);

/** Removes the simulator's own frames, and the frames of Node below them. */
export function withoutOwnFrames(text: string): string {
  if (!text.includes(ownFolder)) return text;
  const isOwn = (line: string): boolean =>
    /^\s+at /.test(line) && (line.includes(ownFolder) || /\(node:(?:async_hooks|internal\/timers):/.test(line));
  // Node appends ` {` to the last frame of an error that has properties.
  return text
    .split('\n')
    .map((line, i) => (isOwn(line) ? (line.endsWith(' {') ? ' {' : '') : `${i === 0 ? '' : '\n'}${line}`))
    .join('');
}

/** Describes where the program is: its innermost frame, and the innermost one outside node_modules if that differs. */
export function callSiteOf(incarnation: Incarnation): string | undefined {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: 200, prepareStackTrace: undefined });
  const { stack = '' } = new Error();
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  const files = incarnation.stateOf(loadedFiles);
  const places = stack.split('\n').flatMap((frame) => {
    const [, file = '', line] = placeOf(frame) ?? [];
    const isUsers = files.size > 0 ? files.has(file) : line && !/^node:/.test(file) && !file.includes(ownFolder);
    return isUsers ? `${runAs(undefined, () => relative('', file.replace('file://', '')))}:${line}` : [];
  });
  const own = places.find((place) => !place.includes('node_modules'));
  return own === undefined || own === places[0] ? places[0] : `${places[0]} (from ${own})`;
}
