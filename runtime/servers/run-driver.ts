/**
 * A driver performs a run of servers for a search that chooses each step itself. It takes the place of the test's scenario.
 *
 * Such a search compares its runs with each other, and may skip days in them. A driven run therefore has no background work of the
 * harness, such as health checks, and the target's cron commands run only when the driver starts them.
 */

import type { Test } from '../../harness/parts/test.ts';
import type { Scenario, ScenarioActivity, ScenarioContext } from '../../harness/scenarios/scenario.ts';
import type { NodePlan, Placement, PlanInput, ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { NamedNode } from '../cluster/addresses.ts';
import type { GateReports } from '../holds/gates.ts';
import type { Holds } from '../holds/holds.ts';
import type { StartClient } from '../os/start-client.ts';
import type { ScenarioScope } from '../scenarios/scope.ts';
import type { CronCommands } from './cron-nodes.ts';

export interface RunDriver {
  /** The events that the gates of holds report besides the usual ones. */
  readonly gates: GateReports;
  /** Returns the further input for the plans of a role. */
  placementOf(role: string | undefined): Partial<Placement>;
  /** Returns the plan of a node that is not a database. If the result is undefined, the node gets the target's `defaultEnvironment`. */
  adjustPlan(plan: NodePlan, input: PlanInput, system: ServerDefinition): NodePlan | undefined;
  /** Performs the run. The report becomes a part of its results. */
  drive(cluster: DrivenCluster): Promise<DriverReport>;
}

export type DriverReport = NonNullable<ScenarioActivity['trial']>;

/** The parts of a running cluster that a driver uses. */
export interface DrivenCluster {
  readonly test: Test;
  readonly system: ServerDefinition;
  /** The user's scenario. It is not used if the test has a command. */
  readonly scenario: Scenario;
  /** The context of the scenario as which the driver runs. */
  readonly context: ScenarioContext;
  readonly nodes: readonly NamedNode[];
  serverOf(node: string): ServerOutput;
  readonly holds: Holds;
  readonly scope: ScenarioScope;
  readonly startClient: StartClient;
  readonly cron: CronCommands;
}

/** The parts of a node that may explain why a request fails. */
export interface ServerOutput {
  /** Gets each further line of its log. */
  onLog: ((line: string) => void) | undefined;
  readonly variableNames: readonly string[];
}
