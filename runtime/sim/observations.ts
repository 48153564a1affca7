/** Collects a simulated run's role changes, broken invariants, and messages, and reports them to the journal. */

import { nodeSystemOf } from '../../harness/parts/test.ts';
import { allClients, MessageLog } from '../../harness/recording/message-log.ts';
import type { BrokenInvariant, NodeChange } from '../../harness/results/execution.ts';
import type { Session } from '../../harness/run/interfaces.ts';

type Role = Pick<NodeChange, 'role' | 'term' | 'primary'>;

export class Observations {
  readonly nodeChanges: NodeChange[] = [];
  readonly brokenInvariants: BrokenInvariant[] = [];
  /** Undefined unless a message diagram was requested. */
  readonly messageLog: MessageLog | undefined;
  readonly #session: Session;
  readonly #nowNs: () => number;
  /** Each node's latest change, by node index. */
  readonly #latest: NodeChange[];

  constructor(session: Session, nowNs: () => number) {
    this.#session = session;
    this.#nowNs = nowNs;
    const { nodeIds } = session.test;
    this.#latest = nodeIds.map((node) => ({ time: 0, node, role: 'down', term: 0, primary: false }));
    const { messagesFromMs } = session.journal;
    if (messagesFromMs !== undefined) {
      this.messageLog = new MessageLog(
        [allClients, ...nodeIds],
        () => Math.floor(nowNs() / 1000),
        messagesFromMs * 1000,
      );
    }
  }

  termOf(index: number): number {
    return this.#latest[index]!.term;
  }

  /** Records a node's role if it has changed. */
  noteRole(index: number, current: Role): void {
    const { role, term, primary } = this.#latest[index]!;
    if (current.role !== role || current.term !== term || current.primary !== primary) this.#record(index, current);
  }

  noteStop(index: number, role: 'down' | 'paused'): void {
    this.#record(index, { role, term: this.termOf(index), primary: false });
  }

  noteBrokenInvariant(name: string, node: string, reason: string): void {
    const { invariants } = nodeSystemOf(this.#session.test);
    const { violationTitle, summary, source } = invariants.find((each) => each.name === name)!;
    const rule = `${summary.replace(/\.$/, '')}${source ? ` (${source})` : ''}.`;
    const title = violationTitle === undefined ? {} : { violationTitle };
    const broken = { name, time: this.#nowNs(), node, reason, ...title, rule };
    this.brokenInvariants.push(broken);
    this.#session.journal.invariantBroken?.(broken);
  }

  #record(index: number, { role, term, primary }: Role): void {
    const change = { time: this.#nowNs(), node: this.#latest[index]!.node, role, term, primary };
    this.#latest[index] = change;
    this.nodeChanges.push(change);
    this.#session.journal.nodeChanged?.(change);
  }
}

/** Returns the counts of coverage points, sorted by name. */
export const sortedCounts = (counts: ReadonlyMap<string, number>): Record<string, number> =>
  Object.fromEntries([...counts].sort(([a], [b]) => (a < b ? -1 : 1)));
