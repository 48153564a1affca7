/**
 * The positions of a harvest's requests. An experiment sends only its own case, after the first few of the harvest. Those load the
 * code and the templates that most requests need, and all experiments share a checkpoint after them.
 */

type Position = readonly [number, number];

/** No case has this many requests, so its positions do not depend on the cases before it. */
const positionsPerCase = 100;

/** Their own experiments meet a server that has had no request. */
export const warmUpCases = 2;

export const startOfCase = (index: number): Position => [index * positionsPerCase, 0];

export const caseAt = ([unsafe]: Position): number => Math.floor(unsafe / positionsPerCase);

export const isWarm = ({ position, isCold }: { readonly position: Position; readonly isCold?: boolean }): boolean =>
  !isCold && caseAt(position) >= warmUpCases;

/** Names the shared checkpoint. No request has this position. */
export const warmPosition = startOfCase(warmUpCases);
