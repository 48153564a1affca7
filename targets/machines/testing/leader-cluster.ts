/** A stepped cluster of a protocol with a leader, whose followers wait for the next message of it in two parts. */

import type { Body } from '../../../protocol/message.ts';
import type { Description } from '../../../protocol/node.ts';
import type { NodeSystem } from '../../../protocol/system.ts';
import { type Options, SteppedCluster } from '../../../runtime/stepped/stepped-cluster.ts';
import { type Call, runSchedule, type Script } from './schedule.ts';
import { contradictions, randomTransaction, readAll } from './transactions.ts';

export class LeaderCluster<State, Config, B extends Body, D extends Description> extends SteppedCluster<
  State,
  Config,
  B,
  D
> {
  readonly #timer: string;
  readonly fates: Script['fates'] = {};

  /** `timer` is the one after which a node stands for leader. */
  constructor(system: NodeSystem<State, Config, B, D>, timer: string, options: Options<Config, B>) {
    super(system, options);
    this.#timer = timer;
  }

  /** Whether the minimum leader timeout still runs, by the timer that is set. */
  isSticky(id: string): boolean {
    const timer = this.node(id).timers.get(this.#timer);
    return timer !== undefined && timer.minMs === timer.maxMs;
  }

  /** Lets the leader timeout pass, both parts of it. */
  timeout(id: string): void {
    if (this.isSticky(id)) this.fire(id, this.#timer);
    this.fire(id, this.#timer);
  }

  /** Makes a node the leader, with whoever is not cut off. */
  elect(id: string, cut: readonly string[] = []): void {
    if (!this.#stands(id, cut)) throw new Error(`${id} does not lead`);
  }

  /** Whether it leads then. */
  #stands(id: string, cut: readonly string[] = []): boolean {
    // Their minimum timeout must have passed as well, or they would not help.
    for (const other of this.nodeIds) {
      const { state, timers } = this.node(other);
      if (other === id || cut.includes(other) || state === undefined) continue;
      if (!this.isPrimary(other)) {
        if (this.isSticky(other)) this.fire(other, this.#timer);
      } else for (let i = 0; i < 2 && timers.has('check-quorum'); i++) this.fire(other, 'check-quorum');
    }
    // It may first have to learn how far the others are.
    for (let tries = 0; tries < 3 && !this.isPrimary(id); tries++) {
      this.timeout(id);
      this.settle(cut);
    }
    return this.isPrimary(id);
  }

  /** One heartbeat of a leader, and all that follows from it. */
  heartbeat(id: string, cut: readonly string[] = []): void {
    this.fire(id, 'heartbeat');
    this.settle(cut);
  }

  /** What is wrong after a random schedule of transactions, in the end of which every node leads once. */
  run(seed: number, steps: number): readonly string[] {
    const unelected: string[] = [];
    const end = (ask: (node: string, request: Body) => Call): void => {
      this.catchUp();
      for (const id of this.nodeIds) {
        if (!this.isPrimary(id) && !this.#stands(id)) {
          unelected.push(`${id} does not lead`);
          continue;
        }
        ask(id, readAll);
        this.heartbeat(id);
      }
    };
    const calls = runSchedule(this, { fates: this.fates, request: randomTransaction, end }, seed, steps);
    return [...this.broken.values(), ...unelected, ...contradictions(calls)];
  }

  /**
   * Heartbeats of the leader, and elections where there is none, until all nodes must have all that is decided. Those that
   * were removed come back, one after the other.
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
