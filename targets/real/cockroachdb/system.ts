/** CockroachDB, with reads and writes on every node. Untested: written from the documentation and never run. */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import type { Options } from '../guarantees.ts';
import { connect as connectPostgres, isolationOption, isRolledBack } from '../postgres/connection.ts';
import { guaranteesAt } from '../postgres/guarantees.ts';
import { queryOnce, queryValue } from '../sql/connection.ts';
import { whileClocksAgree } from '../sql/guarantees.ts';
import { clientsOf } from '../sql/services.ts';
import { makeTables } from '../sql/tables.ts';
import { peerPort, plan, sqlPort } from './plan.ts';

const guaranteesWith = (options: Options): readonly Guarantee[] => [
  ...guaranteesAt(options, whileClocksAgree),
  { property: 'recovery', ...whileClocksAgree },
];

const connect = (endpoint: Endpoint, options?: Options) =>
  connectPostgres(endpoint, options, { port: endpoint.ports[sqlPort], user: 'root', database: 'defaultdb' });

/** Finds under-replicated ranges. A new cluster keeps all data on its first node and cannot yet tolerate losing it. */
const underReplicatedQuery = 'SELECT range_id FROM crdb_internal.ranges_no_leases WHERE array_length(replicas, 1) < 3';

export const cockroachdb = defineServer({
  name: 'cockroachdb',
  summary: 'CockroachDB (untested): transactions, registers, sets, counters, and a bank.',
  sources: [
    'https://cockroachlabs.com/docs/v24.3/start-a-local-cluster-in-docker-windows',
    'https://jepsen.io/analyses/cockroachdb-beta-20160829',
  ],
  defaultWorkload: 'list-append',
  options: [{ ...isolationOption, values: ['serializable', 'read-committed'] }],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [sqlPort],
  peerPorts: [peerPort],
  recoveryMs: 120_000,
  plan,
  untested: true,
  version: (endpoint) => queryValue(connect(endpoint), 'SELECT version()'),
  ready: async (endpoint) => (await queryOnce(connect(endpoint), underReplicatedQuery)).length === 0,
  setUp: ([first]) => using(connect(first as Endpoint), makeTables),
  // CockroachDB uses PostgreSQL's codes: 40001 is retryable, and 40003 is "result is ambiguous".
  clients: clientsOf({ connect: ({ endpoint, options }) => connect(endpoint, options), isRolledBack }),
});
