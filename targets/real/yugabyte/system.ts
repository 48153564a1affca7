/**
 * YugabyteDB through YSQL, with reads and writes on every node. Untested: written from the documentation and never run.
 */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { clockFaults, type Options, withoutPowerFailure } from '../guarantees.ts';
import { connect as connectPostgres, isolationOption } from '../postgres/connection.ts';
import { guaranteesAt } from '../postgres/guarantees.ts';
import { queryValue } from '../sql/connection.ts';
import { whileClocksAgree } from '../sql/guarantees.ts';
import { clientsOf } from '../sql/services.ts';
import { makeTables } from '../sql/tables.ts';
import { peerPorts, plan, sqlPort } from './plan.ts';

const unsynced = {
  under: withoutPowerFailure.filter((fault) => !clockFaults.includes(fault)),
  except: 'transactions are acknowledged before they are synced',
};

function guaranteesWith(options: Options): readonly Guarantee[] {
  const durability = options.durable_wal_write === 'false' ? unsynced : whileClocksAgree;
  return [...guaranteesAt(options, durability), { property: 'recovery', ...durability }];
}

const connect = (endpoint: Endpoint, options?: Options) =>
  connectPostgres(endpoint, options, { port: endpoint.ports[sqlPort], user: 'yugabyte', database: 'yugabyte' });

/**
 * Treats every error from COMMIT as indeterminate. "Expired or aborted by a conflict" has SQLSTATE 40001, but
 * Yugabyte's own tests assume that such a transaction may have committed.
 *
 * @see https://github.com/yugabyte/jepsen/pull/52
 * @see https://github.com/yugabyte/yugabyte-db/issues/29573 for a timeout that says "Try again"
 */
const isRolledBack = (): boolean => false;

export const yugabyte = defineServer({
  name: 'yugabyte',
  summary: 'YugabyteDB (untested): transactions, registers, sets, counters, and a bank.',
  sources: ['https://docs.yugabyte.com/stable/deploy/manual-deployment/start-masters/'],
  defaultWorkload: 'list-append',
  options: [
    isolationOption,
    {
      name: 'durable_wal_write',
      values: ['true', 'false'],
      summary: 'Whether tablet servers sync their log before acknowledging, or periodically.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [sqlPort],
  peerPorts: Object.values(peerPorts),
  recoveryMs: 120_000,
  plan,
  untested: true,
  version: (endpoint) => queryValue(connect(endpoint), 'SHOW server_version'),
  ready: (endpoint) => using(connect(endpoint), async () => true),
  setUp: ([first]) => using(connect(first as Endpoint), makeTables),
  clients: clientsOf({ connect: ({ endpoint, options }) => connect(endpoint, options), isRolledBack }),
});
