/** Finds the nodes of a system by name, including those that receive no ops. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import type { SqlProtocol } from '../../harness/recording/database-protocol.ts';
import {
  anyTitleOf,
  databasePorts,
  isSqlProtocol,
  protocolOfUrl,
  sqlDescriptors,
} from '../../harness/systems/databases.ts';
import type { Endpoint } from '../../harness/systems/server-definition.ts';
import type { StandInState } from '../../harness/systems/stand-ins.ts';

/** A node's endpoint, with its connection URL if it is a known database. */
export interface NamedNode extends Endpoint {
  readonly url?: string | undefined;
  /** The URL for the superuser, if ftest manages the database. */
  readonly superuserUrl?: string | undefined;
}

/** The role of nodes that have none. */
export const defaultRole = 'app';

const namesOf = ({ node, role = defaultRole }: NamedNode): readonly string[] => [role, node];

/** Returns the nodes of a role, or the node with that id. Throws a SpecError if there is none. */
export function nodesNamed(nodes: readonly NamedNode[], name: string): readonly NamedNode[] {
  const found = nodes.filter((node) => namesOf(node).includes(name));
  if (found.length > 0) return found;
  throw SpecError.unknownName(unknownName('service with a port', String(name), new Set(nodes.flatMap(namesOf))));
}

/** Throws a SpecError if the host has no stand-in. */
export function standInFor(nodes: readonly NamedNode[], host: string): StandInState {
  const all = nodes.flatMap(({ standIn }) => standIn ?? []);
  const found = all.find((each) => each.host === host);
  if (found !== undefined) return found;
  throw SpecError.unknownName(
    unknownName(
      'stand-in',
      String(host),
      all.map((each) => each.host),
    ),
  );
}

export interface SqlAddress {
  readonly node: string;
  readonly url: string;
  readonly protocol: SqlProtocol;
}

function sqlAddressesOf(nodes: readonly NamedNode[]): readonly SqlAddress[] {
  return nodes.flatMap(({ node, url = '' }) => {
    const protocol = protocolOfUrl(url);
    return isSqlProtocol(protocol) ? { node, url, protocol } : [];
  });
}

export const sqlServerNamesOf = (nodes: readonly NamedNode[]): readonly string[] =>
  nodes.filter(({ url }) => isSqlProtocol(protocolOfUrl(url))).flatMap(namesOf);

/**
 * Finds a SQL server by its name, or by a URL whose host is the name of a node. Without either, the system must have
 * exactly one. Throws a SpecError otherwise.
 */
export function sqlServerOf(nodes: readonly NamedNode[], database?: string): SqlAddress {
  const protocol = protocolOfUrl(database);
  if (database !== undefined && isSqlProtocol(protocol) && URL.canParse(database)) {
    const url = new URL(database);
    const { node, host, ports } = nodesNamed(nodes, url.hostname)[0] as NamedNode;
    const port = Number(url.port || databasePorts[protocol]);
    if (ports[port] === undefined) throw SpecError.invalidValue(`${node} does not declare the port ${port}`);
    url.host = `${host}:${ports[port]}`;
    // These parameters would replace the node's address.
    for (const name of ['host', 'port']) url.searchParams.delete(name);
    return { node, url: url.href, protocol };
  }
  const [found, ...others] = sqlAddressesOf(database === undefined ? nodes : nodesNamed(nodes, database));
  if (found !== undefined && others.length === 0) return found;
  const problem = `${database ?? 'the target'} has ${found ? 'several SQL servers' : `no known ${anyTitleOf(sqlDescriptors)} server`}`;
  throw SpecError.missingValue(
    `${problem}: name the database by ${found ? 'its node or by ' : ''}a URL, such as ${found?.protocol ?? 'postgres'}://user:password@${(found ?? nodes[0])?.node}/name`,
  );
}

/** Returns a variable such as `FTEST_ADDRESS_DB` for each role and node. A role has the address of its first node. */
export const addressVariablesOf = (nodes: readonly NamedNode[]): Record<string, string> =>
  Object.fromEntries(
    nodes
      .toReversed()
      .flatMap((node) =>
        namesOf(node).map((name) => [`FTEST_ADDRESS_${name.toUpperCase().replace(/\W/g, '_')}`, node.address]),
      ),
  );
