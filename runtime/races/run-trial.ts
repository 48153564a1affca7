import type { TrialReport } from '../../harness/races/trial.ts';
import { CredentialFinder } from '../../harness/secrets/credential-finder.ts';
import { DataWatch } from './data/data-watch.ts';
import { ExperimentRun } from './experiment-run.ts';
import { Recorder } from './recorder.ts';
import type { TrialSetting } from './setting.ts';
import { warmUp } from './warm-up.ts';

/** Performs a trial, as the scenario of an ordinary run. */
export async function runTrial(cluster: Omit<TrialSetting, 'credentials'>): Promise<TrialReport> {
  const setting = { ...cluster, credentials: new CredentialFinder() };
  const { nodes, context, scope, trial } = setting;
  const data = await DataWatch.open(nodes, context.signal);
  scope.checkpoint?.();
  if (trial.warmUp !== undefined) {
    await warmUp(setting, data, trial.warmUp);
    scope.checkpoint?.();
  }
  const run =
    trial.experiment === undefined ? new Recorder(setting, data) : new ExperimentRun(setting, trial.experiment, data);
  return { ...(await run.run()), credentials: setting.credentials.values };
}
