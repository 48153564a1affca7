/** Decides whether a recorded request can be raced. */

import type { RecordedRequest } from '../model/trial.ts';

interface Behaviour extends Pick<RecordedRequest, 'origin'> {
  readonly isReset: boolean;
  /** Whether its response has not ended. */
  readonly isOpen: boolean;
}

/** Returns undefined if the request can be raced. */
export function exclusionOf({ origin, isReset, isOpen }: Behaviour): RecordedRequest['exclusion'] {
  if (origin?.deviation) return 'not-replayed';
  if (isReset) return 'reset';
  return isOpen ? 'stream' : undefined;
}
