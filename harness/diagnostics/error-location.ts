/** Extracts the message and the location from an error in the user's code, which jiti has compiled. */

import { displayText } from '../../history/display.ts';
import { isError } from './any-realm.ts';

/** The format of jiti's syntax errors: the message, then the location. */
const parseError = /^ParseError: ([^\n]*?)\s*\n\s*(.+:\d+:\d+)\s*$/;

/** Returns the first line of the error's message, without control characters. `Error` is named only on request. */
export function reasonOf(error: unknown, includesClassName = false): string {
  if (!isError(error)) return `${includesClassName ? '' : 'it threw '}${displayText(String(error))}`;
  const [, syntaxMessage] = parseError.exec(error.message) ?? [];
  if (syntaxMessage !== undefined) return displayText(syntaxMessage);
  const [line = ''] = error.message.split('\n');
  const kind = plainErrors.has(error.name) && !includesClassName ? '' : `${error.name}: `;
  return displayText(`${kind}${line}`);
}

/** Errors whose names add nothing to their messages. */
const plainErrors = new Set(['Error', 'SpecError', 'BadInput', 'ModelMismatch']);

/**
 * Returns the innermost location in the user's files. Only syntax errors get a column, because jiti preserves line
 * numbers but not columns.
 */
export function locationOf(error: unknown): string | undefined {
  if (!isError(error)) return undefined;
  const parsed = parseError.exec(error.message)?.[2];
  const frames = (error.stack ?? '').matchAll(/^ +at (?:.*\()?((?:file:\/\/)?\/[^()]+:\d+):\d+\)?$/gm);
  const locations = [...frames].map(([, place]) => pathOf(place as string));
  const place = parsed ?? locations.find((each) => !isLibraryCode(each));
  return place === undefined ? undefined : displayText(relativeIfInside(place));
}

/** This file also runs in browsers, so it cannot use node:url and node:path. */
const pathOf = (place: string): string =>
  place.startsWith('file://') ? decodeURIComponent(place.slice('file://'.length)) : place;

/** Whether a location is in ftest itself or in a package. */
const isLibraryCode = (place: string): boolean =>
  place.startsWith(pathOf(new URL('../../', import.meta.url).href)) || place.includes('/node_modules/');

/** Makes a path relative if it is inside the current folder. */
function relativeIfInside(place: string): string {
  const folder = `${process.cwd()}/`;
  return place.startsWith(folder) ? place.slice(folder.length) : place;
}
