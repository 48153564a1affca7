/**
 * Moves clients to the nodes that serve them. It needs no knowledge of a system's errors or redirects, and depends only on the history.
 *
 * Reads and writes are routed separately, so a deposed leader keeps getting reads for as long as it answers them. During the load,
 * clients also try their own nodes again from time to time.
 */

import { isOutage } from '../../checkers/properties/majority-served.ts';
import { displayList } from '../../history/display.ts';
import { type History, okCode } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { isRefusal, isUnsupported } from '../../history/refusal.ts';
import type { Test } from '../parts/test.ts';
import { clientNodesOf } from '../systems/roles.ts';

const readRetryNs = 300e6;
/** A refused write may count as unknown, which weakens the checks. */
const writeRetryNs = 1500e6;
/** The number of refusals after which a node of a target without `followsLeader` counts as a follower. */
const refusalsMin = 2;
/** If more nodes take turns in acknowledging writes, they do so at the same time, and their errors are conflicts. */
const leadersBetweenFaultsMax = 4;

/** The routes of either reads or writes. */
class Routes {
  readonly servedBeforeFaults = new Set<string>();
  readonly failedBeforeFaults = new Set<string>();
  readonly #nodeIds: readonly string[];
  readonly #retryNs: number;
  /** The nodes whose latest op failed, and when each was last tried. */
  readonly #triedAt = new Map<string, number>();
  #latestServing: string | undefined;

  constructor(nodeIds: readonly string[], retryNs: number) {
    this.#nodeIds = nodeIds;
    this.#retryNs = retryNs;
  }

  choose(own: string, now: number, isUnderLoad: boolean): string {
    const triedAt = this.#triedAt.get(own);
    if (triedAt === undefined) return own;
    // If every node used to serve, every node must recover.
    const staysOnOwn = isUnderLoad ? now - triedAt >= this.#retryNs : this.#isServedEverywhere;
    const node = staysOnOwn ? own : this.#mostPromising();
    if (this.#triedAt.has(node)) this.#triedAt.set(node, now);
    return node;
  }

  record(node: string, time: number, isServed: boolean, precedesFaults: boolean): void {
    if (precedesFaults) (isServed ? this.servedBeforeFaults : this.failedBeforeFaults).add(node);
    if (isServed) {
      this.#triedAt.delete(node);
      this.#latestServing = node;
    } else this.#triedAt.set(node, time);
  }

  forgetFailures(): void {
    this.#triedAt.clear();
  }

  get #isServedEverywhere(): boolean {
    return this.servedBeforeFaults.size === this.#nodeIds.length && this.failedBeforeFaults.size === 0;
  }

  #mostPromising(): string {
    if (this.#latestServing !== undefined && !this.#triedAt.has(this.#latestServing)) return this.#latestServing;
    const triedAt = (node: string): number => this.#triedAt.get(node) ?? -1;
    return this.#nodeIds.reduce((best, node) => (triedAt(node) < triedAt(best) ? node : best));
  }
}

export class LeaderFollowing {
  readonly #nodeIds: readonly string[];
  readonly #isRead: (f: string) => boolean;
  readonly #reads: Routes;
  readonly #writes: Routes;
  readonly #refusals = new Map<string, number>();
  readonly #refusedBeforeFaults = new Set<string>();
  /** Whether the target has asked for this routing. Otherwise it begins when the history shows followers that refuse. */
  readonly isDeclared: boolean;
  #precedesFaults = true;
  /** The nodes that have acknowledged writes since the latest op of the nemesis, without direct repetitions. */
  #writers: string[] = [];
  #hasSeveralWriters = false;

  constructor(nodeIds: readonly string[], isRead: (f: string) => boolean, isDeclared: boolean) {
    this.#nodeIds = nodeIds;
    this.#isRead = isRead;
    this.#reads = new Routes(nodeIds, readRetryNs);
    this.#writes = new Routes(nodeIds, writeRetryNs);
    this.isDeclared = isDeclared;
  }

  /** The nodes that acknowledged no write before the first fault. */
  get followers(): readonly string[] {
    return this.#nodeIds.filter((id) => !this.#writes.servedBeforeFaults.has(id));
  }

  /** The followers that have refused ops, if all nodes but one have, and if they began to do so before any fault. */
  get refusingFollowers(): readonly string[] {
    const leaders = this.#writes.servedBeforeFaults;
    if (
      leaders.size > 1 ||
      this.#hasSeveralWriters ||
      [...this.#refusedBeforeFaults].every((node) => leaders.has(node))
    )
      return [];
    const followers = this.followers.filter((id) => (this.#refusals.get(id) ?? 0) >= refusalsMin);
    return followers.length >= this.#nodeIds.length - 1 ? followers : [];
  }

  /** Returns the node for an op of a client that is assigned to the node `own`. */
  choose(f: string, own: string, now: number, isUnderLoad: boolean): string {
    const isActive = this.isDeclared || this.refusingFollowers.length > 0;
    return isActive ? this.#routesOf(f).choose(own, now, isUnderLoad) : own;
  }

  /** Must be called for every line of the history. */
  record({ process, type, f, value, node = '', time, error }: Op): void {
    if (process === 'nemesis') {
      if (f !== 'phase' && f !== 'settle') this.#precedesFaults = false;
      this.#writers = [];
      if (value === 'recovery') for (const routes of [this.#reads, this.#writes]) routes.forgetFailures();
      return;
    }
    if (type === 'invoke' || isUnsupported(error) || isRefusal(error)) return;
    this.#routesOf(f).record(node, time, type === 'ok', this.#precedesFaults);
    if (type === 'ok' && !this.#isRead(f)) this.#noteWriter(node);
    if (type === 'ok' || isOutage(error)) return;
    this.#refusals.set(node, (this.#refusals.get(node) ?? 0) + 1);
    if (this.#precedesFaults) this.#refusedBeforeFaults.add(node);
  }

  #noteWriter(node: string): void {
    if (this.#hasSeveralWriters || this.#writers.at(-1) === node) return;
    this.#hasSeveralWriters = this.#writers.push(node) > leadersBetweenFaultsMax;
  }

  #routesOf(f: string): Routes {
    return this.#isRead(f) ? this.#reads : this.#writes;
  }
}

/** Returns undefined if the clients of the test stay on their nodes, or find a node themselves. */
export function leaderFollowingOf(test: Test): LeaderFollowing | undefined {
  const { system, service, scenario, keepsToNode } = test;
  const nodeIds = clientNodesOf(test);
  if (system.kind !== 'server' || scenario !== undefined || keepsToNode || nodeIds.length < 2) return undefined;
  // The copies of an application have no leader.
  const mayHaveLeader =
    (system.clientRouting ?? system.clientsSpeakTo ?? system.databases ?? system.stack) === undefined;
  if (!(system.followsLeader ?? mayHaveLeader)) return undefined;
  return new LeaderFollowing(nodeIds, (f) => service.isRead(f), system.followsLeader === true);
}

/** The followers that a finished run has revealed. */
export interface Followers {
  /** The nodes whose errors before the first fault are the refusals of a follower. */
  readonly refusing: readonly string[];
  /** A sentence if ftest has moved the clients without being asked. */
  readonly remarks: readonly string[];
}

export function followersIn(test: Test, history: History): Followers {
  const following = leaderFollowingOf(test);
  if (following === undefined) return { refusing: [], remarks: [] };
  for (let line = 0; line < history.length; line++) following.record(history.op(line));
  if (following.isDeclared) return { refusing: following.followers, remarks: [] };
  const refusing = following.refusingFollowers;
  if (refusing.length === 0 || !history.types.includes(okCode)) return { refusing: [], remarks: [] };
  const remark = `${displayList(refusing)} refused ops, as followers do, so ftest moved their clients to a node that served. Set the target's followsLeader to true to confirm this, or to false if every node must serve.`;
  return { refusing: [], remarks: [remark] };
}
