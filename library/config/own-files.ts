/** What went wrong in the user's own files, and where. They are TypeScript that jiti has compiled. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { displayText } from '../../history/display.ts';

/** How jiti reports a syntax error: what is wrong, then the place. */
const parseError = /^ParseError: ([^\n]*?)\s*\n\s*(.+:\d+:\d+)\s*$/;

/** The first line of what went wrong, without control characters. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return `it threw ${displayText(String(error))}`;
  const [, wrong] = parseError.exec(error.message) ?? [];
  if (wrong !== undefined) return displayText(wrong);
  const [line = ''] = error.message.split('\n');
  const kind = plainErrors.has(error.name) ? '' : `${error.name}: `;
  return displayText(`${kind}${line}`);
}

/** Errors whose names add nothing to their messages. */
const plainErrors = new Set(['Error', 'SpecError', 'BadInput', 'ModelMismatch']);

/**
 * The innermost place in the user's own files: `file:line`, and the column too of what cannot be read. Of what was thrown
 * the line is known, and no column: jiti keeps lines, and moves what is in them.
 */
export function placeOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const parsed = parseError.exec(error.message)?.[2];
  const frames = (error.stack ?? '').matchAll(/^ +at (?:.*\()?((?:file:\/\/)?\/[^()]+:\d+):\d+\)?$/gm);
  const places = [...frames].map(([, place]) => pathOf(place as string));
  const place = parsed ?? places.find((each) => !isForeign(each));
  return place === undefined ? undefined : displayText(fromHere(place));
}

const pathOf = (place: string): string => (place.startsWith('file:') ? fileURLToPath(place) : place);

/** Files of ftest itself, as built, and of packages. */
const isForeign = (place: string): boolean => place.startsWith(ownFolder) || place.includes('/node_modules/');

const ownFolder = fileURLToPath(new URL('../../', import.meta.url));

/** Relative where the path lies in the current folder or below. */
function fromHere(place: string): string {
  const short = relative(process.cwd(), place);
  return short.startsWith('..') ? place : short;
}
