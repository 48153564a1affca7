/**
 * Chooses the settings of the runs of Node.js programs. An op costs a hundred times as much as in a state machine, so a
 * search has only dozens of runs a minute. It therefore goes through the scenarios that reveal the commonest bugs in turn,
 * instead of waiting for chance to combine their settings.
 */
import type { Random } from '../../harness/random.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { drawFaults, drawNodes, drawn, type SearchSpace, withDiskModel, withoutUnusedOptions } from './settings.ts';

export interface Scenario {
  /** The lists of nemeses to choose from. If absent, the faults are random. */
  readonly faults?: readonly (readonly string[])[];
  readonly durationsMs: readonly number[];
  readonly ops: readonly number[];
  readonly clientsPerNode: readonly number[];
  /** Options that do not apply to the workload or the target are left out. */
  readonly options?: Readonly<Record<string, string>>;
}

/** Densely packed ops on one key expose races between awaits, and between replicas. */
const contention: Scenario = {
  faults: [[], [], ['packet']],
  durationsMs: [100, 200],
  ops: [80, 120],
  clientsPerNode: [3, 4],
  options: { 'key-count': '1', reads: '70' },
};

/** An unsynced write is lost only if every copy is, and it must be read before it is overwritten. */
const powerFailure: Scenario = {
  faults: [['lose-unfsynced']],
  durationsMs: [3000, 20_000],
  ops: [40],
  clientsPerNode: [1],
  options: { 'lose-unfsynced': 'all', 'key-count': '1', reads: '80' },
};

/** The partition outlasts an election. A stale leader often notices its state at the first write. */
const isolation: Scenario = {
  faults: [['partition']],
  durationsMs: [40_000, 60_000],
  ops: [80],
  clientsPerNode: [1, 2],
  options: { partition: 'primaries', 'key-count': '1', reads: '90' },
};

const restart: Scenario = {
  faults: [['kill']],
  durationsMs: [20_000, 40_000],
  ops: [40, 80],
  clientsPerNode: [1, 2],
  options: { kill: 'all' },
};

const anything: Scenario = {
  durationsMs: [300, 1000, 5000, 20_000, 60_000],
  ops: [40, 80, 160],
  clientsPerNode: [1, 2, 2, 4],
};

const rotation = [contention, powerFailure, isolation, contention, restart, anything, anything, anything];

export const scenarioOf = (run: number): Scenario => rotation[run % rotation.length] as Scenario;

export function drawProgramRun(random: Random, space: SearchSpace, scenario: Scenario): TestSpec {
  const { base, fixed, nemeses, services } = space;
  const nodes = drawNodes(random, space, [3, 3, 3, 5]);
  const timeLimitMs = fixed.has('timeLimitMs') ? base.timeLimitMs : random.pick(scenario.durationsMs);
  const tolerated = scenario.faults?.filter((names) => names.every((name) => nemeses.includes(name))) ?? [];
  const fields = {
    nodes,
    concurrency: Math.max(nodes, 3) * random.pick(scenario.clientsPerNode),
    rate: Math.ceil((random.pick(scenario.ops) * 1000) / Math.min(60_000, timeLimitMs)),
    timeLimitMs,
    opTimeoutMs: random.pick([500, 1000, 5000]),
    nemesisIntervalMs: Math.ceil(timeLimitMs / random.pick(scenario.faults ? [4, 6] : [4, 6, 10])),
    nemesis: tolerated.length > 0 ? random.pick(tolerated) : drawFaults(random, space),
  };
  // A service with many workloads must not crowd out the others.
  const spec = drawn(random, { ...space, workloads: random.pick(services) }, fields);
  const applies = (name: string): boolean =>
    name === 'key-count' || name === 'reads'
      ? spec.workload === 'register'
      : name !== 'partition' || space.hasPrimaries;
  const options = Object.entries(scenario.options ?? {}).filter(([name]) => applies(name) && !(name in base.options));
  const complete = withoutUnusedOptions({ ...spec, options: { ...spec.options, ...Object.fromEntries(options) } });
  return base.program === undefined ? withDiskModel(random, complete) : complete;
}
