/**
 * Raft, after Ongaro's dissertation, without snapshots. Reads go through the log. Late nodes become voters one at a
 * time (section 4.1). Indexes start at 1, and the log has a placeholder at 0.
 */

import { lateNodesOf } from '../design.ts';
import { callTimeoutMs, type Peer } from './peers.ts';
import { batchMax, heartbeatMs, type NodeContext, type Replica } from './replica.ts';
import { type Command, type Outcome, StateMachine, unavailable } from './state-machine.ts';

const electionTimeoutMsMin = 1000;

interface Entry {
  readonly term: number;
  readonly command?: Command;
  readonly voters?: readonly string[];
}

/** An entry replaces the log from its index on. */
type StoredRecord = { term: number; votedFor: string | undefined } | { index: number; entry: Entry };

/** `lastIndex` and `lastTerm` describe the candidate's last entry, or the entry before `entries`. */
type Message = { term: number; from: string; lastIndex: number; lastTerm: number } & (
  | { type: 'vote' }
  | { type: 'append'; entries: readonly Entry[]; commitIndex: number }
);

interface Reply {
  readonly term: number;
  readonly success: boolean;
  /** After a failed append, an index at which the logs may match. */
  readonly hint?: number;
}

interface Progress {
  nextIndex: number;
  matchIndex: number;
  isInFlight: boolean;
}

export class Raft implements Replica<Message> {
  leader: string | undefined;
  readonly #node: NodeContext;
  readonly #state: StateMachine;
  readonly #log: Entry[];
  readonly #recoveredIndex: number;
  /** The clients that wait for entries of this node's current term as leader, by index. */
  readonly #waiting = new Map<number, (outcome: Outcome) => void>();
  #progress = new Map<string, Progress>();
  #term = 0;
  #votedFor: string | undefined;
  #commitIndex = 0;
  /** The latest configuration applies, even if it is not committed. */
  #configurationIndex = 0;
  #electionTimer: NodeJS.Timeout | undefined;
  #mayCampaign = true;

  constructor(node: NodeContext) {
    const { design, id, peers, file } = node;
    this.#node = node;
    this.#state = new StateMachine(design);
    const founders = [id, ...peers.map((peer) => peer.id)].filter((each) => !lateNodesOf(design).includes(each));
    this.#log = [{ term: 0, voters: founders }];
    for (const record of file.recovered as StoredRecord[]) {
      if ('entry' in record) this.#replaceEntries(record.index, [record.entry]);
      else [this.#term, this.#votedFor] = [record.term, record.votedFor];
    }
    this.#recoveredIndex = this.#lastIndex;
    if (design.formation === 'failover-starts' && id !== 'n1' && !file.isRestart) {
      this.#mayCampaign = false;
      setTimeout(() => (this.#mayCampaign = true), design.formationMs);
    }
    this.#resetElectionTimer();
    setInterval(() => this.#replicateToAll(), heartbeatMs);
  }

  async execute(command: Command): Promise<Outcome> {
    const { bug } = this.#node.design;
    if (bug === 'stale-leader-read' && command.op === 'read') return this.readLocally(command.key);
    const index = this.#lastIndex + 1;
    const committed = new Promise<Outcome>((resolve) => {
      const timer = setTimeout(resolve, callTimeoutMs, unavailable);
      this.#waiting.set(index, (outcome) => {
        clearTimeout(timer);
        resolve(outcome);
      });
    });
    this.#propose({ term: this.#term, command });
    const isEarly = bug?.startsWith('early-acknowledgment') && (command.op === 'write' || command.op === 'enqueue');
    return isEarly ? { kind: 'ok' } : committed;
  }

  readLocally(key: string): Outcome {
    return this.#commitIndex === 0 ? unavailable : this.#state.read(key);
  }

  receive(message: Message): Reply {
    this.#observeTerm(message.term);
    const [term, { from, lastIndex, lastTerm }] = [this.#term, message];
    if (message.term < term) return { term, success: false };
    if (message.type === 'vote') {
      const isUpToDate = (lastTerm - this.#log.at(-1)!.term || lastIndex - this.#lastIndex) >= 0;
      if (!isUpToDate || (this.#votedFor ?? from) !== from) return { term, success: false };
      this.#storeVote(term, from);
      this.#resetElectionTimer();
      return { term, success: true };
    }
    this.leader = from;
    this.#resetElectionTimer();
    if (this.#log[lastIndex]?.term !== lastTerm)
      return { term, success: false, hint: lastIndex > this.#lastIndex ? this.#lastIndex : this.#commitIndex };
    // A delayed message must not truncate entries that match.
    const firstNew = message.entries.findIndex((entry, at) => this.#log[lastIndex + 1 + at]?.term !== entry.term);
    if (firstNew >= 0) this.#storeEntries(lastIndex + 1 + firstNew, message.entries.slice(firstNew));
    this.#commit(Math.min(message.commitIndex, lastIndex + message.entries.length));
    return { term, success: true };
  }

  get #lastIndex(): number {
    return this.#log.length - 1;
  }

  get #isLeader(): boolean {
    return this.leader === this.#node.id;
  }

  get #voters(): readonly string[] {
    return this.#log[this.#configurationIndex]!.voters!;
  }

  #storeVote(term: number, votedFor: string | undefined): void {
    this.#node.file.append([{ term, votedFor }]);
    [this.#term, this.#votedFor] = [term, votedFor];
  }

  #storeEntries(from: number, entries: readonly Entry[]): void {
    this.#node.file.append(entries.map((entry, at) => ({ index: from + at, entry })));
    this.#replaceEntries(from, entries);
  }

  #replaceEntries(from: number, entries: readonly Entry[]): void {
    this.#log.splice(from, Infinity, ...entries);
    if (from <= this.#configurationIndex || entries.some((entry) => entry.voters))
      this.#configurationIndex = this.#log.findLastIndex((entry) => entry.voters);
  }

  #observeTerm(term: number): void {
    if (term <= this.#term) return;
    this.#storeVote(term, undefined);
    this.leader = undefined;
    for (const finish of this.#waiting.values()) finish(unavailable);
    this.#waiting.clear();
  }

  #resetElectionTimer(): void {
    clearTimeout(this.#electionTimer);
    this.#electionTimer = setTimeout(() => this.#campaign(), electionTimeoutMsMin * (1 + Math.random()));
  }

  #campaign(): void {
    const { id, peers } = this.#node;
    this.#resetElectionTimer();
    if (this.#isLeader) return;
    this.leader = undefined;
    if (!this.#mayCampaign || !this.#voters.includes(id)) return;
    const term = this.#term + 1;
    this.#storeVote(term, id);
    const votes = new Set<string>();
    const count = (voter: string, reply: Reply | undefined): void => {
      if (reply) this.#observeTerm(reply.term);
      if (!reply?.success || this.#term !== term || this.leader !== undefined) return;
      votes.add(voter);
      if (2 * this.#voters.filter((each) => votes.has(each)).length > this.#voters.length) this.#lead();
    };
    const lastTerm = this.#log.at(-1)!.term;
    const request: Message = { type: 'vote', term, from: id, lastIndex: this.#lastIndex, lastTerm };
    for (const peer of peers) void peer.call<Reply>(request).then((reply) => count(peer.id, reply));
    count(id, { term, success: true });
  }

  #lead(): void {
    const { id, peers } = this.#node;
    console.log(`${id} is the leader of term ${this.#term}`);
    this.leader = id;
    const nextIndex = this.#lastIndex + 1;
    this.#progress = new Map(peers.map((peer) => [peer.id, { nextIndex, matchIndex: 0, isInFlight: false }]));
    this.#propose({ term: this.#term });
  }

  #propose(entry: Entry): void {
    this.#storeEntries(this.#lastIndex + 1, [entry]);
    this.#advanceCommitIndex();
    this.#replicateToAll();
  }

  #replicateToAll(): void {
    for (const peer of this.#node.peers) void this.#replicate(peer);
  }

  async #replicate(peer: Peer): Promise<void> {
    const progress = this.#progress.get(peer.id);
    if (!this.#isLeader || !progress || progress.isInFlight) return;
    const [term, lastIndex] = [this.#term, progress.nextIndex - 1];
    const entries = this.#log.slice(lastIndex + 1, lastIndex + 1 + batchMax);
    const previous = { lastIndex, lastTerm: this.#log[lastIndex]!.term };
    const commitIndex = this.#commitIndex;
    const request: Message = { type: 'append', term, from: this.#node.id, ...previous, entries, commitIndex };
    progress.isInFlight = true;
    const reply = await peer.call<Reply>(request);
    progress.isInFlight = false;
    if (reply) this.#observeTerm(reply.term);
    if (!reply || this.#term !== term) return;
    if (reply.success) {
      progress.matchIndex = lastIndex + entries.length;
      progress.nextIndex = progress.matchIndex + 1;
      this.#advanceCommitIndex();
      this.#promote(peer);
    } else {
      progress.nextIndex = Math.max(1, Math.min(reply.hint! + 1, lastIndex));
    }
    if (progress.nextIndex <= this.#lastIndex) void this.#replicate(peer);
  }

  /** A change of the configuration waits for the previous one, and for a commit in the leader's own term. */
  #promote({ id }: Peer): void {
    if (this.#voters.includes(id) || this.#configurationIndex > this.#commitIndex) return;
    if (this.#log[this.#commitIndex]!.term === this.#term)
      this.#propose({ term: this.#term, voters: [...this.#voters, id] });
  }

  /** Counting replicas commits only entries of the current term (section 3.6.2). */
  #advanceCommitIndex(): void {
    const matched = this.#voters.map((id) => this.#progress.get(id)?.matchIndex ?? this.#lastIndex);
    const index = matched.sort((a, b) => b - a)[matched.length >> 1]!;
    if (this.#log[index]!.term === this.#term) this.#commit(index);
  }

  #commit(upTo: number): void {
    while (this.#commitIndex < upTo) {
      const index = ++this.#commitIndex;
      const { command } = this.#log[index]!;
      if (!command || (this.#node.design.bug === 'replica-loses-data' && index <= this.#recoveredIndex)) continue;
      const outcome = this.#state.apply(command);
      this.#waiting.get(index)?.(outcome);
      this.#waiting.delete(index);
    }
  }
}
