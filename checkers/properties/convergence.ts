/**
 * Checks that replicas agree at the end of a run, by their final reads or by the system's own digests.
 *
 * A write without an acknowledgment may take effect between two final reads, so a difference that such writes explain
 * is not reported. If the system did not settle, a replica may still be catching up. Only reads that each lack an
 * element of the other count then.
 */
import { displayList } from '../../history/display.ts';
import { type History, okCode } from '../../history/history.ts';
import { formatValue, isArray, nameOf, type Value, valueKey } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { groupBy } from '../group-by.ts';
import { isOk } from './final-round.ts';
import { type Finding, Findings } from './findings.ts';
import { lineOfPhase, lineOfSettled } from './phases.ts';

export interface ConvergenceVerdict extends Verdict {
  /** The number of final reads that were compared with another one. */
  readonly comparedReads: number;
  /** The nodes that served those reads. Absent if there are none. */
  readonly comparedNodes?: readonly string[];
  /** The number of digests that were compared with another one. */
  readonly comparedDigests?: number;
  /** The nodes on each side of the first disagreement. A node that forwards reads to others can be on several sides. */
  readonly sides?: readonly (readonly string[])[];
  readonly findings: readonly Finding[];
}

/** A checksum of one replica's data, computed by the system itself. */
export interface ReplicaDigest {
  /** The node's id. */
  readonly node: string;
  /** The point in the data's history that the digest covers, such as `revision 40`. Only equal points are compared. */
  readonly position: string;
  /** The checksum. Healthy replicas have the same one at the same position. */
  readonly digest: string;
  /** For `equalPositions`: the point that the replica has reached, if `position` is an earlier one or has further details. */
  readonly latestPosition?: string;
}

/** One key's value in a final read. */
interface Read {
  readonly line: number;
  readonly node: string;
  readonly key: Value;
  readonly value: Value;
  /** The value as text. The order of a set's elements does not affect it. */
  readonly text: string;
}

export const convergenceHeadlines = { diverged: { name: 'Replicas diverged', at: 'none' } } as const;

/** Compares the final reads of sets, registers, and transactions. Other histories are valid. */
export const convergence: Checker = { name: 'convergence', check: checkConvergence };

export function checkConvergence(history: History): ConvergenceVerdict {
  const [settledLine, startLine] = [lineOfSettled(history), lineOfPhase(history, 'final-reads')];
  const accesses = settledLine === undefined || startLine === undefined ? undefined : accessesOf(history, startLine);
  if (accesses === undefined) return { valid: true, comparedReads: 0, findings: [] };
  const hasSettled = history.error(settledLine!) === undefined;
  const findings = new Findings<typeof convergenceHeadlines>();
  let [comparedReads, sides]: [number, ConvergenceVerdict['sides']] = [0, undefined];
  const comparedNodes = new Set<string>();
  for (const reads of groupsOf(accesses.reads, ({ key }) => valueKey(key))) {
    if (nodesOf(reads).length < 2) continue;
    comparedReads += reads.length;
    for (const { node } of reads) comparedNodes.add(node);
    const { key } = reads[0]!;
    const mayArriveLate = (value: Value): boolean => !hasSettled || accesses.lateWrites.has(valueKey([key, value]));
    const groups = groupsOf(reads, ({ text }) => text).sort((a, b) => (`${nodesOf(a)}` < `${nodesOf(b)}` ? -1 : 1));
    const pair = groups
      .flatMap((one, i) => groups.slice(i + 1).map((other) => [one, other] as const))
      .find(([one, other]) => conflict(one[0]!.value, other[0]!.value, mayArriveLate));
    if (pair === undefined) continue;
    sides ??= groups.map(nodesOf);
    const [one, other] = pair;
    findings.add('diverged', () => ({
      lines: [one[0]!.line, other[0]!.line].flatMap((line) => [line, history.completionOf(line)]),
      sentence: `${key === null ? '' : `Key ${formatValue(key, 40)}: `}${hasSettled ? 'After the system had settled' : 'After all faults had ended'}, final reads ${describe(one, other)}, but those ${describe(other, one)}.`,
    }));
  }
  const reason = findings.reason(['diverged']);
  const outcome = reason === undefined ? { valid: true } : { valid: false, reason, sides: sides! };
  return {
    ...outcome,
    comparedReads,
    ...(comparedReads > 0 && { comparedNodes: [...comparedNodes].sort() }),
    findings: findings.reported,
  };
}

/**
 * Adds the comparison of digests to the verdict on the final reads.
 *
 * @param needsEqualPositions Whether different positions are a violation too.
 */
export function withDigests(
  verdict: Verdict | undefined,
  digests: readonly ReplicaDigest[],
  needsEqualPositions = false,
): Verdict {
  const comparable = groupsOf(digests, ({ position }) => position).filter(({ length }) => length > 1);
  const withCount = { valid: true, ...verdict, comparedDigests: comparable.flat().length };
  const differing = differingDigests(digests);
  const groups = differing ?? (needsEqualPositions ? differingPositions(digests) : undefined);
  if (groups === undefined || verdict?.valid === false) return withCount;
  const sentence = differing
    ? describeDigests(differing)
    : `The system had settled, but its replicas stayed at different positions: ${describePositions(groups)}.`;
  const findings = [{ kind: 'diverged', lines: [], sentence }];
  return { ...withCount, valid: false, reason: `diverged (1): ${sentence}`, sides: groups.map(nodesOf), findings };
}

function describeDigests(groups: readonly ReplicaDigest[][]): string {
  const descriptions = groups.map((group) => `${group[0]!.digest} on ${displayList(nodesOf(group))}`);
  return `The system's own digests differ at ${groups[0]![0]!.position}: ${descriptions.join('; ')}.`;
}

export const latestPositionOf = ({ position, latestPosition = position }: ReplicaDigest): string => latestPosition;

/** Returns the groups of replicas that have reached the same position, the smallest first, if there are several. */
export function differingPositions(digests: readonly ReplicaDigest[]): readonly ReplicaDigest[][] | undefined {
  const groups = groupsOf(digests, latestPositionOf).sort((a, b) => a.length - b.length);
  return groups.length > 1 ? groups : undefined;
}

const describePositions = (groups: readonly ReplicaDigest[][]): string =>
  groups.map((group) => `${nodesOf(group).join(', ')} at ${latestPositionOf(group[0]!)}`).join(', and ');

/** Returns the groups of equal digests at the first position that has several, if there is one. */
export const differingDigests = (digests: readonly ReplicaDigest[]): readonly ReplicaDigest[][] | undefined =>
  groupsOf(digests, ({ position }) => position)
    .map((comparable) => groupsOf(comparable, ({ digest }) => digest))
    .find(({ length }) => length > 1);

/**
 * Returns the final reads, and each `[key, value]` whose write was not acknowledged before them. Returns undefined if
 * some op is not a plain read or write.
 */
function accessesOf(history: History, startLine: number): { reads: Read[]; lateWrites: Set<string> } | undefined {
  const reads: Read[] = [];
  const lateWrites = new Set<string>();
  const isSet = history.fNames.includes('add');
  for (const line of history.clientInvocations()) {
    const end = history.completionOf(line);
    const isFinal = line > startLine && isOk(history, line);
    const microOps = microOpsOf(history, line, isFinal ? end : line);
    if (microOps === undefined) return undefined;
    const node = history.node(line);
    for (const [f, key = null, value = null] of microOps) {
      // A register that holds a list would be mistaken for a list of appends.
      if (nameOf(f) === 'w' && isArray(value)) return undefined;
      if (nameOf(f) !== 'r') {
        if (history.types[end] !== okCode || end > startLine) lateWrites.add(valueKey([key, value]));
      } else if (isFinal && node !== undefined && microOps.every(([descriptions]) => nameOf(descriptions) === 'r')) {
        // A counter has adds too, and a map is not a value that a client wrote.
        if (!isArray(value) && value !== null && (isSet || typeof value === 'object')) return undefined;
        const text = isSet ? `${[...new Set(elementsOf(value).map(valueKey))].sort()}` : valueKey(value);
        reads.push({ line, node, key, value, text });
      }
    }
  }
  return { reads, lateWrites };
}

/** Rewrites an op as micro-ops, with the value of the line `source`. */
function microOpsOf(history: History, line: number, source: number): readonly (readonly Value[])[] | undefined {
  const [f, key = null, input, value] = [
    history.f(line),
    history.key(line),
    history.value(line),
    history.value(source),
  ];
  if (f === 'txn') return isArray(value) && value.every(isArray) ? value : undefined;
  if (f === 'read') return input === null ? [['r', key, value]] : undefined;
  const written = f === 'cas' && isArray(input) ? input[1]! : f === 'add' || f === 'write' ? input : null;
  return written === null || typeof written === 'object' ? undefined : [['w', key, written]];
}

const elementsOf = (value: Value): readonly Value[] => (isArray(value) ? value : []);

function onlyIn(value: Value, other: Value): readonly Value[] {
  const present = new Set(elementsOf(other).map(valueKey));
  return elementsOf(value).filter((element) => !present.has(valueKey(element)));
}

/** Whether no late writes can turn one of two different values into the other. */
function conflict(one: Value, other: Value, mayArriveLate: (value: Value) => boolean): boolean {
  if (!isArray(one) && !isArray(other)) return !mayArriveLate(one) && !mayArriveLate(other);
  const [left, right] = [onlyIn(one, other), onlyIn(other, one)];
  if (left.length > 0 && right.length > 0) return true;
  return left.length + right.length === 0 || ![...left, ...right].every(mayArriveLate);
}

const elementsShown = 3;

/** Describes how one side's value differs from the other's. */
function describe(side: readonly Read[], otherSide: readonly Read[]): string {
  const [{ value }, { value: other }] = [side[0]!, otherSide[0]!];
  const viaNodes = `through ${displayList(nodesOf(side))}`;
  const missing = onlyIn(other, value);
  if (missing.length === 0) {
    return onlyIn(value, other).length > 0
      ? `${viaNodes} are complete`
      : `${viaNodes} return ${formatValue(value, 60)}`;
  }
  const shown = missing.slice(0, elementsShown).map((element) => formatValue(element, 30));
  const more = missing.length > elementsShown ? [`${missing.length - elementsShown} more`] : [];
  return `${viaNodes} lack ${displayList([...shown, ...more])}`;
}

const nodesOf = (items: readonly { readonly node: string }[]): string[] =>
  [...new Set(items.map(({ node }) => node))].sort();

const groupsOf = <Item>(items: readonly Item[], nameOfGroup: (item: Item) => string): Item[][] => [
  ...groupBy(items, nameOfGroup).values(),
];

/** Adds the replicas' positions to the reason of a failed recovery if they differ, which shows the node that stayed behind. */
export function withPositions(recovery: Verdict, digests: readonly ReplicaDigest[]): Verdict {
  const groups = differingPositions(digests);
  if (groups === undefined) return recovery;
  return { ...recovery, reason: `${recovery.reason}; the run ended with ${describePositions(groups)}` };
}
