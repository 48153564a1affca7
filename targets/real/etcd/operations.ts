/**
 * The maintenance operations that an operator runs on a live cluster. None of them weakens a guarantee.
 *
 * @see https://etcd.io/docs/v3.4/op-guide/maintenance/
 */
import { withDeadline } from '../../../harness/support/deadline.ts';
import type { Endpoint, SystemOperation } from '../../../harness/systems/server-definition.ts';
import { EtcdFailure, withGateway } from './gateway.ts';
import { fetchStatus } from './status.ts';

/** Raft abandons a transfer after one election timeout, but etcd keeps the caller waiting much longer. */
const transferMs = 2000;

export const operations: readonly SystemOperation[] = [
  {
    name: 'compact',
    summary: "Discards the history of all members up to this member's current revision.",
    run: compact,
  },
  {
    name: 'defragment',
    summary: "Rewrites the member's database file. The member serves nothing meanwhile.",
    run: (endpoint, signal) => withGateway(endpoint, (gateway) => gateway.call('maintenance/defragment', {}, signal)),
  },
  {
    name: 'snapshot',
    summary: "Downloads a backup of the member's database, which holds a read transaction open.",
    run: (endpoint, signal) =>
      withGateway(endpoint, (gateway) => gateway.stream('maintenance/snapshot', [{}], () => {}, signal)),
  },
  {
    name: 'transfer-leader',
    summary: 'Makes the member the leader. If it already leads, it hands over to another member.',
    nodesMin: 2,
    run: transferLeader,
  },
];

async function compact(endpoint: Endpoint, signal: AbortSignal): Promise<void> {
  const { revision } = await fetchStatus(endpoint, signal);
  try {
    await withGateway(endpoint, (gateway) => gateway.call('kv/compaction', { revision, physical: true }, signal));
  } catch (error) {
    // Nothing was written since the last compaction, or another member was first.
    if (!(error instanceof EtcdFailure && error.message.includes('has been compacted'))) throw error;
  }
}

async function transferLeader(endpoint: Endpoint, signal: AbortSignal, endpoints: readonly Endpoint[]): Promise<void> {
  const { id, leader } = await fetchStatus(endpoint, signal);
  const others = endpoints.filter(({ node }) => node !== endpoint.node);
  // Members that are down or paused must not hold up the search for the other party.
  const other = await Promise.any(
    others.map(async (each) => {
      const status = await fetchStatus(each, signal);
      if (id !== leader && status.id !== leader) throw new Error(`${each.node} is not the leader`);
      return { endpoint: each, id: status.id };
    }),
  ).catch(() => {
    throw new Error(id === leader ? 'no other member responds' : 'no leader responds');
  });
  const [from, targetID] = id === leader ? [endpoint, other.id] : [other.endpoint, id];
  const deadline = withDeadline(signal, transferMs);
  await withGateway(from, (gateway) => gateway.call('maintenance/transfer-leadership', { targetID }, deadline));
}
