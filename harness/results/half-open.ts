/** A connection that its caller still considers open, although the other end is gone and no FIN or reset will say so. */
export interface HalfOpenConnection {
  /** The node that opened it. */
  readonly from: string;
  readonly to: string;
  /** Whether the caller sent its last data, as it has if it waits for a response. */
  readonly isUnanswered: boolean;
}

/** States only what the simulator saw, because the connection need not be the cause of a violation. */
export function describeHalfOpen(connections: readonly HalfOpenConnection[] = []): readonly string[] {
  const sentences = connections.map(({ from, to, isUnanswered }) => {
    const state = isUnanswered ? 'a half-open connection with an unanswered request' : 'an idle half-open connection';
    return `At the end of the run, ${from} had ${state} to ${to}: the other end was gone, but no FIN or reset had arrived.`;
  });
  return [...new Set(sentences)];
}
