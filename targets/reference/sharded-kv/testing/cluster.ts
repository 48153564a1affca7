/**
 * A sharded-kv cluster that tests drive step by step. Initially group 1 owns keys 0, 3, and 6, group 2 owns 1, 4, and
 * 7, and group 3 owns 2 and 5.
 */

import type { Body, Json } from '../../../../node-contract/message.ts';
import { type Options, SteppedCluster } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { runSchedule } from '../../../shared/machines/testing/schedule.ts';
import { findViolations, randomTransaction, readAll } from '../../../shared/machines/testing/transactions.ts';
import type { Raft } from '../../raft/raft.ts';
import type { Step } from '../../two-phase-commit/steps.ts';
import type { ShardedConfig } from '../config.ts';
import type { GroupCommand, ShardedBody } from '../messages.ts';
import type { ShardedDescription, ShardedStore } from '../sharded-kv.ts';
import { shardedKv } from '../system.ts';

export class Cluster extends SteppedCluster<ShardedStore, ShardedConfig, ShardedBody, ShardedDescription> {
  constructor(options: Options<ShardedConfig, ShardedBody> = {}) {
    super(shardedKv, { service: 'txn', ...options });
  }

  /** Turns a transcript's `txn KEY STEPS` into a transaction, ignoring the key. */
  override request(client: string, id: string, body: Body, msgId?: number): number {
    const { value } = body as unknown as { readonly value: Json };
    const request = body.type === 'txn' && value !== undefined ? ({ type: 'txn', txn: value } as Body) : body;
    return msgId === undefined ? super.request(client, id, request) : super.request(client, id, request, msgId);
  }

  /** Returns a node's member of a group. */
  raft(id: string, group: number): Raft {
    return this.state(id).groups[group]!;
  }

  get groups(): readonly number[] {
    return Array.from({ length: this.config.groups + 1 }, (_, group) => group);
  }

  /** Whether the member is within its minimum election timeout, during which it refuses to vote. */
  #isSticky(id: string, group: number): boolean {
    const timer = this.node(id).timers.get(`group-${group}/election`);
    return timer !== undefined && timer.minMs === timer.maxMs;
  }

  #timeout(id: string, group: number): void {
    if (this.#isSticky(id, group)) this.fire(id, `group-${group}/election`);
    this.fire(id, `group-${group}/election`);
  }

  /** Makes a node the leader of a group, using the votes of the nodes outside `cut`. */
  electIn(group: number, id: string, cut: readonly string[] = []): void {
    // The other nodes vote only after their minimum election timeout has passed.
    for (const { id: other, state, timers } of this.nodes) {
      if (other === id || cut.includes(other) || state === undefined) continue;
      const quorum = `group-${group}/check-quorum`;
      if (this.raft(other, group).role !== 'leader') {
        if (this.#isSticky(other, group)) this.fire(other, `group-${group}/election`);
      } else for (let i = 0; i < 2 && timers.has(quorum); i++) this.fire(other, quorum);
    }
    this.#timeout(id, group);
    this.settle(cut);
    if (this.raft(id, group).role !== 'leader') throw new Error(`${id} does not lead group ${group}`);
  }

  /** Runs rounds of heartbeats and elections, so that every node learns every committed entry. */
  #catchUp(): void {
    for (let round = 0; round < 20; round++) {
      for (const group of this.groups) {
        const leader = this.nodeIds.find((id) => this.raft(id, group).role === 'leader');
        if (leader === undefined) {
          for (const id of this.nodeIds) if (this.#isSticky(id, group)) this.fire(id, `group-${group}/election`);
          this.#timeout(this.nodeIds[round % this.nodeIds.length]!, group);
        } else {
          this.fire(leader, `group-${group}/heartbeat`);
        }
        this.settle();
      }
    }
  }

  /** Makes a node the leader of all groups. */
  elect(id: string, cut: readonly string[] = []): void {
    for (const group of this.groups) if (this.raft(id, group).role !== 'leader') this.electIn(group, id, cut);
  }

  /** Fires one heartbeat on each leader, and the pending retries. */
  beat(cut: readonly string[] = []): void {
    for (const { id, state } of this.nodes) {
      if (state === undefined || cut.includes(id)) continue;
      for (const group of this.groups) {
        if (this.raft(id, group).role === 'leader') this.fire(id, `group-${group}/heartbeat`);
      }
      this.settle(cut);
      for (let tries = 0; tries < 10 && this.node(id).timers.has('retry'); tries++) {
        this.fire(id, 'retry');
        this.settle(cut);
      }
    }
  }

  /** Lets the balancer start or resume a move. */
  balance(cut: readonly string[] = []): void {
    for (const { id, state } of this.nodes) {
      if (state !== undefined && this.raft(id, 0).role === 'leader') this.fire(id, 'balance');
    }
    this.settle(cut);
    this.beat(cut);
  }

  /** Lets abandoned transactions and pending moves finish. */
  #end(): void {
    for (let round = 0; round < 6; round++) {
      for (const id of this.nodeIds) this.fire(id, 'look');
      this.settle();
      this.balance();
    }
  }

  txn(client: string, id: string, steps: readonly Step[]): number {
    return this.request(client, id, { type: 'txn', txn: steps } as Body);
  }

  /** Delivers a command to a group's leader, as if another node had forwarded it. */
  command(leader: string, group: number, request: GroupCommand): void {
    const command = { client: 'call.other', id: 1, origin: this.nodeIds.at(-1)!, bornAt: 1_000_000, request };
    const forward = { type: 'forward', isQuery: false, command };
    this.receive({ src: 'other', dest: leader, body: { type: 'forward', group, body: forward } });
    this.settleExcept(() => false);
  }

  /** Syncs and delivers messages, oldest first, until only those that match `isKept` remain. */
  settleExcept(isKept: (message: string) => boolean): void {
    for (let steps = 0; steps < 10_000; steps++) {
      const synced = this.nodeIds.filter((id) => this.sync(id)).length;
      const place = this.network.findIndex(({ body }) => !isKept(JSON.stringify(body)));
      if (place >= 0) this.deliver(place);
      else if (synced === 0) return;
    }
    throw new Error('the cluster is still busy after 10,000 steps');
  }

  /** Returns a transaction's results, its error code, or undefined if there is no reply. */
  results(client: string, msgId: number): readonly Json[] | number | undefined {
    const reply = this.reply(client, msgId) as { readonly txn?: readonly Step[]; readonly code?: number } | undefined;
    return reply?.txn?.map(([, , value]) => value) ?? reply?.code;
  }

  /** Runs a random schedule of transactions, makes each node lead all groups once, and returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const calls = runSchedule(
      this,
      {
        fates: { 'append-entries-reply': 'late', forward: 'twice', granted: 'lost' },
        request: randomTransaction,
        end: (ask) => {
          this.#catchUp();
          for (const id of this.nodeIds) {
            this.elect(id);
            this.#end();
            ask(id, readAll);
            this.#end();
          }
        },
      },
      seed,
      steps,
    );
    const open = this.nodes.filter(({ state }) => state!.unfinished > 0);
    return [
      ...this.broken.values(),
      ...findViolations(calls),
      ...open.map(({ id, state }) => `${id} has ${state!.unfinished} unfinished`),
    ];
  }
}
