/** The JSON form of a test, as stored in test.json and sent to workers. */

import type { Trial } from '../../races/model/trial.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { orUndefined } from '../support/or-undefined.ts';
import type { Intervention } from './intervention.ts';

/** The largest seed. The smallest is 0. */
export const seedMax = 2 ** 32 - 1;

/** The names of the runtimes. capabilities.ts describes how they differ. */
export const runtimeNames = ['sim', 'process', 'docker', 'namespace', 'external'] as const;
/** The environment in which the nodes run. */
export type RuntimeName = (typeof runtimeNames)[number];

/** The contents of a schedule file, with each entry in schedule syntax. */
export interface ScheduleSpec {
  /** The path of the file, as the user gave it. */
  readonly file: string;
  /** The timed faults, such as `at 10 s kill n3`. */
  readonly faults: readonly string[];
  /**
   * The complete list of client ops, such as `at 1.2 s client 0 write 7`. If absent, the workload generates the ops.
   */
  readonly ops?: readonly string[];
  /** Client ops to perform in addition to those of the workload. */
  readonly addedOps?: readonly string[];
  /**
   * Individual deliveries, timers, and syncs. In an any-order run they replace the random steps. In a timed run they
   * happen in addition to the normal events.
   */
  readonly steps?: readonly string[];
  /** Bursts of ops with their faults, which replace the steady load. The times of each count from its own start. */
  readonly episodes?: readonly (readonly string[])[];
  /** The requests to stop, such as `hold "UPDATE accounts" until "COMMIT"`. */
  readonly holds?: readonly string[];
  /**
   * The names of the options that the file sets. A reproduce command always states these, because they may have been
   * overridden.
   */
  readonly options: readonly string[];
}

/** An executable that speaks Maelstrom's protocol on stdin and stdout. Each node is one process of it. */
export interface ProgramSpec {
  /** The executable, as a path relative to the working directory or a name on the PATH. */
  readonly bin: string;
  /** Its command-line arguments. */
  readonly args: readonly string[];
}

/** The nodes of one role. */
export interface RoleNodes {
  /** The role's name. */
  readonly role: string;
  /** The node ids, such as `watcher1` and `watcher2`. */
  readonly nodes: readonly string[];
  /** Whether clients connect to these nodes. */
  readonly hasClients: boolean;
  /** Whether these nodes need a majority to make progress. */
  readonly hasQuorum: boolean;
}

/**
 * The complete settings of one run, as plain JSON. It is stored as test.json, from which `ftest replay` repeats the
 * run.
 */
export interface TestSpec {
  /** The target's name. */
  readonly target: string;
  /** The config file that defines the target, relative to the working directory. Absent for built-in targets. */
  readonly config?: string;
  /** The Maelstrom program to test instead of a registered target. */
  readonly program?: ProgramSpec;
  /** The workload's name. */
  readonly workload: string;
  /** The names of the nemeses, in the order given. Empty for a run without faults. */
  readonly nemesis: readonly string[];
  /** The runtime in which the nodes run. */
  readonly runtime: RuntimeName;
  /** Set if the simulator runs the nodes as ordinary Node.js programs. It is derived from the target and the runtime. */
  readonly simulator?: 'node';
  /** Set if the workload is a scenario. It is derived from the workload. */
  readonly isScenario?: true;
  /** The number of nodes. If the target has roles, it is the number of nodes in the first role. */
  readonly nodes: number;
  /** The names of all nodes, starting with those that `nodes` counts. Default: n1, n2, and so on. */
  readonly nodeNames?: readonly string[];
  /** The nodes of each role, derived from the target. Absent if it has no roles. */
  readonly roles?: readonly RoleNodes[];
  /** The number of concurrent clients. */
  readonly concurrency: number;
  /** The target rate of all clients together, in ops per second. */
  readonly rate: number;
  /** The duration of the load phase, in milliseconds. Recovery and final reads take additional time. */
  readonly timeLimitMs: number;
  /** The time after which an op without a reply times out, in milliseconds. */
  readonly opTimeoutMs: number;
  /** The mean time between two ops of a nemesis, in milliseconds. */
  readonly nemesisIntervalMs: number;
  /** Set if most faults wait for the cluster to serve again. The nemesis interval then scales their durations. */
  readonly paced?: true;
  /** The random seed, from 0 to 2^32-1 inclusive. */
  readonly seed: number;
  /** The name of the target's bug to enable, or null. */
  readonly bug: string | null;
  /** Faults at fixed times, in addition to those of the nemeses. */
  readonly schedule?: ScheduleSpec;
  /** The input of the run's driver, if it has one. @internal */
  readonly trial?: Trial;
  /** Present if the run tests the explanation of a failure. @internal */
  readonly intervention?: Intervention;
  /** All other options, such as `values` and `direction`, as text under their command-line names. */
  readonly options: Readonly<Record<string, string>>;
}

/** The default interval: 10 s, or a quarter of a short run, so that faults both begin and end in it. */
export const defaultNemesisIntervalMs = (timeLimitMs: number): number => Math.min(10_000, timeLimitMs / 4);

/** Returns a spec with every option at its default. The default concurrency is two clients per node. */
export function defaultSpec(target: string, workload: string, seed: number, nodes = 5): TestSpec {
  return {
    target,
    workload,
    nemesis: [],
    runtime: 'sim',
    nodes,
    concurrency: 2 * nodes,
    rate: 100,
    timeLimitMs: 60_000,
    opTimeoutMs: 5_000,
    nemesisIntervalMs: 10_000,
    seed,
    bug: null,
    options: {},
  };
}

/** Whether a `RunDriver` chooses the steps of the run. Its search also explains and repeats what it finds. */
export const isDriven = (spec: TestSpec): boolean => spec.trial !== undefined;

export const hasFaults = ({ nemesis, schedule }: TestSpec): boolean => nemesis.length > 0 || schedule !== undefined;

/** Returns the texts of all entries that may be faults. */
export const faultTextsOf = ({ schedule }: TestSpec): readonly string[] => [
  ...(schedule?.faults ?? []),
  ...(schedule?.episodes?.flat() ?? []),
];

/** Describes the fault sources of a test: `partition, kill`, `schedule faults.yaml`, both, or `no nemesis`. */
export function describeNemeses({ nemesis, schedule }: Pick<TestSpec, 'nemesis' | 'schedule'>): string {
  const sources = [...nemesis, ...(schedule === undefined ? [] : [`schedule ${schedule.file}`])];
  return sources.length === 0 ? 'no nemesis' : sources.join(', ');
}

export const nodeIdsOf = ({ nodes, nodeNames }: Pick<TestSpec, 'nodes' | 'nodeNames'>): readonly string[] =>
  nodeNames ??
  (nodes <= internedIds.length
    ? internedIds.slice(0, nodes)
    : Array.from({ length: nodes }, (_, i) => internedIds[i] ?? `n${i + 1}`));

/** String literals are interned, so V8 compares them by address instead of character by character. */
const internedIds = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7', 'n8', 'n9'];

/** Returns the result of `attempt`, or undefined if it throws a `SpecError`. */
export const unlessRejected = <Result>(attempt: () => Result): Result | undefined => orUndefined(attempt, SpecError);

/** Returns the nodes that `nodes` counts: all of them, or those of the first role. */
export const countedNodesOf = (spec: Pick<TestSpec, 'nodes' | 'nodeNames'>): readonly string[] =>
  nodeIdsOf(spec).slice(0, spec.nodes);

/** The service of all scenarios, and the name of their ops and their checker. */
export const scenarioService = 'scenario';
