/**
 * Reconstructs node connectivity over time from the faults in a history. Two nodes are connected while both are
 * running, neither is paused, and neither direction between them is blocked. Clients can always reach their nodes.
 *
 * Because a nemesis op takes effect at an unknown point, a fault counts from its invocation and a repair from its
 * completion. Clock faults do not affect connectivity.
 */

import type { History } from '../../history/history.ts';
import { fieldOf, type Value } from '../../history/value.ts';
import {
  type Condition,
  clusterConditions,
  faultDescriptors,
  impairments,
  inverses,
  linkConditions,
} from '../../node-contract/fault.ts';

/** A connected component of the cluster. */
export interface Group {
  /** Positions in the list of nodes, ascending. */
  readonly members: readonly number[];
  /**
   * Whether every pair is directly connected. False under a partial partition, such as a bridge or a majorities ring.
   */
  readonly isFullyConnected: boolean;
  /** Whether the members and their links are free of other faults, such as packet loss and disk errors. */
  readonly isFaultFree: boolean;
}

/** An interval of the history with constant connectivity. */
export interface ConnectivityInterval {
  /** Its first line. */
  readonly from: number;
  /** Each node's group, or undefined if the node is down or paused. */
  readonly groups: readonly (Group | undefined)[];
}

/** Splits the history into consecutive intervals, starting at line 0. Takes O(faults × nodes²) time. */
export function connectivityOf(history: History, nodeIds: readonly string[]): readonly ConnectivityInterval[] {
  const cluster = new Cluster(nodeIds);
  const intervals: ConnectivityInterval[] = [{ from: 0, groups: cluster.groups() }];
  for (const line of applyFaults(history, cluster)) intervals.push({ from: line, groups: cluster.groups() });
  return intervals;
}

/** Returns the periods in which a fault affected `server` or its link to `client`, whatever the client's own state was. */
export function unreachablePeriods(
  history: History,
  client: string,
  server: string,
): readonly { readonly fromNs: number; readonly toNs: number }[] {
  const cluster = new Cluster([client, server]);
  const periods = [];
  let fromNs: number | undefined;
  for (const line of applyFaults(history, cluster)) {
    if (fromNs !== undefined) periods.push({ fromNs, toNs: history.time(line) });
    fromNs = cluster.canServe(1, 0) ? undefined : history.time(line);
  }
  return fromNs === undefined ? periods : [...periods, { fromNs, toNs: Number.POSITIVE_INFINITY }];
}

/** Applies each fault of the history to the cluster, and yields its line. */
function* applyFaults(history: History, cluster: Cluster): Generator<number> {
  let invocation: number | undefined;
  for (const line of history.nemesisLines()) {
    const f = history.f(line);
    if (f === 'phase') continue;
    const isCompletion = invocation !== undefined && history.f(invocation) === f;
    const value = history.value(isCompletion ? invocation! : line);
    invocation = isCompletion ? undefined : line;
    const changesState = isCompletion
      ? history.error(line) === undefined && changesOnCompletion(f)
      : changesOnInvocation(f);
    if (!changesState) continue;
    cluster.change(f, value);
    yield line;
  }
}

export const isMajority = (group: Group | undefined, nodes: number): group is Group =>
  group !== undefined && group.members.length * 2 > nodes;

/** Returns the group that contains a majority of the nodes, if any. */
export const majorityIn = ({ groups }: ConnectivityInterval): Group | undefined =>
  groups.find((group) => isMajority(group, groups.length));

const conditionOf = (f: string): Condition | undefined => faultDescriptors.get(f)?.condition;

/** The conditions that each inverse ends. */
const conditionsByInverse: ReadonlyMap<string, readonly Condition[]> = new Map(
  Object.entries(inverses).map(([name, faults]) => [
    name,
    faults.map((f) => conditionOf(f)!).filter((each) => each !== 'damaged'),
  ]),
);

const concerns = (f: string, condition: Condition): boolean =>
  conditionOf(f) === condition || conditionsByInverse.get(f)?.includes(condition) === true;

/** An upgrade restarts nodes between its invocation and its completion, so both lines are changes. */
const changesOnInvocation = (f: string): boolean =>
  concerns(f, 'restarting') || !(conditionsByInverse.has(f) || concerns(f, 'skewed') || f === 'settle');
const changesOnCompletion = (f: string): boolean =>
  concerns(f, 'restarting') || (conditionsByInverse.has(f) && !concerns(f, 'skewed'));

class Cluster {
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #size: number;
  /** The nodes or links in each condition. A link is encoded as from × size + to. */
  readonly #affected = new Map<Condition, Set<number>>();

  constructor(nodeIds: readonly string[]) {
    this.#size = nodeIds.length;
    this.#indexOf = new Map(nodeIds.map((id, index) => [id, index]));
  }

  change(f: string, value: Value): void {
    const nodes = this.#nodes(value);
    if (concerns(f, 'restarting')) {
      if (!this.#affected.delete('restarting')) this.#add('restarting', this.#indexOf.values());
    } else if (f === 'start') {
      // Starting a paused node that is still alive has no effect.
      for (const node of nodes)
        if (this.#affected.get('down')?.delete(node)) this.#affected.get('paused')?.delete(node);
    } else if (f === 'resume') {
      for (const node of nodes) this.#affected.get('paused')?.delete(node);
    } else if (!conditionsByInverse.has(f)) {
      // The `stop` of a Jepsen test names no nodes, and may mean anything.
      const isForeign = f === 'stop' && fieldOf(value, 'nodes') === undefined;
      this.#begin(isForeign ? undefined : conditionOf(f), value, nodes);
    } else if (f !== 'add' || fieldOf(value, 'node') === undefined) {
      // Only an `add` that names no node restores all of them.
      for (const condition of conditionsByInverse.get(f) ?? []) this.#affected.delete(condition);
    }
  }

  #begin(condition: Condition | undefined, value: Value, nodes: readonly number[]): void {
    if (condition === undefined) {
      // An unknown fault may do anything to the nodes that it names, or to all nodes if it names none.
      if (nodes.length > 0) this.#add('faulty-disk', nodes);
      else this.#add('damaged', this.#indexOf.values());
    } else if (condition === 'cut') this.#affected.set('cut', new Set(this.#links(value, 'cut')));
    else if (linkConditions.some((each) => each === condition)) this.#add(condition, this.#links(value, 'links'));
    else this.#add(condition, clusterConditions.some((each) => each === condition) ? this.#indexOf.values() : nodes);
  }

  groups(): readonly (Group | undefined)[] {
    const groups: (Group | undefined)[] = Array.from({ length: this.#size }, () => undefined);
    for (let first = 0; first < this.#size; first++) {
      if (groups[first] !== undefined || !this.#isRunning(first)) continue;
      const component = new Set([first]);
      for (const member of component) {
        for (let other = 0; other < this.#size; other++) if (this.#areConnected(member, other)) component.add(other);
      }
      const members = [...component].sort((a, b) => a - b);
      const pairs = members.flatMap((one, i) => members.slice(i + 1).map((other) => [one, other] as const));
      const group: Group = {
        members,
        isFullyConnected: pairs.every(([one, other]) => this.#areConnected(one, other)),
        isFaultFree:
          members.every(
            (node) => ![...impairments, ...clusterConditions].some((each) => this.#hasCondition(each, node)),
          ) && pairs.every(([one, other]) => !this.#isDisturbed(one, other) && !this.#isDisturbed(other, one)),
      };
      for (const member of members) groups[member] = group;
    }
    return groups;
  }

  canServe(server: number, client: number): boolean {
    const links = [client * this.#size + server, server * this.#size + client];
    return (
      this.#isRunning(server) &&
      !impairments.some((each) => this.#hasCondition(each, server)) &&
      !links.some((link) => linkConditions.some((each) => this.#hasCondition(each, link)))
    );
  }

  #add(condition: Condition, affected: Iterable<number>): void {
    this.#affected.set(condition, new Set([...(this.#affected.get(condition) ?? []), ...affected]));
  }

  #hasCondition(condition: Condition, nodeOrLink: number): boolean {
    return this.#affected.get(condition)?.has(nodeOrLink) === true;
  }

  #isRunning(node: number): boolean {
    return !this.#hasCondition('down', node) && !this.#hasCondition('paused', node);
  }

  #areConnected(one: number, other: number): boolean {
    const isCut =
      this.#hasCondition('cut', one * this.#size + other) || this.#hasCondition('cut', other * this.#size + one);
    return !isCut && this.#isRunning(one) && this.#isRunning(other);
  }

  #isDisturbed(from: number, to: number): boolean {
    const link = from * this.#size + to;
    return this.#hasCondition('disturbed', link) || this.#hasCondition('held', link);
  }

  #nodes(value: Value): readonly number[] {
    return listIn(value, 'nodes').flatMap((node) => this.#indexOf.get(String(node)) ?? []);
  }

  #links(value: Value, field: string): readonly number[] {
    return listIn(value, field).flatMap((link) => {
      const [from, to] = ['from', 'to'].map((end) => this.#indexOf.get(String(fieldOf(link, end))));
      return from === undefined || to === undefined ? [] : [from * this.#size + to];
    });
  }
}

function listIn(value: Value, field: string): readonly Value[] {
  const list = fieldOf(value, field);
  return Array.isArray(list) ? (list as readonly Value[]) : [];
}
