/** Remembers the outside hosts that programs have looked up in vain. */

import { standInAdvice } from '../../../../harness/systems/stand-ins.ts';
import type { Incarnation } from '../incarnation.ts';
import type { World } from '../world.ts';

const hostsMax = 10;

/** Names that no service on the internet has. */
const localName = /^[^.]*$|\.(?:invalid|test|example|local|localdomain|internal|arpa)$/;

/** The first node that has asked for each host. */
const unknownHostsOf = (): Map<string, string> => new Map();

export function noteUnknownHost({ world, machine }: Incarnation, host: string): void {
  const hosts = world.stateOf(unknownHostsOf);
  if (localName.test(host) || standInAdvice(host) === undefined) return;
  if (!hosts.has(host) && hosts.size < hostsMax) hosts.set(host, machine.id);
}

export const unknownHostHints = (world: World): readonly string[] =>
  [...world.stateOf(unknownHostsOf)].map(
    ([host, node]) =>
      `${node} looked up ${host}, which does not exist in the simulator. If it needs that service, ${standInAdvice(host)}.`,
  );
