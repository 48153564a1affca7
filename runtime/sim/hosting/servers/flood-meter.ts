/**
 * Detects servers that send or retry without a pause. Simulated time then barely advances, and the run would take many minutes.
 *
 * The meter is a leaky bucket for each node. The node's work fills it, and time and successful ops drain it. It counts no real time,
 * so a run always ends at the same point.
 */

import type { Flood } from '../../../../harness/results/flood.ts';
import type { Decider } from '../../../../harness/run/interfaces.ts';
import { beginsFault, isFaultOp } from '../../../../harness/spec/fault.ts';
import type { Op } from '../../../../history/op.ts';
import { nsPerMs, nsPerS } from '../../../../history/time-units.ts';
import { kernelsOf } from '../../linux/kernel.ts';
import { trafficOf } from '../../machine/network/traffic.ts';
import type { World } from '../../machine/world.ts';

const periodNs = 100 * nsPerMs;

/** The work of a node that is not excess. The section "Floods" of docs/reference/run-checks.md compares it with that of healthy servers. */
const allowance = { perS: 5000, perOp: 200 };

/** Some servers poll, or need many calls for an op. They also get a multiple of their own rate before the first fault, up to a limit. */
const ownRate = { factor: 2, perSMax: 25_000 };

/** A snapshot, a catch-up, or a final read grows with the data, so the limit rises by its initial value with each this many successful ops. */
const opsPerLimit = 2000;

interface Bucket {
  /** The node's work before the load. Each restart may repeat it. */
  readonly boot: number;
  /** Its work up to the last reading. */
  total: number;
  /** The part of `boot` that its latest restart has not used yet. */
  credit: number;
  /** Its mean work in a period before the first fault. */
  usual: number;
  excess: number;
  /** The time and the node's work at which the bucket was last empty. */
  since: { readonly ns: number; readonly total: number };
}

export interface MeteredCluster {
  readonly nodeIds: readonly string[];
  logOf(node: string): readonly string[];
  /** Calls the decider. */
  wake(): void;
}

export class FloodMeter {
  flood: Flood | undefined;
  readonly #world: World;
  readonly #cluster: MeteredCluster;
  readonly #limit: number;
  readonly #buckets = new Map<string, Bucket>();
  readonly #successes = { total: 0, recent: 0 };
  #hasHadFault = false;
  #isOver = false;

  constructor(world: World, cluster: MeteredCluster, limit: number) {
    this.#world = world;
    this.#cluster = cluster;
    this.#limit = limit;
  }

  /** Starts the meter. Returns a decider that is done at a flood, without waiting for the ops in flight. */
  watch(decider: Decider): Decider {
    for (const node of this.#cluster.nodeIds) {
      const total = this.#workOf(node);
      this.#buckets.set(node, { boot: total, total, credit: 0, usual: 0, excess: 0, since: { ns: 0, total } });
    }
    this.#readLater();
    return {
      interrupt: () => decider.interrupt(),
      next: (now, completions) => {
        if (this.flood !== undefined) return { record: [], invoke: [], wakeAt: Number.POSITIVE_INFINITY, done: true };
        const decision = decider.next(now, completions);
        for (const op of decision.record) this.#record(op);
        this.#isOver = decision.done;
        return decision;
      },
    };
  }

  #record(op: Op): void {
    if (op.type === 'ok') this.#successes.recent++;
    this.#hasHadFault ||= isFaultOp(op) && beginsFault(op.value.f);
    if (!isFaultOp(op) || op.value.f !== 'start') return;
    for (const [node, bucket] of this.#buckets) if (op.value.nodes.includes(node)) bucket.credit = bucket.boot;
  }

  /** A Node.js program makes no system calls, so its messages and connection attempts count. */
  #workOf(node: string): number {
    const kernels = this.#world.stateOf(kernelsOf).all.filter(({ machine }) => machine.id === node);
    if (kernels.length > 0) return kernels.reduce((sum, { work }) => sum + work, 0);
    const traffic = this.#world.stateOf(trafficOf);
    return this.#cluster.nodeIds.reduce((sum, peer) => sum + traffic.arrivals(node, peer), traffic.callsOf(node));
  }

  /** The event also ends the step of a node that never waits. */
  #readLater(): void {
    this.#world.at(this.#world.now + periodNs, undefined, () => this.#read());
  }

  #read(): void {
    if (this.#isOver) return;
    const [world, successes] = [this.#world, this.#successes];
    const ns = world.now - world.historyStartNs;
    const allowed = (allowance.perS * periodNs) / nsPerS + allowance.perOp * successes.recent;
    successes.total += successes.recent;
    successes.recent = 0;
    for (const [node, bucket] of this.#buckets) {
      const total = this.#workOf(node);
      const credited = Math.min(bucket.credit, total - bucket.total);
      if (!this.#hasHadFault) bucket.usual = ((total - bucket.boot) * periodNs) / Math.max(periodNs, ns);
      const own = Math.min(ownRate.factor * bucket.usual, (ownRate.perSMax * periodNs) / nsPerS);
      bucket.excess = Math.max(0, bucket.excess + total - bucket.total - credited - allowed - own);
      bucket.credit -= credited;
      bucket.total = total;
      if (bucket.excess === 0) bucket.since = { ns, total };
    }
    const limit = this.#limit * (1 + successes.total / opsPerLimit);
    const buckets = [...this.#buckets].sort(([, a], [, b]) => b.excess - a.excess);
    if (buckets[0]![1].excess <= limit) {
      this.#readLater();
      return;
    }
    // The other end of a loop does less work, but is part of it.
    const nodes = buckets
      .filter(([, { excess }]) => excess > limit / 4)
      .map(([node, { total, since }]) => ({ node, work: total - since.total, sinceNs: since.ns }));
    this.flood = { atNs: ns, nodes, log: this.#cluster.logOf(nodes[0]!.node) };
    world.harness.after(0, () => this.#cluster.wake());
  }
}
