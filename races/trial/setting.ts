import type { CredentialFinder } from '../../application/credentials/credential-finder.ts';
import type { DrivenCluster } from '../../runtime/servers/run-driver.ts';
import type { QueueRecognizer } from '../model/queues.ts';
import type { Trial } from '../model/trial.ts';
import type { DataWatch } from './data/data-watch.ts';

/** The running cluster, and the state that all parts of a trial share. */
export interface TrialSetting extends DrivenCluster {
  readonly trial: Trial;
  readonly queues: QueueRecognizer;
  readonly data: Pick<DataWatch, 'noteStatement' | 'isReplica'>;
  /** Collects the credentials of this run, for the thread that prints the results. */
  readonly credentials: CredentialFinder;
}
