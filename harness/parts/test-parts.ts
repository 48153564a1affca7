/** The interfaces of workloads and nemeses. */

import type { Checker } from '../../checkers/checker.ts';
import type { Op } from '../../history/op.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Service, ServiceName } from '../../node-contract/service.ts';
import type { Moment, Target, Trigger } from '../../node-contract/system.ts';
import type { Context, Generator } from '../generators/generator.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import type { FaultName } from '../spec/fault.ts';
import { definitionWithBothNames, triggerWithBothNames } from '../spec/former-names.ts';
import type { TestSpec } from '../spec/spec.ts';
import type { RoleNodes } from '../systems/roles.ts';

/** The information that a workload or nemesis gets when it is instantiated for a test. */
export interface Setting {
  /** The test's settings. */
  readonly spec: TestSpec;
  /** The ids of all nodes, normally n1, n2, and so on. */
  readonly nodeIds: readonly string[];
  /** The nodes of each role, if the target has roles. Each fault chooses its nodes within one role. */
  readonly roles?: readonly RoleNodes[];
  /** The target's triggers. Default: none. */
  readonly triggers?: readonly Trigger[];
  /** @deprecated Use `triggers`. */
  readonly moments?: readonly Moment[];
  /** The process names of each multi-process node. */
  readonly processes?: ReadonlyMap<string, readonly string[]>;
  /** The names of the target's own operations that this cluster can run. */
  readonly operations?: readonly string[];
  /** Whether a write of null deletes a register's key. */
  readonly canDelete?: boolean | undefined;
  /** The initial version of the nodes and the version to upgrade to. Absent if no upgrade is configured. */
  readonly versions?: readonly [before: string, after: string];
}

/**
 * A workload generates client ops for one service and checks the resulting history. Create one with `defineWorkload`.
 */
export interface Workload {
  /** The name that `--workload` selects. */
  readonly name: string;
  /** A description for `ftest list workloads`. */
  readonly summary: string;
  /** The service that a target must offer to run this workload. */
  readonly service: ServiceName;
  /** The definition of the service, if it is a custom service that belongs to this workload. @internal */
  readonly ownService?: Service;
  /** The function that runs in place of the target's clients, if the workload is a scenario. @internal */
  readonly scenario?: Scenario;
  /** Set if the checkers accept any sequence of ops, even without final reads. Schedules with `ops` require this. */
  readonly checksAnyOps?: true;
  /** @deprecated Use `checksAnyOps`. */
  readonly judgesAnyOps?: true;
  /** Set if each client must stay on its node, which rules out `--balance`. */
  readonly keepsToNode?: true;
  /** Set if `explore` uses it only for a target that names it, because its service does not imply its guarantee. */
  readonly onRequest?: true;
  /** The op whose acknowledged effects the final reads must find, if there is one. A control run loses them on purpose. @internal */
  readonly lastingOp?: string;
  /** Instantiates the workload for one test. Throws a `SpecError` if an option is invalid. @internal */
  create(setting: Setting): WorkloadParts;
}

/** Whether a search of a target may choose the workload. */
export const isSearched = ({ name, onRequest }: Workload, target: Target, spec: TestSpec): boolean =>
  !onRequest || name === spec.workload || target.workloads?.includes(name) === true;

/** An op that is retried after the heal to check that the target has recovered. */
export interface Probe {
  /** The op's name. */
  readonly f: string;
  /** An infinite generator of such ops. */
  readonly generator: Generator;
  /** Set if the op's cost grows with the data. In real time, only a few clients perform it, with a longer timeout. */
  readonly isScan?: boolean;
}

/** The generators and checkers of a workload, instantiated for one test. */
export interface WorkloadParts {
  /** An infinite generator of client ops. The harness applies the rate and the time limit. */
  readonly generator: Generator;
  /** Set if `generator` counts on each op that it offers being sent. An episode then cannot choose among its ops and clients. */
  readonly needsEveryOp?: boolean;
  /**
   * The recovery probes. Each thread retries each probe in turn until it succeeds, so a healthy node must serve all.
   */
  readonly probes: readonly Probe[];
  /** The reads that reveal the final state after recovery. */
  readonly finalReads?: Generator;
  /** For eventually consistent systems: reads that precede the final reads and end once every node shows all writes. */
  readonly untilShown?: Generator;
  /** Returns the amount of accepted work that the latest reads lack. The final reads repeat while it shrinks. */
  readonly backlog?: (context: Context) => number;
  /** Observes every event of the run. `generator` misses the ops that complete after the time limit. */
  readonly watch?: (context: Context, event: Op) => void;
  /**
   * Adapts a schedule's ops to the earlier replies. It is needed if the checkers assume that an op continues from
   * the previous one, because shrinking may have removed that.
   */
  adapted?(ops: Generator): Generator;
  /** Returns a message that the node must acknowledge after `init` and before clients start, such as a topology. */
  greeting?(node: string): Body;
  /**
   * Arranges the whole run instead of the standard phases. The run then has no recovery, stats, or availability check.
   */
  wholeRun?(faults: readonly Generator[], heal: Generator): Generator;
  /** The checkers that examine the history. */
  readonly checkers: readonly Checker[];
  /** Those of them that may pass only after later final reads. Default: all. */
  readonly finalCheckers?: readonly Checker[];
}

/** A nemesis decides which faults to inject, on which nodes, and when. Create one with `defineNemesis`. */
export interface Nemesis {
  /** The name that `--nemesis` selects. */
  readonly name: string;
  /** A description for `ftest list nemeses`. */
  readonly summary: string;
  /** Every fault that it may inject, including inverses. A runtime must support all of them. */
  readonly faults: readonly FaultName[];
  /** Set if `--nemesis all` includes it, provided that the runtime supports its faults. */
  readonly isStandard?: true;
  /** @deprecated Use `isStandard`. */
  readonly usual?: true;
  /** Set if `explore` uses it only on request, because other nemeses already cover its faults. */
  readonly onRequest?: true;
  /** Set if it cannot be combined with other nemeses or with scheduled faults. */
  readonly alone?: true;
  /**
   * Set if it damages synced data. Nodes can detect `noticed` damage, which spares a majority unless `--nemesis-budget`
   * is `none`. No node can detect `unnoticed` damage.
   */
  readonly damage?: 'noticed' | 'unnoticed';
  /** The smallest cluster in which it can inject a fault. Default: 1. */
  readonly nodesMin?: number;
  /** Instantiates the nemesis for one test. Throws a `SpecError` if an option is invalid. @internal */
  create(setting: Setting): NemesisParts;
}

/** The generators of a nemesis, instantiated for one test. */
export interface NemesisParts {
  /** An infinite generator that injects and undoes faults, about `nemesisIntervalMs` apart. */
  readonly generator: Generator;
  /** Undoes every fault that `generator` may have injected. */
  readonly heal: Generator;
  /** The triggers that it waits for. A fault then hits the node that reached the trigger. */
  readonly triggers?: readonly Trigger[];
  /** @deprecated Use `triggers`. */
  readonly moments?: readonly Moment[];
  /** Whether the user asked for faults only at those triggers. */
  readonly onlyAtTriggers?: boolean;
  /** @deprecated Use `onlyAtTriggers`. */
  readonly onlyAtMoments?: boolean;
}

/** Like `definitionWithBothNames`, including triggers. A complete trigger is not copied, so that duplicates are found. */
export function nemesisPartsWithBothNames(parts: NemesisParts): NemesisParts {
  const fields = definitionWithBothNames(parts);
  const triggers = fields.triggers?.map((each) => ('condition' in each ? each : triggerWithBothNames(each)));
  return triggers === undefined ? fields : { ...fields, triggers };
}
