/**
 * Membership changes.
 *
 * @see https://etcd.io/docs/v3.4/op-guide/runtime-configuration/
 */

import type { Endpoint, Placement } from '../../../harness/systems/server-definition.ts';
import { tryEach } from '../connections.ts';
import { clientPort, encode, type Gateway, withGateway } from './gateway.ts';
import { tlsFlags, urlOf } from './tls.ts';

export const peerPort = 2380;

/** Returns the flags with which a member finds its peers and serves clients. */
export const memberFlags = (
  { id, address, members, tls }: Placement,
  dataFolder: string,
): Readonly<Record<string, string>> => ({
  name: id,
  'data-dir': dataFolder,
  'listen-client-urls': urlOf('0.0.0.0', clientPort, tls),
  'advertise-client-urls': urlOf(address, clientPort, tls),
  'listen-peer-urls': urlOf('0.0.0.0', peerPort, tls),
  'initial-advertise-peer-urls': urlOf(address, peerPort, tls),
  'initial-cluster': members.map((member) => `${member.id}=${urlOf(member.address, peerPort, tls)}`).join(','),
  logger: 'zap',
  'log-outputs': 'stderr',
  ...tlsFlags(tls),
});

interface MemberList {
  readonly members: readonly { readonly ID: string; readonly peerURLs: readonly string[] }[];
}

const peerUrlOf = ({ host, inside = host, tls }: Endpoint): string => urlOf(inside, peerPort, tls);

/**
 * Waits until a member has applied all committed changes, because it lists the members from its own state. A sole member is never
 * behind, and has no quorum between the addition of a second one and its start.
 */
async function catchUp(gateway: Gateway, members: readonly Endpoint[], signal: AbortSignal): Promise<void> {
  if (members.length > 1) await gateway.call('kv/range', { key: encode('members') }, signal);
}

/**
 * Tries each endpoint in turn until one succeeds, and throws the last error otherwise. All of them fail if there is no
 * leader.
 */
async function callAny(endpoints: readonly Endpoint[], call: (gateway: Gateway) => Promise<unknown>): Promise<void> {
  await tryEach(endpoints, 'the cluster has no remaining members', (endpoint) =>
    withGateway(endpoint, call).then(() => true),
  );
}

export function removeMember(node: Endpoint, members: readonly Endpoint[], signal: AbortSignal): Promise<void> {
  return callAny(members, async (gateway) => {
    await catchUp(gateway, members, signal);
    const id = await findMember(gateway, node, signal);
    if (id !== undefined) await gateway.call('cluster/member/remove', { ID: id }, signal);
  });
}

export async function addMember(node: Endpoint, members: readonly Endpoint[], signal: AbortSignal): Promise<void> {
  await callAny(members, async (gateway) => {
    await catchUp(gateway, members, signal);
    if ((await findMember(gateway, node, signal)) !== undefined) return;
    await gateway.call('cluster/member/add', { peerURLs: [peerUrlOf(node)] }, signal);
  });
  // The new member exits if the peer that it contacts does not know it yet.
  for (const member of members) await withGateway(member, (gateway) => catchUp(gateway, members, signal));
}

/** Returns the node's member id, or undefined if it is not a member. */
async function findMember(gateway: Gateway, node: Endpoint, signal: AbortSignal): Promise<string | undefined> {
  const { members } = (await gateway.call('cluster/member/list', {}, signal)) as MemberList;
  return members.find(({ peerURLs }) => peerURLs.includes(peerUrlOf(node)))?.ID;
}
