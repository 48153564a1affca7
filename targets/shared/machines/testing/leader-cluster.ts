/** A stepped cluster for leader-based protocols that use the two-part `LeaderTimeout`. */

import type { Body } from '../../../../node-contract/message.ts';
import type { Description } from '../../../../node-contract/node.ts';
import type { NodeSystem } from '../../../../node-contract/system.ts';
import { type Options, SteppedCluster } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { type Call, runSchedule, type Script } from './schedule.ts';
import { findViolations, randomTransaction, readAll } from './transactions.ts';

export class LeaderCluster<State, Config, B extends Body, D extends Description> extends SteppedCluster<
  State,
  Config,
  B,
  D
> {
  readonly #timer: string;
  readonly fates: Script['fates'] = {};

  /** `timer` names the election timer. */
  constructor(system: NodeSystem<State, Config, B, D>, timer: string, options: Options<Config, B>) {
    super(system, options);
    this.#timer = timer;
  }

  /** Whether the node is in the first part of its election timeout, during which it supports no other candidate. */
  isSticky(id: string): boolean {
    const timer = this.node(id).timers.get(this.#timer);
    return timer !== undefined && timer.minMs === timer.maxMs;
  }

  /** Fires both parts of the election timeout. */
  timeout(id: string): void {
    if (this.isSticky(id)) this.fire(id, this.#timer);
    this.fire(id, this.#timer);
  }

  /** Elects a node with the votes of the nodes outside `cut`. Throws if it does not win. */
  elect(id: string, cut: readonly string[] = []): void {
    if (!this.#campaign(id, cut)) throw new Error(`${id} was not elected`);
  }

  /** Runs a campaign and returns whether the node won. */
  #campaign(id: string, cut: readonly string[] = []): boolean {
    // The other nodes withhold their votes until their minimum timeout has passed.
    for (const other of this.nodeIds) {
      const { state, timers } = this.node(other);
      if (other === id || cut.includes(other) || state === undefined) continue;
      if (!this.isPrimary(other)) {
        if (this.isSticky(other)) this.fire(other, this.#timer);
      } else for (let i = 0; i < 2 && timers.has('check-quorum'); i++) this.fire(other, 'check-quorum');
    }
    // The first attempts may only teach the candidate the current term or ballot.
    for (let tries = 0; tries < 3 && !this.isPrimary(id); tries++) {
      this.timeout(id);
      this.settle(cut);
    }
    return this.isPrimary(id);
  }

  /** Fires a leader's heartbeat and lets the cluster settle. */
  heartbeat(id: string, cut: readonly string[] = []): void {
    this.fire(id, 'heartbeat');
    this.settle(cut);
  }

  /** Runs a random schedule of transactions, then elects each node in turn. Returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const unelected: string[] = [];
    const end = (ask: (node: string, request: Body) => Call): void => {
      this.catchUp();
      for (const id of this.nodeIds) {
        if (!this.isPrimary(id) && !this.#campaign(id)) {
          unelected.push(`${id} was not elected`);
          continue;
        }
        ask(id, readAll);
        this.heartbeat(id);
      }
    };
    const calls = runSchedule(this, { fates: this.fates, request: randomTransaction, end }, seed, steps);
    return [...this.broken.values(), ...unelected, ...findViolations(calls)];
  }

  /**
   * Runs enough heartbeats and elections for every node to learn the whole committed log. Removed nodes are added back
   * one at a time.
   */
  catchUp(): void {
    for (let round = 0; round < 20; round++) {
      const leader = this.nodes.find(({ id }) => this.isPrimary(id));
      if (leader === undefined) {
        for (const id of this.nodeIds) if (this.isSticky(id)) this.fire(id, this.#timer);
        this.timeout(this.nodeIds[round % this.nodeIds.length] as string);
      } else {
        const members = this.membersOf(leader.id);
        const missing = this.nodeIds.find((id) => !members.includes(id));
        if (missing !== undefined) this.change('add', missing, leader.id);
        this.fire(leader.id, 'heartbeat');
      }
      this.settle();
    }
  }
}
