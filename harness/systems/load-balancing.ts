/**
 * Which node a client asks where it does not keep to its own, as load balancers have it. All clients share what is known of
 * the nodes: one that did not serve is passed over for a while, unless no other is left. It goes by the history alone, so
 * that a seed decides.
 */
import { isOutage } from '../../checkers/properties/majority-served.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { randomStream } from '../random.ts';
import { type BalancePolicy, balancePolicies, SpecError, type TestSpec } from '../spec.ts';
import { haproxyId } from './haproxy.ts';

/** How long a node is passed over that did not serve. */
const passedOverNs = 1_000_000_000;

/** Of what is known of a node's latency the last op counts for this part. */
const latestPart = 5;

/** Each node is on the ring so often: that evens out how many keys it has. */
const pointsPerNode = 64;

/** What decides between nodes: an op, and the thread of its client. */
type Asked = Pick<Op, 'key' | 'value'>;

/** The nodes in the order in which they are to be tried. */
type Order = (asked: Asked, thread: number) => readonly string[];

export class Balancer {
  readonly #order: Order;
  readonly #latencies = new Latencies();
  readonly #passedOverUntil = new Map<string, number>();

  constructor(policy: Exclude<BalancePolicy, 'own'>, nodeIds: readonly string[]) {
    this.#order = {
      one: () => nodeIds,
      'round-robin': inTurn(nodeIds),
      nearest: (_: Asked, thread: number) => this.#latencies.nearest(nodeIds, thread),
      'consistent-hashing': onRing(nodeIds),
      haproxy: () => [haproxyId],
    }[policy];
  }

  choose(asked: Asked, thread: number, now: number): string {
    const nodes = this.#order(asked, thread);
    return (nodes.find((node) => (this.#passedOverUntil.get(node) ?? 0) <= now) ?? nodes[0]) as string;
  }

  /** To be told how each op ended. */
  ended({ node = '', time: begun }: Op, { type, error, time: now }: Op, thread: number): void {
    if (type !== 'ok' && isOutage(error)) this.#passedOverUntil.set(node, now + passedOverNs);
    else this.#latencies.note(node, thread, now - begun);
  }
}

function inTurn(nodeIds: readonly string[]): Order {
  let turn = 0;
  return () => {
    const first = turn++ % nodeIds.length;
    return [...nodeIds.slice(first), ...nodeIds.slice(0, first)];
  };
}

/** Each client has its own: to one another node may be near than to the next. */
class Latencies {
  /** Exponentially weighted, by thread and node. */
  readonly #means = new Map<string, number>();

  note(node: string, thread: number, ns: number): void {
    const name = `${thread} ${node}`;
    const mean = this.#means.get(name) ?? ns;
    this.#means.set(name, mean + Math.trunc((ns - mean) / latestPart));
  }

  /** Those that it has not asked come first. */
  nearest(nodeIds: readonly string[], thread: number): readonly string[] {
    const mean = (node: string): number => this.#means.get(`${thread} ${node}`) ?? 0;
    return [...nodeIds].sort((a, b) => mean(a) - mean(b));
  }
}

/**
 * Nodes and keys lie on a ring, and a key belongs to the node that follows it.
 *
 * @see Karger et al.: Consistent Hashing and Random Trees (STOC 1997)
 */
function onRing(nodeIds: readonly string[]): Order {
  const placeOf = (text: string): number => randomStream(0, text).uint32();
  const points = nodeIds
    .flatMap((node) => Array.from({ length: pointsPerNode }, (_, i) => ({ node, place: placeOf(`${node} ${i}`) })))
    .sort((a, b) => a.place - b.place);
  const found = new Map<string, readonly string[]>();
  return (asked) => {
    const key = JSON.stringify(keyOf(asked));
    const known = found.get(key);
    if (known !== undefined) return known;
    const place = placeOf(key);
    // Beyond the last point the ring begins again.
    const first = Math.max(
      0,
      points.findIndex((point) => point.place >= place),
    );
    const nodes = [...new Set([...points.slice(first), ...points].map(({ node }) => node))];
    found.set(key, nodes);
    return nodes;
  };
}

/** Of a transaction the first one that it is about; null where there is one object only. */
function keyOf({ key, value }: Asked): Value {
  if (key !== undefined) return key;
  const [first] = Array.isArray(value) ? (value as readonly Value[]) : [];
  return Array.isArray(first) ? ((first as readonly Value[])[1] ?? null) : null;
}

/** Throws a SpecError for a policy that there is not. */
export function readBalance({ options }: Pick<TestSpec, 'options'>): BalancePolicy {
  const { balance = 'own' } = options;
  const policy = balancePolicies.find((each) => each === balance);
  if (policy === undefined) throw new SpecError(unknownName('policy of balance', balance, balancePolicies));
  return policy;
}

/** A fresh one for a run; undefined where clients keep to their own nodes. */
export function balancerOf(spec: TestSpec, nodeIds: readonly string[]): Balancer | undefined {
  const policy = readBalance(spec);
  return policy === 'own' ? undefined : new Balancer(policy, nodeIds);
}
