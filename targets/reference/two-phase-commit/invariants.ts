/**
 * The rules of atomic commitment (Bernstein, Hadzilacos, and Goodman 1987, section 7.3), checked against each node's
 * votes and decisions after every event. Monitors remember decisions across restarts. A step without a vote or decision
 * costs O(1).
 */
import type { Invariant, InvariantMonitor } from '../../../node-contract/system.ts';
import { type CommitEvent, monitorEvents, type TracedNode } from './commit-trace.ts';
import type { Decision } from './messages.ts';
import type { CommitDescription } from './two-phase-commit.ts';

const pastOf: Readonly<Record<Decision, string>> = { commit: 'committed', abort: 'aborted' };

/**
 * Returns the event's decision if it is irrevocable. A coordinator's commit is excluded, because it is final only once
 * it is durable, which the monitor cannot observe. Until then a crash may undo it, and no participant has seen it.
 */
const finalDecision = ({ kind, decision }: CommitEvent): Decision | null =>
  kind === 'decided' && decision === 'commit' ? null : decision;

function atomicity(nodeIds: readonly string[]): InvariantMonitor<TracedNode> {
  const decisions = new Map<string, { readonly decision: Decision; readonly node: string }>();
  return monitorEvents(nodeIds, (kind, changed) => {
    const { tx } = kind;
    const node = nodeIds[changed]!;
    const decision = finalDecision(kind);
    if (decision === null) return undefined;
    const first = decisions.get(tx);
    if (first === undefined) decisions.set(tx, { decision, node });
    else if (first.decision !== decision && first.node !== node) {
      return `${first.node} ${pastOf[first.decision]} ${tx}, but ${node} ${pastOf[decision]} it`;
    }
    return undefined;
  });
}

function stability(nodeIds: readonly string[]): InvariantMonitor<TracedNode> {
  const decisions = nodeIds.map(() => new Map<string, Decision>());
  return monitorEvents(nodeIds, (kind, changed) => {
    const { tx } = kind;
    const decision = finalDecision(kind);
    if (decision === null) return undefined;
    const own = decisions[changed]!;
    const first = own.get(tx);
    if (first === undefined) own.set(tx, decision);
    else if (first !== decision) return `${nodeIds[changed]} ${pastOf[first]} ${tx} and later ${pastOf[decision]} it`;
    return undefined;
  });
}

function unanimity(nodeIds: readonly string[]): InvariantMonitor<TracedNode> {
  const yes = new Map(nodeIds.map((id) => [id, new Set<string>()]));
  return monitorEvents(nodeIds, ({ tx, kind, decision, participants }, changed) => {
    const node = nodeIds[changed]!;
    if (kind === 'voted-yes') yes.get(node)!.add(tx);
    if (kind !== 'decided' || decision !== 'commit') return undefined;
    const without = participants.find((participant) => !yes.get(participant)!.has(tx));
    return without === undefined ? undefined : `${node} decided to commit ${tx}, but ${without} had not voted yes`;
  });
}

/** Builds a monitor that requires a log record for every event that `says` describes. */
const onLog =
  (says: (kind: CommitEvent) => string | undefined) =>
  (nodeIds: readonly string[]): InvariantMonitor<CommitDescription> =>
    monitorEvents(nodeIds, (kind, changed, descriptions) => {
      const said = says(kind);
      if (said === undefined || descriptions[changed]?.isLogged(kind.tx)) return undefined;
      return `${nodeIds[changed]} ${said} ${kind.tx} without logging it`;
    });

const source = 'Bernstein, Hadzilacos, Goodman 1987, §7.3';

/** The invariants shared by all atomic commitment protocols. */
export const agreement: readonly Invariant<TracedNode>[] = [
  {
    name: 'atomicity',
    violationTitle: 'Transaction partially committed',
    summary: 'No two nodes decide differently.',
    source: `${source}, AC1`,
    monitor: atomicity,
  },
  {
    name: 'stability',
    violationTitle: 'Transaction decision reversed',
    summary: 'A node never reverses its decision.',
    source: `${source}, AC2`,
    monitor: stability,
  },
  {
    name: 'unanimity',
    violationTitle: 'Commit without all votes',
    summary: 'A transaction commits only if every participant with writes has voted yes.',
    source: `${source}, AC3`,
    monitor: unanimity,
  },
];

export const invariants: readonly Invariant<CommitDescription>[] = [
  ...agreement,
  {
    name: 'prepared-is-logged',
    violationTitle: 'Vote not logged',
    summary: 'A node logs its prepared writes before it votes yes.',
    source: 'Bernstein, Hadzilacos, Goodman 1987, §7.4, DT log rule 2',
    monitor: onLog(({ kind }) => (kind === 'voted-yes' ? 'voted yes on' : undefined)),
  },
  {
    name: 'commit-is-logged',
    violationTitle: 'Commit not logged',
    summary: 'A coordinator logs every decision to commit.',
    source: 'Bernstein, Hadzilacos, Goodman 1987, §7.4, DT log rule 3',
    monitor: onLog(({ kind, decision }) =>
      kind === 'decided' && decision === 'commit' ? 'decided to commit' : undefined,
    ),
  },
];
