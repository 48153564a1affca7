/**
 * Three-phase commit (Skeen, Nonblocking Commit Protocols, SIGMOD 1981). The termination protocol follows Bernstein,
 * Hadzilacos, and Goodman, Concurrency Control and Recovery in Database Systems (1987), section 7.5.
 *
 * Between the vote and the commit, every operational site moves to `precommit`. No site therefore commits while another
 * operational site could still abort, so the survivors of a crash can decide among themselves.
 *
 * The protocol assumes that a site which does not respond in time has failed. If a partition or a pause breaks that
 * assumption, two groups of sites may decide differently.
 *
 * Every node is a site in every transaction, and the node that receives the request coordinates it. A message is sent
 * only after all earlier syncs complete, so votes and acknowledgements never precede their log records.
 */

import { isClientId, type Message } from '../../../node-contract/message.ts';
import type { Boot, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import { CommitTrace, type TracedNode } from '../two-phase-commit/commit-trace.ts';
import type { Decision } from '../two-phase-commit/messages.ts';
import { RecordLog } from '../two-phase-commit/record-log.ts';
import { shardedServices } from '../two-phase-commit/sharded-services.ts';
import type { ThreePhaseConfig } from './config.ts';
import { Decisions } from './decisions.ts';
import type {
  Checkpoint,
  DecisionRecord,
  LogRecord,
  Messages,
  StateRecord,
  ThreePhaseBody,
  ThreePhaseMessage,
  Undecided,
} from './messages.ts';

/** A site's state in a transaction (see Skeen's diagram of the nonblocking protocol). */
export type SiteState = 'initial' | Undecided | 'committed' | 'aborted';

/** A node's observable state. `role` is the first listed role that applies to any of its transactions. */
export interface ThreePhaseDescription extends TracedNode {
  readonly role: 'recovering' | 'terminating' | 'site';
  /** The number of undecided transactions that the node has voted yes on. */
  readonly uncertain: number;
  /** The number of commits that this incarnation has decided as coordinator. */
  readonly commits: number;
  /** Returns the node's state in a transaction, or `initial` if it has been forgotten. O(1). */
  stateOf(tx: string): SiteState;
  /**
   * Whether the node has crashed since it voted and is still undecided, so that it is not an operational site. O(1).
   */
  isRecovering(tx: string): boolean;
}

/** A transaction that this node coordinates, either from the start or after a takeover. */
interface Coordinated {
  readonly tx: string;
  /** Null after a takeover, because the client belongs to the failed coordinator. */
  readonly client: { readonly id: string; readonly msgId: number } | null;
  phase: 'voting' | 'polling' | 'precommitting';
  /** The sites that have voted yes, reported their state, or acknowledged in the current phase. */
  readonly answers: Map<string, Undecided>;
  /** The sites that must acknowledge the precommit. */
  expected: readonly string[];
  /** Ticks since the phase began. */
  ticksWaited: number;
}

/** An undecided transaction that this site has voted yes on. */
interface OpenTransaction {
  readonly tx: string;
  readonly name: Scalar | null;
  state: Undecided;
  readonly isRecovering: boolean;
  /** The states reported by other recovering sites. */
  readonly recoveringStates: Map<string, Undecided>;
  /** Ticks until this site takes over or, if it is recovering, inquires again. */
  ticksLeft: number;
}

/** The client requests are the same as for two-phase commit. */
const { classify } = shardedServices.get('atomic-commit')!;

export class ThreePhaseCommit implements ThreePhaseDescription {
  readonly #id: string;
  readonly #self: number;
  readonly #nodeIds: readonly string[];
  readonly #others: readonly string[];
  readonly #config: ThreePhaseConfig;
  readonly #out = new Outbox<ThreePhaseBody>();
  readonly #log: RecordLog<LogRecord, Checkpoint>;
  #incarnation = 0;
  #transactions = 0;

  readonly #coordinated = new Map<string, Coordinated>();
  readonly #open = new Map<string, OpenTransaction>();
  readonly #decisions: Decisions;

  // Observable state.
  role: ThreePhaseDescription['role'] = 'site';
  commits = 0;
  readonly trace = new CommitTrace();

  #isTicking = false;

  constructor({ id, nodeIds, config }: Boot<ThreePhaseConfig>) {
    this.#id = id;
    this.#self = nodeIds.indexOf(id);
    this.#nodeIds = nodeIds;
    this.#others = nodeIds.filter((other) => other !== id);
    this.#config = config;
    this.#log = new RecordLog(this.#out, config.checkpointRecords);
    this.#decisions = new Decisions(this.#out, this.#others, config, this.#open);
  }

  // Observable state.

  get primary(): boolean {
    return this.#coordinated.size > 0;
  }
  get term(): number {
    return this.#incarnation;
  }
  get unfinished(): number {
    return this.#coordinated.size + this.#open.size;
  }
  get uncertain(): number {
    return this.#open.size;
  }
  stateOf(tx: string): SiteState {
    const decision = this.#decisions.get(tx)?.decision;
    if (decision !== undefined) return decision === 'commit' ? 'committed' : 'aborted';
    return this.#open.get(tx)?.state ?? 'initial';
  }
  isRecovering(tx: string): boolean {
    return this.#open.get(tx)?.isRecovering ?? false;
  }

  step(event: Event<ThreePhaseBody>): readonly Effect<ThreePhaseBody>[] {
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#onTick();
    this.#checkpointIfDue();
    if (!this.#isTicking && (this.#coordinated.size > 0 || this.#open.size > 0)) {
      this.#isTicking = true;
      this.#out.setTimer('tick', this.#config.tickMs);
    }
    return this.#out.take();
  }

  #receive({ src, body }: Message<ThreePhaseBody>): void {
    if (isClientId(src)) this.#onClientRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<ThreePhaseMessage> = {
    'vote-request': (src, body) => this.#onVoteRequest(src, body),
    vote: (src, { tx, vote }) => this.#onVote(src, tx, vote),
    precommit: (src, { tx }) => this.#onPrecommit(src, tx),
    acknowledge: (src, { tx }) => this.#onAcknowledge(src, tx),
    decide: (src, { tx, decision }) => this.#onDecide(src, tx, decision),
    poll: (src, { tx }) => this.#onPoll(src, tx),
    state: (src, { tx, state }) => this.#onState(src, tx, state),
    inquire: (src, { tx }) => this.#onInquire(src, tx),
    'decision-durable': (_, { tx, decision }) => this.trace.add(tx, 'followed', decision),
    standing: (src, { tx, state }) => this.#onStanding(src, tx, state),
    'may-forget': (src, body) => this.#decisions.onMayForget(src, body),
    forgettable: (src, { batch }) => this.#decisions.onForgettable(src, batch),
  };

  #sendAll(to: readonly string[], body: ThreePhaseMessage): void {
    for (const id of to) this.#out.send(id, body);
  }

  #answer(client: string, msgId: number, reply: Reply): void {
    this.#out.send(client, inReplyTo(msgId, reply));
  }

  // Coordinator: the vote, precommit, and decision phases.

  #onClientRequest(client: string, body: Request): void {
    const { msg_id: msgId, txn, against } = body as Request & { readonly msg_id: number };
    const kind = classify(body);
    if (typeof kind === 'object') this.#answer(client, msgId, kind);
    else if (kind === 'query') this.#answer(client, msgId, this.#inspect(txn as Scalar));
    else this.#begin({ id: client, msgId }, txn as Scalar, against as readonly string[]);
  }

  #begin(client: NonNullable<Coordinated['client']>, name: Scalar, against: readonly string[]): void {
    const tx = `${this.#id}.${this.#incarnation}.${++this.#transactions}`;
    this.#coordinated.set(tx, {
      tx,
      client,
      phase: 'voting',
      answers: new Map(),
      expected: this.#nodeIds,
      ticksWaited: 0,
    });
    this.#sendAll(this.#nodeIds, { type: 'vote-request', tx, name, against });
  }

  #onVote(src: string, tx: string, vote: 'yes' | 'no'): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated?.phase !== 'voting') return;
    if (vote === 'no') {
      this.#out.cover('voted-no');
      this.#decide(coordinated, 'abort', errorReply('abort', `${src} voted no`));
      return;
    }
    coordinated.answers.set(src, 'wait');
    if (coordinated.answers.size < this.#nodeIds.length) return;
    if (this.#config.bug === 'no-precommit') this.#decide(coordinated, 'commit', { type: 'transact_ok' });
    else this.#precommitAll(coordinated, this.#nodeIds);
  }

  #precommitAll(coordinated: Coordinated, operational: readonly string[]): void {
    coordinated.phase = 'precommitting';
    coordinated.ticksWaited = 0;
    coordinated.answers.clear();
    coordinated.expected = operational;
    this.#sendAll(operational, { type: 'precommit', tx: coordinated.tx });
  }

  #onAcknowledge(src: string, tx: string): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated?.phase !== 'precommitting') return;
    coordinated.answers.set(src, 'precommit');
    if (coordinated.expected.every((id) => coordinated.answers.has(id)))
      this.#decide(coordinated, 'commit', { type: 'transact_ok' });
  }

  /** Logs the decision first, so that it is durable before any other site learns of it. */
  #decide(coordinated: Coordinated, decision: Decision, reply: Reply): void {
    const { tx, client } = coordinated;
    this.#coordinated.delete(tx);
    if (decision === 'commit') {
      this.commits++;
      this.trace.add(tx, 'decided', decision, this.#nodeIds);
    }
    this.#applyDecision(tx, decision);
    this.#sendAll(this.#others, { type: 'decide', tx, decision });
    if (client !== null) this.#answer(client.id, client.msgId, reply);
  }

  // Participant.

  #onVoteRequest(src: string, { tx, name, against }: Messages['vote-request']): void {
    if (this.#open.has(tx)) return;
    if (this.#decisions.get(tx) !== undefined || this.#decisions.isForgotten(tx)) {
      this.#out.send(src, { type: 'vote', tx, vote: 'no' });
    } else if (against.includes(this.#id)) {
      this.#out.cover('voted-no-on-request');
      this.trace.add(tx, 'voted-no');
      this.#logDecision({ tx, name, vote: 'no', decision: 'abort' });
      this.#out.send(src, { type: 'vote', tx, vote: 'no' });
    } else {
      this.#trackUndecided({ tx, name, state: 'wait' }, false, this.#config.silenceTicks);
      if (this.#config.bug !== 'wait-not-durable') this.#log.force({ tx, name, state: 'wait' });
      this.trace.add(tx, 'voted-yes');
      this.#out.send(src, { type: 'vote', tx, vote: 'yes' });
    }
  }

  #trackUndecided({ tx, name, state }: StateRecord, isRecovering: boolean, ticksLeft: number): void {
    const open: OpenTransaction = { tx, name, state, isRecovering, recoveringStates: new Map(), ticksLeft };
    this.#open.set(tx, open);
  }

  #onPrecommit(src: string, tx: string): void {
    const open = this.#open.get(tx);
    // A site that has crashed since its vote stays out of the protocol until it learns the decision.
    if (open === undefined || open.isRecovering) return;
    open.ticksLeft = this.#config.silenceTicks;
    this.#becomePrecommitted(open);
    this.#out.send(src, { type: 'acknowledge', tx });
  }

  #becomePrecommitted(open: OpenTransaction): void {
    if (open.state === 'precommit') return;
    open.state = 'precommit';
    this.#log.force({ tx: open.tx, name: open.name, state: 'precommit' });
  }

  #onDecide(src: string, tx: string, decision: Decision): void {
    const coordinated = this.#coordinated.get(tx);
    this.#coordinated.delete(tx);
    if (this.#decisions.get(tx) === undefined && !this.#decisions.isForgotten(tx)) this.#applyDecision(tx, decision);
    if (coordinated === undefined) return;
    // Forward the decision, because other sites may be waiting for us as their coordinator.
    this.#sendAll(
      this.#others.filter((id) => id !== src),
      { type: 'decide', tx, decision },
    );
    if (coordinated.client === null) return;
    // We get here only if this coordinator was wrongly presumed failed and another site took over.
    const reply: Reply =
      decision === 'commit' ? { type: 'transact_ok' } : errorReply('abort', 'another site has decided');
    this.#answer(coordinated.client.id, coordinated.client.msgId, reply);
  }

  #applyDecision(tx: string, decision: Decision): void {
    const open = this.#open.get(tx);
    if (open === undefined && this.#decisions.get(tx) !== undefined) return;
    this.#logDecision({ tx, name: open?.name ?? null, vote: open === undefined ? null : 'yes', decision });
  }

  #logDecision(record: DecisionRecord): void {
    const { tx, decision } = record;
    this.#log.force(record);
    // Report the decision to the invariants only once it is durable. Until then a crash may undo it, and no other site
    // has seen it.
    this.#out.send(this.#id, { type: 'decision-durable', tx, decision });
    this.#open.delete(tx);
    this.#decisions.add(record);
    this.#decisions.forgetIfDue();
    this.#updateRole();
  }

  #inspect(name: Scalar): Reply {
    for (const open of this.#open.values()) {
      if (open.name === name) return { type: 'inspect_ok', vote: 'yes', decision: null };
    }
    const { vote, decision } = this.#decisions.named(name) ?? { vote: null, decision: null };
    return { type: 'inspect_ok', vote, decision };
  }

  // Termination protocol. A site that times out takes over, but yields to any operational site earlier in node order.

  #takeOver(open: OpenTransaction): void {
    const { tx } = open;
    this.#out.cover('took-over');
    this.#out.log(`takes over ${tx} in ${open.state}`);
    open.ticksLeft = this.#config.terminationTicks;
    const answers = new Map([[this.#id, open.state]]);
    this.#coordinated.set(tx, { tx, client: null, phase: 'polling', answers, expected: [], ticksWaited: 0 });
    this.#sendAll(this.#others, { type: 'poll', tx });
    this.#updateRole();
    if (this.#others.length === 0) this.#terminate(this.#coordinated.get(tx)!);
  }

  #onPoll(src: string, tx: string): void {
    const decided = this.#decisions.get(tx);
    const open = this.#open.get(tx);
    if (decided !== undefined) {
      this.#out.send(src, { type: 'decide', tx, decision: decided.decision });
    } else if (open === undefined) {
      this.#abortUnvoted(src, tx);
    } else if (!open.isRecovering) {
      const isBefore = this.#nodeIds.indexOf(src) < this.#self;
      const coordinated = this.#coordinated.get(tx);
      // If two sites have taken over, the later one in node order yields.
      if (isBefore && coordinated !== undefined && coordinated.client === null) this.#coordinated.delete(tx);
      open.ticksLeft = this.#config.terminationTicks;
      if (!isBefore && coordinated === undefined) this.#takeOver(open);
      this.#out.send(src, { type: 'state', tx, state: open.state });
      this.#updateRole();
    }
  }

  /** Aborts a transaction that this site has not voted on. Without its vote, no site can ever commit. */
  #abortUnvoted(src: string, tx: string): void {
    if (this.#decisions.isForgotten(tx)) return;
    this.#out.cover('aborted-before-vote');
    this.#applyDecision(tx, 'abort');
    this.#out.send(src, { type: 'decide', tx, decision: 'abort' });
  }

  #onState(src: string, tx: string, state: Undecided): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated?.phase !== 'polling') return;
    coordinated.answers.set(src, state);
    if (coordinated.answers.size === this.#nodeIds.length) this.#terminate(coordinated);
  }

  /**
   * Skeen's decision rule for the new coordinator. If any operational site is in precommit, move them all to precommit
   * and then commit. If all are in wait, no site has committed, so abort.
   *
   * It is tempting to commit immediately when a site is in precommit. But if the new coordinator then fails partway,
   * the remaining sites may all be in wait and would abort.
   */
  #terminate(coordinated: Coordinated): void {
    const { bug } = this.#config;
    const states = [...coordinated.answers.values()];
    const commits = bug === 'commits-from-wait' || states.includes('precommit');
    if (bug === 'precommit-aborts' || !commits) {
      this.#decide(coordinated, 'abort', errorReply('abort', 'the sites that are up have aborted'));
    } else {
      this.#out.cover('terminated-by-commit');
      this.#precommitAll(coordinated, [...coordinated.answers.keys()]);
    }
  }

  // Recovery. Any prefix of the previous incarnation's unsynced writes may have survived.

  #start({ incarnation, durable }: StartEvent): void {
    this.#incarnation = incarnation;
    this.#log.restore(
      durable,
      (checkpoint) => {
        this.#decisions.restore(incarnation, checkpoint?.decided ?? [], checkpoint?.forgotten ?? []);
        for (const record of checkpoint?.undecided ?? []) this.#trackUndecided(record, true, 0);
      },
      (record) => this.#replay(record),
    );
    this.#out.log(`starts with ${this.#open.size} undecided transactions`);
    this.#updateRole();
    for (const open of [...this.#open.values()]) {
      this.#out.cover('recovering');
      if (this.#config.bug === 'recovers-by-abort') this.#applyDecision(open.tx, 'abort');
      else this.#inquire(open);
    }
  }

  #replay(record: LogRecord): void {
    if ('decision' in record) {
      this.#open.delete(record.tx);
      this.#decisions.add(record);
    } else {
      this.#trackUndecided(record, true, 0);
    }
  }

  #inquire(open: OpenTransaction): void {
    open.ticksLeft = this.#config.inquireTicks;
    this.#sendAll(this.#others, { type: 'inquire', tx: open.tx });
    this.#decideAfterTotalFailure(open);
  }

  #onInquire(src: string, tx: string): void {
    const decided = this.#decisions.get(tx);
    const open = this.#open.get(tx);
    if (decided !== undefined) this.#out.send(src, { type: 'decide', tx, decision: decided.decision });
    else if (open === undefined) this.#abortUnvoted(src, tx);
    else if (open.isRecovering) this.#out.send(src, { type: 'standing', tx, state: open.state });
    // Otherwise this site is operational and will decide soon. The sender will inquire again.
  }

  #onStanding(src: string, tx: string, state: Undecided): void {
    const open = this.#open.get(tx);
    if (open === undefined || !open.isRecovering) return;
    open.recoveringStates.set(src, state);
    this.#decideAfterTotalFailure(open);
  }

  /**
   * Recovers from a total failure. Any site may have decided before it crashed, so we must wait until every site is
   * back and reports no decision. Their logged states can no longer change, so they all reach the same result.
   */
  #decideAfterTotalFailure(open: OpenTransaction): void {
    if (open.recoveringStates.size < this.#others.length) return;
    this.#out.cover('decided-after-total-failure');
    const states = [open.state, ...open.recoveringStates.values()];
    this.#applyDecision(open.tx, states.includes('precommit') ? 'commit' : 'abort');
  }

  #checkpointIfDue(): void {
    const decisions = this.#decisions;
    if (!this.#log.isCheckpointDue(decisions.size)) return;
    const undecided = [...this.#open.values()].map(({ tx, name, state }) => ({ tx, name, state }));
    this.#log.replace({ undecided, decided: decisions.all, forgotten: decisions.forgotten });
  }

  // Timeouts.

  #onTick(): void {
    this.#isTicking = false;
    for (const coordinated of this.#coordinated.values()) this.#tickCoordinator(coordinated);
    for (const open of this.#open.values()) {
      open.ticksLeft--;
      if (open.ticksLeft > 0) continue;
      if (open.isRecovering) this.#inquire(open);
      else if (!this.#coordinated.has(open.tx)) this.#takeOver(open);
    }
  }

  /** Advances the coordinator's timeout. Sites that have not responded when it expires are presumed failed. */
  #tickCoordinator(coordinated: Coordinated): void {
    coordinated.ticksWaited++;
    if (coordinated.ticksWaited < this.#config.answerTicks) return;
    switch (coordinated.phase) {
      case 'voting':
        this.#out.cover('vote-missing');
        this.#decide(coordinated, 'abort', errorReply('temporarilyUnavailable', 'timed out collecting votes'));
        break;
      case 'polling':
        this.#terminate(coordinated);
        break;
      case 'precommitting':
        this.#out.cover('acknowledgement-missing');
        this.#decide(coordinated, 'commit', { type: 'transact_ok' });
        break;
    }
  }

  #updateRole(): void {
    const isTerminating = [...this.#coordinated.values()].some(({ client }) => client === null);
    const isRecovering = [...this.#open.values()].some((open) => open.isRecovering);
    this.role = isRecovering ? 'recovering' : isTerminating ? 'terminating' : 'site';
  }
}
