/**
 * Simulates a load balancer that chooses the node for each op. Clients share health information: a node that failed to
 * serve is skipped for a while, unless no other is left. Decisions depend only on the history, so they are
 * deterministic.
 */

import { isOutage } from '../../checkers/properties/majority-served.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { type BalancePolicy, balanceOf } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';
import { randomStream } from '../support/random.ts';
import { haproxyId } from '../systems/haproxy.ts';

/** How long a node is skipped after it fails to serve an op. */
const skipNs = 1_000_000_000;

/** The latest sample has a weight of one over this number in the moving average of latencies. */
const smoothingDivisor = 5;

/** The number of virtual nodes per node on the hash ring, which evens out the keys. */
const pointsPerNode = 64;

/** The parts of an op that can influence the choice of node. */
type RoutedOp = Pick<Op, 'key' | 'value'>;

/** Returns the nodes in order of preference. */
type Order = (op: RoutedOp, thread: number) => readonly string[];

export class Balancer {
  readonly #order: Order;
  /** Exponentially weighted means by thread and node, because different clients may be close to different nodes. */
  readonly #latencies = new Map<string, number>();
  readonly #skippedUntil = new Map<string, number>();

  constructor(policy: Exclude<BalancePolicy, 'own'>, nodeIds: readonly string[]) {
    const latency = (thread: number, node: string): number => this.#latencies.get(`${thread} ${node}`) ?? 0;
    this.#order = {
      one: () => nodeIds,
      'round-robin': roundRobin(nodeIds),
      // Nodes that the client has not tried yet come first.
      nearest: (_: RoutedOp, thread: number) => nodeIds.toSorted((a, b) => latency(thread, a) - latency(thread, b)),
      'consistent-hashing': consistentHashing(nodeIds),
      haproxy: () => [haproxyId],
    }[policy];
  }

  choose(op: RoutedOp, thread: number, now: number): string {
    const nodes = this.#order(op, thread);
    return (nodes.find((node) => (this.#skippedUntil.get(node) ?? 0) <= now) ?? nodes[0]) as string;
  }

  /** Records the outcome of an op. It must be called for every completion. */
  recordCompletion({ node = '', time: invokedAt }: Op, { type, error, time: now }: Op, thread: number): void {
    if (type !== 'ok' && isOutage(error)) this.#skippedUntil.set(node, now + skipNs);
    else {
      const [name, ns] = [`${thread} ${node}`, now - invokedAt];
      const mean = this.#latencies.get(name) ?? ns;
      this.#latencies.set(name, mean + Math.trunc((ns - mean) / smoothingDivisor));
    }
  }
}

function roundRobin(nodeIds: readonly string[]): Order {
  let turn = 0;
  return () => {
    const first = turn++ % nodeIds.length;
    return [...nodeIds.slice(first), ...nodeIds.slice(0, first)];
  };
}

/**
 * Consistent hashing: nodes and keys are hashed onto a ring, and each key belongs to the next node on it.
 *
 * @see Karger et al.: Consistent Hashing and Random Trees (STOC 1997)
 */
function consistentHashing(nodeIds: readonly string[]): Order {
  const hashOf = (text: string): number => randomStream(0, text).uint32();
  const points = nodeIds
    .flatMap((node) => Array.from({ length: pointsPerNode }, (_, i) => ({ node, place: hashOf(`${node} ${i}`) })))
    .sort((a, b) => a.place - b.place);
  const orderByKey = new Map<string, readonly string[]>();
  return (op) => {
    const key = JSON.stringify(keyOf(op));
    const cached = orderByKey.get(key);
    if (cached !== undefined) return cached;
    const place = hashOf(key);
    // A key after the last point wraps around to the first.
    const first = Math.max(
      0,
      points.findIndex((point) => point.place >= place),
    );
    const nodes = [...new Set([...points.slice(first), ...points].map(({ node }) => node))];
    orderByKey.set(key, nodes);
    return nodes;
  };
}

/** Returns the op's key, the first key of a transaction, or null if the service has only one object. */
function keyOf({ key, value }: RoutedOp): Value {
  if (key !== undefined) return key;
  const [first] = Array.isArray(value) ? (value as readonly Value[]) : [];
  return Array.isArray(first) ? ((first as readonly Value[])[1] ?? null) : null;
}

/** Creates the balancer for a run. Returns undefined if each client stays on its node. */
export function balancerOf(spec: TestSpec, nodeIds: readonly string[]): Balancer | undefined {
  const policy = balanceOf(spec);
  return policy === 'own' ? undefined : new Balancer(policy, nodeIds);
}
