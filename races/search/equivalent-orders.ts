/**
 * Postpones the likely orders that give the database nothing new. The two serial runs show which statements get the same response
 * whether or not the other request has run. A request that has seen only such responses cannot have acted on stale data.
 *
 * The orders are postponed instead of skipped, because the requests may also share memory.
 */

import { overlaps, resourcesOf } from '../../application/statements/access.ts';
import { descriptorOf } from '../../harness/systems/databases.ts';
import type { Statement } from '../model/trial.ts';
import { likelyStages, type Point, pointsOf, type StagedOrder } from './orders.ts';

/** The statements of one request in the two serial runs. */
export interface Course {
  readonly asFirst: readonly Statement[];
  readonly asSecond: readonly Statement[];
}

interface Step extends Point {
  /** Whether the other request may change its response or its effect. */
  readonly isAffected: boolean;
}

const isWrite = ({ writes }: Statement): boolean => writes.length > 0;

function fromFirstWrite(steps: readonly Step[]): readonly Step[] {
  const start = steps.findIndex(isWrite);
  return start < 0 ? [] : steps.slice(start);
}

/** The response to a write does not show which rows it has read, or which ones its condition has selected. */
const hiddenReadsOf = (statement: Statement): Statement['reads'] =>
  isWrite(statement) ? [...statement.reads, ...(statement.verb === 'insert' ? [] : statement.writes)] : [];

function stepsOf({ asFirst, asSecond }: Course, other: Course): readonly Step[] {
  const { writes } = resourcesOf([...other.asFirst, ...other.asSecond]);
  const keyOf = ({ skip, site }: Point): string => `${skip} ${site}`;
  const digests = new Map(pointsOf(asSecond).map((point) => [keyOf(point), point.responseDigest]));
  const points = pointsOf(asFirst);
  const firstWrite = points.findIndex(isWrite);
  return points.map((point, index) => {
    if (point.responseDigest === undefined || overlaps(hiddenReadsOf(point), writes))
      return { ...point, isAffected: true };
    if (point.responseDigest === digests.get(keyOf(point))) return { ...point, isAffected: false };
    // Only the request that runs first sets up a connection, and a request's own rows have the time of their run.
    const mayDifferAnyway = !digests.has(keyOf(point)) || (firstWrite >= 0 && index >= firstWrite);
    return { ...point, isAffected: !mayDifferAnyway || overlaps([...point.reads, ...point.writes], writes) };
  });
}

/** Whether the held request has done nothing yet that either could notice, so that the other has in effect run first. */
const equalsSerialOrder = (before: readonly Step[]): boolean =>
  before.every((step) => !step.isAffected && !step.pinsData && !isWrite(step));

/**
 * Whether a hold before the first commit adds nothing to those before the first writes. If the other request runs to its end, the
 * order equals a hold before this one's first write. If it waits for a lock, the order equals a hold before its own.
 */
function equalsEarlierHold(upToHold: readonly Step[], others: readonly Step[]): boolean {
  const isFirstCommit =
    upToHold.at(-1)?.verb === 'commit' && upToHold.findIndex(({ commits }) => commits) === upToHold.length - 1;
  // A request that takes locks may skip a locked row instead of waiting for it.
  if (!isFirstCommit || [...upToHold, ...others].some(({ pinsData }) => pinsData)) return false;
  const isUnaffected = (steps: readonly Step[]): boolean =>
    fromFirstWrite(steps).every(({ isAffected }) => !isAffected);
  const mayWait = overlaps(resourcesOf(upToHold).writes, resourcesOf(others).writes);
  return isUnaffected(upToHold) && (!mayWait || isUnaffected(others));
}

function isRedundant(
  { holds: [hold, ...further] }: StagedOrder,
  own: readonly Step[],
  others: readonly Step[],
): boolean {
  if (hold === undefined || further.length > 0 || hold.isResponse || hold.isInside) return false;
  const at = own.findIndex(({ site, skip }) => site === hold.site && skip === hold.skip);
  return at >= 0 && (equalsSerialOrder(own.slice(0, at)) || equalsEarlierHold(own.slice(0, at + 1), others));
}

/** The reasoning holds only if no read sees an open transaction, and all writes precede the reply. */
const isIsolated = (statement: Statement): boolean =>
  descriptorOf(statement.protocol)?.hidesUncommittedWrites === true &&
  !(isWrite(statement) && (statement.isAfterReply || statement.isFromWorker));

/**
 * Each of the likely stages keeps at least one order in which the requests overlap.
 *
 * @param courses Those of the requests with the indexes 0 and 1.
 */
export function withEquivalentsPostponed(
  orders: readonly StagedOrder[],
  courses: readonly [Course, Course],
): readonly StagedOrder[] {
  if (!courses.flatMap(({ asFirst, asSecond }) => [...asFirst, ...asSecond]).every(isIsolated)) return orders;
  const steps = [stepsOf(courses[0], courses[1]), stepsOf(courses[1], courses[0])];
  const postponed = new Set(
    likelyStages.flatMap((likely) => {
      const overlapping = orders.filter(
        ({ stage, holds, needsSharedConnection }) => stage === likely && holds.length > 0 && !needsSharedConnection,
      );
      const redundant = overlapping.filter((order) => isRedundant(order, steps[order.first]!, steps[1 - order.first]!));
      return redundant.length === overlapping.length ? redundant.slice(1) : redundant;
    }),
  );
  return orders.map((order) => (postponed.has(order) ? { ...order, stage: 'other-statements' } : order));
}
