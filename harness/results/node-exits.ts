/** Checks the nodes that exited without being killed. That is a failure even if no client noticed, unless the target accepts it. */
import type { Verdict } from '../../checkers/checker.ts';
import { unreachablePeriods } from '../../checkers/properties/majorities.ts';
import { displayList, plural } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { nsAsSeconds, nsPerMs } from '../../history/time-units.ts';
import type { Test } from '../parts/test.ts';
import { databaseOfNode } from '../systems/databases.ts';
import type { DiskExcuse, ExcusedExit, NodeChange, NodeExit } from './execution.ts';
import { quoteLog, quoteLogBriefly } from './log-tail.ts';

/** A program needs some time to give up, and a database refuses queries for a while after it accepts connections. */
const exitDelayNsMax = 5000 * nsPerMs;

/** Returns the nodes without which this node may exit. */
export function dependenciesOf({ system, roles = [] }: Test, node: string): readonly string[] {
  if (system.kind !== 'server' || databaseOfNode(system, node)) return [];
  const { mayExitWithout = [] } = system;
  return roles.flatMap(({ role, nodes }) => (mayExitWithout.includes(role) && !nodes.includes(node) ? nodes : []));
}

export function checkExits(all: readonly NodeExit[], test: Test, history: History): Verdict {
  const accepted = all.filter(
    (exit) =>
      isAcceptedRetry(exit, test, history) ||
      dependenciesOf(test, exit.node).some((dependency) => wasUnavailable(dependency, exit, history)),
  );
  const exits = all.filter((exit) => !accepted.includes(exit));
  const acceptedExits = accepted.length > 0 && { acceptedExits: accepted.length };
  const [first, ...others] = exits;
  if (first === undefined) return { valid: true, ...acceptedExits };
  const { node, code, time, log } = first;
  const othersClause = others.length === 0 ? '' : ` (the first of ${exits.length} exits)`;
  const retryClause = first.retry?.isPermanent ? ', and could not start after the heal either' : '';
  const reason = `${node} exited unexpectedly with code ${code} at ${(time / 1e9).toFixed(1)} s${othersClause}${retryClause}. ${quoteLog(log)}`;
  return { valid: false, reason, exits, ...acceptedExits, ...adviceOn(first, test, history) };
}

/** A node may exit for lack of a peer. If it has started long ago, or has served, that peer's outage must have been close. */
function isAcceptedRetry(exit: NodeExit, { nodeIds }: Test, history: History): boolean {
  const { node, retry } = exit;
  if (retry === undefined || retry.isPermanent || nodeIds.length === 1) return false;
  // A node that has not served may have tried to join ever since its start.
  const times = retry.hasServed ? [exit.time] : [retry.time, Math.min(exit.time, retry.time + exitDelayNsMax)];
  const lacked = (peer: string): boolean => times.some((time) => wasUnavailable(peer, { ...exit, time }, history));
  return !retry.isLate || nodeIds.some((peer) => peer !== node && lacked(peer));
}

/** A node that waits for its peers to call it gives them at least this long. */
const waitForPeersNsMin = 1000 * nsPerMs;

/** Whether no missing peer can explain a failed start, because the node has neither called one nor waited for one that was away. */
export function isUnexplainedStart(exit: NodeExit, { nodeIds }: Test, history: History): boolean {
  if (!exit.retry?.hasCalledNobody) return false;
  const hasWaited = exit.time - exit.retry.time >= waitForPeersNsMin;
  return !hasWaited || !nodeIds.some((peer) => peer !== exit.node && wasUnavailable(peer, exit, history));
}

/** Returns the failed starts that are not a violation. */
export const retriedStartsOf = (exits: readonly NodeExit[], test: Test, history: History): readonly NodeExit[] =>
  exits.filter((exit) => isAcceptedRetry(exit, test, history));

/** Returns a warning if failed starts were accepted, because any of them may have had another reason than a missing peer. */
export function describeRetriedStarts(exits: readonly NodeExit[], test: Test, history: History): readonly string[] {
  const retried = retriedStartsOf(exits, test, history);
  const [first] = retried;
  if (first === undefined) return [];
  const nodes = displayList([...new Set(retried.map(({ node }) => node))].sort());
  return [
    `ftest retried ${plural(retried.length, 'failed start')} of ${nodes}, as a service manager would. The first was that of ${first.node} at ${nsAsSeconds(first.time, 1)}. ${quoteLogBriefly(first.log)}`,
  ];
}

function adviceOn(exit: NodeExit, { system, roles = [] }: Test, history: History): { advice?: string } {
  if (system.kind !== 'server' || databaseOfNode(system, exit.node)) return {};
  if (system.clusterFile !== undefined && exit.retry?.isPermanent) {
    return {
      advice: `If the log shows that a flag is right only at the first start, move it to firstFlags or joinFlags in ${system.clusterFile}.`,
    };
  }
  const { role } =
    roles.find(({ nodes }) => nodes.some((id) => databaseOfNode(system, id) && wasUnavailable(id, exit, history))) ??
    {};
  if (role === undefined) return {};
  return {
    advice: `A fault had hit ${role} or the connections to it. If the application is meant to exit then and be restarted, add mayExitWithout: ['${role}'] to the target.`,
  };
}

/** Whether a fault affected the dependency, or the node's link to it, at the time of the exit or shortly before. */
function wasUnavailable(dependency: string, { node, time }: NodeExit, history: History): boolean {
  return unreachablePeriods(history, node, dependency).some(
    ({ fromNs, toNs }) => fromNs <= time && time <= toNs + exitDelayNsMax,
  );
}

const excusePhrases: Readonly<Record<DiskExcuse, string>> = {
  'disk-error': 'after a disk error',
  'failed-call': 'after a failed system call',
  'damaged-files': 'with damaged files',
  'incomplete-writes': 'while recovering from a failed or torn write',
};
const listedExitsMax = 3;

/** Returns a warning if there are such exits, because any of them may have had another reason. */
export function describeExcusedExits(exits: readonly ExcusedExit[] = []): readonly string[] {
  if (exits.length === 0) return [];
  const listed = exits
    .slice(0, listedExitsMax)
    .map(({ node, time, excuse }) => `${node} at ${nsAsSeconds(time, 1)} ${excusePhrases[excuse]}`);
  const more = exits.length > listed.length ? `, and ${exits.length - listed.length} more` : '';
  const subject = exits.some(({ excuse }) => excuse === 'failed-call') ? 'Faults' : 'Disk faults';
  return [`${subject} excused ${plural(exits.length, 'exit')}: ${listed.join(', ')}${more}.`];
}

const quotedExitLengthMax = 400;

/** Adds the log of a node that has stayed down after an excused exit to the reason of a failed recovery. No other verdict quotes it. */
export function withLastExit(
  recovery: Verdict,
  exits: readonly ExcusedExit[],
  changes: readonly NodeChange[],
): Verdict {
  const hasReturned = ({ node, time }: ExcusedExit): boolean =>
    changes.some((change) => change.node === node && change.time > time && change.role !== 'down');
  const last = exits.findLast((exit) => !hasReturned(exit));
  if (last === undefined) return recovery;
  const { node, time, log } = last;
  const quote = quoteLog(log, 'its', quotedExitLengthMax);
  return {
    ...recovery,
    reason: `${recovery.reason}; ${node} stayed down after its exit at ${nsAsSeconds(time, 1)}. ${quote}`,
  };
}
