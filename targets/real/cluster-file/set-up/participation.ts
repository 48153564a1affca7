/**
 * Follows which nodes take part in the cluster during the set-up. A follower may refuse every request, so only the data that it
 * gets from its peers distinguishes it from a node that has not joined yet.
 */
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';

/** A node that is still trying to join also gets a reply now and then. */
const replicatedChangesMin = 3;

interface Evidence {
  hasServed: boolean;
  arrivals: number;
  /** The number of changes since whose predecessor the node has got data from a peer. */
  replicatedChanges: number;
}

export class Participation {
  readonly #evidence: ReadonlyMap<Endpoint, Evidence>;

  constructor(endpoints: readonly Endpoint[]) {
    const observable = endpoints.filter(({ arrivalsFrom }) => arrivalsFrom !== undefined);
    this.#evidence = new Map(observable.map((node) => [node, { hasServed: false, arrivals: 0, replicatedChanges: 0 }]));
  }

  /** Whether every node serves or replicates. It is true if the runtime does not show the traffic. */
  get isComplete(): boolean {
    return [...this.#evidence.values()].every(
      ({ hasServed, replicatedChanges }) => hasServed || replicatedChanges >= replicatedChangesMin,
    );
  }

  /** Notes that a node has returned a value. */
  served(node: Endpoint): void {
    const evidence = this.#evidence.get(node);
    if (evidence !== undefined) evidence.hasServed = true;
  }

  /** Notes that some node has replied to a write or an enqueue. */
  changed(): void {
    for (const [node, evidence] of this.#evidence) {
      const arrivals = [...this.#evidence.keys()].reduce((sum, peer) => sum + node.arrivalsFrom!(peer.node), 0);
      if (arrivals > evidence.arrivals) evidence.replicatedChanges++;
      evidence.arrivals = arrivals;
    }
  }
}
