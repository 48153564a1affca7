/** TestSpec: a test as JSON. What test.json holds, and what replay and workers exchange. */
import { BadInput } from './diagnostics/bad-input.ts';

/** The largest seed; the smallest is 0. */
export const seedMax = 2 ** 32 - 1;

/** See capabilities.ts for the differences. */
export const runtimeNames = ['sim', 'process', 'docker', 'namespace', 'external'] as const;
export type RuntimeName = (typeof runtimeNames)[number];

/** The faults of a schedule file, in its words. */
export interface ScheduleSpec {
  /** The file that they come from, as named. */
  readonly file: string;
  /** `at 10 s kill n3`: see harness/schedule/fault-words.ts. */
  readonly faults: readonly string[];
  /** All that clients do, `at 1.2 s client 0 write 7`: absent where the workload decides. */
  readonly ops?: readonly string[];
  /** What clients do besides what the workload decides, in the same words. */
  readonly addedOps?: readonly string[];
  /**
   * What happens under any order, one step after the other; absent where it is drawn. Else what happens besides the usual.
   * See step-words.ts.
   */
  readonly steps?: readonly string[];
  /** Names of the options that the file gives: a command that names the file must say where it differs from these. */
  readonly options: readonly string[];
}

/** A program of the user's own that speaks Maelstrom's protocol on stdin and stdout; each node is a process of it. */
export interface ProgramSpec {
  /** As named: relative to the current folder, or found on the PATH. */
  readonly bin: string;
  readonly args: readonly string[];
}

export interface TestSpec {
  readonly target: string;
  /**
   * The configuration file that the target comes from, as named; absent of a target of ftest's. Relative to the current
   * folder.
   */
  readonly config?: string;
  /** What `target` is, where it is a program and none of the registry's. */
  readonly program?: ProgramSpec;
  readonly workload: string;
  /** Names of nemeses, in the order given; empty for none. */
  readonly nemesis: readonly string[];
  readonly runtime: RuntimeName;
  /** Of a target whose nodes have roles, those of the first one. */
  readonly nodes: number;
  /** Of all nodes, those that `nodes` counts first; n1, n2, … where they are left out. */
  readonly nodeNames?: readonly string[];
  /** Clients that run at once. */
  readonly concurrency: number;
  /** Ops per second, all clients together. */
  readonly rate: number;
  readonly timeLimitMs: number;
  readonly opTimeoutMs: number;
  readonly nemesisIntervalMs: number;
  /** 0 to 2^32-1, both included. */
  readonly seed: number;
  readonly bug: string | null;
  /** Faults at given times, beside those of the nemeses. */
  readonly schedule?: ScheduleSpec;
  /** Options of the workload and of the nemesis, as given: `values`, `direction` … */
  readonly options: Readonly<Record<string, string>>;
}

/** Which node a client asks. `own`: client i asks node i mod n, and no other. */
export const balancePolicies = ['own', 'one', 'round-robin', 'nearest', 'consistent-hashing', 'haproxy'] as const;
export type BalancePolicy = (typeof balancePolicies)[number];

/** How much damage to what was synced nemeses may do: what nodes can recover from, or any. */
export const nemesisBudgets = ['recoverable', 'none'] as const;
export type NemesisBudget = (typeof nemesisBudgets)[number];

export const budgetOf = ({ options }: Pick<TestSpec, 'options'>): NemesisBudget =>
  options['nemesis-budget'] === 'none' ? 'none' : 'recoverable';

/** 10 s, and in short runs a quarter of their time: so that faults begin and end in each. */
export const usualNemesisIntervalMs = (timeLimitMs: number): number => Math.min(10_000, timeLimitMs / 4);

/** The defaults of every option; concurrency is two clients per node. */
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

/** What Maelstrom has where nothing is given; for the rest as `defaultSpec`. */
export function programDefaults({
  target,
  workload,
  seed,
  nodes,
  options,
}: Pick<TestSpec, 'target' | 'workload' | 'seed' | 'nodes' | 'options'>): TestSpec {
  const latencyMs = Number(options.latency ?? 0);
  return {
    ...defaultSpec(target, workload, seed, nodes),
    runtime: 'process',
    concurrency: nodes,
    rate: 5,
    opTimeoutMs: workload === 'lin-kv' ? Math.max(1000, 10 * latencyMs) : 5000,
  };
}

/** What breaks things, in short: `partition, kill`, `schedule faults.yaml`, both, or `no nemesis`. */
export function describeNemeses({ nemesis, schedule }: Pick<TestSpec, 'nemesis' | 'schedule'>): string {
  const asked = [...nemesis, ...(schedule === undefined ? [] : [`schedule ${schedule.file}`])];
  return asked.length === 0 ? 'no nemesis' : asked.join(', ');
}

export const nodeIdsOf = ({ nodes, nodeNames }: Pick<TestSpec, 'nodes' | 'nodeNames'>): readonly string[] =>
  nodeNames ??
  (nodes <= usualIds.length
    ? usualIds.slice(0, nodes)
    : Array.from({ length: nodes }, (_, i) => usualIds[i] ?? `n${i + 1}`));

/** Written out, for V8 compares such strings by their address, and others letter by letter. */
const usualIds = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7', 'n8', 'n9'];

/** A spec that cannot be run as it stands: exit code 254. `message` is one sentence for people. */
export class SpecError extends BadInput {
  override readonly name = 'SpecError';
}

/** Those that `nodes` counts: all, or those of the first role. */
export const countedNodesOf = (spec: Pick<TestSpec, 'nodes' | 'nodeNames'>): readonly string[] =>
  nodeIdsOf(spec).slice(0, spec.nodes);
