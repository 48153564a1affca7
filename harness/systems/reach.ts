/**
 * From an address that a system names, such as that of a new leader, to where this machine reaches it: nodes call each
 * other by names and ports of their own network.
 */

import { SpecError } from '../spec.ts';
import type { Endpoint } from './container-system.ts';
import type { Credentials } from './tls.ts';

export interface Reachable {
  readonly host: string;
  readonly port: number;
  /** With `--tls`. */
  readonly tls?: Credentials;
}

/** Where this machine reaches a port of a node. */
export const reachPort = ({ host, ports, tls }: Endpoint, port: number): Reachable => ({
  host,
  port: ports[port] as number,
  ...(tls === undefined ? {} : { tls }),
});

/** @throws an Error for an address that no node has, a SpecError for a port of a node that clients have not. */
export type Reach = (address: string) => Reachable;

/** `10.0.0.1:2379`, `db-1.test:80`, `[::1]:80`. */
const addressForm = /^(?:\[(?<ipv6>[0-9a-fA-F:.]+)\]|(?<host>[^\s:/[\]]+)):(?<port>\d{1,5})$/;

/** Undefined for what is no `host:port`. */
export function partsOf(address: string): Reachable | undefined {
  const { ipv6, host = ipv6, port } = addressForm.exec(address)?.groups ?? {};
  return host === undefined ? undefined : { host, port: Number(port) };
}

/** @param namesOf gives further names that a node has in the network of the nodes. */
export function reachAmong(
  endpoints: readonly Endpoint[],
  namesOf: (id: string) => readonly string[] = () => [],
): Reach {
  const named = endpoints.map((endpoint) => {
    const { node, inside, host } = endpoint;
    return { endpoint, names: [node, inside ?? host, ...namesOf(node)] };
  });
  return (address) => {
    const parts = partsOf(address);
    if (parts === undefined) throw new Error(`expected an address such as 10.0.0.1:80, not ${JSON.stringify(address)}`);
    // Nodes of one machine differ by their ports alone.
    const there = named.filter(({ names }) => names.includes(parts.host));
    const found = there.find(({ endpoint }) => endpoint.ports[parts.port] !== undefined)?.endpoint;
    if (found !== undefined) return reachPort(found, parts.port);
    if (there.length === 0) {
      const known = named.map(({ names }) => names.join(' or ')).join(', ');
      throw new Error(`no node has the address ${address}: they are ${known}`);
    }
    const ports = there.flatMap(({ endpoint }) => Object.keys(endpoint.ports)).join(', ');
    throw new SpecError(
      `clients cannot reach ${address}: of ${there.map(({ endpoint }) => endpoint.node).join(', ')} they have the ports ${ports}; name all that they need in clientPorts, or in the ports of the node`,
    );
  };
}
