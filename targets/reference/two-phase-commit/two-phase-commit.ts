/**
 * Two-phase commit with presumed abort, over sharded data (Mohan, Lindsay, and Obermarck, Transaction Management in the
 * R* Distributed Database Management System, ACM TODS 1986; Gray, Notes on Data Base Operating Systems, 1978). The
 * rules AC1 to AC5 and the term "uncertain" come from Bernstein, Hadzilacos, and Goodman, Concurrency Control and
 * Recovery in Database Systems (1987), chapter 7.
 *
 * Every node owns a shard and is a participant. The node that receives a request coordinates its transaction. The
 * owners of the keys first execute the steps under strict two-phase locking. The coordinator then collects votes,
 * decides, and announces the decision. A message is sent only after all earlier syncs complete, so a vote never
 * precedes its `prepared` record and a commit never precedes its `committing` record.
 *
 * Lock conflicts are resolved by wound-wait (locks.ts). A wounded transaction is retried with its original age.
 */

import { isClientId, type Json, type Message } from '../../../node-contract/message.ts';
import type { Boot, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import { getOrInsert } from '../../shared/maps.ts';
import { CommitTrace, type TracedNode } from './commit-trace.ts';
import type { CommitConfig } from './config.ts';
import { type LockOwner, Locks } from './locks.ts';
import type {
  Age,
  Checkpoint,
  CommitBody,
  CommitMessage,
  Committing,
  Decision,
  LogRecord,
  Messages,
  Prepared,
  Verdict,
} from './messages.ts';
import { RecordLog } from './record-log.ts';
import { isInspection } from './sharded-services.ts';
import { executeSteps, type Step, shardOf } from './steps.ts';

/** A node's observable state. `role` is `blocked` while it has an unanswered inquiry about a prepared transaction. */
export interface CommitDescription extends TracedNode {
  readonly role: 'participant' | 'blocked';
  /** The transactions that the node has prepared and whose decision it does not know. */
  readonly uncertain: readonly string[];
  /** The number of commits that this incarnation has decided as coordinator. */
  readonly commits: number;
  /** The number of transactions that the node coordinates, including commits that are not fully acknowledged. */
  readonly coordinating: number;
  /** Whether the node has logged a yes vote or a decision for the transaction. O(1). */
  isLogged(tx: string): boolean;
}

/** The coordinator's view of one participant in a transaction. */
interface Part {
  readonly node: string;
  readonly steps: Step[];
  /** The positions of these steps within the whole transaction. */
  readonly indexes: number[];
  /** The execution that produced the results, or null until they arrive. */
  execution: string | null;
  vote: 'yes' | 'read-only' | null;
  isAcknowledged: boolean;
}

interface Coordinated {
  readonly tx: string;
  readonly age: Age;
  readonly attempt: number;
  /** Null after a restart, because the client's connection is gone. */
  readonly client: { readonly id: string; readonly msgId: number; readonly request: Request } | null;
  readonly parts: Part[];
  readonly results: Json[];
  phase: 'executing' | 'voting' | 'committing';
  /** Ticks since the phase began. */
  ticksWaited: number;
}

/** A participant's view of a transaction. */
interface Cohort extends LockOwner {
  readonly tx: string;
  readonly coordinator: string;
  readonly name: Scalar | null;
  readonly steps: readonly Step[];
  readonly isWhole: boolean;
  state: LockOwner['state'];
  /** The execution ID that was sent with the results. Null before execution and after a restart. */
  execution: string | null;
  isAgainst: boolean;
  changes: readonly (readonly [key: Scalar, value: Json])[];
  /** Ticks since the transaction arrived or, once it is prepared, since the vote. */
  ticksWaited: number;
}

const earlyAbortsMax = 1000;

export class TwoPhaseCommit implements CommitDescription {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #config: CommitConfig;
  readonly #out = new Outbox<CommitBody>();
  #incarnation = 0;
  #transactions = 0;
  #executions = 0;
  /** A Lamport clock, so that a new transaction is younger than any that this node has seen. */
  #clock = 0;

  // Coordinator state.
  readonly #coordinated = new Map<string, Coordinated>();

  // Participant state.
  #contents = new Map<Scalar, Json>();
  readonly #cohorts = new Map<string, Cohort>();
  readonly #locks = new Locks<Cohort>((younger) => this.#wound(younger));
  /** Finished transactions in completion order, indexed by transaction ID and by the client's name. */
  readonly #verdicts = new Map<string, Verdict>();
  readonly #named = new Map<Scalar, Verdict>();

  /** Transactions whose abort arrived before their steps. */
  readonly #earlyAborts = new Set<string>();

  // The log, and the transactions that have a record in it (possibly not yet synced).
  readonly #log: RecordLog<LogRecord, Checkpoint>;
  readonly #logged = new Set<string>();

  // Observable state.
  role: 'participant' | 'blocked' = 'participant';
  commits = 0;
  #blockedCount = 0;
  readonly trace = new CommitTrace();

  #isTicking = false;

  constructor({ id, nodeIds, config }: Boot<CommitConfig>) {
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#config = config;
    this.#log = new RecordLog(this.#out, config.checkpointRecords);
  }

  // Observable state.

  get primary(): boolean {
    return this.#coordinated.size > 0;
  }
  get term(): number {
    return this.#incarnation;
  }
  get coordinating(): number {
    return this.#coordinated.size;
  }
  get unfinished(): number {
    return this.#coordinated.size + this.#cohorts.size;
  }
  get uncertain(): readonly string[] {
    return [...this.#cohorts.values()].filter(({ state }) => state === 'prepared').map(({ tx }) => tx);
  }
  isLogged(tx: string): boolean {
    return this.#logged.has(tx);
  }
  /** Returns the committed value of a key that this node owns. */
  held(key: Scalar): Json | undefined {
    return this.#contents.get(key);
  }

  step(event: Event<CommitBody>): readonly Effect<CommitBody>[] {
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#onTick();
    this.#checkpointIfDue();
    if (!this.#isTicking && (this.#coordinated.size > 0 || this.#cohorts.size > 0)) {
      this.#isTicking = true;
      this.#out.setTimer('tick', this.#config.tickMs);
    }
    this.role = this.#blockedCount > 0 ? 'blocked' : 'participant';
    return this.#out.take();
  }

  #receive({ src, body }: Message<CommitBody>): void {
    if (isClientId(src)) this.#onClientRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<CommitMessage> = {
    execute: (src, body) => this.#onExecute(src, body),
    executed: (src, body) => this.#onExecuted(src, body),
    refused: (_, { tx, reply }) => this.#onRefused(tx, reply),
    wounded: (_, { tx }) => this.#onWounded(tx),
    prepare: (src, { tx, execution }) => this.#onPrepare(src, tx, execution),
    vote: (src, { tx, vote }) => this.#onVote(src, tx, vote),
    decide: (src, { tx, decision }) => this.#onDecide(src, tx, decision),
    acknowledge: (src, { tx }) => this.#onAcknowledge(src, tx),
    inquire: (src, { tx }) => this.#onInquire(src, tx),
  };

  #answer(client: string, msgId: number, reply: Reply): void {
    this.#out.send(client, inReplyTo(msgId, reply));
  }

  /** Logs a record that must be durable before later messages are sent. */
  #force(record: LogRecord): void {
    this.#log.force(record);
    this.#logged.add(record.tx);
  }

  // Recovery. Any prefix of the previous incarnation's unsynced writes may have survived.

  #start({ incarnation, durable }: StartEvent): void {
    this.#incarnation = incarnation;
    this.#log.restore(
      durable,
      (checkpoint) => (checkpoint === undefined ? this.#loadInitialContents() : this.#restore(checkpoint)),
      (record) => this.#replay(record),
    );
    if (this.#config.bug === 'forgets-prepared-on-restart') this.#cohorts.clear();
    for (const cohort of this.#cohorts.values()) {
      this.#locks.acquire(cohort);
      this.#out.cover('prepared-restored');
      this.#out.send(cohort.coordinator, { type: 'inquire', tx: cohort.tx });
    }
    for (const coordinated of this.#coordinated.values()) {
      this.#out.cover('commit-resumed');
      this.#sendCommit(coordinated);
    }
    this.#out.log(
      `starts with ${this.#cohorts.size} prepared and ${this.#coordinated.size} committing transactions, ${this.#contents.size} keys`,
    );
  }

  /** Loads this shard's share of the service's initial contents. */
  #loadInitialContents(): void {
    for (const [key, value] of this.#config.offer.contents()) {
      if (this.#ownerOf(key) === this.#id) this.#contents.set(key, value);
    }
  }

  #restore(checkpoint: Checkpoint): void {
    this.#contents = new Map(checkpoint.contents);
    for (const verdict of checkpoint.verdicts) this.#remember(verdict);
    for (const record of checkpoint.prepared) this.#replay(record);
    for (const record of checkpoint.committing) this.#replay(record);
  }

  #replay(record: LogRecord): void {
    if (record.type !== 'ended') this.#logged.add(record.tx);
    switch (record.type) {
      case 'prepared':
        this.#cohorts.set(record.tx, restoredCohort(record));
        break;
      case 'decided': {
        const cohort = this.#cohorts.get(record.tx);
        if (cohort !== undefined) this.#conclude(cohort, record.decision);
        break;
      }
      case 'committing':
        this.#coordinated.set(record.tx, restoredCoordinated(record));
        break;
      case 'ended':
        this.#coordinated.delete(record.tx);
        break;
    }
  }

  #checkpointIfDue(): void {
    if (!this.#log.isCheckpointDue(this.#verdicts.size)) return;
    const cohorts = [...this.#cohorts.values()].filter(({ tx, state }) => state === 'prepared' && this.#logged.has(tx));
    const committing = [...this.#coordinated.values()].filter(({ phase }) => phase === 'committing');
    const verdicts = [...this.#verdicts.values()];
    this.#log.replace({
      contents: [...this.#contents],
      prepared: cohorts.map(preparedRecord),
      committing: committing.map(committingRecord),
      verdicts,
    });
    this.#logged.clear();
    for (const { tx } of [...cohorts, ...committing, ...verdicts]) this.#logged.add(tx);
  }

  /**
   * Remembers a finished transaction and evicts the oldest if there are too many. Eviction is safe: a participant never
   * inquires after it has applied the decision, and is never asked to vote on an execution caused by a late duplicate.
   */
  #remember(verdict: Verdict): void {
    this.#verdicts.set(verdict.tx, verdict);
    if (verdict.name !== null) this.#named.set(verdict.name, verdict);
    if (this.#verdicts.size <= this.#config.verdictsMax) return;
    const [[tx, { name }]] = this.#verdicts as unknown as [[string, Verdict]];
    this.#verdicts.delete(tx);
    if (name !== null && this.#named.get(name)?.tx === tx) this.#named.delete(name);
  }

  // Coordinator.

  #onClientRequest(client: string, body: Request): void {
    const { offer } = this.#config;
    const { msg_id: msgId, ...request } = body as Request & { readonly msg_id: number };
    const kind = offer.classify(body);
    if (typeof kind === 'object') this.#answer(client, msgId, kind);
    else if (isInspection(request)) this.#answer(client, msgId, this.#inspect(request));
    else this.#begin({ id: client, msgId, request }, 1);
  }

  /** Starts an attempt. Each attempt is a new transaction that inherits the original age. */
  #begin(client: NonNullable<Coordinated['client']>, attempt: number, oldAge?: Age): void {
    const { offer } = this.#config;
    const tx = `${this.#id}.${this.#incarnation}.${++this.#transactions}`;
    const age = oldAge ?? { clock: ++this.#clock, id: tx };
    const steps = offer.steps(client.request, this.#nodeIds);
    const parts = this.#partsOf(steps);
    const coordinated: Coordinated = {
      tx,
      age,
      attempt,
      client,
      parts,
      results: steps.map(() => null),
      phase: 'executing',
      ticksWaited: 0,
    };
    this.#coordinated.set(tx, coordinated);
    const isWhole = parts.length === 1 && steps.every(([f]) => f === 'r');
    const name = offer.nameOf?.(client.request) ?? null;
    for (const part of parts) {
      this.#out.send(part.node, { type: 'execute', tx, age, name, steps: part.steps, isWhole });
    }
    if (parts.length === 0) this.#finish(coordinated);
  }

  #partsOf(steps: readonly Step[]): Part[] {
    const parts = new Map<string, Part>();
    steps.forEach((step, index) => {
      const node = this.#ownerOf(step[1]);
      const part = getOrInsert(parts, node, () => ({
        node,
        steps: [],
        indexes: [],
        execution: null,
        vote: null,
        isAcknowledged: false,
      }));
      part.steps.push(step);
      part.indexes.push(index);
    });
    return [...parts.values()];
  }

  #ownerOf(key: Scalar): string {
    const { offer } = this.#config;
    return offer.ownerOf?.(key) ?? this.#nodeIds[shardOf(key, this.#nodeIds.length)]!;
  }

  #onExecuted(src: string, { tx, execution, results }: Messages['executed']): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated?.phase !== 'executing') return;
    const part = partOf(coordinated, src);
    // If the steps were executed twice, keep the execution ID and the results from the same, latest reply.
    part.execution = execution;
    part.indexes.forEach((index, i) => {
      coordinated.results[index] = results[i]!;
    });
    if (coordinated.parts.some((each) => each.execution === null)) return;
    if (coordinated.parts.length === 1 && part.steps.every(([f]) => f === 'r')) {
      this.#finish(coordinated);
      return;
    }
    coordinated.phase = 'voting';
    coordinated.ticksWaited = 0;
    for (const each of coordinated.parts)
      this.#out.send(each.node, { type: 'prepare', tx, execution: each.execution! });
  }

  #onVote(src: string, tx: string, vote: 'yes' | 'no' | 'read-only'): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated?.phase !== 'voting') return;
    const { parts } = coordinated;
    if (vote !== 'no') partOf(coordinated, src).vote = vote;
    // A commit requires every vote to be yes (AC3). A single no aborts.
    if (this.#config.bug === 'commit-before-all-votes') {
      if (parts.filter((part) => part.vote !== null).length * 2 > parts.length) this.#commit(coordinated, parts);
    } else if (vote === 'no') {
      this.#out.cover('voted-no');
      this.#abort(coordinated, errorReply('abort', `${src} voted no`));
    } else if (parts.every((part) => part.vote !== null)) {
      this.#commit(
        coordinated,
        parts.filter((part) => part.vote === 'yes'),
      );
    }
  }

  #commit(coordinated: Coordinated, writers: readonly Part[]): void {
    const { tx } = coordinated;
    if (writers.length === 0) {
      this.#finish(coordinated);
      return;
    }
    coordinated.phase = 'committing';
    coordinated.ticksWaited = 0;
    coordinated.parts.splice(0, coordinated.parts.length, ...writers);
    if (this.#config.bug !== 'decision-not-logged') this.#force(committingRecord(coordinated));
    this.commits++;
    this.trace.add(
      tx,
      'decided',
      'commit',
      writers.map(({ node }) => node),
    );
    this.#reply(coordinated, this.#successReply(coordinated));
    this.#sendCommit(coordinated);
    if (this.#config.bug === 'ends-before-acknowledged') this.#end(coordinated);
  }

  /**
   * Sends the commit to the participants that have not acknowledged it. They may inquire until then, so we must keep
   * it.
   */
  #sendCommit({ tx, parts }: Coordinated): void {
    for (const { node, isAcknowledged } of parts) {
      if (!isAcknowledged) this.#out.send(node, { type: 'decide', tx, decision: 'commit' });
    }
  }

  #onAcknowledge(src: string, tx: string): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated?.phase !== 'committing') return;
    partOf(coordinated, src).isAcknowledged = true;
    if (coordinated.parts.every(({ isAcknowledged }) => isAcknowledged)) this.#end(coordinated);
  }

  #end({ tx }: Coordinated): void {
    this.#coordinated.delete(tx);
    this.#log.write({ type: 'ended', tx });
  }

  /** Aborts without logging, because an unknown transaction is presumed aborted. */
  #abort(coordinated: Coordinated, reply: Reply): void {
    const { tx, parts } = coordinated;
    this.#coordinated.delete(tx);
    this.trace.add(tx, 'decided', 'abort');
    this.#reply(coordinated, reply);
    for (const { node, vote } of parts) {
      if (vote !== 'read-only') this.#out.send(node, { type: 'decide', tx, decision: 'abort' });
    }
  }

  #onRefused(tx: string, reply: Reply): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated?.phase === 'executing') this.#abort(coordinated, reply);
  }

  /** Retries with the original age, so that the transaction eventually becomes the oldest and cannot be wounded. */
  #onWounded(tx: string): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated === undefined || coordinated.phase === 'committing') return;
    const { client, attempt, age } = coordinated;
    if (client === null || attempt >= this.#config.attemptsMax) {
      this.#abort(coordinated, errorReply('txnConflict', `wounded ${attempt} times by older transactions`));
      return;
    }
    this.#abort({ ...coordinated, client: null }, errorReply('txnConflict', ''));
    this.#begin(client, attempt + 1, age);
  }

  /** Completes a read-only transaction. Its reads were consistent, and no participant needs a decision. */
  #finish(coordinated: Coordinated): void {
    this.#coordinated.delete(coordinated.tx);
    this.#reply(coordinated, this.#successReply(coordinated));
  }

  #successReply({ client, results }: Coordinated): Reply {
    return client === null ? { type: 'none' } : this.#config.offer.reply(client.request, results);
  }

  #reply({ client }: Coordinated, reply: Reply): void {
    if (client !== null) this.#answer(client.id, client.msgId, reply);
  }

  #onInquire(src: string, tx: string): void {
    const coordinated = this.#coordinated.get(tx);
    if (coordinated === undefined) {
      // Presumed abort: a commit would have been remembered until this participant acknowledged it.
      const decision = this.#config.bug === 'lost-decision-presumed-commit' ? 'commit' : 'abort';
      this.#out.cover('abort-presumed');
      this.#out.send(src, { type: 'decide', tx, decision });
    } else if (coordinated.phase === 'committing') {
      this.#out.send(src, { type: 'decide', tx, decision: 'commit' });
    }
    // Otherwise the transaction is undecided, and the participant keeps waiting.
  }

  // Participant.

  #onExecute(src: string, { tx, age, name, steps, isWhole }: Messages['execute']): void {
    // Ignore duplicates. One that arrives after the transaction was dropped or lost in a crash cannot be recognized,
    // and starts a new execution.
    if (this.#cohorts.has(tx) || this.#verdicts.has(tx) || this.#earlyAborts.has(tx)) return;
    this.#clock = Math.max(this.#clock, age.clock);
    const writes = [...new Set(steps.filter(([f]) => f !== 'r').map(([, key]) => key))];
    const reads = [...new Set(steps.filter(([f, key]) => f === 'r' && !writes.includes(key)).map(([, key]) => key))];
    const cohort: Cohort = {
      tx,
      coordinator: src,
      age,
      name,
      steps,
      isWhole,
      reads: this.#config.bug === 'no-read-locks' ? [] : reads,
      writes,
      state: 'waiting',
      execution: null,
      isAgainst: false,
      changes: [],
      ticksWaited: 0,
    };
    this.#cohorts.set(tx, cohort);
    this.#locks.enqueue(cohort);
    this.#grant();
    if (cohort.state === 'waiting') this.#out.cover('waited-for-lock');
  }

  /** Executes every waiting transaction that can now get its locks. */
  #grant(): void {
    for (let cohort = this.#locks.grant(); cohort !== undefined; cohort = this.#locks.grant()) this.#execute(cohort);
  }

  #wound(younger: Cohort): void {
    this.#out.cover('wounded');
    this.#drop(younger);
    this.#out.send(younger.coordinator, { type: 'wounded', tx: younger.tx });
  }

  #execute(cohort: Cohort): void {
    const { tx, coordinator, steps, isWhole } = cohort;
    cohort.state = 'executed';
    const result = executeSteps(this.#contents, steps);
    if ('type' in result) {
      this.#drop(cohort);
      this.#out.send(coordinator, { type: 'refused', tx, reply: result });
      return;
    }
    cohort.changes = [...result.writes];
    cohort.isAgainst = result.isAgainst;
    cohort.execution = `${this.#incarnation}.${++this.#executions}`;
    if (isWhole) this.#drop(cohort);
    this.#out.send(coordinator, { type: 'executed', tx, execution: cohort.execution, results: result.results });
  }

  /** Aborts an unprepared transaction, which a participant may do unilaterally at any time. */
  #drop(cohort: Cohort): void {
    this.#cohorts.delete(cohort.tx);
    this.#locks.release(cohort);
  }

  /**
   * Votes on the execution whose results the coordinator holds. It is tempting to vote yes on any execution of the
   * transaction. But the locks were released between executions, so another transaction may have made those results
   * stale.
   */
  #onPrepare(src: string, tx: string, execution: string): void {
    const cohort = this.#cohorts.get(tx);
    if (cohort?.state === 'prepared') {
      this.#out.send(src, { type: 'vote', tx, vote: 'yes' });
    } else if (cohort?.execution !== execution) {
      // That execution was wounded, timed out, or lost in a crash.
      if (this.#verdicts.has(tx)) return;
      const vote = this.#config.bug === 'votes-yes-when-unknown' ? 'yes' : 'no';
      this.trace.add(tx, vote === 'no' ? 'voted-no' : 'voted-yes');
      this.#out.send(src, { type: 'vote', tx, vote });
      if (cohort === undefined) return;
      this.#drop(cohort);
      this.#grant();
    } else if (cohort.isAgainst) {
      this.#out.cover('voted-no-on-request');
      this.#voteNo(cohort);
    } else if (cohort.writes.length === 0) {
      // Every participant already holds its locks, so releasing ours preserves two-phase locking. We need no decision.
      this.#drop(cohort);
      this.#out.cover('read-only-vote');
      this.#out.send(src, { type: 'vote', tx, vote: 'read-only' });
      this.#grant();
    } else {
      this.#voteYes(cohort);
    }
  }

  #voteNo(cohort: Cohort): void {
    const { tx, name, coordinator } = cohort;
    this.#drop(cohort);
    this.trace.add(tx, 'voted-no');
    this.trace.add(tx, 'followed', 'abort');
    this.#remember({ tx, name, vote: 'no', decision: 'abort' });
    this.#out.send(coordinator, { type: 'vote', tx, vote: 'no' });
    this.#grant();
  }

  /** Prepares the transaction. From here on, only the coordinator can decide its outcome. */
  #voteYes(cohort: Cohort): void {
    cohort.state = 'prepared';
    cohort.ticksWaited = 0;
    if (this.#config.bug !== 'prepare-not-durable') this.#force(preparedRecord(cohort));
    this.trace.add(cohort.tx, 'voted-yes');
    this.#out.send(cohort.coordinator, { type: 'vote', tx: cohort.tx, vote: 'yes' });
    if (this.#config.bug !== 'early-lock-release') return;
    this.#locks.release(cohort);
    this.#grant();
  }

  #onDecide(src: string, tx: string, decision: Decision): void {
    const cohort = this.#cohorts.get(tx);
    if (cohort === undefined) {
      // Either the decision was already applied, or the steps never arrived and may still be in flight.
      if (decision === 'commit') this.#out.send(src, { type: 'acknowledge', tx });
      else this.#rememberEarlyAbort(tx);
      return;
    }
    if (cohort.state === 'prepared') this.#applyDecision(cohort, decision);
    else if (decision === 'abort') this.#drop(cohort);
    else return;
    if (decision === 'commit') this.#out.send(src, { type: 'acknowledge', tx });
    this.#grant();
  }

  /** Remembers an abort that overtook its steps. Executing them later would take locks that no decision releases. */
  #rememberEarlyAbort(tx: string): void {
    if (this.#verdicts.has(tx)) return;
    this.#earlyAborts.add(tx);
    if (this.#earlyAborts.size <= earlyAbortsMax) return;
    const [oldest] = this.#earlyAborts;
    this.#earlyAborts.delete(oldest!);
  }

  #applyDecision(cohort: Cohort, decision: Decision): void {
    const { tx } = cohort;
    if (!this.#logged.has(tx)) this.#log.write(preparedRecord(cohort));
    // A commit must be durable before the coordinator forgets it. A lost abort record is harmless: it is presumed
    // again.
    if (decision === 'commit') this.#force({ type: 'decided', tx, decision });
    else this.#log.write({ type: 'decided', tx, decision });
    this.#logged.add(tx);
    this.trace.add(tx, 'followed', decision);
    this.#locks.release(cohort);
    this.#conclude(cohort, decision);
  }

  #conclude({ tx, name, changes, ticksWaited }: Cohort, decision: Decision): void {
    this.#cohorts.delete(tx);
    if (ticksWaited >= this.#config.repeatTicks) this.#blockedCount--;
    if (decision === 'commit') for (const [key, value] of changes) this.#contents.set(key, value);
    this.#remember({ tx, name, vote: 'yes', decision });
  }

  #inspect(request: Request): Reply {
    const name = request.txn as Scalar;
    const verdict = this.#named.get(name);
    if (verdict !== undefined) return { type: 'inspect_ok', vote: verdict.vote, decision: verdict.decision };
    for (const cohort of this.#cohorts.values()) {
      if (cohort.name === name && cohort.state === 'prepared')
        return { type: 'inspect_ok', vote: 'yes', decision: null };
    }
    return { type: 'inspect_ok', vote: null, decision: null };
  }

  // Timeouts.

  #onTick(): void {
    this.#isTicking = false;
    for (const coordinated of this.#coordinated.values()) this.#tickCoordinator(coordinated);
    for (const cohort of this.#cohorts.values()) this.#tickParticipant(cohort);
  }

  #tickCoordinator(coordinated: Coordinated): void {
    const { executionTicks, votingTicks, repeatTicks } = this.#config;
    coordinated.ticksWaited++;
    if (coordinated.phase === 'committing') {
      if (coordinated.ticksWaited % repeatTicks !== 0) return;
      this.#out.cover('commit-repeated');
      this.#sendCommit(coordinated);
    } else if (coordinated.ticksWaited >= (coordinated.phase === 'executing' ? executionTicks : votingTicks)) {
      // The coordinator may abort for any reason until it has logged a commit.
      this.#out.cover('coordinator-timed-out');
      const awaited = coordinated.phase === 'executing' ? 'the steps' : 'the votes';
      this.#abort(coordinated, errorReply('temporarilyUnavailable', `not all of ${awaited} came in time`));
    }
  }

  #tickParticipant(cohort: Cohort): void {
    const { repeatTicks, unvotedTicks, bug } = this.#config;
    cohort.ticksWaited++;
    if (cohort.state !== 'prepared') {
      if (cohort.ticksWaited < unvotedTicks) return;
      this.#out.cover('participant-timed-out');
      this.#drop(cohort);
      this.#grant();
      return;
    }
    if (cohort.ticksWaited === repeatTicks) this.#blockedCount++;
    if (cohort.ticksWaited % repeatTicks !== 0) return;
    if (bug === 'unilateral-abort' || bug === 'unilateral-commit') {
      this.#applyDecision(cohort, bug === 'unilateral-abort' ? 'abort' : 'commit');
      this.#grant();
      return;
    }
    this.#out.cover('decision-inquired');
    this.#out.send(cohort.coordinator, { type: 'inquire', tx: cohort.tx });
  }
}

function partOf({ tx, parts }: Coordinated, node: string): Part {
  const part = parts.find((each) => each.node === node);
  if (part === undefined) throw new Error(`${node} is not a participant in ${tx}`);
  return part;
}

const preparedRecord = ({ tx, coordinator, age, name, reads, changes, writes }: Cohort): Prepared => ({
  type: 'prepared',
  tx,
  coordinator,
  age,
  name,
  reads,
  writes: changes,
  locked: writes,
});

const restoredCohort = ({ tx, coordinator, age, name, reads, writes, locked }: Prepared): Cohort => ({
  tx,
  coordinator,
  age,
  name,
  steps: [],
  isWhole: false,
  reads,
  writes: locked,
  state: 'prepared',
  execution: null,
  isAgainst: false,
  changes: writes,
  ticksWaited: 0,
});

const committingRecord = ({ tx, parts }: Coordinated): Committing => ({
  type: 'committing',
  tx,
  participants: parts.map(({ node }) => node),
});

const restoredCoordinated = ({ tx, participants }: Committing): Coordinated => ({
  tx,
  age: { clock: 0, id: tx },
  attempt: 1,
  client: null,
  parts: participants.map((node) => ({
    node,
    steps: [],
    indexes: [],
    execution: null,
    vote: 'yes',
    isAcknowledged: false,
  })),
  results: [],
  phase: 'committing',
  ticksWaited: 0,
});
