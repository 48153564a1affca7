/**
 * Replaces a node whose disk has lost or corrupted synced data.
 *
 * Such a node may have forgotten a vote or an acknowledged write. If it rejoined, the cluster could overturn an earlier
 * decision (Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage, FAST 2018). The stand-in therefore
 * takes no part in the protocol. Its peers see a permanent crash, which they tolerate on a minority of nodes. It only
 * relays requests, so that its clients can still reach the cluster.
 */
import { type Body, isClientId, type Message } from '../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, NodeMachine } from '../../node-contract/node.ts';
import type { Request } from './machines/machine.ts';

/**
 * A relayed client request. The receiver handles it as usual and replies directly to the client. The request may be
 * duplicated or reach two nodes, so no receiver can report that it definitely had no effect.
 */
export type Relay = {
  readonly type: 'relay';
  readonly client: string;
  readonly request: Request;
  /** The nodes that have already relayed the request. */
  readonly via: readonly string[];
};

export class StandIn implements Description {
  readonly role = 'stand-in';
  readonly primary = false;
  readonly term = 0;
  readonly #id: string;
  readonly #others: readonly string[];
  /** The peer that sent the latest message. It is probably up, and is usually the leader if there is one. */
  #lastPeer: string | undefined;

  constructor({ id, nodeIds }: Pick<Boot<unknown>, 'id' | 'nodeIds'>) {
    const self = nodeIds.indexOf(id);
    this.#id = id;
    this.#others = [...nodeIds.slice(self + 1), ...nodeIds.slice(0, self)];
  }

  step(event: Event): readonly Effect[] {
    if (event.type === 'start') return [{ type: 'log', text: 'does not rejoin: its disk lost synced data' }];
    return event.type === 'message' ? this.#receive(event.message) : [];
  }

  #receive({ src, body }: Message): readonly Effect[] {
    if (isClientId(src)) return this.#relay(src, body as Request, []);
    if (body.type === 'relay') {
      const { client, request, via } = body as Relay;
      return this.#relay(client, request, via);
    }
    this.#lastPeer = src;
    return [];
  }

  /** Relays a request to a node that has not yet relayed it. Drops the request if there is none. */
  #relay(client: string, request: Request, via: readonly string[]): readonly Effect[] {
    const known = this.#lastPeer === undefined ? this.#others : [this.#lastPeer, ...this.#others];
    const to = known.find((node) => !via.includes(node));
    if (to === undefined) return [];
    const relay: Relay = { type: 'relay', client, request, via: [...via, this.#id] };
    return [
      { type: 'mark', name: 'relayed' },
      { type: 'send', to, body: relay },
    ];
  }
}

export const standIn: NodeMachine<unknown, unknown, Body, Description> = {
  create: (boot) => new StandIn(boot),
  step: (state, event) => (state as StandIn).step(event),
  describe: (state) => state as StandIn,
};
