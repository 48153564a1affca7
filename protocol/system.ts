/**
 * What ftest knows of a target. A NodeSystem is a reference target: plain data and pure functions, so that it can be
 * hosted in the simulator, in a process, and in a container, listed, and documented.
 */
import type { Body } from './message.ts';
import type { Description, NodeMachine } from './node.ts';
import type { ServiceName } from './service.ts';

/** A classic mistake of a protocol, which `--bug` switches on. */
export interface Bug<Config> {
  readonly name: string;
  /** One sentence: what the node does wrong. */
  readonly summary: string;
  /** Paper and section that the mistake offends. */
  readonly source: string;
  /** The nemeses under which it shows, where it takes faults that are not the usual ones. */
  readonly nemesis?: readonly string[];
  /** The workload under which it shows, where that is not the target's usual one. */
  readonly workload?: string;
  /** What it changes in the configuration: one switch or several, and parameters that make it likely to matter. */
  readonly config: Partial<Config>;
}

/**
 * A number of the configuration that a run may choose, because what follows from it comes too seldom otherwise: how soon
 * a snapshot is taken, for instance. `--target-option` sets it.
 */
export interface Threshold {
  readonly name: string;
  /** What the number counts. */
  readonly summary: string;
  /** The name of the number in the configuration. */
  readonly field: string;
  /** What the correct configuration has. */
  readonly usual: number;
  /** Both included. Within them the target keeps all that it promises. */
  readonly min: number;
  readonly max: number;
}

/** A choice that `--target-option NAME=VALUE` makes; the first value is the default. */
export interface TargetOption {
  readonly name: string;
  readonly values: readonly string[];
  readonly summary: string;
}

/** One that is a value of the configuration. */
export interface ConfigOption extends TargetOption {
  /** The name of the value in the configuration. The correct one has the first. */
  readonly field: string;
}

/**
 * Something that must be true of all nodes together after every event. Checked in the simulator, which sees all.
 */
export interface Invariant<D extends Description> {
  readonly name: string;
  readonly summary: string;
  readonly source: string;
  /** What it means where it is broken, in words that everybody knows: `Two leaders in one term`. */
  readonly breach?: string;
  /** A fresh observer for one run. */
  monitor(nodeIds: readonly string[]): InvariantMonitor<D>;
}

export interface InvariantMonitor<D extends Description> {
  /**
   * Called after node `changed` (an index into nodeIds) has made a step. `descriptions[i]` is undefined while node i
   * is down. Returns what is wrong, in one sentence, or undefined. Must be cheap when nothing relevant changed.
   */
  observe(changed: number, descriptions: readonly (D | undefined)[]): string | undefined;
}

/**
 * A moment in the life of a node at which a fault may do more than at any other. It is said by what the node marks and
 * describes, so that who waits for it need not know the protocol: the node is stopped there, and hit.
 */
export interface Moment {
  /** `election`, `prepared`, `snapshot`, `commit` … */
  readonly name: string;
  /** What has happened then, and what has not; a sentence. */
  readonly summary: string;
  readonly sign: /** A step sets this mark. Some of the effects that follow it may have taken place. */
    | { readonly mark: string }
    /** A step makes this number of the description grow. None of its effects has taken place. */
    | { readonly grows: string }
    /** A step begins while this number is above 0, or this list not empty. None of its effects has taken place. */
    | { readonly during: string };
  /** Only of a node that takes itself for a primary. */
  readonly primary?: true;
}

/** What a target promises of a property while only these faults happen. */
export interface Guarantee {
  /** `linearizable`, `recovery`, … : the name of the checker that judges it. */
  readonly property: string;
  /**
   * Kinds of fault under which it still holds. `all` means every fault that ftest can inject, but for those that lose
   * or change what was synced to disk; `never` means that it need not hold at all.
   */
  readonly under: 'all' | 'never' | readonly string[];
  /** It holds under `drift` too, as long as the fault sets the rates of clocks no more parts per million apart. */
  readonly driftPpmMax?: number;
  /** Stated exceptions, in words. */
  readonly except?: string;
  /** Of transactions: a weaker consistency model that holds all the same. What rules it out is no stated limit. */
  readonly still?: { readonly model: string; readonly under: Guarantee['under'] } | undefined;
}

/** What is true of every target, built in or your own, wherever it runs. */
export interface Target {
  readonly name: string;
  readonly summary: string;
  /** Papers, in the form a reader would search for; of a third-party system, where it is documented. */
  readonly sources: readonly string[];
  readonly services: readonly ServiceName[];
  readonly defaultWorkload: string;
  readonly bugs: readonly Pick<Bug<unknown>, 'name' | 'summary' | 'source'>[];
  readonly invariants: readonly Pick<Invariant<Description>, 'name' | 'summary' | 'source'>[];
  readonly promises: readonly Guarantee[];
  /** That ops may have to wait for as long as some node is down. */
  readonly blocks?: true;
}

/** How a cluster gets and loses nodes while it runs, one after the other. */
export interface Membership<D extends Description> {
  /** That any node takes such requests. Left out where only a primary does. */
  readonly byAnyNode?: true;
  /** Asks a node for a change, as an operator would. One that cannot be made yet is asked for again. */
  request(change: 'add' | 'remove', node: string): Body;
  /** Who belongs to the cluster, as a node knows it. */
  membersOf(description: D): readonly string[];
}

/** What a target serves while a majority of its nodes is up and connected, pair by pair in both directions. */
export interface MajorityService {
  /** Ops succeed that begin at a node of a majority which has been connected for longer than this, in milliseconds. */
  readonly afterMs: number;
  /**
   * Also under partial cuts, such as a bridge, where several majorities compete. Raft and Paxos may then elect for ever.
   */
  readonly underPartialCuts?: true;
}

export interface NodeSystem<
  State = unknown,
  Config = unknown,
  B extends Body = Body,
  D extends Description = Description,
> extends Target,
    NodeMachine<State, Config, B, D> {
  /** The correct configuration for a service: it picks the replicated state machine, where the target has one. */
  configure(service: ServiceName): Config;
  readonly bugs: readonly Bug<Config>[];
  readonly thresholds?: readonly Threshold[];
  readonly options?: readonly ConfigOption[];
  /** The promises under options that were set, by their names; `promises` where it is left out. */
  promisesWith?(options: Readonly<Record<string, string>>): readonly Guarantee[];
  /**
   * That its promises hold also while the disks of less than half of the nodes lose or change what was synced, as long as
   * each node can notice.
   */
  readonly standsDamage?: true;
  /**
   * That some promise holds only while time passes alike for all nodes, as where there are leases. Then it does so under
   * any order too, and timers fire when they are due.
   */
  readonly trustsClocks?: true;
  readonly invariants: readonly Invariant<D>[];
  /** Left out where ops may fail or wait although a majority is connected. Judged in the simulator, where time is exact. */
  readonly servesMajority?: MajorityService;
  /**
   * How long after the end of all faults and writes each node has all that was written, in milliseconds: final reads wait
   * for that. Left out where `progress` tells.
   */
  readonly convergesWithinMs?: number;
  /** Left out where all nodes always belong to the cluster. */
  readonly membership?: Membership<D>;
  /** Which of the marks count elections won, and conflicts: every run reports them. */
  readonly countedMarks?: { readonly elections?: string; readonly conflicts?: readonly string[] };
  /** Marks (see Effect) that a thorough campaign must have seen, each with its meaning. */
  readonly marks: Readonly<Record<string, string>>;
  /** When a fault can be aimed at its nodes, besides at any time. */
  readonly moments?: readonly Moment[];
}

/** What decides on a configuration, by the names that a run has for it. */
export interface Choices {
  readonly service: ServiceName;
  readonly bug: string | null;
  /** By the names of options and thresholds, those that are set; numbers as text. */
  readonly options: Readonly<Record<string, string>>;
}

/**
 * The configuration of a system for a service, with what a bug changes in it, and above that the options and thresholds
 * that were set. The same wherever it is asked for: a node's program derives it from the names. Throws when the system has no bug,
 * option, or threshold of that name.
 */
export function configured(system: NodeSystem, { service, bug: bugName, options }: Choices): unknown {
  const config = system.configure(service);
  const chosen = Object.entries(options);
  if (bugName === null && chosen.length === 0) return config;
  const bug = system.bugs.find(({ name }) => name === bugName);
  if (bugName !== null && bug === undefined) throw new Error(`${system.name} has no bug ${bugName}`);
  const fields = chosen.map(([name, value]) => {
    const option = system.options?.find((each) => each.name === name);
    if (option !== undefined) return [option.field, value] as const;
    const threshold = system.thresholds?.find((each) => each.name === name);
    if (threshold === undefined) throw new Error(`${system.name} has no option ${name}`);
    return [threshold.field, Number(value)] as const;
  });
  return { ...(config as object), ...(bug?.config as object | undefined), ...Object.fromEntries(fields) };
}
