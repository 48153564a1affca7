/** Finds the later requests of a test with which one may be paired. */

import type { TestRequest } from './test-requests.ts';

/** A request is paired with at most this many of the following ones that may write. */
export const distanceMax = 40;

/** A request that was refused has written nothing, but it may succeed in a race. */
export const mayWrite = ({ isWriting, position }: TestRequest): boolean => isWriting || position[1] === 0;

/** Returns the next requests that fit, up to a reset of a database. */
export function followersOf(
  { index }: TestRequest,
  requests: readonly TestRequest[],
  fits: (request: TestRequest) => boolean,
): readonly TestRequest[] {
  const followers: TestRequest[] = [];
  for (
    let at = index + 1, distance = 0;
    at < requests.length && Math.max(distance, followers.length) < distanceMax;
    at++
  ) {
    const request = requests[at] as TestRequest;
    if (request.followsReset) break;
    if (mayWrite(request)) distance++;
    if (request.exclusion === undefined && fits(request)) followers.push(request);
  }
  return followers;
}

/** A job that happened to run at the same time makes a reading request look like one that writes. */
export const mayWriteItself = ({ isWriting, position, statements }: TestRequest): boolean =>
  position[1] === 0 || (isWriting && statements.some(({ writes, isFromWorker }) => writes.length > 0 && !isFromWorker));
