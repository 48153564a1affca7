/** Derives the time intervals of faults and phases from a history's nemesis entries. */

const describeStall = (call: string): string =>
  `one thread waits ${call.startsWith(codePrefix) ? `in ${call.slice(codePrefix.length)}` : `before ${call}`}`;

import { codePrefix } from '../../harness/recording/code-places.ts';
import { armsFailpoint, type CallHit, instantCrashes, inverses, type Link } from '../../harness/spec/fault.ts';
import { displayList, displayMs } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { type Fields, isRecord } from './field-text.ts';
import { type Lines, lastLineAt } from './spans.ts';

export interface FaultWindow {
  readonly f: string;
  /** A short name, such as `partition majority` or `kill n1`. */
  readonly label: string;
  /** The fault's parameters, such as the sides of a partition or the size of a clock jump. */
  readonly detail: string;
  /** The affected nodes. Empty for network faults. */
  readonly nodes: readonly string[];
  readonly startNs: number;
  /** When the fault was healed, or the end of the history. */
  readonly endNs: number;
  /** The history indexes at which the fault started and ended. */
  readonly from: number;
  readonly to: number;
  /** False if the fault was still active at the end of the history. */
  readonly healed: boolean;
  /** Set if a crash has ended a stall, so that its call never took effect. */
  readonly isInterrupted?: true;
}

export interface Phase {
  readonly name: string;
  readonly startNs: number;
  readonly endNs: number;
}

const fieldsOf = (value: unknown): Fields => (isRecord(value) ? value : {});

const strings = (value: unknown): string[] =>
  Array.isArray(value) ? value.filter((item): item is string => typeof item === 'string') : [];

const linksIn = (value: unknown): Link[] =>
  Array.isArray(value)
    ? value
        .map(fieldsOf)
        .filter((link): link is Fields & Link => typeof link.from === 'string' && typeof link.to === 'string')
    : [];

/**
 * Returns the groups into which the blocked links split the nodes, or undefined if the split is not clean and
 * symmetric.
 */
function sidesOf(blocked: readonly Link[], nodeIds: readonly string[]): string[][] | undefined {
  const linkKeys = new Set(blocked.map(({ from, to }) => `${from} ${to}`));
  const isSeparated = (a: string, b: string): boolean => linkKeys.has(`${a} ${b}`) && linkKeys.has(`${b} ${a}`);
  const result: string[][] = [];
  for (const id of nodeIds) {
    const ownGroup = result.find((group) => !isSeparated(group[0] as string, id));
    if (ownGroup === undefined) result.push([id]);
    else ownGroup.push(id);
  }
  const isCleanSplit = result.every((group, i) =>
    result.every((other, j) =>
      group.every((a) => other.every((b) => a === b || (i === j ? !linkKeys.has(`${a} ${b}`) : isSeparated(a, b)))),
    ),
  );
  return isCleanSplit && result.length > 1 ? result : undefined;
}

/**
 * Describes a partition by its sides (`n1 n2 | n3 n4 n5`), or otherwise per node (`n1 cannot hear from n2 and n3; …`).
 */
export function describePartition(blocked: readonly Link[], known: readonly string[]): string {
  // A history names only the nodes that clients contacted, so add the others.
  const others = [...new Set(blocked.flatMap(({ from, to }) => [from, to]))].filter((id) => !known.includes(id));
  const nodeIds =
    others.length === 0 ? known : [...known, ...others].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  const sides = sidesOf(blocked, nodeIds);
  if (sides !== undefined) return sides.map((group) => group.join(' ')).join(' | ');
  const receivers = nodeIds.filter((id) => blocked.some(({ to }) => to === id));
  return receivers
    .map((id) => `${id} cannot hear from ${displayList(blocked.filter(({ to }) => to === id).map(({ from }) => from))}`)
    .join('; ');
}

function perNode(values: Fields, unit: string): string {
  return Object.entries(values)
    .map(([node, value]) => `${node} ${typeof value === 'number' && value > 0 ? '+' : ''}${String(value)} ${unit}`)
    .join(', ');
}

function describe(f: string, fields: Fields, nodeIds: readonly string[]): { label: string; detail: string } {
  if (f === 'partition') {
    const direction =
      fields.direction === 'both' || fields.direction === undefined ? '' : ` (${String(fields.direction)})`;
    const shape = String(fields.aim ?? fields.shape ?? '');
    return {
      // A schedule's list of links has no shape to name.
      label: shape === 'links' ? f : `partition ${shape}${direction}`.trim(),
      detail: describePartition(linksIn(fields.cut), nodeIds),
    };
  }
  const nodes = strings(fields.nodes);
  if (f === 'bump') return { label: 'clock bump', detail: perNode(fieldsOf(fields.deltaMs), 'ms') };
  if (f === 'drift') return { label: 'clock drift', detail: perNode(fieldsOf(fields.partsPerMillion), 'ppm') };
  if (f === 'operate') {
    const detail = typeof fields.everyMs === 'number' && fields.everyMs > 0 ? `every ${displayMs(fields.everyMs)}` : '';
    return { label: [String(fields.operation), ...nodes].join(' '), detail };
  }
  if (typeof fields.call === 'string') return { label: [f, ...nodes].join(' '), detail: `armed for ${fields.call}` };
  const numbers = Object.entries(fields)
    .filter((entry): entry is [string, number] => typeof entry[1] === 'number')
    .map(([name, value]) => (name.endsWith('Ms') ? `${name.slice(0, -2)} ${displayMs(value)}` : `${name} ${value}`));
  const links = linksIn(fields.links);
  const detail = [...numbers, ...(links.length === 0 ? [] : [`on ${links.length} links`])].join(', ');
  const node = typeof fields.node === 'string' ? [fields.node] : [];
  const process = typeof fields.process === 'string' ? [fields.process] : [];
  const aim = typeof fields.aim === 'string' ? [fields.aim] : [];
  return { label: [f, ...process, ...nodes, ...node, ...aim].join(' '), detail };
}

/** Lists the upgraded nodes by version, as in `n1 n3 with bug=stale-read, n2 with bug=none`. */
function describeVersions(versions: ReadonlyMap<string, string>): string {
  const all = [...new Set(versions.values())];
  const nodesWith = (version: string): string[] =>
    [...versions].flatMap(([node, to]) => (to === version ? [node] : []));
  return all.map((version) => `${nodesWith(version).sort().join(' ')} with ${version}`).join(', ');
}

interface Open extends Omit<FaultWindow, 'endNs' | 'to' | 'healed'> {
  /** The nodes that are still affected. Empty if the fault is healed all at once. */
  readonly affected: Set<string>;
  /** For an upgrade, the version of each node restarted so far. */
  readonly versions?: ReadonlyMap<string, string>;
}

function endedBy(open: Open, f: string, nodes: readonly string[]): boolean {
  // Histories from other tools name their faults in pairs, such as start-partition and stop-partition.
  if (open.f.startsWith('start-') && f === `stop-${open.f.slice('start-'.length)}`) return true;
  if (!(inverses[f as keyof typeof inverses] ?? []).some((undone) => undone === open.f)) return false;
  if (nodes.length === 0 || open.affected.size === 0) return true;
  for (const node of nodes) open.affected.delete(node);
  return open.affected.size === 0;
}

/**
 * Tracks the active faults as a history is read. A fault's window runs from its invocation to the completion of its
 * inverse. A fault that completed with an error is ignored.
 */
export class FaultTracker {
  readonly #nodeIds: readonly string[];
  readonly #ended: FaultWindow[] = [];
  readonly #phases: { name: string; startNs: number }[] = [];
  #open: Open[] = [];
  #invocation: Op | undefined;
  /** In Jepsen's older tests, a bare `start` and `stop` toggle the fault. This is the one that came first. */
  #toggleStart: string | undefined;
  #lastNs = 0;
  #lastLine = 0;

  constructor(nodeIds: readonly string[]) {
    this.#nodeIds = nodeIds;
  }

  /** The labels of the active faults, oldest first. */
  get active(): readonly string[] {
    return this.#open.map(({ label }) => label);
  }

  /** The active partitions, as in `n1 | n2 n3`. */
  get cuts(): readonly string[] {
    return this.#open.filter(({ f, detail }) => f === 'partition' && detail !== '').map(({ detail }) => detail);
  }

  get phase(): string | undefined {
    return this.#phases.at(-1)?.name;
  }

  /** Must be called with the history's entries in order. */
  onOp(op: Op): void {
    if (op.time > this.#lastNs) this.#lastNs = op.time;
    this.#lastLine = op.index;
    if (op.process !== 'nemesis') return;
    if (op.f === 'phase') {
      this.#enterPhase(String(op.value), op.time);
      return;
    }
    const invocation = this.#invocation;
    if (invocation?.f !== op.f) {
      this.#invocation = op;
      return;
    }
    this.#invocation = undefined;
    if (op.error === undefined) this.#onFault(invocation, op);
  }

  #enterPhase(name: string, startNs: number): void {
    if (this.phase !== name) this.#phases.push({ name, startNs });
  }

  #onFault(invocation: Op, completion: Op): void {
    // `settle` only waits, so it is not a fault.
    if (invocation.f === 'settle') return;
    if (this.#handleToggle(invocation, completion)) return;
    const fields = fieldsOf(invocation.value);
    const nodes = strings(fields.nodes);
    if (!(invocation.f in inverses) && !invocation.f.startsWith('stop-')) {
      // A new partition replaces the previous one.
      if (invocation.f === 'partition') this.#close((open) => open.f === 'partition', invocation);
      if (invocation.f === 'upgrade') {
        this.#onUpgrade(invocation, nodes, String(fields.to));
        return;
      }
      const { label, detail } = describe(invocation.f, fields, this.#nodeIds);
      const triggers = strings(fieldsOf(completion.value).moments);
      const wording = { label: triggers.length === 0 ? label : `${label} at ${triggers.join(', ')}`, detail };
      const { f, time: startNs, index: from } = invocation;
      this.#open.push({ f, ...wording, startNs, from, nodes, affected: new Set(nodes) });
      return;
    }
    const { hits } = fieldsOf(completion.value);
    if (invocation.f === 'restore-calls' && Array.isArray(hits)) this.#replaceFailpoints(hits, completion);
    this.#close((open) => endedBy(open, invocation.f, nodes), completion);
  }

  /** An armed failpoint has no effect, so only the calls that it has hit get windows. A crash ends a stall. */
  #replaceFailpoints(hits: readonly CallHit[], { time, index }: Op): void {
    const armed = this.#open.filter(({ f }) => armsFailpoint(f));
    this.#open = this.#open.filter((open) => !armed.includes(open));
    const crashes = [...this.#ended, ...this.#open].filter(({ f }) => instantCrashes.includes(f));
    for (const { f, node, call, atNs, timeMs = 0, error } of hits) {
      const crashesNs = crashes.flatMap(({ nodes, startNs }) =>
        nodes.includes(node) && startNs >= atNs ? startNs : [],
      );
      const endNs = Math.max(atNs, Math.min(atNs + timeMs * nsPerMs, time, ...crashesNs));
      const arming = armed.findLast((open) => open.f === f && open.nodes.includes(node) && open.startNs <= atNs);
      this.#ended.push({
        f,
        label: `${f} ${node}`,
        detail: error === undefined ? describeStall(call) : `${call} fails with ${error}`,
        nodes: [node],
        startNs: atNs,
        endNs,
        ...(crashesNs.includes(endNs) && { isInterrupted: true }),
        from: arming?.from ?? index,
        to: index,
        healed: true,
      });
    }
  }

  /** Returns false if the op is not a bare `start` or `stop`, or if it restarts killed nodes. */
  #handleToggle({ f, value, time: startNs, index: from }: Op, completion: Op): boolean {
    if (value !== null || (f !== 'start' && f !== 'stop')) return false;
    if (this.#ended.length + this.#open.length === 0) this.#toggleStart ??= f;
    if (this.#toggleStart === undefined) return false;
    if (f !== this.#toggleStart) this.#close((open) => open.f === this.#toggleStart, completion);
    else if (!this.#open.some((open) => open.f === f)) {
      const detail = typeof completion.value === 'string' ? completion.value : '';
      this.#open.push({ f, label: `nemesis ${f}`, detail, startNs, from, nodes: [], affected: new Set() });
    }
    return true;
  }

  /** Starts a new window at each upgrade step, because the mix of versions changes. */
  #onUpgrade({ f, time: startNs, index: from }: Op, nodes: readonly string[], to: string): void {
    const before = this.#open.find((open) => open.f === f)?.versions ?? [];
    this.#close((open) => open.f === f, { time: startNs, index: from });
    const versions = new Map([...before, ...nodes.map((node) => [node, to] as const)]);
    const detail = describeVersions(versions);
    this.#open.push({ f, label: f, detail, startNs, from, nodes: [...versions.keys()], affected: new Set(), versions });
  }

  #close(isOver: (open: Open) => boolean, { time, index }: Pick<Op, 'time' | 'index'>): void {
    this.#open = this.#open.filter((open) => {
      if (!isOver(open)) return true;
      this.#ended.push({ ...window(open, time, index), healed: true });
      return false;
    });
  }

  /** Returns all fault windows by start time. Active ones end at the latest entry. */
  windows(): FaultWindow[] {
    const open = this.#open.map((one) => ({ ...window(one, this.#lastNs, this.#lastLine), healed: false }));
    return [...this.#ended, ...open].sort((a, b) => a.startNs - b.startNs);
  }

  phases(): Phase[] {
    return this.#phases.map(({ name, startNs }, i) => ({
      name,
      startNs,
      endNs: this.#phases[i + 1]?.startNs ?? this.#lastNs,
    }));
  }
}

const window = (
  { affected: _, versions: __, ...open }: Open,
  endNs: number,
  to: number,
): Omit<FaultWindow, 'healed'> => ({
  ...open,
  endNs,
  to,
});

/** Returns the fault windows and phases of a complete history. */
export function readFaults(
  lines: Lines,
  nodeIds: readonly string[],
): { readonly windows: readonly FaultWindow[]; readonly phases: readonly Phase[] } {
  const tracker = new FaultTracker(nodeIds);
  const last = lines.length - 1;
  for (const index of lines.nemesisLines?.() ?? Array(lines.length).keys())
    if (index < last) tracker.onOp(lines.op(index));
  // The last entry supplies the end time, even if it belongs to a client.
  if (last >= 0) tracker.onOp(lines.op(last));
  // The tracker knows only the lines at which a failpoint was armed and disarmed. A failed call has lasting effects.
  const located = (each: FaultWindow): FaultWindow => {
    if (!armsFailpoint(each.f)) return each;
    const to = each.f === 'stall' ? Math.min(each.to, lastLineAt(lines, each.endNs) + 1) : each.to;
    return { ...each, from: lastLineAt(lines, each.startNs), to };
  };
  return { windows: tracker.windows().map(located), phases: tracker.phases() };
}
