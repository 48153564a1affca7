/**
 * TiDB, with stores, placement drivers, and SQL servers on separate nodes. Untested: written from the documentation and
 * never run.
 */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { durable, type Options } from '../guarantees.ts';
import { makeDatabase } from '../mysql/database.ts';
import { guaranteesAt } from '../postgres/guarantees.ts';
import { queryOnce, queryValue } from '../sql/connection.ts';
import { withLostUpdates } from '../sql/guarantees.ts';
import { clientsOf } from '../sql/services.ts';
import { connect, connectClient, isRolledBack } from './connection.ts';
import { pdPeerPort, plan, ports, type Role } from './plan.ts';

function guaranteesWith({ tidb_txn_mode: mode }: Options): readonly Guarantee[] {
  const snapshotGuarantees = [
    ...guaranteesAt({ isolation: 'repeatable-read' }, durable),
    { property: 'recovery', ...durable },
  ];
  return mode === 'pessimistic' ? withLostUpdates(snapshotGuarantees) : snapshotGuarantees;
}

const servesSql = ({ role }: Endpoint): boolean => role === 'tidb';

/** Finds under-replicated regions. A new cluster keeps all data in one store and cannot yet tolerate losing it. */
const underReplicatedQuery =
  'SELECT region_id FROM information_schema.tikv_region_peers WHERE is_learner = 0 GROUP BY region_id HAVING COUNT(*) < 3';

export const tidb = defineServer({
  name: 'tidb',
  summary: 'TiDB (untested): transactions, registers, sets, counters, and a bank.',
  sources: [
    'https://github.com/pingcap/tidb-docker-compose',
    'https://github.com/pingcap/docs/blob/master/pessimistic-transaction.md',
  ],
  // list-append checks serializability, which TiDB does not provide.
  defaultWorkload: 'bank',
  options: [
    {
      name: 'tidb_txn_mode',
      values: ['optimistic', 'pessimistic'],
      summary: 'Whether the second of two transactions that write a row aborts, or waits and overwrites it.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  roles: { tikv: { nodes: 3, clients: false }, pd: { nodes: 3, clients: false }, tidb: { nodes: 2 } },
  clientPorts: Object.values(ports),
  clientPortsOf: (id) => [ports[id.replace(/\d+$/, '') as Role]],
  peerPorts: [ports.tikv, ports.pd, pdPeerPort],
  recoveryMs: 120_000,
  plan,
  untested: true,
  version: async (endpoint) => (servesSql(endpoint) ? queryValue(connect(endpoint), 'SELECT VERSION()') : undefined),
  // Only SQL servers are probed, because they cannot start without the other nodes.
  ready: async (endpoint) =>
    !servesSql(endpoint) || (await queryOnce(connect(endpoint), underReplicatedQuery)).length === 0,
  setUp: (endpoints) => using(connect(endpoints.find(servesSql) as Endpoint), makeDatabase),
  clients: clientsOf({ connect: connectClient, isRolledBack }),
});
