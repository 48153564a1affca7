/**
 * Which nodes could speak to each other, and when, as the faults recorded in a history tell. Two nodes are connected
 * while both are up, none is paused, and neither direction between them is cut. Clients reach their nodes always.
 *
 * What begins a fault counts from the line that asks for it, what ends one from the line that says it is done: between
 * the two nobody knows. Clocks that are wrong cut nobody off.
 */
import type { History } from '../../history/history.ts';
import { fieldOf, type Value } from '../../history/value.ts';

/** Nodes that are connected, each with one other at least, or a single one. */
export interface Group {
  /** Positions in the list of nodes, ascending. */
  readonly members: readonly number[];
  /** Whether each pair is connected. Else the cut is a partial one, such as a bridge, or a ring of majorities. */
  readonly isWhole: boolean;
  /** Whether packets between them arrive as they should, and their disks work. */
  readonly isSound: boolean;
}

/** A stretch of a history in which this does not change. */
export interface Stretch {
  /** Its first line. */
  readonly from: number;
  /** By node; undefined of one that is down or paused. */
  readonly groups: readonly (Group | undefined)[];
}

/** In order, from line 0 on. O(faults × nodes²). */
export function stretchesOf(history: History, nodeIds: readonly string[]): readonly Stretch[] {
  const cluster = new Cluster(nodeIds);
  const stretches: Stretch[] = [{ from: 0, groups: cluster.groups() }];
  let asked: number | undefined;
  for (const line of history.nemesisLines()) {
    const f = history.f(line);
    if (f === 'phase') continue;
    const isDone = asked !== undefined && history.f(asked) === f;
    const value = history.value(isDone ? asked! : line);
    asked = isDone ? undefined : line;
    const changes = isDone ? history.error(line) === undefined && cluster.end(f) : cluster.begin(f);
    if (!changes) continue;
    cluster.change(f, value);
    stretches.push({ from: line, groups: cluster.groups() });
  }
  return stretches;
}

export const isMajority = (group: Group | undefined, nodes: number): group is Group =>
  group !== undefined && group.members.length * 2 > nodes;

/** The group that has a majority of the nodes; undefined where none has. */
export const majorityIn = ({ groups }: Stretch): Group | undefined =>
  groups.find((group) => isMajority(group, groups.length));

/** What ends faults. Clocks cut nobody off, and waiting is no fault. */
const endings: ReadonlySet<string> = new Set([
  'heal',
  'release',
  'restore-packets',
  'start',
  'resume',
  'start-process',
  'resume-process',
  'restore-speed',
  'restore-disks',
  'add',
  'in-order',
]);
/** Nodes are restarted from the line that asks for it to the one that says it is done. */
const restarting: ReadonlySet<string> = new Set(['upgrade', 'finish-upgrade']);
const harmless: ReadonlySet<string> = new Set(['bump', 'drift', 'strobe', 'reset-clock', 'settle']);

class Cluster {
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #size: number;
  readonly #down = new Set<number>();
  readonly #paused = new Set<number>();
  /** Nodes were removed from the cluster: who belongs to it, and since when, the history does not tell. */
  #hasRemoved = false;
  /** Links by number: from × size + to. */
  readonly #cut = new Set<number>();
  readonly #held = new Set<number>();
  readonly #disturbed = new Set<number>();
  /** Nodes whose disks do not work, and those whose disks have lost or changed something for good. */
  readonly #ailing = new Set<number>();
  readonly #damaged = new Set<number>();
  #isOrdered = true;
  #isRestarting = false;
  readonly #slow = new Set<number>();
  /** Nodes that run without one of their processes. */
  readonly #lacking = new Set<number>();

  constructor(nodeIds: readonly string[]) {
    this.#size = nodeIds.length;
    this.#indexOf = new Map(nodeIds.map((id, index) => [id, index]));
  }

  begin(f: string): boolean {
    return !endings.has(f) && !harmless.has(f);
  }

  end(f: string): boolean {
    return endings.has(f) || restarting.has(f);
  }

  change(f: string, value: Value): void {
    const nodes = this.#nodes(value);
    switch (f) {
      case 'partition':
        this.#cut.clear();
        add(this.#cut, this.#links(value, 'cut'));
        break;
      case 'heal':
        this.#cut.clear();
        break;
      case 'hold':
        add(this.#held, this.#links(value, 'links'));
        break;
      case 'release':
        this.#held.clear();
        break;
      case 'restore-packets':
        this.#held.clear();
        this.#disturbed.clear();
        break;
      case 'kill':
      case 'lose-unfsynced':
      case 'torn-write':
        add(this.#down, nodes);
        break;
      case 'start':
        // To a node that is paused and alive it does nothing.
        for (const node of nodes) if (this.#down.delete(node)) this.#paused.delete(node);
        break;
      case 'pause':
        add(this.#paused, nodes);
        break;
      case 'resume':
        for (const node of nodes) this.#paused.delete(node);
        break;
      case 'kill-process':
      case 'pause-process':
        add(this.#lacking, nodes);
        break;
      case 'start-process':
      case 'resume-process':
        this.#lacking.clear();
        break;
      case 'remove':
        this.#hasRemoved = true;
        break;
      case 'add':
        // Only without a node it is all of them.
        if (fieldOf(value, 'node') === undefined) this.#hasRemoved = false;
        break;
      case 'upgrade':
      case 'finish-upgrade':
        this.#isRestarting = !this.#isRestarting;
        break;
      case 'slow':
        add(this.#slow, nodes);
        break;
      case 'restore-speed':
        this.#slow.clear();
        break;
      case 'restore-disks':
        this.#ailing.clear();
        break;
      case 'any-order':
        this.#isOrdered = false;
        break;
      case 'in-order':
        this.#isOrdered = true;
        break;
      case 'truncate':
      case 'bitflip':
      case 'misdirect':
      case 'ignored-fsync':
        add(this.#damaged, nodes);
        break;
      case 'delay':
      case 'loss':
      case 'duplicate':
      case 'reorder':
      case 'corrupt':
      case 'rate':
        add(this.#disturbed, this.#links(value, 'links'));
        break;
      default:
        // Faults of disks; what is not known here may do anything to the nodes that it names, or to all.
        if (nodes.length > 0) add(this.#ailing, nodes);
        else add(this.#damaged, [...this.#indexOf.values()]);
    }
  }

  groups(): readonly (Group | undefined)[] {
    const groups: (Group | undefined)[] = Array.from({ length: this.#size }, () => undefined);
    for (let first = 0; first < this.#size; first++) {
      if (groups[first] !== undefined || !this.#isRunning(first)) continue;
      const found = new Set([first]);
      for (const member of found) {
        for (let other = 0; other < this.#size; other++) if (this.#areConnected(member, other)) found.add(other);
      }
      const members = [...found].sort((a, b) => a - b);
      const pairs = members.flatMap((one, i) => members.slice(i + 1).map((other) => [one, other] as const));
      const group: Group = {
        members,
        isWhole: pairs.every(([one, other]) => this.#areConnected(one, other)),
        isSound:
          this.#isOrdered &&
          !this.#hasRemoved &&
          !this.#isRestarting &&
          members.every(
            (node) => ![this.#ailing, this.#damaged, this.#slow, this.#lacking].some((some) => some.has(node)),
          ) &&
          pairs.every(([one, other]) => !this.#isDisturbed(one, other) && !this.#isDisturbed(other, one)),
      };
      for (const member of members) groups[member] = group;
    }
    return groups;
  }

  #isRunning(node: number): boolean {
    return !this.#down.has(node) && !this.#paused.has(node);
  }

  #areConnected(one: number, other: number): boolean {
    const isCut = this.#cut.has(one * this.#size + other) || this.#cut.has(other * this.#size + one);
    return !isCut && this.#isRunning(one) && this.#isRunning(other);
  }

  #isDisturbed(from: number, to: number): boolean {
    const link = from * this.#size + to;
    return this.#disturbed.has(link) || this.#held.has(link);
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

function add(set: Set<number>, more: readonly number[]): void {
  for (const each of more) set.add(each);
}

function listIn(value: Value, field: string): readonly Value[] {
  const list = fieldOf(value, field);
  return Array.isArray(list) ? (list as readonly Value[]) : [];
}
