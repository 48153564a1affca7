/** Decides whether a node executes a client's command, forwards it, or refuses it. */

import { callTimeoutMs, type Peer } from './peers.ts';
import type { NodeContext, Replica } from './replica.ts';
import { type Command, type Outcome, unavailable } from './state-machine.ts';

export interface Forwarded {
  readonly forwarded: Command;
}

export interface Answer {
  readonly outcome: Outcome;
  /** The leader, if it is known and is another node. */
  readonly leader?: Peer | undefined;
}

export class Router {
  /** Until the node has joined, it refuses all commands. */
  hasJoined = false;
  readonly #node: NodeContext;
  readonly #replica: Replica;
  #values = 0;
  #enqueues = 0;

  constructor(node: NodeContext, replica: Replica) {
    this.#node = node;
    this.#replica = replica;
  }

  async answer(command: Command): Promise<Answer> {
    if (!this.hasJoined) return { outcome: unavailable };
    const leader = this.#node.peers.find(({ id }) => id === this.#replica.leader);
    const outcome = await this.#route(command, leader);
    return { outcome: command.op === 'read' ? this.#finishRead(command, outcome) : outcome, leader };
  }

  async executeIfLeader(command: Command): Promise<Outcome> {
    const { id, design } = this.#node;
    if (this.#replica.leader !== id) return { kind: 'not-leader' };
    if (design.bug === 'dropped-element' && command.op === 'enqueue' && ++this.#enqueues % design.bugPeriod === 0)
      return { kind: 'ok' };
    return this.#replica.execute(command);
  }

  async #route(command: Command, leader: Peer | undefined): Promise<Outcome> {
    const { id, design } = this.#node;
    if (this.#replica.leader === id) return this.executeIfLeader(command);
    if (design.hasLocalReads && command.op === 'read') return this.#replica.readLocally(command.key);
    if (!leader) return unavailable;
    if (design.followers !== 'forward') return { kind: 'not-leader' };
    const message: Forwarded = { forwarded: command };
    return (await leader.call<Outcome>(message, 1.5 * callTimeoutMs)) ?? unavailable;
  }

  #finishRead({ key }: Command, outcome: Outcome): Outcome {
    const { bug, bugPeriod } = this.#node.design;
    if (bug === 'stale-fallback-read' && outcome.kind === 'unavailable') return this.#replica.readLocally(key);
    if (bug !== 'garbled-read' || outcome.kind !== 'value' || ++this.#values % bugPeriod !== 0) return outcome;
    const { value } = outcome;
    const garbled = [value.slice(0, 5), `${value.slice(0, 3)}???${value.slice(6)}`, value.slice(4) + value.slice(0, 4)];
    return { kind: 'value', value: garbled[bugPeriod % garbled.length]! };
  }
}
