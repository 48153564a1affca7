import type { CredentialFinder } from '../../application/credentials/credential-finder.ts';
import type { Test } from '../../harness/parts/test.ts';
import type { Scenario, ScenarioContext } from '../../harness/scenarios/scenario.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { NamedNode } from '../../runtime/cluster/addresses.ts';
import type { Holds } from '../../runtime/holds/holds.ts';
import type { StartClient } from '../../runtime/os/start-client.ts';
import type { ScenarioScope } from '../../runtime/scenarios/scope.ts';
import type { QueueRecognizer } from '../model/queues.ts';
import type { Trial } from '../model/trial.ts';
import type { DataWatch } from './data/data-watch.ts';

/** One run of a cron command. */
export interface CronRun {
  /** The sender of its statements, such as `sweep1`. It is not one of the setting's `nodes`. */
  readonly node: string;
  /** Resolves with undefined for exit code 0, and otherwise with a clause that has the code and the last line of output. */
  readonly ended: Promise<string | undefined>;
  /** Resolves once the run has ended. */
  kill(): Promise<void>;
}

/** The commands in the target's `cron`. */
export interface CronCommands {
  /** Throws outside the simulator, and if that copy is still running. */
  start(name: string, copy: 0 | 1): CronRun;
}

/** The parts of a node that may explain why a request fails. */
export interface ServerOutput {
  /** Gets each further line of its log. */
  onLog: ((line: string) => void) | undefined;
  readonly variableNames: readonly string[];
}

/** The parts of a running cluster that a trial uses. */
export interface TrialSetting {
  readonly trial: Trial;
  readonly test: Test;
  readonly system: ServerDefinition;
  /** The user's scenario. It is not used if the test has a command. */
  readonly scenario: Scenario;
  /** The context of the scenario as which the whole trial runs. */
  readonly context: ScenarioContext;
  readonly nodes: readonly NamedNode[];
  serverOf(node: string): ServerOutput;
  readonly holds: Holds;
  readonly scope: ScenarioScope;
  readonly startClient: StartClient;
  readonly cron: CronCommands;
  readonly queues: QueueRecognizer;
  readonly data: Pick<DataWatch, 'noteStatement' | 'isReplica'>;
  /** Collects the credentials of this run, for the thread that prints the results. */
  readonly credentials: CredentialFinder;
}
