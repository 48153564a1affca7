/** Bounds the time during which a request of unknown outcome can help to explain a history. */
import { type Exchange, operationsOf, refusalOf } from '../../../history/formats/etcd/messages.ts';
import { ALWAYS } from '../automaton.ts';
import type { Calls } from '../calls.ts';

/**
 * Returns `Problem.matters` for each call. A grant matters until the last put with its lease. A compaction matters
 * until the last refusal that it can explain and that no earlier acknowledged compaction explains.
 */
export function relevanceOf({ events }: Calls, exchanges: readonly Exchange[]): Int32Array {
  const lastUse = new Map<string | undefined, number>();
  /** The unexplained refusals in order of return, each with the lowest compaction that explains it. */
  const refusals: { readonly position: number; readonly revision: number }[] = [];
  const compactedBefore = new Float64Array(exchanges.length);
  let compacted = -1;
  events.forEach((event, position) => {
    const { request, response } = exchanges[event >>> 1]!;
    for (const { Put } of operationsOf(request)) {
      const lease = Put?.LeaseID;
      if (lease !== undefined) lastUse.set(lease, Math.max(lastUse.get(lease) ?? 0, response ? position : ALWAYS));
    }
    if ((event & 1) === 0) compactedBefore[event >>> 1] = compacted;
    if ((event & 1) === 0 || response === undefined) return;
    const refusal = refusalOf(request, response);
    const revision = request.Type === 'compact' ? (request.Compact?.Revision ?? 0) : (request.Range?.Revision ?? 0) + 1;
    if (request.Type === 'compact' && refusal === undefined) compacted = Math.max(compacted, revision);
    if (refusal === 'compacted' && revision > compactedBefore[event >>> 1]!) refusals.push({ position, revision });
  });
  return Int32Array.from(exchanges, ({ request: { Type, Compact, LeaseGrant }, response }) => {
    if (response !== undefined) return ALWAYS;
    if (Type === 'leaseGrant') return lastUse.get(LeaseGrant?.LeaseID) ?? -1;
    if (Type !== 'compact') return ALWAYS;
    return refusals.findLast(({ revision }) => revision <= (Compact?.Revision ?? 0))?.position ?? -1;
  });
}
