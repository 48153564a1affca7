/** A member's status, which it reports from its local state even without a quorum. */

import type { Endpoint, MemberStatus } from '../../../harness/systems/server-definition.ts';
import { getJson } from '../get-json.ts';
import { clientPort, withGateway } from './gateway.ts';

interface StatusAnswer {
  readonly header: { readonly member_id: string; readonly revision: string };
  /** Missing if there is no leader. */
  readonly leader?: string;
  readonly version: string;
  readonly raftTerm: string;
  readonly raftAppliedIndex?: string;
}

export async function fetchStatus(endpoint: Endpoint, signal: AbortSignal) {
  const answer = await withGateway(endpoint, (gateway) => gateway.call('maintenance/status', {}, signal));
  const { header, leader = '0', raftTerm, raftAppliedIndex: applied, version } = answer as StatusAnswer;
  return { id: header.member_id, revision: header.revision, leader, term: Number(raftTerm), applied, version };
}

interface DebugVariables {
  readonly 'raft.status': { readonly raftState: string; readonly lead: string; readonly term: number };
}

/**
 * Returns the role and the current term from Raft itself. The Status call has the term of the last applied entry, which
 * a stalled leader and its successor can both report.
 */
export async function fetchRole(endpoint: Endpoint, signal: AbortSignal, polling?: AbortSignal): Promise<MemberStatus> {
  const variables = await getJson<DebugVariables>(endpoint, clientPort, '/debug/vars', signal, polling);
  const { raftState, lead, term } = variables['raft.status'];
  const primary = raftState === 'StateLeader';
  return { role: primary ? 'leader' : lead === '0' ? 'leaderless' : 'follower', term, primary };
}
