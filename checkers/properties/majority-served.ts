/**
 * Checks that a majority stays available during faults. Once a majority has been running and fully connected for longer
 * than the target's stated delay, any op invoked at one of its nodes must succeed.
 *
 * An op is exempt if the majority loses a node while it is in flight, because that node may have been the leader. Nodes
 * that join do not matter. Partial partitions create competing majorities, so they are checked only if the target's
 * guarantee covers them.
 */
import { failCode, type History, okCode } from '../../history/history.ts';
import { nsAsSeconds } from '../../history/time-units.ts';
import { nameOf, type Value } from '../../history/value.ts';
import { Findings } from './findings.ts';
import { type ConnectivityInterval, connectivityOf, type Group, isMajority, majorityIn } from './majorities.ts';
import { outagesOf } from './outages.ts';
import { lineOfHeal } from './phases.ts';

/** A target's availability guarantee. */
export interface MajorityGuarantee {
  /** How long a majority must have been connected, in milliseconds. */
  readonly afterMs: number;
  /** Whether the guarantee also holds under partial partitions. */
  readonly underPartialCuts?: boolean;
}

export interface MajorityServed {
  /** The number of ops that were required to succeed. */
  readonly owed: number;
  /** The number of required ops that did not succeed. */
  readonly denied: number;
  readonly findings: Findings<typeof majorityHeadlines>;
}

/** Errors that mean the system is unavailable. Any other error counts as a response. */
const outageErrors: ReadonlySet<string> = new Set(['timeout', 'temporarily-unavailable', 'node-not-found', 'crash']);
export const isOutage = (error: Value | undefined): boolean => {
  const name = nameOf(error) ?? '';
  return outageErrors.has(name) || name.startsWith('connection-');
};

/** A period in which a node belongs to a majority that loses no member. */
interface Membership {
  readonly group: Group;
  readonly sinceNs: number;
}

export const majorityHeadlines = { denied: { name: 'Unavailable despite a connected majority' } } as const;

/** Checks the ops invoked before the `heal` phase. Takes linear time, plus that of `connectivityOf`. */
export function checkMajority(
  history: History,
  nodeIds: readonly string[],
  guarantee: MajorityGuarantee,
): MajorityServed {
  const findings = new Findings<typeof majorityHeadlines>();
  const indexOf = new Map(nodeIds.map((id, index) => [id, index]));
  const intervals = connectivityOf(history, nodeIds);
  const memberships: (Membership | undefined)[] = nodeIds.map(() => undefined);
  /** In-flight ops that must succeed, by invocation line. */
  const requiredOps = new Map<number, Membership>();
  let owed = 0;
  let next = 0;
  const end = lineOfHeal(history);
  for (let line = 0; line < history.length; line++) {
    if (intervals[next]?.from === line)
      updateMemberships(intervals[next++]!, history.time(line), memberships, guarantee);
    if (!history.isClient(line)) continue;
    const node = indexOf.get(history.node(line) ?? '');
    const membership = node === undefined ? undefined : memberships[node];
    const invocation = history.invocationOf(line);
    if (invocation < 0) {
      const mustSucceed = membership !== undefined && history.time(line) - membership.sinceNs > guarantee.afterMs * 1e6;
      if (mustSucceed && line < end) requiredOps.set(line, membership);
      continue;
    }
    const initialMembership = requiredOps.get(invocation);
    requiredOps.delete(invocation);
    if (initialMembership === undefined || membership?.sinceNs !== initialMembership.sinceNs) continue;
    owed++;
    const type = history.types[line];
    if (type === okCode || (type === failCode && !isOutage(history.error(line)))) continue;
    findings.add('denied', () => ({
      lines: [invocation, line],
      sentence: describeDenied(history, invocation, line, initialMembership, nodeIds),
    }));
  }
  return { owed, denied: findings.count('denied'), findings };
}

/** Updates each node's tenure at the start of an interval. */
function updateMemberships(
  { groups }: ConnectivityInterval,
  nowNs: number,
  memberships: (Membership | undefined)[],
  { underPartialCuts = false }: MajorityGuarantee,
): void {
  groups.forEach((group, node) => {
    const before = memberships[node];
    const qualifies =
      isMajority(group, groups.length) && group.isFaultFree && (group.isFullyConnected || underPartialCuts);
    const keptAllMembers = before?.group.members.every((member) => group?.members.includes(member));
    memberships[node] = qualifies ? { group, sinceNs: keptAllMembers ? before!.sinceNs : nowNs } : undefined;
  });
}

function describeDenied(
  history: History,
  invocation: number,
  completion: number,
  { group, sinceNs }: Membership,
  nodeIds: readonly string[],
): string {
  const error = nameOf(history.error(completion));
  const op = `the ${history.f(invocation)} that process ${history.process(invocation)} sent to ${history.node(invocation)} at ${nsAsSeconds(history.time(invocation), 3)}`;
  const members = group.members.map((member) => nodeIds[member]).join(', ');
  return `${op} did not succeed${error === undefined ? '' : ` (${error})`}, although a majority (${members}) had been up and connected since ${nsAsSeconds(sinceNs, 3)}`;
}

/** Statistics on quorum loss and partial partitions during the load. */
export interface LoadUnderFaults {
  /** From the first op to the heal. */
  readonly loadNs: number;
  /** The total time without a live connected majority, and the number of such periods. */
  readonly quorumLostNs: number;
  readonly quorumsLost: number;
  /** The longest outage while the majority was only partially connected. Absent if that never happened. */
  readonly partialCutOutageNs?: number;
}

export function loadUnderFaults(history: History, nodeIds: readonly string[]): LoadUnderFaults {
  const [first = history.length] = history.clientInvocations();
  const end = Math.min(lineOfHeal(history), history.length - 1);
  if (first >= end) return { loadNs: 0, quorumLostNs: 0, quorumsLost: 0 };
  const intervals = connectivityOf(history, nodeIds).map((interval, i, all) => ({
    majority: majorityIn(interval),
    from: Math.max(interval.from, first),
    to: Math.min(all[i + 1]?.from ?? end, end),
  }));
  let quorumLostNs = 0;
  let quorumsLost = 0;
  let wasLost = false;
  for (const { majority, from, to } of intervals) {
    const isLost = majority === undefined;
    if (isLost && from < to) {
      quorumLostNs += history.time(to) - history.time(from);
      if (!wasLost) quorumsLost++;
    }
    wasLost = isLost;
  }
  const partial = intervals.filter(({ majority, from, to }) => majority?.isFullyConnected === false && from < to);
  const partialOutage = partial.length === 0 ? {} : { partialCutOutageNs: longestWithin(history, end, partial) };
  return { loadNs: history.time(end) - history.time(first), quorumLostNs, quorumsLost, ...partialOutage };
}

/** Returns the longest overlap between an outage and one of `spans`, in nanoseconds. */
function longestWithin(
  history: History,
  end: number,
  spans: readonly { readonly from: number; readonly to: number }[],
): number {
  let longest = 0;
  let next = 0;
  for (const outage of outagesOf(history, end)) {
    while (next < spans.length && spans[next]!.to <= outage.from) next++;
    for (let i = next; i < spans.length && spans[i]!.from < outage.to; i++) {
      const [from, to] = [Math.max(spans[i]!.from, outage.from), Math.min(spans[i]!.to, outage.to)];
      longest = Math.max(longest, history.time(to) - history.time(from));
    }
  }
  return longest;
}
