/** HDFS with high availability. */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { defineServer } from '../define-server.ts';
import { callGateway, gatewayPort, openGateway } from '../hadoop/gateway.ts';
import { versionOf } from '../hadoop/program.ts';
import { until } from '../until.ts';
import { guaranteesWith } from './guarantees.ts';
import { peerPorts, plan } from './plan.ts';

const firstWriteMs = 55_000;

const documentation = 'https://hadoop.apache.org/docs/stable/hadoop-project-dist';

export const hdfs = defineServer({
  name: 'hdfs',
  summary: 'HDFS: files on replicated blocks, with leases and name node failover.',
  sources: [
    `${documentation}/hadoop-common/filesystem/outputstream.html`,
    `${documentation}/hadoop-hdfs/HDFSHighAvailabilityWithQJM.html`,
  ],
  defaultWorkload: 'file',
  options: [
    {
      name: 'flush',
      values: ['hsync', 'hflush'],
      summary: 'Whether a record is acknowledged once the data nodes have synced it, or once they have received it.',
    },
    {
      name: 'dfs.datanode.synconclose',
      values: ['true', 'false'],
      summary: 'Whether a data node syncs a block when it is closed.',
    },
    {
      name: 'reads',
      values: ['confirmed', 'plain'],
      summary: 'Whether each read first makes the name node write to the journals, which proves that it is active.',
    },
  ],
  guaranteesWith,
  roles: { data: { nodes: 3 }, name: { nodes: 2, clients: false } },
  sizes: [3, 5],
  clientPorts: [gatewayPort],
  peerPorts,
  plan,
  versionInLog: versionOf.hdfs.pattern,
  setUp: (endpoints) =>
    until(
      async (signal) => (await isHealthy(endpoints, signal)) && warmUpClients(endpoints, signal),
      firstWriteMs,
      'not all nodes could write a file',
    ),
  async status(endpoint, signal) {
    const role = await roleOf(endpoint, signal);
    return { role, term: 0, primary: role === 'active' };
  },
  settled: async (endpoints, signal) =>
    (await isHealthy(endpoints, signal)) && callGateway<boolean>(endpoints[0] as Endpoint, 'settle', signal),
  // A name node waits 20 s for its journals, then exits, restarts, and has to be elected.
  recoveryMs: 90_000,
  clients: { file: openGateway },
});

const dataNodesOf = (endpoints: readonly Endpoint[]) => endpoints.filter(({ role }) => role === 'data');

const roleOf = async (endpoint: Endpoint, signal: AbortSignal): Promise<string> =>
  endpoint.role === 'name' ? callGateway(endpoint, 'state', signal) : 'data';

/** Whether exactly one name node is active, and every client can reach it and sees all data nodes as live. */
async function isHealthy(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<boolean> {
  const roles = await Promise.all(endpoints.map((endpoint) => roleOf(endpoint, signal)));
  if (roles.filter((role) => role === 'active').length !== 1) return false;
  const data = dataNodesOf(endpoints);
  const counts = await Promise.all(data.map((endpoint) => callGateway<number>(endpoint, 'data-nodes', signal)));
  return counts.every((count) => count === data.length);
}

/**
 * Warms up each client by writing a separate file. A JVM's first write takes seconds, which would otherwise come out of
 * the run.
 */
async function warmUpClients(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<boolean> {
  const write = (endpoint: Endpoint) => callGateway(endpoint, 'append', signal, { key: endpoint.node, value: 0 });
  await Promise.all(dataNodesOf(endpoints).map(write));
  return true;
}
