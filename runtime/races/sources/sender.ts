import type { RequestSource } from '../../../harness/races/request-source.ts';
import type { TestUrls } from '../../user-tests/test-urls.ts';
import type { TrialSetting } from '../setting.ts';

/** The means with which a source reaches the application. */
export interface SenderSetting extends TrialSetting {
  /** The addresses of the proxy, through which all requests must go. */
  readonly urls: TestUrls;
  /** Aborts when the trial needs no more requests. The source must then leave the data alone. */
  readonly stopped: AbortSignal;
}

/**
 * Sends the requests of one kind of source, in the same order in every trial. Resolves with the reason why the source has failed, or
 * with undefined if it has passed.
 */
export type Sender<Kind extends RequestSource['kind']> = (
  source: Extract<RequestSource, { kind: Kind }>,
  setting: SenderSetting,
) => Promise<string | undefined>;
