/** Chooses the statements at which requests are held, from the statements of their serial runs. */

import { conflicts, overlaps, resourcesOf } from '../../application/statements/access.ts';
import { descriptorOf, isSqlProtocol } from '../../harness/systems/databases.ts';
import type { HoldPoint, RaceOrder } from '../model/results.ts';
import type { Statement } from '../model/trial.ts';
import type { Change } from '../serial/outcome.ts';
import type { TestJob } from './jobs/test-jobs.ts';

/** The groups of a pair's orders. All pairs get one group before any gets the next. */
export const stages = ['first-writes', 'two-copies', 'other-statements', 'two-holds'] as const;
export type Stage = (typeof stages)[number];

/** The stages with the holds that show most races. */
export const likelyStages: readonly Stage[] = ['first-writes', 'two-copies'];

export interface StagedOrder extends RaceOrder {
  readonly stage: Stage;
  /** Set if other orders cover it unless the requests share a connection. */
  readonly needsSharedConnection?: true;
  /** The transaction of its only hold, as the serial run numbers it. */
  readonly transaction?: number | undefined;
}

export type Point = Statement & HoldPoint;

/** A statement in a loop is held only in its first rounds. */
const repeatsMax = 3;
const likelyHeadStartsMax = 2;

export function pointsOf(statements: readonly Statement[]): readonly Point[] {
  const counts = new Map<string, number>();
  return statements
    .filter(({ isFromWorker }) => !isFromWorker)
    .map((statement) => {
      const skip = counts.get(statement.site) ?? 0;
      counts.set(statement.site, skip + 1);
      return { ...statement, skip };
    });
}

const accessesOf = (statements: readonly Statement[]): readonly Point[] =>
  pointsOf(statements).filter(({ reads, writes }) => reads.length + writes.length > 0);

const holdAt = ({ site, skip, isResponse, isInside }: Point): HoldPoint => ({
  site,
  skip,
  ...(isResponse && { isResponse }),
  ...(isInside && { isInside }),
});

const isShared = ({ protocol }: Statement): boolean => descriptorOf(protocol)?.sharesConnections === true;

/**
 * Requests often share one connection to Redis, so a command that is held also stops those of the other request. Holding the
 * preceding response of another server does not.
 */
function responsesBeforeSharedWrites(statements: readonly Statement[]): readonly Point[] {
  return pointsOf(statements).flatMap((point, index, all) => {
    const next = all[index + 1];
    const precedesWrite =
      !isShared(point) && next !== undefined && isShared(next) && (next.commits || next.transaction !== undefined);
    return precedesWrite && point.skip < repeatsMax ? { ...point, isResponse: true as const } : [];
  });
}

/**
 * Returns the points between a request's permanent writes. A crash inside a transaction is the same as one before it, and a
 * crash after the last write is the same as a lost reply.
 */
export function interruptionsOf(statements: readonly Statement[]): readonly HoldPoint[] {
  const commits = pointsOf(statements).filter((point) => point.commits);
  const followUp = commits.find(({ isAfterReply }) => isAfterReply);
  return commits
    .slice(1)
    .filter((point) => point.skip < repeatsMax && (!point.isAfterReply || point === followUp))
    .map(holdAt);
}

/**
 * Returns the points between a job's lasting effects. A task's first is its delivery, and its last is its acknowledgement. A tick
 * with a single effect is interrupted before that, because it may have taken its work in a way that ftest cannot see.
 */
export function jobInterruptionsOf({ statements, job }: Pick<TestJob, 'statements' | 'job'>): readonly HoldPoint[] {
  const points = pointsOf(statements);
  const commits = points.filter((point) => point.commits);
  const inner = commits.slice(1).filter(({ skip }) => skip < repeatsMax);
  if (job.kind === 'follow-up') return inner.map(holdAt);
  const first = commits[0] ?? points[0]!;
  if (job.kind === 'tick') return (inner.length > 0 ? inner : [first]).map(holdAt);
  const last = commits.slice(-1).map((point) => ({ ...point, isResponse: true as const }));
  return [...inner, ...last, first].map(holdAt);
}

/** Returns the points before a job's effects at which it holds the fewest locks, because those would stop another worker. */
export function pausesOf(statements: readonly Statement[]): readonly HoldPoint[] {
  const accesses = accessesOf(statements);
  const points = accesses
    .filter(({ commits, skip }) => commits && skip < repeatsMax)
    .flatMap((commit) => {
      if (commit.transaction === undefined) return commit;
      const own = accesses.filter(({ transaction }) => transaction === commit.transaction);
      return [own.find(({ writes }) => writes.length > 0)!, own[0]!];
    });
  return (points.length > 0 ? [...new Set(points)] : accesses.slice(-1)).map(holdAt);
}

/** Returns the responses to the calls that are among a request's changes, which only those of stand-ins are. */
export const standInResponsesOf = (
  statements: readonly Statement[],
  changes: readonly Change[],
): readonly HoldPoint[] =>
  pointsOf(statements)
    .filter(({ protocol, commits, skip }) => protocol === 'http' && commits && skip < repeatsMax)
    .filter(({ writes }) => changes.some(({ table }) => writes.includes(table)))
    .map((point) => holdAt({ ...point, isResponse: true }));

/**
 * Moves the other likely holds of a transaction to a later stage, after the second request has waited for that transaction's lock.
 * It would wait at the same statement again. The orders are still run, because the requests may also share memory.
 */
export function postponedBehindLock(order: StagedOrder, locked: StagedOrder): StagedOrder {
  const isSameLock =
    locked.transaction !== undefined &&
    order.transaction === locked.transaction &&
    order.first === locked.first &&
    order.copies === locked.copies;
  return isSameLock && likelyStages.includes(order.stage) ? { ...order, stage: 'other-statements' } : order;
}

/**
 * Exchanges the first two stages, for an application whose copies serve one request at a time, as Gunicorn's default worker does.
 * The locksteps stay in front, because the requests may only be waiting for the same connection.
 */
export function withTwoCopiesFirst(orders: readonly StagedOrder[]): readonly StagedOrder[] {
  const promoted = orders.filter(({ stage }) => stage === 'two-copies');
  if (promoted.length === 0) return orders;
  const postponed = (order: StagedOrder): StagedOrder =>
    order.stage === 'first-writes' && !order.needsSharedConnection ? { ...order, stage: 'two-copies' } : order;
  const others = orders.filter((order) => !promoted.includes(order)).map(postponed);
  const isEarly = ({ stage }: StagedOrder): boolean => stage === 'first-writes';
  return [
    ...others.filter(isEarly),
    ...promoted.map((order): StagedOrder => ({ ...order, stage: 'first-writes' })),
    ...others.filter((order) => !isEarly(order)),
  ];
}

/** Returns the points at which a job can overtake its request. */
export const jobHoldsOf = (statements: readonly Statement[]): readonly HoldPoint[] =>
  interruptionsOf(statements.filter(({ isAfterReply }) => !isAfterReply));

/** Returns the points at which a request makes writes permanent. */
export const commitsOf = (statements: readonly Statement[]): readonly HoldPoint[] =>
  pointsOf(statements)
    .filter(({ commits }) => commits)
    .map(holdAt);

/** Holding a request before its first conflicting statement would only give a serial order. */
function conflictingPoints(statements: readonly Statement[], others: readonly Statement[]): readonly Point[] {
  const resources = resourcesOf(others);
  // Views and triggers hide tables, so every write counts.
  const points = pointsOf(statements).filter((point) => point.writes.length > 0 || conflicts(point, resources));
  const firstAccess = statements.find(
    ({ reads, writes, isFromWorker }) => !isFromWorker && reads.length + writes.length > 0,
  );
  const startsAfterRead =
    points[0] !== undefined && points[0].writes.length > 0 && points[0].site !== firstAccess?.site;
  return points.slice(startsAfterRead ? 0 : 1).filter(({ skip }) => skip < repeatsMax);
}

/** Before its first write, a transaction has read the most without holding a lock. Before its commit, it hides the most. */
function isFirstWriteOrCommit(point: Point, index: number, points: readonly Point[]): boolean {
  const isWriteOfTransaction = (other: Point): boolean =>
    other.transaction === point.transaction && other.writes.length > 0;
  return point.commits || points.findIndex(isWriteOfTransaction) === index;
}

/** A request often decides first, and reads a row only just before it updates it. It then applies a stale decision to fresh data. */
function readBeforeUpdate(points: readonly Point[]): readonly Point[] {
  const at = points.findIndex(({ writes }) => writes.length > 0);
  const write = points[at];
  if (write?.verb !== 'update' || !isSqlProtocol(write.protocol)) return [];
  const before = points.slice(0, at);
  return before.slice(before.findLastIndex((point) => !conflicts(point, write)) + 1).slice(0, 1);
}

/** A statement of each request. The two run at the same time in their database. */
type Meeting = readonly [Point, Point];

const isCompound = (meeting: Meeting): boolean => meeting.some(({ interior }) => interior?.isCompound);

/** Returns the writing statements that may share a table. Two plain writes to single rows cannot race. */
function meetingsOf(own: readonly Statement[], others: readonly Statement[]): readonly Meeting[] {
  const writesIn = (statements: readonly Statement[]): readonly Point[] =>
    pointsOf(statements).filter(({ interior, skip }) => interior !== undefined && skip < repeatsMax);
  const mayMeet = (a: Point, b: Point): boolean =>
    a.site === b.site || overlaps(a.interior!.tables, b.interior!.tables);
  const otherWrites = writesIn(others);
  return writesIn(own)
    .filter(({ interior }) => interior!.canWait)
    .flatMap((point) =>
      otherWrites
        .filter((other) => mayMeet(point, other))
        .map((other): Meeting => [{ ...point, isInside: true }, other]),
    );
}

/** A statement meets its own copy first, if the other request has one. */
function isLikelyMeeting([point, other]: Meeting, others: readonly Statement[]): boolean {
  const hasCopy = others.some(({ site }) => site === point.site);
  return point.skip + other.skip === 0 && (!hasCopy || point.site === other.site);
}

/** Returns holds that overlap the requests although no race is expected. Holding the only statement itself would be serial. */
function anyOverlapOf(own: readonly Statement[], meetings: readonly Meeting[]): readonly Point[] | undefined {
  const accesses = accessesOf(own);
  const last = accesses.at(-1);
  if (last === undefined || accesses.length > 1) return last && [last];
  return meetings[0] ?? [{ ...last, isResponse: true }];
}

/** Returns the numbers of statements by which a request must lead in lockstep, so that its write is next to one of the other's. */
function headStartsOf(own: readonly Point[], others: readonly Point[]): readonly number[] {
  if (own.length === others.length && own.every(({ site }, index) => site === others[index]?.site)) return [0];
  const writesIn = (points: readonly Point[], rivals: readonly Point[]): readonly number[] => {
    const resources = resourcesOf(rivals);
    return points.flatMap((point, index) =>
      point.writes.length > 0 && point.skip < repeatsMax && conflicts(point, resources) ? index : [],
    );
  };
  const otherWrites = writesIn(others, own);
  const leads = writesIn(own, others).flatMap((at) => otherWrites.flatMap((other) => [at - other - 1, at - other]));
  return leads.filter((lead) => lead >= 0).slice(0, likelyHeadStartsMax);
}

/** Pipelines and branches upset the count, so the last stage tries every head start. */
function lockstepsOf(first: number, own: readonly Point[], others: readonly Point[]): readonly StagedOrder[] {
  if (own.length + others.length <= 2) return [];
  const likely = headStartsOf(own, others);
  return own.flatMap(({ site, skip }, lead): readonly StagedOrder[] => {
    if (!likely.includes(lead) && (skip >= repeatsMax || lead === own.length - 1)) return [];
    const stage = likely.includes(lead) ? 'first-writes' : 'two-holds';
    const hold = { site, skip, isResponse: true, startsLockstep: true } as const;
    return [{ stage, first, copies: 1, holds: [hold], needsSharedConnection: true }];
  });
}

/**
 * Returns the orders in which one request starts.
 *
 * @param own The statements that it sends if it runs first.
 * @param others The statements that the other request sends if that runs first.
 */
export function ordersOf(
  first: number,
  own: readonly Statement[],
  others: readonly Statement[],
): readonly StagedOrder[] {
  const [points, otherPoints] = [conflictingPoints(own, others), conflictingPoints(others, own)];
  // A held COMMIT keeps its locks, and both requests then go on at once. A race that this shows by chance is hard to explain.
  const writesFirst = points
    .filter(isFirstWriteOrCommit)
    .sort((a, b) => Number(a.verb === 'commit') - Number(b.verb === 'commit'));
  const likely = [...readBeforeUpdate(points), ...writesFirst];
  const rest = points.filter((point) => !likely.includes(point));
  const otherWrites = otherPoints.filter(({ writes }) => writes.length > 0);
  const doubles = likely.flatMap((point) => otherWrites.map((other) => [point, other]));
  const meetings = meetingsOf(own, others);
  const likelyMeetings = meetings.filter((meeting) => isCompound(meeting) && isLikelyMeeting(meeting, others));
  const otherMeetings = meetings.filter((meeting) => isCompound(meeting) && !likelyMeetings.includes(meeting));
  const fallback = likely.length + likelyMeetings.length === 0 ? anyOverlapOf(own, meetings) : undefined;
  const order =
    (stage: Stage, copies: 1 | 2) =>
    (held: Point | readonly Point[]): StagedOrder => ({
      stage,
      first,
      copies,
      holds: [held].flat().map(holdAt),
      ...('site' in held && { transaction: held.transaction }),
    });
  return [
    ...(fallback === undefined ? [...likely, ...likelyMeetings] : [fallback]).map(order('first-writes', 1)),
    ...responsesBeforeSharedWrites(own).map(order('first-writes', 1)),
    ...[...likely, ...likelyMeetings].map(order('two-copies', 2)),
    ...([1, 2] as const).flatMap((copies) => rest.map(order('other-statements', copies))),
    ...([1, 2] as const).flatMap((copies) => [...doubles, ...otherMeetings].map(order('two-holds', copies))),
    ...lockstepsOf(first, accessesOf(own), accessesOf(others)),
  ];
}
