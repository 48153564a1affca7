/** Decides which calling frames say something about a statement. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { CallingFrame } from '../../harness/recording/decoded-request.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { isComment, tokensOf } from '../sql/sql-tokens.ts';

export const framesMax = 20;
const shownFramesMax = 3;

/** Drivers, pools, ORMs, and helpers for promises, which only pass on the statements of their callers. */
const dataAccessPackages = [
  /pg|pg-[\w-]+|postgres|slonik|mysql2?|mariadb|ioredis|iovalkey|redis|redis-parser|@redis|undici|axios|got|node-fetch/,
  /typeorm|sequelize(?:-[\w-]+)?|@sequelize|knex|objection|bookshelf|kysely|drizzle-orm|@mikro-orm|[@.]?prisma/,
  /tarn|generic-pool|bluebird|retry-as-promised|standard-as-callback|tslib|rxjs|lodash|@opentelemetry|@sentry/,
];
const dataAccessFile = new RegExp(`node_modules/(?:${dataAccessPackages.map(({ source }) => source).join('|')})/`);
const knownFiles = new Map<string, boolean>();

export const isDataAccessFile = (file: string): boolean =>
  getOrInsert(knownFiles, file, () => dataAccessFile.test(file));

/** Describes a frame. A very short name is left out, because a bundler has probably chosen it. */
export const frameAt = (location: string, name: string | null): CallingFrame => ({
  location,
  ...(name !== null && name.length > 2 && { name }),
  ...(/node_modules|(?:site|dist)-packages/.test(location) && { isLibrary: true }),
});

/** The comment in which a supervised program reports the frames of a statement. */
export const stackTag = / \/\*ftest-stack ([\da-f]*)\*\//;

/** Returns the application's innermost line, or else the framework's. */
export const sourceOf = (frames: readonly CallingFrame[]): string | undefined =>
  (frames.find(({ isLibrary }) => !isLibrary) ?? frames[0])?.location;

/** Reads a comment in the format of sqlcommenter (https://google.github.io/sqlcommenter/spec/), or of Rails. */
export function framesFromTags(statement: string): readonly CallingFrame[] {
  if (!statement.includes('/*')) return [];
  const pairs = tokensOf(statement)
    .filter(({ text }) => isComment(text))
    .flatMap(({ text }) => [...text.slice(2, -2).matchAll(/(?:^|,) ?(\w+)(?:='([^']*)'|:([^,]*))/g)]);
  // Python's drivers need each percent sign twice.
  const decoded = (value: string): string =>
    orUndefined(() => decodeURIComponent(value.replaceAll('%%', '%'))) ?? value;
  const tags = new Map(pairs.map(([, key, quoted, plain]) => [key, decoded(quoted ?? plain ?? '').trim()]));
  const [location] = /^.+?:\d+/.exec(tags.get('file') ?? tags.get('source_location') ?? tags.get('line') ?? '') ?? [];
  const handler = ['controller', 'action'].flatMap((key) => tags.get(key) || []).join('#');
  const name = handler || tags.get('job') || tags.get('route');
  return location || name ? [{ ...(location && { location }), ...(name && { name }) }] : [];
}

const functionOf = ({ location = '', name = '' }: CallingFrame): string => `${location.replace(/:\d+$/, '')} ${name}`;

/**
 * Chooses a few of a statement's frames. The bug is usually in the function from which its path and that of another
 * statement of the cause part, so that frame is preferred, and those further out are not shown.
 */
export function notableFrames(
  frames: readonly CallingFrame[],
  otherStacks: readonly (readonly CallingFrame[])[],
): readonly CallingFrame[] {
  const own = frames.filter(({ isLibrary }) => !isLibrary);
  const isShared = ({ location }: CallingFrame, stack: readonly CallingFrame[]): boolean =>
    stack.some((other) => other.location === location);
  // An application may only hand all requests to its framework.
  const isOwnDistinct = own.some(
    (frame) => frame === frames[0] || !otherStacks.every((stack) => isShared(frame, stack)),
  );
  const candidates = isOwnDistinct ? own : frames;
  // Anonymous functions of one file are the same only if one line has called both.
  const isSameCall = (frame: CallingFrame, stack: readonly CallingFrame[], at: number): boolean =>
    functionOf(stack[at]!) === functionOf(frame) &&
    (frame.name !== undefined || stack[at + 1]?.location === frames[frames.indexOf(frame) + 1]?.location);
  const forkAt = candidates.findLastIndex((frame) =>
    otherStacks.some((stack) => !isShared(frame, stack) && stack.some((_, at) => isSameCall(frame, stack, at))),
  );
  if (forkAt < shownFramesMax) return candidates.slice(0, forkAt < 0 || isOwnDistinct ? shownFramesMax : forkAt + 1);
  return [candidates[0]!, { ...candidates[forkAt - 1], followsGap: true }, candidates[forkAt]!];
}
