/** Remembers the outside hosts that native programs have looked up in vain. */

import { standInAdvice } from '../../../../harness/systems/stand-ins.ts';
import type { Incarnation } from '../incarnation.ts';
import type { World } from '../world.ts';
import { linksOf } from './links.ts';

const hostsMax = 10;
const dnsHeaderBytes = 12;

/** Names that no service on the internet has. */
const localName = /^[^.]*$|\.(?:invalid|test|example|local|localdomain|internal|arpa)$/;

/** The first node that has asked for each host. */
const unknownHostsOf = (): Map<string, string> => new Map();

export function noteDnsQuery({ world, machine }: Incarnation, query: Buffer): void {
  const labels: string[] = [];
  for (let at = dnsHeaderBytes; query[at]; at += query[at]! + 1)
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
  const [host, hosts] = [labels.join('.').toLowerCase(), world.stateOf(unknownHostsOf)];
  if (localName.test(host) || standInAdvice(host) === undefined || world.stateOf(linksOf).resolve(machine, host))
    return;
  if (!hosts.has(host) && hosts.size < hostsMax) hosts.set(host, machine.id);
}

export const unknownHostHints = (world: World): readonly string[] =>
  [...world.stateOf(unknownHostsOf)].map(
    ([host, node]) =>
      `${node} looked up ${host}, which does not exist in the simulator. If it needs that service, ${standInAdvice(host)}.`,
  );
