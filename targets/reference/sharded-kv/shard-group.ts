/**
 * The state machine of a shard group: its shards, and its part in transactions. Every two-phase commit record is an
 * entry in a group's log (Gray and Lamport, Consensus on Transaction Commit, ACM TODS 2006), so coordinators and
 * participants survive the loss of a node.
 *
 * Groups use strict two-phase locking, and grant locks in log order. Transactions visit groups in ascending order,
 * which prevents deadlocks.
 */

import type { Json } from '../../../node-contract/message.ts';
import type { Reply, Request, StateMachine } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { CommitTrace } from '../two-phase-commit/commit-trace.ts';
import { type ExecutionResult, executeSteps, type Step, shardOf } from '../two-phase-commit/steps.ts';
import type { ShardedConfig } from './config.ts';
import type { Contents, Decision, GroupCommand, GroupReply, Share } from './messages.ts';
import { originOf } from './transaction-name.ts';

type Shard = {
  /** The number of the configuration in which the shard arrived. */
  readonly since: number;
  /** Whether the shard is moving to another group, and is therefore unavailable. */
  readonly isFrozen: boolean;
};

/** A transaction that is waiting for its decision. It holds locks on the keys of its steps. */
type Prepared = {
  readonly tx: string;
  readonly coordinator: number;
  readonly steps: readonly Step[];
  readonly writes: Contents;
};

export interface GroupState {
  readonly contents: Map<Scalar, Json>;
  readonly shards: Map<number, Shard>;
  /** For each shard, the last configuration in which it arrived here. */
  readonly arrivals: Map<number, number>;
  readonly prepared: Map<string, Prepared>;
  /** The parts that are waiting for locks. */
  queue: Share[];
  /**
   * The commits that this group coordinated and that some participant may not have applied, with their participants.
   */
  readonly committed: Map<string, readonly number[]>;
  /**
   * Transactions that must not commit, because a participant was answered with an abort. Only abandoned ones stay here.
   */
  readonly aborted: Set<string>;
  /** The latest incarnation that each node has announced. Transactions of earlier ones are fenced. */
  readonly lives: Map<string, number>;
}

type Writes = ExecutionResult['writes'];

const wrongGroup: GroupReply = { type: 'wrong-group' };
const locked: GroupReply = { type: 'locked' };
const waits: GroupReply = { type: 'waits' };
const noted: GroupReply = { type: 'noted' };
const decided = (decision: Decision): GroupReply => ({ type: 'decided', decision });

/** Returns a shard's initial group. Shard groups are numbered from 1. */
export const firstGroupOf = (shard: number, { groups }: ShardedConfig): number => 1 + (shard % groups);

export class ShardGroup implements StateMachine<GroupState> {
  readonly name: string;
  readonly #group: number;
  readonly #config: ShardedConfig;
  readonly #trace: CommitTrace;
  readonly #granted: (tx: string, reply: GroupReply) => void;
  /** The state as applied on this node. */
  state: GroupState;
  /** The number of transaction parts applied in this incarnation. */
  load = 0;

  /** `granted` is called whenever a transaction leaves the lock queue. */
  constructor(
    group: number,
    config: ShardedConfig,
    trace: CommitTrace,
    granted: (tx: string, reply: GroupReply) => void,
  ) {
    this.name = `group ${group}`;
    this.#group = group;
    this.#config = config;
    this.#trace = trace;
    this.#granted = granted;
    this.state = this.init();
  }

  init(): GroupState {
    const { offer, shards } = this.#config;
    const ownShards = Array.from({ length: shards }, (_, shard) => shard).filter(
      (shard) => firstGroupOf(shard, this.#config) === this.#group,
    );
    this.state = {
      contents: new Map([...offer.contents()].filter(([key]) => ownShards.includes(shardOf(key, shards)))),
      shards: new Map(ownShards.map((shard) => [shard, { since: 0, isFrozen: false }])),
      arrivals: new Map(ownShards.map((shard) => [shard, 0])),
      prepared: new Map(),
      queue: [],
      committed: new Map(),
      aborted: new Set(),
      lives: new Map(),
    };
    return this.state;
  }

  snapshot({ contents, shards, arrivals, prepared, queue, committed, aborted, lives }: GroupState): Json {
    return [contents, shards, arrivals, prepared, queue, committed, aborted, lives].map((part): Json => [...part]);
  }

  restore(snapshot: Json): GroupState {
    const [contents, shards, arrivals, prepared, queue, committed, aborted, incarnations] =
      snapshot as unknown as readonly never[][];
    this.state = {
      contents: new Map(contents),
      shards: new Map(shards),
      arrivals: new Map(arrivals),
      prepared: new Map(prepared),
      queue: [...queue!],
      committed: new Map(committed),
      aborted: new Set(aborted),
      lives: new Map(incarnations),
    };
    return this.state;
  }

  classify({ type }: { readonly type: string }): 'command' | 'query' {
    return type === 'read' ? 'query' : 'command';
  }

  /** Executes a single-group read, which neither takes locks nor queues for them. */
  query(state: GroupState, query: Request): Reply {
    const { steps } = query as GroupCommand & { readonly type: 'read' };
    const { bug } = this.#config;
    if (!this.#serves(state, steps, bug === 'reads-frozen-shard')) return wrongGroup;
    // A prepared transaction may already be committed and acknowledged to its client.
    if (this.#isLocked(state, steps) && bug !== 'reads-past-locks') return locked;
    return { type: 'done', results: (executeSteps(state.contents, steps) as ExecutionResult).results };
  }

  apply(state: GroupState, request: Request): Reply {
    const command = request as GroupCommand;
    switch (command.type) {
      case 'prepare':
      case 'commit':
        this.load++;
        return this.#execute(state, command);
      case 'resolve':
        return this.#resolve(state, command.tx);
      case 'conclude':
        this.#conclude(state, command.txs, command.decision);
        return noted;
      case 'forget':
        for (const tx of command.txs) state.committed.delete(tx);
        return noted;
      case 'fence':
        return this.#fence(state, command);
      case 'freeze':
        return this.#freeze(state, command);
      case 'install':
        return this.#install(state, command);
      case 'delete':
        return this.#delete(state, command);
      case 'read':
        throw new Error('a read must not be applied as a log entry');
    }
  }

  // Transactions.

  /**
   * Whether the group serves all keys of `steps`. Check this on apply, because a shard can move after a request
   * arrives.
   */
  #serves({ shards }: GroupState, steps: readonly Step[], isFrozenServed = false): boolean {
    if (this.#config.bug === 'no-owner-check') return true;
    return steps.every(([, key]) => {
      const shard = shards.get(shardOf(key, this.#config.shards));
      return shard !== undefined && (!shard.isFrozen || isFrozenServed);
    });
  }

  #isLocked({ prepared }: GroupState, steps: readonly Step[]): boolean {
    for (const holder of prepared.values()) if (conflicts(holder.steps, steps)) return true;
    return false;
  }

  #execute(state: GroupState, share: Share): GroupReply {
    const { tx, steps } = share;
    if (isFenced(state, tx) || (share.type === 'commit' && state.aborted.delete(tx))) return decided('abort');
    if (!this.#serves(state, steps)) return wrongGroup;
    // Also queue behind conflicting waiters, so that they do not starve.
    if (this.#isLocked(state, steps) || state.queue.some((other) => conflicts(other.steps, steps))) {
      state.queue.push(share);
      return waits;
    }
    const result = executeSteps(state.contents, steps);
    if ('type' in result) return { type: 'refused', reply: result };
    if (share.type === 'commit') this.#commit(state, share, result.writes);
    else this.#prepare(state, share, result.writes);
    return { type: 'done', results: result.results };
  }

  #prepare(state: GroupState, { tx, coordinator, steps }: Share & { readonly type: 'prepare' }, writes: Writes): void {
    const held = this.#config.bug === 'no-read-locks' ? steps.filter(([f]) => f !== 'r') : steps;
    state.prepared.set(tx, { tx, coordinator, steps: held, writes: [...writes] });
  }

  /** Commits the transaction. This is the commit point for all of its groups. */
  #commit(state: GroupState, { tx, participants }: Share & { readonly type: 'commit' }, writes: Writes): void {
    for (const [key, value] of writes) state.contents.set(key, value);
    if (participants.length === 0) return;
    state.committed.set(tx, participants);
    this.#trace.add(tx, 'followed', 'commit');
  }

  /** Retries the queued parts in order, after locks were released or a shard was frozen. */
  #grant(state: GroupState): void {
    const { queue } = state;
    if (queue.length === 0) return;
    state.queue = [];
    for (const share of queue) {
      const reply = this.#execute(state, share);
      if (reply !== waits) this.#granted(share.tx, reply);
    }
  }

  /**
   * Presumed abort: a commit is remembered until all participants have applied it, so an unknown transaction is
   * aborted.
   */
  #resolve(state: GroupState, tx: string): GroupReply {
    if (state.committed.has(tx)) return decided('commit');
    // Remember the abort, because the commit entry may still arrive.
    if (!isFenced(state, tx)) state.aborted.add(tx);
    return decided('abort');
  }

  #conclude(state: GroupState, txs: readonly string[], decision: Decision): void {
    for (const tx of txs) {
      const prepared = state.prepared.get(tx);
      if (prepared === undefined) continue;
      state.prepared.delete(tx);
      if (decision === 'commit') for (const [key, value] of prepared.writes) state.contents.set(key, value);
      this.#trace.add(tx, 'followed', decision);
    }
    this.#grant(state);
  }

  /**
   * Aborts the fenced transactions that are queued. Prepared ones are only reported, because they may have committed
   * elsewhere.
   */
  #fence(state: GroupState, { node, life }: GroupCommand & { readonly type: 'fence' }): GroupReply {
    state.lives.set(node, Math.max(life, state.lives.get(node) ?? 0));
    const isOrphaned = (tx: string): boolean => originOf(tx).node === node && isFenced(state, tx);
    for (const tx of state.aborted) if (isOrphaned(tx)) state.aborted.delete(tx);
    this.#grant(state);
    return {
      type: 'fenced',
      prepared: [...state.prepared.keys()].filter(isOrphaned),
      committed: [...state.committed.keys()].filter(isOrphaned),
    };
  }

  // Shard migration.

  #contentsOf(state: GroupState, shard: number): Contents {
    return [...state.contents].filter(([key]) => shardOf(key, this.#config.shards) === shard);
  }

  /** Freezes a shard. Returns its contents once no prepared transaction can change them. */
  #freeze(state: GroupState, { shard, number }: GroupCommand & { readonly type: 'freeze' }): GroupReply {
    const held = state.shards.get(shard);
    if (held === undefined || held.since >= number) return { type: 'frozen', contents: null };
    if (!held.isFrozen) {
      state.shards.set(shard, { since: held.since, isFrozen: true });
      this.#grant(state);
    }
    const isOfShard = ([, key]: Step): boolean => shardOf(key, this.#config.shards) === shard;
    const isLocked = [...state.prepared.values()].some(({ steps }) => steps.some(isOfShard));
    if (isLocked && this.#config.bug !== 'moves-locked-shard') return locked;
    return { type: 'frozen', contents: this.#contentsOf(state, shard) };
  }

  /**
   * Installs a shard. Ignores duplicates, because clients may have written to the shard since, or it may have moved on.
   */
  #install(state: GroupState, { shard, number, contents }: GroupCommand & { readonly type: 'install' }): GroupReply {
    if ((state.arrivals.get(shard) ?? -1) >= number && this.#config.bug !== 'installs-again') return noted;
    state.arrivals.set(shard, number);
    state.shards.set(shard, { since: number, isFrozen: false });
    for (const [key, value] of contents) state.contents.set(key, value);
    return noted;
  }

  #delete(state: GroupState, { shard, number }: GroupCommand & { readonly type: 'delete' }): GroupReply {
    const held = state.shards.get(shard);
    if (held === undefined || held.since >= number || this.#config.bug === 'reads-frozen-shard') return noted;
    state.shards.delete(shard);
    for (const [key] of this.#contentsOf(state, shard)) state.contents.delete(key);
    return noted;
  }
}

/** Whether the transaction's node has restarted since it began. */
function isFenced({ lives }: GroupState, tx: string): boolean {
  if (lives.size === 0) return false;
  const { node, life } = originOf(tx);
  return life < (lives.get(node) ?? 0);
}

/** Whether both access a common key, and at least one of them writes it. */
const conflicts = (a: readonly Step[], b: readonly Step[]): boolean =>
  a.some(([f, key]) => b.some(([g, other]) => key === other && (f !== 'r' || g !== 'r')));
