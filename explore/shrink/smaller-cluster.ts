/** Shrinks a schedule with explicit ops to fewer clients and fewer nodes. */

import { nodeSelectors } from '../../harness/schedule/fault-selectors.ts';
import { readTimedFault, writeTimedFault } from '../../harness/schedule/fault-syntax.ts';
import { readTimedOp, type TimedOp, writeTimedOp } from '../../harness/schedule/op-syntax.ts';
import { readTimedStep, type Step, writeTimedStep } from '../../harness/schedule/step-syntax.ts';
import type { Fault, Link } from '../../harness/spec/fault.ts';
import { nodeIdsOf, type ScheduleSpec, type TestSpec } from '../../harness/spec/spec.ts';

/** A smaller cluster has no majority after one fault, so its failures would be different bugs. */
const nodesMin = 3;

/** Returns smaller candidates, the smallest first. Every op still goes to the same node. */
export function smallerClusters(spec: TestSpec): readonly TestSpec[] {
  const { schedule, nodes, concurrency } = spec;
  if (schedule?.ops === undefined || schedule.ops.length === 0) return [];
  const ops = schedule.ops.map((text) => readTimedOp(text, concurrency));
  const oneOfEachNode = ops.map((op) => ({ ...op, thread: op.thread % nodes }));
  return [
    ...spareNodes(spec, ops).map((spare) => withoutNodes(spare, spec, schedule, ops)),
    ...[oneOfEachNode, ops]
      .map((each) => withOps(spec, schedule, each))
      .filter((smaller) => smaller.concurrency < concurrency),
  ];
}

const withOps = (spec: TestSpec, schedule: ScheduleSpec, ops: readonly TimedOp[]): TestSpec => ({
  ...spec,
  concurrency: 1 + ops.reduce((last, { thread }) => Math.max(last, thread), 0),
  schedule: { ...schedule, ops: ops.map(writeTimedOp) },
});

/** Returns sets of nodes that receive no ops. Pairs come first, because removing two nodes shrinks the majority. */
function spareNodes(spec: TestSpec, ops: readonly TimedOp[]): readonly (readonly string[])[] {
  const ids = nodeIdsOf(spec);
  // Node names inside an op cannot be renumbered, because only the workload knows what they mean.
  const words = JSON.stringify(ops);
  if (ids.some((id) => words.includes(`"${id}"`))) return [];
  const idle = ids.filter((_, index) => !ops.some(({ thread }) => thread % ids.length === index)).reverse();
  const pairs = idle.flatMap((id, i) => idle.slice(i + 1).map((other) => [id, other]));
  return [...pairs, ...idle.map((id) => [id])].filter((spare) => ids.length - spare.length >= nodesMin);
}

/** Maps old node names to new ones. Removed nodes have no entry. */
type Renaming = ReadonlyMap<string, string>;

function withoutNodes(
  spare: readonly string[],
  spec: TestSpec,
  schedule: ScheduleSpec,
  ops: readonly TimedOp[],
): TestSpec {
  const ids = nodeIdsOf(spec);
  const kept = ids.filter((id) => !spare.includes(id));
  const names: Renaming = new Map(kept.map((id, index) => [id, ids[index] as string]));
  const withSelectors: Renaming = new Map([
    ...names,
    ...nodeSelectors.map((selector) => [selector, selector] as const),
  ]);
  const faults = schedule.faults.flatMap((text) => {
    const timed = readTimedFault(text, ids);
    const fault = renamedFault(withLinksByName(timed.fault, ids), withSelectors);
    return fault === undefined ? [] : [writeTimedFault({ ...timed, fault }, [...names.values()])];
  });
  const steps = schedule.steps?.flatMap((text) => {
    const timed = readTimedStep(text, ids);
    const step = renamedStep(timed.step, names);
    return step === undefined ? [] : [writeTimedStep({ ...timed, step })];
  });
  const threadOf = (thread: number): number =>
    Math.floor(thread / ids.length) * kept.length + kept.indexOf(ids[thread % ids.length] as string);
  return withOps(
    { ...spec, nodes: kept.length, ...(spec.program && spec.nodeNames && { nodeNames: [...names.values()] }) },
    { ...schedule, faults, ...(steps === undefined ? {} : { steps }) },
    ops.map((op) => ({ ...op, thread: threadOf(op.thread) })),
  );
}

/** Expands `all` in the links of a partition, as produced by `isolate n1`, to node names. */
function withLinksByName(fault: Fault, ids: readonly string[]): Fault {
  if (fault.f !== 'partition' || !fault.cut.every(({ from, to }) => ids.includes(from) || ids.includes(to)))
    return fault;
  const named = (end: string): readonly string[] => (end === 'all' ? ids : [end]);
  const all = fault.cut.flatMap((link) =>
    named(link.from).flatMap((from) => named(link.to).map((to) => ({ from, to }))),
  );
  return { ...fault, cut: all.filter(({ from, to }) => from !== to) };
}

function renamedLink<Ends extends Link>(link: Ends, names: Renaming): Ends | undefined {
  const [from, to] = [names.get(link.from), names.get(link.to)];
  return from === undefined || to === undefined ? undefined : { ...link, from, to };
}

/** Renames the nodes in a fault. Returns undefined if all of them were removed. */
function renamedFault(fault: Fault, names: Renaming): Fault | undefined {
  const withField = (field: string, affected: object): Fault | undefined =>
    Object.keys(affected).length === 0 ? undefined : { ...fault, [field]: affected };
  const links = (all: readonly Link[]) => all.flatMap((link) => renamedLink(link, names) ?? []);
  const nodes = (all: readonly string[]) => all.flatMap((id) => names.get(id) ?? []);
  const byNode = (all: Readonly<Record<string, number>>) =>
    Object.fromEntries([...names].flatMap(([old, id]) => (old in all ? [[id, all[old]]] : [])));
  if ('cut' in fault) return withField('cut', links(fault.cut));
  if ('links' in fault) return withField('links', links(fault.links));
  if ('nodes' in fault) return withField('nodes', nodes(fault.nodes));
  if (fault.f === 'bump') return withField('deltaMs', byNode(fault.deltaMs));
  if (fault.f === 'drift') return withField('partsPerMillion', byNode(fault.partsPerMillion));
  if (!('node' in fault) || fault.node === undefined) return fault;
  const node = names.get(fault.node);
  return node === undefined ? undefined : { ...fault, node };
}

function renamedStep(step: Step, names: Renaming): Step | undefined {
  if ('message' in step) {
    const message = renamedLink(step.message, names);
    return message === undefined ? undefined : { ...step, message };
  }
  const node = names.get(step.node);
  if (node === undefined) return undefined;
  if (!('by' in step)) return { ...step, node };
  const by = names.get(step.by);
  return by === undefined ? undefined : { ...step, node, by };
}
