import type { Trial } from '../../harness/races/trial.ts';
import type { Scenario, ScenarioContext } from '../../harness/scenarios/scenario.ts';
import type { CredentialFinder } from '../../harness/secrets/credential-finder.ts';
import type { Test } from '../../harness/spec/resolved-test.ts';
import type { ContainerSystem } from '../../harness/systems/container-system.ts';
import type { NamedNode } from '../cluster/addresses.ts';
import type { Holds } from '../holds/holds.ts';
import type { StartClient } from '../os/start-client.ts';
import type { ScenarioScope } from '../scenarios/scope.ts';

/** The parts of a running cluster that a trial uses. */
export interface TrialSetting {
  readonly trial: Trial;
  readonly test: Test;
  readonly system: ContainerSystem;
  /** The user's scenario. It is not used if the test has a command. */
  readonly scenario: Scenario;
  /** The context of the scenario as which the whole trial runs. */
  readonly context: ScenarioContext;
  readonly nodes: readonly NamedNode[];
  readonly holds: Holds;
  readonly scope: ScenarioScope;
  readonly startClient: StartClient;
  /** Collects the credentials of this run, for the thread that prints the results. */
  readonly credentials: CredentialFinder;
}
