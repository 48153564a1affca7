/**
 * Patroni's REST API.
 *
 * @see https://patroni.readthedocs.io/en/latest/rest_api.html
 */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { getJson } from '../get-json.ts';

export const apiPort = 8008;

export interface Member {
  /** `running`, `starting`, `stopped`, … */
  readonly state: string;
  /** For example `replica`. The primary is `master` up to Patroni 3, and `primary` from 4. */
  readonly role: string;
  readonly patroni?: { readonly version: string };
  /** PostgreSQL's version, as 150018 for 15.18. */
  readonly server_version?: number;
  readonly timeline?: number;
  /** WAL positions in bytes: `location` on a primary, and `replayed_location` on a replica. */
  readonly xlog?: { readonly location?: number; readonly replayed_location?: number };
}

export const fetchMember = (endpoint: Endpoint, signal: AbortSignal): Promise<Member> =>
  getJson(endpoint, apiPort, '/patroni', signal);

/** Whether this Patroni knows of a running primary. */
export async function knowsPrimary(endpoint: Endpoint, signal: AbortSignal): Promise<boolean> {
  const { members } = await getJson<{ readonly members: readonly Member[] }>(endpoint, apiPort, '/cluster', signal);
  return members.some(({ role, state }) => role === 'leader' && state === 'running');
}

export const isPrimary = ({ role, state }: Member): boolean =>
  (role === 'master' || role === 'primary') && state === 'running';

/** Whether there is exactly one primary and all replicas have replayed its entire WAL. */
export function areCaughtUp(members: readonly Member[]): boolean {
  const [primary, ...rivals] = members.filter(isPrimary);
  if (primary === undefined || rivals.length > 0) return false;
  const { timeline, xlog } = primary;
  return members.every(
    (member) =>
      member === primary ||
      (member.role === 'replica' &&
        member.timeline === timeline &&
        (member.xlog?.replayed_location ?? 0) >= (xlog?.location ?? 0)),
  );
}
