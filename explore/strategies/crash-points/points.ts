/** A crash point is a file operation in its context. This file decides which operations of a run are the same point, and which points come first. */

import { groupBy } from '../../../checkers/group-by.ts';
import type { FileOperation } from '../../../harness/recording/file-operations.ts';
import { nsPerMs } from '../../../history/time-units.ts';

/** A file operation in its context, directly after which a search crashes a node. */
export interface CrashPoint {
  /** The name of its I/O site. */
  readonly site: string;
  /** `start` is a restart until the node serves an op, and `recovery` is the start after a crash at another point. */
  readonly context: 'load' | 'rare work' | 'start' | 'recovery';
  /** The situation that had begun, such as `election`. */
  readonly situation?: string;
  /** The node's previous file operation, apart from the routine ones of the load. */
  readonly after?: string;
  /** The kind of line that the program had just logged for the first time, if only that sets the point apart. */
  readonly afterLog?: string;
}

/** A point with its visits in one run, in their order. */
export interface VisitedPoint {
  readonly point: CrashPoint;
  readonly visits: readonly FileOperation[];
}

/** The part of a run in which something other than the load begins. */
export interface Phase {
  readonly fromNs: number;
  /** Absent if the phase is the recovery from a crash at another point. */
  readonly situation?: string;
}

export const keyOf = ({ site, context, situation, after, afterLog }: CrashPoint): string =>
  [context, situation, site, after, afterLog].join('\n');

/** Is the same for a point in all of its contexts. */
export const sequenceOf = ({
  site,
  after,
  afterLog,
}: { readonly [Field in 'site' | 'after' | 'afterLog']?: string | undefined }): string =>
  [site, after, afterLog].join('\n');

function pointOf({ site, atNs, isInStart, isRoutine, after }: FileOperation, phase: Phase | undefined): CrashPoint {
  const sequence = { site, ...(after !== undefined && { after }) };
  const hasBegun = phase !== undefined && atNs >= phase.fromNs;
  const situation = hasBegun && phase.situation !== undefined && { situation: phase.situation };
  if (isInStart) return { ...sequence, context: hasBegun && !situation ? 'recovery' : 'start', ...situation };
  return { ...sequence, context: isRoutine && after === undefined ? 'load' : 'rare work', ...situation };
}

/** Even a routine call belongs to some rare work if a new kind of log line precedes it. */
function pointAfterLog({ site, afterLog }: FileOperation, { context }: CrashPoint): CrashPoint {
  return { site, context: context === 'load' ? 'rare work' : context, afterLog: afterLog! };
}

/** Returns the points in the order of their first visits. */
export function pointsOf(operations: readonly FileOperation[], phase: Phase | undefined): readonly VisitedPoint[] {
  const seen = new Set<string>();
  const visited = operations.map((visit) => {
    const point = pointOf(visit, phase);
    const keyOfNode = `${visit.node} ${keyOf(point)}`;
    const isSetApartByLog = visit.afterLog !== undefined && seen.has(keyOfNode);
    seen.add(keyOfNode);
    return { visit, point: isSetApartByLog ? pointAfterLog(visit, point) : point };
  });
  return [...groupBy(visited, ({ point }) => keyOf(point)).values()].map((all) => ({
    point: all[0]!.point,
    visits: all.map(({ visit }) => visit),
  }));
}

/** A longer pause separates two pieces of rare work. */
const pauseNsMax = 50 * nsPerMs;

/** Groups the operations of one node that are neither routine nor part of a start into pieces of work, such as compactions. */
export function rareWorkAmong(operations: readonly FileOperation[]): readonly (readonly FileOperation[])[] {
  const pieces: FileOperation[][] = [];
  for (const operation of operations.filter(({ isRoutine, isInStart }) => !isRoutine && !isInStart)) {
    const piece = pieces.at(-1);
    if (piece !== undefined && operation.atNs - piece.at(-1)!.atNs <= pauseNsMax) piece.push(operation);
    else pieces.push([operation]);
  }
  return pieces;
}

/** These calls destroy or replace data, and often leave a state that lasts only for an instant. Most syncs and writes only add to it. */
const ranksOfCalls: readonly (readonly [call: RegExp, rank: number])[] = [
  [/^rename/, 0],
  [/^(?:unlink|rmdir|f?truncate)/, 0.25],
  [/^(?:open|creat)/, 0.75],
  [/sync/, 1],
  [/./, 1.25],
];

/** These are added to the rank of a point. */
const demotions = { routine: 2, afterLog: 0.5, scratchFile: 1 };

/** Lower ranks come first. @param all The operations of its run. */
export function rankOf({ point, visits }: VisitedPoint, all: readonly FileOperation[]): number {
  const [call = '', ...words] = point.site.split(' ');
  const paths = words.join(' ');
  const isKept = ({ site }: FileOperation): boolean => /^(?:\w*sync|rename) /.test(site) && site.includes(paths);
  return (
    ranksOfCalls.find(([pattern]) => pattern.test(call))![1] +
    (point.afterLog !== undefined ? demotions.afterLog : visits[0]!.isRoutine ? demotions.routine : 0) +
    // A probe of a folder's permissions, or a debug log, is neither synced nor renamed.
    (all.some(isKept) ? 0 : demotions.scratchFile)
  );
}
