/** Explains the two usual reasons why a server does not work in the simulator: a wrong port, and a missing database. */

import { allDescriptors, anyTitleOf, databasePorts } from '../../../../harness/systems/databases.ts';
import type { BoundAddress } from '../../../../harness/systems/reach.ts';
import type { ServerDefinition } from '../../../../harness/systems/server-definition.ts';
import type { ListeningPort } from '../../../servers/wrong-ports.ts';
import type { Machine } from '../../machine/incarnation.ts';
import { listenersOf } from '../../machine/network/connection.ts';
import { sharedLocalhostOf } from '../../machine/network/shared-localhost.ts';
import type { World } from '../../machine/world.ts';

/** Returns a sentence if a node called a local port on which nothing ever listened. */
export function missingServerHints(
  world: World,
  { databases = {}, stack, clusterFile }: ServerDefinition,
): readonly string[] {
  const [first] = world.stateOf(listenersOf).neverBound.values();
  if (first === undefined) return [];
  const { machine, port } = first;
  const name = Object.keys(databases).find((each) => databasePorts[databases[each]!.kind] === port);
  const address = typeof port === 'number' ? `localhost:${port}` : port;
  if (world.stateOf(sharedLocalhostOf).isEnabled)
    return [`${machine.id} tried to connect to ${address}, which neither it nor exactly one other node has bound.`];
  const advice =
    stack !== undefined
      ? 'Other services are reached by their names.'
      : clusterFile !== undefined
        ? `Check the addresses in ${clusterFile}, and list any other server under roles.`
        : name === undefined
          ? `Declare ${anyTitleOf(allDescriptors)} in the target's databases, and any other server as a role.`
          : `The database ${name} is another node: pass urls.${name} to the program in its plan.`;
  return [`${machine.id} tried to connect to ${address}, where nothing listens. ${advice}`];
}

/** Returns a sentence if the node listens, but not where clients reach it. */
export function listeningHints(world: World, id: string, port: number, clusterFile?: string): readonly string[] {
  const [machine, bound = []] = [...world.stateOf(listenersOf).everBound].find(([each]) => each.id === id) ?? [];
  const reachable = ['::', '0.0.0.0', machine?.address].map((address) => `${address}:${port}`);
  if (machine === undefined || [...bound].some((address) => reachable.includes(address))) return [];
  const addresses = [...bound].map((address) => address.replace(/^(?:::|0\.0\.0\.0):/, 'port ')).join(', ');
  const setting = clusterFile === undefined ? 'clientPorts or --service' : `the client line of ${clusterFile}`;
  if (world.stateOf(sharedLocalhostOf).isEnabled) {
    const advice = clusterFile === undefined ? '' : ` Correct ${setting}, which can list a port for each node.`;
    const hasPort = listeningPortsOf(machine).some((each) => each.port === port);
    return hasPort ? [] : [`${id} has listened on ${addresses}, but not on its client port ${port}.${advice}`];
  }
  return [
    `${id} listens on ${addresses}, but clients connect to ${machine.address}:${port}: listen on 0.0.0.0 and on the port in ${setting}.`,
  ];
}

/** Returns the address of a node's server, if clients do not reach it: their port on localhost, or else its only port. */
export function unreachedListenerOf(world: World, id: string, port: number): BoundAddress | undefined {
  const [machine, bound = []] = [...world.stateOf(listenersOf).everBound].find(([each]) => each.id === id) ?? [];
  if (machine === undefined || openPortsOf(machine).includes(port)) return undefined;
  const listeners = [...bound]
    .map((text) => text.split(/:(?=\d+$)/))
    .flatMap(([address, own]) => (own === undefined ? [] : { address: address!, port: Number(own) }));
  const hasOnePort = listeners.every((each) => each.port === listeners[0]!.port);
  return listeners.find((each) => each.port === port) ?? (hasOnePort ? listeners[0] : undefined);
}

/** Returns the ports on which a machine has listened for other machines. */
export const openPortsOf = (machine: Machine): readonly number[] =>
  [...(machine.world.stateOf(listenersOf).everBound.get(machine) ?? [])].flatMap((bound) => {
    const [address = '', port] = bound.split(/:(?=\d+$)/);
    return ['::', '0.0.0.0'].includes(address) || machine.hasAddress(address) ? Number(port) : [];
  });

export function listeningPortsOf(machine: Machine): readonly ListeningPort[] {
  const { world } = machine;
  const open = openPortsOf(machine);
  return [...(world.stateOf(listenersOf).everBound.get(machine) ?? [])]
    .map((bound) => Number(bound.split(':').at(-1)))
    .filter(Number.isInteger)
    .map((port) => ({ port, isReachable: world.stateOf(sharedLocalhostOf).isEnabled || open.includes(port) }));
}
