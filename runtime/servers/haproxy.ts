/**
 * `--balance haproxy`: runs HAProxy in a separate pod on the nodes' network.
 *
 * Fault model: no fault affects HAProxy or its links. Like a client, it reaches both sides of a partition. If it exits,
 * the run fails with an error instead of a verdict on the system.
 */

import type { Test } from '../../harness/parts/test.ts';
import { balancedPortsOf, haproxyId } from '../../harness/systems/haproxy.ts';
import { clientNodesOf } from '../../harness/systems/roles.ts';
import type {
  BalancedPort,
  BalancedPorts,
  Member,
  NodePlan,
  ServerDefinition,
} from '../../harness/systems/server-definition.ts';
import { type TlsFiles, tlsFilesBeside } from '../../harness/systems/tls.ts';
import { auxiliaryCallbacksOf, type ClusterCallbacks } from '../pods/node.ts';
import type { Pod } from '../pods/pod.ts';
import { type Certificates, credentialFilesOf } from './certificates.ts';
import { SystemNode, type SystemSandbox } from './system-node.ts';

export interface HaproxyOptions {
  readonly system: ServerDefinition;
  readonly test: Test;
  readonly members: readonly Member[];
  readonly pod: Pod;
  readonly certificates: Certificates | undefined;
  readonly callbacks: ClusterCallbacks;
  sandboxOf(plan: NodePlan): Promise<SystemSandbox>;
}

/** Returns the ports on which HAProxy listens, starting with the system's main port. */
export const haproxyPorts = (system: ServerDefinition): readonly number[] => [
  ...new Set([system.clientPorts[0] as number, ...Object.keys(balancedPortsOf(system)).map(Number)]),
];

/** Creates the HAProxy node without starting it. */
export async function makeHaproxy(options: HaproxyOptions): Promise<SystemNode> {
  const { system, test, members, pod, certificates, callbacks, sandboxOf } = options;
  const tls = certificates?.client;
  const paths = tlsFilesBeside('/conf');
  const plan = haproxyPlan({
    ports: balancedPortsOf(system),
    members: members.filter(({ id }) => clientNodesOf(test).includes(id)),
    concurrency: test.spec.concurrency,
    tls: tls && paths,
  });
  const sandbox = await sandboxOf({ ...plan, files: { ...plan.files, ...(tls && credentialFilesOf(paths, tls)) } });
  const node = new SystemNode(
    { clientPorts: haproxyPorts(system) },
    { id: haproxyId, role: undefined, pod, restarts: false, ...(tls && { tls }), ...sandbox },
    auxiliaryCallbacksOf('HAProxy', callbacks),
  );
  await node.create();
  return node;
}

const configuration = '/conf/haproxy.cfg';

interface Balancing {
  readonly ports: BalancedPorts;
  /** The nodes that serve clients. */
  readonly members: readonly Pick<Member, 'id' | 'address'>[];
  /** The number of concurrent clients. */
  readonly concurrency: number;
  /** The credentials for HAProxy's health checks. */
  readonly tls: TlsFiles | undefined;
}

/**
 * HAProxy proxies connections instead of requests, so it never resends a request or answers for a node, and TLS is end
 * to end. A failure that a client considers definite therefore still is.
 */
function haproxyPlan(balancing: Balancing): NodePlan {
  const sections = [
    [
      ...['global', 'log stdout format raw daemon'],
      // Check immediately, because a node counts as healthy until its first check.
      'max-spread-checks 1ms',
      // A client may have several connections, and those of retired clients linger.
      ...[`maxconn ${1000 + 4 * balancing.concurrency}`, 'no strict-limits'],
    ],
    [
      ...['defaults', 'mode tcp', 'balance roundrobin', 'log global', 'option logasap'],
      'log-format "connection %cp to port %fp goes to %s"',
      // HAProxy retries on another node only if it could not connect.
      ...['retries 2', 'option redispatch 1', 'timeout connect 1s', 'timeout check 2s'],
      // Clients enforce their own timeouts.
      ...['timeout client 1d', 'timeout server 1d'],
      'default-server check inter 1s fall 2 rise 2 on-marked-down shutdown-sessions',
    ],
    ...Object.entries(balancing.ports).map(([port, balancedPort]) => listener(Number(port), balancedPort, balancing)),
  ];
  return {
    image: { programs: [{ name: 'haproxy', debianPackage: 'haproxy' }], official: 'haproxy:lts', of: 'HAProxy' },
    entrypoint: ['haproxy'],
    command: ['-db', '-f', configuration],
    files: { [configuration]: sections.map((lines) => `${lines.join('\n  ')}\n`).join('') },
  };
}

function listener(port: number, { to = port, health }: BalancedPort, { members, tls }: Balancing): readonly string[] {
  const tlsOptions =
    tls === undefined ? '' : ` check-ssl verify required ca-file ${tls.caFile} crt ${tls.keyAndCertFile}`;
  const check = health === undefined ? '' : ` port ${health.port}${tlsOptions}`;
  return [
    `listen port-${port}`,
    `bind :${port}`,
    ...(health === undefined
      ? []
      : [`option httpchk ${health.method ?? 'GET'} '${health.path}'`, 'http-check expect status 200']),
    ...members.map(({ id, address }) => `server ${id} ${address}:${to}${check}`),
  ];
}
