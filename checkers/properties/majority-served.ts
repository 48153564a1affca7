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
const outages: ReadonlySet<string> = new Set(['timeout', 'temporarily-unavailable', 'node-not-found', 'crash']);
export const isOutage = (error: Value | undefined): boolean => {
  const name = nameOf(error) ?? '';
  return outages.has(name) || name.startsWith('connection-');
};

/** A period in which a node belongs to a majority that loses no member. */
interface Tenure {
  readonly group: Group;
  readonly sinceNs: number;
}

export const majorityHeadlines = { denied: { name: 'Unavailable despite a connected majority' } } as const;

/** Checks the ops invoked before the `heal` phase. Takes linear time, plus that of `connectivityOf`. */
export function checkMajority(
  history: History,
  nodeIds: readonly string[],
  promise: MajorityGuarantee,
): MajorityServed {
  const findings = new Findings<typeof majorityHeadlines>();
  const indexOf = new Map(nodeIds.map((id, index) => [id, index]));
  const stretches = connectivityOf(history, nodeIds);
  const tenures: (Tenure | undefined)[] = nodeIds.map(() => undefined);
  /** In-flight ops that must succeed, by invocation line. */
  const owing = new Map<number, Tenure>();
  let owed = 0;
  let next = 0;
  const end = lineOfHeal(history);
  for (let line = 0; line < history.length; line++) {
    if (stretches[next]?.from === line) enter(stretches[next++]!, history.time(line), tenures, promise);
    if (!history.isClient(line)) continue;
    const node = indexOf.get(history.node(line) ?? '');
    const tenure = node === undefined ? undefined : tenures[node];
    const invocation = history.invocationOf(line);
    if (invocation < 0) {
      const isDue = tenure !== undefined && history.time(line) - tenure.sinceNs > promise.afterMs * 1e6;
      if (isDue && line < end) owing.set(line, tenure);
      continue;
    }
    const owes = owing.get(invocation);
    owing.delete(invocation);
    if (owes === undefined || tenure?.sinceNs !== owes.sinceNs) continue;
    owed++;
    const type = history.types[line];
    if (type === okCode || (type === failCode && !isOutage(history.error(line)))) continue;
    findings.add('denied', () => ({
      lines: [invocation, line],
      sentence: sentence(history, invocation, line, owes, nodeIds),
    }));
  }
  return { owed, denied: findings.count('denied'), findings };
}

/** Updates each node's tenure at the start of an interval. */
function enter(
  { groups }: ConnectivityInterval,
  nowNs: number,
  tenures: (Tenure | undefined)[],
  { underPartialCuts = false }: MajorityGuarantee,
): void {
  groups.forEach((group, node) => {
    const before = tenures[node];
    const counts = isMajority(group, groups.length) && group.isSound && (group.isWhole || underPartialCuts);
    const lostNobody = before?.group.members.every((member) => group?.members.includes(member));
    tenures[node] = counts ? { group, sinceNs: lostNobody ? before!.sinceNs : nowNs } : undefined;
  });
}

function sentence(
  history: History,
  invocation: number,
  completion: number,
  { group, sinceNs }: Tenure,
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
  const stretches = connectivityOf(history, nodeIds).map((stretch, i, all) => ({
    majority: majorityIn(stretch),
    from: Math.max(stretch.from, first),
    to: Math.min(all[i + 1]?.from ?? end, end),
  }));
  let quorumLostNs = 0;
  let quorumsLost = 0;
  let wasLost = false;
  for (const { majority, from, to } of stretches) {
    const isLost = majority === undefined;
    if (isLost && from < to) {
      quorumLostNs += history.time(to) - history.time(from);
      if (!wasLost) quorumsLost++;
    }
    wasLost = isLost;
  }
  const partial = stretches.filter(({ majority, from, to }) => majority?.isWhole === false && from < to);
  const partialCuts = partial.length === 0 ? {} : { partialCutOutageNs: longestWithin(history, end, partial) };
  return { loadNs: history.time(end) - history.time(first), quorumLostNs, quorumsLost, ...partialCuts };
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
