import type { Experiment, TrialReport } from '../../harness/races/trial.ts';
import { CredentialFinder } from '../../harness/secrets/credential-finder.ts';
import { DataWatch } from './data/data-watch.ts';
import { ExperimentRun } from './experiment-run.ts';
import { Recorder } from './recorder.ts';
import type { TrialSetting } from './setting.ts';
import { startSpare } from './spare.ts';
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
  const { experiment } = trial;
  const report = await (experiment ? runExperiment(setting, experiment, data) : new Recorder(setting, data).run());
  return { ...report, credentials: setting.credentials.values };
}

async function runExperiment(setting: TrialSetting, experiment: Experiment, data: DataWatch): Promise<TrialReport> {
  const { spareRole, background } = experiment;
  if (spareRole === undefined) return new ExperimentRun(setting, experiment, data).run();
  const spare = await startSpare(setting, data, spareRole, background);
  setting.scope.checkpoint?.();
  const nodes = spare === undefined ? setting.nodes : [...setting.nodes, spare.node];
  const report = await new ExperimentRun({ ...setting, nodes }, experiment, data).run();
  return {
    ...report,
    ...(report.observation && { observation: { ...report.observation, spareStart: spare?.statements } }),
  };
}
