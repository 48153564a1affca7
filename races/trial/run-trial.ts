import { CredentialFinder } from '../../application/credentials/credential-finder.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { DrivenCluster } from '../../runtime/servers/run-driver.ts';
import { QueueRecognizer } from '../model/queues.ts';
import type { Trial, TrialReport } from '../model/trial.ts';
import { DataWatch } from './data/data-watch.ts';
import { ExperimentRun } from './experiment-run.ts';
import { Recorder } from './recorder.ts';

/** Performs a trial, as the scenario of an ordinary run. */
export async function runTrial(trial: Trial, cluster: DrivenCluster): Promise<TrialReport> {
  const { nodes, context, scope } = cluster;
  const data = await DataWatch.open(nodes, context.signal);
  const queues = new QueueRecognizer(() => data.schemas, trial.experiment?.background.queues);
  const setting = { ...cluster, trial, data, credentials: new CredentialFinder(), queues };
  scope.checkpoint?.();
  const run = trial.experiment ? new ExperimentRun(setting, trial.experiment, data) : new Recorder(setting, data);
  const report = await run.run();
  return {
    ...report,
    credentials: setting.credentials.values,
    hints: scope.hints?.().map((hint) => maskSecrets(hint)),
  };
}
