import type { Position } from '../../../application/http/http-messages.ts';
import type { TestUrls } from '../../../runtime/user-tests/test-urls.ts';
import type { Gaps } from '../../model/gaps.ts';
import type { Derivation, HarvestedRequest, ReadingRequest } from '../../model/harvest/harvest.ts';
import type { RequestSource } from '../../model/request-source.ts';
import type { RecordedRequest } from '../../model/trial.ts';
import type { TrialSetting } from '../setting.ts';

export interface ExpectedRequest extends HarvestedRequest {
  /** That of its case. */
  readonly derivation: Derivation | undefined;
  readonly isAtOwnTime: boolean;
}

/** Takes what only a source knows about its requests. */
export interface SourceObserver {
  /** Notes that the source has replaced all data, and that its next request follows this position. */
  reset(position: Position): void;
  /** Notes how the next request has behaved in its test. */
  expect(request: ExpectedRequest): void;
  /** Returns the request that was answered last, or undefined in an experiment. */
  latest(): RecordedRequest | undefined;
  /** Removes requests from the recording, because the source has sent them twice. */
  withdraw(requests: readonly RecordedRequest[]): void;
  /** Notes requests that the source does not send. */
  offer(readers: readonly ReadingRequest[]): void;
}

/** The means with which a source reaches the application. */
export interface SenderSetting extends TrialSetting {
  /** The addresses of the proxy, through which all requests must go. */
  readonly urls: TestUrls;
  /** Aborts when the trial needs no more requests. The source must then leave the data alone. */
  readonly stopped: AbortSignal;
  readonly observer: SourceObserver;
  /** Collects what the source has left out. */
  readonly gaps: Gaps;
}

/**
 * Sends the requests of one kind of source, in the same order in every trial. Resolves with the reason why the source has failed, or
 * with undefined if it has passed.
 */
export type Sender<Kind extends RequestSource['kind']> = (
  source: Extract<RequestSource, { kind: Kind }>,
  setting: SenderSetting,
) => Promise<string | undefined>;
