/**
 * A fixed primary, n1, which acknowledges a change when every replica that has joined has stored it. A single node is a
 * primary without replicas. There is no failover, so each replica's log is always a prefix of the primary's, and the
 * primary can apply a change as soon as it has stored it.
 */

import { lateNodesOf } from '../design.ts';
import type { Peer } from './peers.ts';
import { batchMax, heartbeatMs, type NodeContext, type Replica } from './replica.ts';
import { type Command, type Outcome, StateMachine, unavailable } from './state-machine.ts';

interface Append {
  /** The index of the first command. */
  readonly from: number;
  readonly commands: readonly Command[];
}

export class PrimaryBackup implements Replica<Append> {
  readonly leader = 'n1';
  readonly #node: NodeContext;
  readonly #state: StateMachine;
  readonly #log: Command[];
  /** The length of each joined replica's log, as far as the primary knows it. */
  readonly #stored = new Map<Peer, number>();

  constructor(node: NodeContext) {
    const { design, id, peers, file } = node;
    this.#node = node;
    this.#state = new StateMachine(design);
    this.#log = file.recovered as Command[];
    for (const command of this.#log) if (!this.#isSkippedInRecovery(command)) this.#state.apply(command);
    if (id !== this.leader) return;
    for (const peer of peers) {
      if (!lateNodesOf(design).includes(peer.id)) this.#stored.set(peer, 0);
      setInterval(() => void this.#replicate(peer), heartbeatMs);
    }
  }

  async execute(command: Command): Promise<Outcome> {
    if (command.op === 'read') return this.readLocally(command.key);
    const [outcome] = this.#store([command]);
    const length = this.#log.length;
    const replicas = [...this.#stored.keys()];
    await Promise.all(replicas.map((peer) => this.#replicate(peer)));
    return replicas.every((peer) => this.#stored.get(peer)! >= length) ? outcome! : unavailable;
  }

  readLocally(key: string): Outcome {
    return this.#state.read(key);
  }

  receive({ from, commands }: Append): { length: number } {
    if (from <= this.#log.length) this.#store(commands.slice(this.#log.length - from));
    return { length: this.#log.length };
  }

  #store(commands: readonly Command[]): readonly Outcome[] {
    this.#node.file.append(commands);
    this.#log.push(...commands);
    return commands.map((command) => this.#state.apply(command));
  }

  async #replicate(peer: Peer): Promise<void> {
    const from = this.#stored.get(peer) ?? 0;
    const append: Append = { from, commands: this.#log.slice(from, from + batchMax) };
    const reply = await peer.call<{ length: number }>(append);
    if (reply) this.#stored.set(peer, reply.length);
  }

  #isSkippedInRecovery({ op }: Command): boolean {
    const { design, id } = this.#node;
    if (design.bug === 'replica-loses-data') return id !== this.leader;
    return design.bug === `forgotten-${op}`;
  }
}
