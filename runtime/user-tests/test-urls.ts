/** The addresses at which a user's test reaches the application and its databases. */

import type { Test } from '../../harness/parts/test.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { allDescriptors, descriptorOf, protocolOfUrl } from '../../harness/systems/databases.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { defaultRole, type NamedNode } from '../cluster/addresses.ts';
import type { TestProxy } from './test-proxy.ts';

/** The URL of each role and database. Roles with clients come first. */
export type TestUrls = ReadonlyMap<string, string>;

export interface RunningSystem {
  readonly test: Test;
  readonly system: ServerDefinition;
  readonly nodes: readonly NamedNode[];
}

export const clientRolesOf = ({ roles }: TestSpec): readonly string[] =>
  roles?.flatMap(({ role, hasClients }) => (hasClients ? role : [])) ?? [defaultRole];

/** Returns an endpoint that has the URL's port in place of a declared one. */
export function endpointAt(url: string, declaredPort: number): NamedNode {
  const { host: address, hostname, port } = new URL(url);
  // A proxy listens only on IPv4.
  const host = hostname === 'localhost' ? '127.0.0.1' : hostname;
  return { node: address, host, address, ports: { [declaredPort]: Number(port || 80) } };
}

/** Makes the proxy listen for each role. The usual ports are free only in the simulator, in which the test has a machine of its own. */
export async function listenForTest(proxy: TestProxy, { nodes, system, test }: RunningSystem): Promise<TestUrls> {
  const hasOwnMachine = capabilitiesOf(test.spec.runtime).virtualTime;
  const urls = new Map<string, string>();
  const takenPorts = new Set<number>();
  const hasClients = ({ role }: NamedNode): number =>
    Number(test.roles?.find((each) => each.role === role)?.hasClients);
  for (const node of nodes.toSorted((a, b) => hasClients(b) - hasClients(a))) {
    const { role = defaultRole, url } = node;
    if (urls.has(role)) continue;
    const declared = system.clientPortsOf?.(node.node) ?? system.clientPorts;
    // The database of a stack has no clients.
    const databasePorts = Object.keys(node.ports)
      .map(Number)
      .filter((port) => node.superuserUrl && node.address.endsWith(`:${node.ports[port]}`));
    for (const port of declared.length > 0 ? declared : databasePorts) {
      const isFree = hasOwnMachine && !takenPorts.has(port);
      takenPorts.add(port);
      const localPort = isFree ? port : 0;
      const reachedAt =
        url === undefined
          ? await proxy.serve(role, node, port, localPort)
          : await databaseUrl(proxy, { ...node, url }, port, localPort);
      if (!urls.has(role)) urls.set(role, reachedAt);
    }
  }
  return urls;
}

/** The URL names the proxy only if that watches connections. */
async function databaseUrl(
  proxy: TestProxy,
  node: NamedNode & { readonly url: string },
  port: number,
  localPort: number,
): Promise<string> {
  const isWatched = proxy.onTunnel !== undefined;
  const forwarded = isWatched || localPort !== 0 ? await proxy.forward(node, port, localPort) : undefined;
  return isWatched ? Object.assign(new URL(node.url), { host: `127.0.0.1:${forwarded}` }).href : node.url;
}

export function variablesOf(byName: TestUrls): Record<string, string> {
  const urls = [...byName];
  const usual = ['FTEST_URL', ...allDescriptors.map(({ urlVariable }) => urlVariable)];
  const variableFor = (url: string): string | undefined =>
    url.startsWith('http:') ? 'FTEST_URL' : descriptorOf(protocolOfUrl(url))?.urlVariable;
  return Object.fromEntries([
    ...usual.map((variable) => [variable, urls.find(([, url]) => variableFor(url) === variable)?.[1] ?? '']),
    ...urls.map(([name, url]) => [`FTEST_URL_${name.toUpperCase().replace(/\W/g, '_')}`, url]),
  ]);
}
