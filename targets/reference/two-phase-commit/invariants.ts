/**
 * The rules of atomic commitment (Bernstein, Hadzilacos, and Goodman 1987, section 7.3), checked against each node's
 * votes and decisions after every event. Monitors remember decisions across restarts. A step without a vote or decision
 * costs O(1).
 */
import type { Invariant, InvariantMonitor } from '../../../node-contract/system.ts';
import { type CommitEvent, monitorEvents, type TracedNode } from './commit-trace.ts';
import type { Decision } from './messages.ts';
import type { CommitDescription } from './two-phase-commit.ts';

const pastTense: Readonly<Record<Decision, string>> = { commit: 'committed', abort: 'aborted' };

/**
 * Returns the event's decision if it is irrevocable. A coordinator's commit is excluded, because it is final only once
 * it is durable, which the monitor cannot observe. Until then a crash may undo it, and no participant has seen it.
 */
const finalDecision = ({ kind, decision }: CommitEvent): Decision | null =>
  kind === 'decided' && decision === 'commit' ? null : decision;

/** Builds a monitor that requires a log record for every event that `describe` describes. */
const requireLogged =
  (describe: (event: CommitEvent) => string | undefined) =>
  (nodeIds: readonly string[]): InvariantMonitor<CommitDescription> =>
    monitorEvents(nodeIds, (event, changed, descriptions) => {
      const action = describe(event);
      if (action === undefined || descriptions[changed]?.isLogged(event.tx)) return undefined;
      return `${nodeIds[changed]} ${action} ${event.tx} without logging it`;
    });

const source = 'Bernstein, Hadzilacos, Goodman 1987, §7.3';

/** The invariants shared by all atomic commitment protocols. */
export const agreement: readonly Invariant<TracedNode>[] = [
  {
    name: 'atomicity',
    violationTitle: 'Transaction partially committed',
    summary: 'No two nodes decide differently.',
    source: `${source}, AC1`,
    monitor(nodeIds) {
      const decisions = new Map<string, { readonly decision: Decision; readonly node: string }>();
      return monitorEvents(nodeIds, (event, changed) => {
        const { tx } = event;
        const node = nodeIds[changed]!;
        const decision = finalDecision(event);
        if (decision === null) return undefined;
        const first = decisions.get(tx);
        if (first === undefined) decisions.set(tx, { decision, node });
        else if (first.decision !== decision && first.node !== node) {
          return `${first.node} ${pastTense[first.decision]} ${tx}, but ${node} ${pastTense[decision]} it`;
        }
        return undefined;
      });
    },
  },
  {
    name: 'stability',
    violationTitle: 'Transaction decision reversed',
    summary: 'A node never reverses its decision.',
    source: `${source}, AC2`,
    monitor(nodeIds) {
      const decisions = nodeIds.map(() => new Map<string, Decision>());
      return monitorEvents(nodeIds, (event, changed) => {
        const { tx } = event;
        const decision = finalDecision(event);
        if (decision === null) return undefined;
        const nodeDecisions = decisions[changed]!;
        const first = nodeDecisions.get(tx);
        if (first === undefined) nodeDecisions.set(tx, decision);
        else if (first !== decision)
          return `${nodeIds[changed]} ${pastTense[first]} ${tx} and later ${pastTense[decision]} it`;
        return undefined;
      });
    },
  },
  {
    name: 'unanimity',
    violationTitle: 'Commit without all votes',
    summary: 'A transaction commits only if every participant with writes has voted yes.',
    source: `${source}, AC3`,
    monitor(nodeIds) {
      const yesVotes = new Map(nodeIds.map((id) => [id, new Set<string>()]));
      return monitorEvents(nodeIds, ({ tx, kind, decision, participants }, changed) => {
        const node = nodeIds[changed]!;
        if (kind === 'voted-yes') yesVotes.get(node)!.add(tx);
        if (kind !== 'decided' || decision !== 'commit') return undefined;
        const nonVoter = participants.find((participant) => !yesVotes.get(participant)!.has(tx));
        return nonVoter === undefined
          ? undefined
          : `${node} decided to commit ${tx}, but ${nonVoter} had not voted yes`;
      });
    },
  },
];

export const invariants: readonly Invariant<CommitDescription>[] = [
  ...agreement,
  {
    name: 'prepared-is-logged',
    violationTitle: 'Vote not logged',
    summary: 'A node logs its prepared writes before it votes yes.',
    source: 'Bernstein, Hadzilacos, Goodman 1987, §7.4, DT log rule 2',
    monitor: requireLogged(({ kind }) => (kind === 'voted-yes' ? 'voted yes on' : undefined)),
  },
  {
    name: 'commit-is-logged',
    violationTitle: 'Commit not logged',
    summary: 'A coordinator logs every decision to commit.',
    source: 'Bernstein, Hadzilacos, Goodman 1987, §7.4, DT log rule 3',
    monitor: requireLogged(({ kind, decision }) =>
      kind === 'decided' && decision === 'commit' ? 'decided to commit' : undefined,
    ),
  },
];
