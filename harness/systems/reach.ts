/**
 * Translates an address that a system reports, such as that of a new leader, into one that this machine can reach.
 * Nodes know each other only by the names and ports of the cluster network.
 */

import { SpecError } from '../diagnostics/bad-input.ts';
import type { Endpoint } from './server-definition.ts';
import type { Credentials } from './tls.ts';

/** An address at which a server listens. */
export interface BoundAddress {
  readonly address: string;
  readonly port: number;
}

/** An address that this machine can connect to. */
export interface Reachable {
  readonly host: string;
  readonly port: number;
  /** The client credentials, with `--tls`. */
  readonly tls?: Credentials;
}

/** Returns the address at which this machine reaches one of a node's ports. */
export const reachPort = ({ host, ports, tls }: Endpoint, port: number): Reachable => ({
  host,
  port: ports[port] as number,
  ...(tls === undefined ? {} : { tls }),
});

/**
 * Translates a `host:port` on the cluster network.
 *
 * @throws Error if no node has the host, or SpecError if the port is not a client port.
 */
export type Reach = (address: string) => Reachable;

/** Matches addresses such as `10.0.0.1:2379`, `db-1.test:80`, and `[::1]:80`. */
const addressPattern = /^(?:\[(?<ipv6>[0-9a-fA-F:.]+)\]|(?<host>[^\s:/[\]]+)):(?<port>\d{1,5})$/;

const localhostPattern = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|::1?)$/;

/** Parses `host:port`. Returns undefined if the text has another form. */
export function parseAddress(address: string): Reachable | undefined {
  const { ipv6, host = ipv6, port } = addressPattern.exec(address)?.groups ?? {};
  return host === undefined ? undefined : { host, port: Number(port) };
}

/** @param namesOf returns a node's additional host names on the cluster network */
export function reachAmong(
  endpoints: readonly Endpoint[],
  namesOf: (id: string) => readonly string[] = () => [],
): Reach {
  const namedEndpoints = endpoints.map((endpoint) => {
    const { node, inside, host } = endpoint;
    return { endpoint, names: [node, inside ?? host, ...namesOf(node)] };
  });
  return (address) => {
    const parts = parseAddress(address);
    if (parts === undefined) throw new Error(`expected an address such as 10.0.0.1:80, got ${JSON.stringify(address)}`);
    // Nodes on the same host differ only by port.
    const onHost = namedEndpoints.filter(({ names }) => names.includes(parts.host));
    const found = onHost.find(({ endpoint }) => endpoint.ports[parts.port] !== undefined)?.endpoint;
    if (found !== undefined) return reachPort(found, parts.port);
    const [owner, other] = endpoints.filter((endpoint) => endpoint.address.endsWith(`:${parts.port}`));
    if (localhostPattern.test(parts.host) && owner !== undefined && other === undefined)
      return reachPort({ ...owner, ports: { [parts.port]: parts.port } }, parts.port);
    if (onHost.length === 0) {
      const knownHosts = namedEndpoints.map(({ names }) => names.join(' or ')).join(', ');
      throw new Error(`no node has the address ${address}: the known hosts are ${knownHosts}`);
    }
    const ports = onHost.flatMap(({ endpoint }) => Object.keys(endpoint.ports)).join(', ');
    throw SpecError.invalidDefinition(
      `clients cannot reach ${address}: the client ports of ${onHost.map(({ endpoint }) => endpoint.node).join(', ')} are ${ports}; add the port to clientPorts, or to the node's ports`,
    );
  };
}
