/** Freezes and thaws the nodes of an application in such a way that they notice as little as possible. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { NamedNode } from '../../../runtime/cluster/addresses.ts';
import { matchesKnown } from '../../model/known-programs.ts';
import type { TrialSetting } from '../setting.ts';
import { roundTripMsMax } from '../statement-watch.ts';

/** Databases continue this long before the other nodes, so that the responses to blocking commands are on time. */
const marginMs = roundTripMsMax / 2;

export class Freezer {
  /** The application's nodes, except those that a fault has paused. */
  readonly nodes: readonly NamedNode[];
  /** Those of them that replace a worker process which has been silent for a while. */
  readonly watchdogs: readonly NamedNode[];
  readonly databases: readonly NamedNode[];
  readonly #scope: TrialSetting['scope'];
  readonly #thaws = new Map<string, () => void>();

  constructor({ nodes, scope }: TrialSetting) {
    this.#scope = scope;
    this.nodes = nodes.filter(({ node, url, standIn }) => !url && !standIn && !scope.programsOf!(node).isFrozen);
    this.watchdogs = this.nodes.filter(({ node }) => matchesKnown('watchdogTitle', scope.programsOf!(node).titles()));
    this.databases = nodes.filter(({ url, standIn }) => url && !standIn);
  }

  /** Freezes all nodes until a wall time, and then thaws only the databases. */
  async skipTo(timeMs: number): Promise<void> {
    await this.freezeUntil(timeMs);
    for (const { node } of this.databases) this.thaw(node);
    await sleep(marginMs);
  }

  async freezeUntil(timeMs: number): Promise<void> {
    this.#freeze(this.nodes);
    if (this.databases.some(({ node }) => !this.#thaws.has(node))) await sleep(roundTripMsMax);
    this.#freeze(this.databases);
    await sleep(Math.max(0, timeMs - Date.now()));
  }

  thaw(node: string): void {
    const thaw = this.#thaws.get(node);
    if (thaw === undefined) return;
    this.#thaws.delete(node);
    // The workers then report before their watchdog checks them.
    if (this.watchdogs.some((each) => each.node === node)) this.#scope.programsOf!(node).delayParents();
    thaw();
  }

  thawAll(): void {
    for (const node of this.#thaws.keys()) this.thaw(node);
  }

  #freeze(nodes: readonly NamedNode[]): void {
    for (const { node } of nodes) if (!this.#thaws.has(node)) this.#thaws.set(node, this.#scope.freeze!([node]));
  }
}
