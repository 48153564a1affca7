/**
 * Ballots are encoded as `round * clusterSize + nodeIndex`. They are therefore ordered by round and then by node, and
 * no two nodes share a ballot (Paxos Made Simple, §2.2).
 */

/** Returns the node's lowest ballot above `ballot`. */
export function ballotAbove(ballot: number, node: number, size: number): number {
  const round = Math.floor(ballot / size);
  const sameRound = round * size + node;
  return sameRound > ballot && round > 0 ? sameRound : sameRound + size;
}

/** Formats a ballot as `round.node`, or as `no ballot` for 0. */
export function formatBallot(ballot: number, nodeIds: readonly string[]): string {
  const size = nodeIds.length;
  return ballot === 0 ? 'no ballot' : `${Math.floor(ballot / size)}.${nodeIds[ballot % size]}`;
}
