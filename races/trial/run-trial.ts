import { CredentialFinder } from '../../application/credentials/credential-finder.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { QueueRecognizer } from '../model/queues.ts';
import type { TrialReport } from '../model/trial.ts';
import { DataWatch } from './data/data-watch.ts';
import { ExperimentRun } from './experiment-run.ts';
import { Recorder } from './recorder.ts';
import type { TrialSetting } from './setting.ts';

/** Performs a trial, as the scenario of an ordinary run. */
export async function runTrial(cluster: Omit<TrialSetting, 'credentials' | 'data' | 'queues'>): Promise<TrialReport> {
  const { nodes, context, scope, trial } = cluster;
  const data = await DataWatch.open(nodes, context.signal);
  const queues = new QueueRecognizer(() => data.schemas, trial.experiment?.background.queues);
  const setting = { ...cluster, data, credentials: new CredentialFinder(), queues };
  scope.checkpoint?.();
  const run = trial.experiment ? new ExperimentRun(setting, trial.experiment, data) : new Recorder(setting, data);
  const report = await run.run();
  return {
    ...report,
    credentials: setting.credentials.values,
    hints: scope.hints?.().map((hint) => maskSecrets(hint)),
  };
}
