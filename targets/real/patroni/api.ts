/**
 * What a Patroni says of its PostgreSQL.
 *
 * @see https://patroni.readthedocs.io/en/latest/rest_api.html
 */
import type { Endpoint } from '../../../harness/systems/container-system.ts';
import { HttpClient } from '../../../harness/systems/http-client.ts';

export const apiPort = 8008;

export interface Member {
  /** `running`, `starting`, `stopped`, … */
  readonly state: string;
  /** `master` up to 3, `primary` from 4 on, `replica`, … */
  readonly role: string;
  readonly patroni?: { readonly version: string };
  /** PostgreSQL's version, as 150018 for 15.18. */
  readonly server_version?: number;
  readonly timeline?: number;
  /** `location` of a primary, `replayed_location` of a replica: bytes of the log. */
  readonly xlog?: { readonly location?: number; readonly replayed_location?: number };
}

/** Rejects where it does not answer. */
export const askMember = (endpoint: Endpoint, signal: AbortSignal): Promise<Member> =>
  ask(endpoint, '/patroni', signal) as Promise<Member>;

/** Whether it knows of a primary that runs. */
export async function knowsPrimary(endpoint: Endpoint, signal: AbortSignal): Promise<boolean> {
  const { members } = (await ask(endpoint, '/cluster', signal)) as { readonly members: readonly Member[] };
  return members.some(({ role, state }) => role === 'leader' && state === 'running');
}

async function ask(endpoint: Endpoint, path: string, signal: AbortSignal): Promise<unknown> {
  const http = new HttpClient(endpoint, apiPort);
  try {
    return (await http.send('GET', path, undefined, signal)).json;
  } finally {
    http.close();
  }
}

export const isPrimary = ({ role, state }: Member): boolean =>
  (role === 'master' || role === 'primary') && state === 'running';

/** One leads, and the others have applied all that it has written. */
export function areInStep(members: readonly Member[]): boolean {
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
