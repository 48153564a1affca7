/** A single PostgreSQL server, without replicas or failover. */

import type { Endpoint, NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { durable, guaranteeing, type Options, type Terms, withoutCrashes } from '../guarantees.ts';
import { valueSize } from '../padding.ts';
import { queryValue } from '../sql/connection.ts';
import { makeTables } from '../sql/tables.ts';
import { changedParameters } from '../tuning.ts';
import { connect, isolationOption, postgresPort } from './connection.ts';
import { guaranteesAt } from './guarantees.ts';
import { addToPath, asPostgres, hbaLine, machineImage, serverSettingsFor, tlsSettings } from './installation.ts';
import { operations } from './operations.ts';
import { clients, setUpService } from './services.ts';
import { tuningParameters } from './tuning.ts';

const volume = '/data';

const unsynced: Terms = {
  under: [...withoutCrashes, 'operate'],
  except: 'with synchronous_commit=off a crash loses the latest transactions',
};

function guaranteesWith(options: Options): readonly Guarantee[] {
  const committed = options.synchronous_commit === 'off' ? unsynced : durable;
  return [
    ...guaranteesAt(options, committed),
    ...guaranteeing(committed, 'total-queue', 'unique-ids'),
    ...guaranteeing(durable, 'recovery', 'assertions'),
  ];
}

const acceptsConnections = (endpoint: Endpoint): Promise<boolean> => using(connect(endpoint), async () => true);

export const postgres = defineServer({
  name: 'postgres',
  summary: 'One PostgreSQL server: transactions, registers, sets, counters, a bank, a queue, and sequences.',
  sources: [
    'https://www.postgresql.org/docs/15/transaction-iso.html',
    'https://www.postgresql.org/docs/15/runtime-config-wal.html',
    'https://jepsen.io/analyses/postgresql-12.3',
  ],
  defaultWorkload: 'list-append',
  options: [
    isolationOption,
    {
      name: 'synchronous_commit',
      values: ['on', 'off'],
      summary: 'Whether a transaction is synced to disk before it is acknowledged.',
    },
    {
      name: 'savepoints',
      values: ['off', 'on'],
      summary: 'Whether each write is first tried in a subtransaction that is rolled back.',
      isExplored: true,
    },
  ],
  tuningParameters: [...tuningParameters, valueSize],
  guaranteesWith,
  sizes: [1],
  clientPorts: [postgresPort],
  peerPorts: [],
  plan,
  version: (endpoint) => queryValue(connect(endpoint), 'SHOW server_version'),
  ready: acceptsConnections,
  // A single server is settled as soon as it accepts connections.
  settled: ([endpoint]) => acceptsConnections(endpoint as Endpoint),
  setUp: ([first]) => using(connect(first as Endpoint), makeTables),
  setUpService,
  operations,
  clients,
});

function plan({ options, tls, programDir }: Placement): NodePlan {
  const settings = {
    ...serverSettingsFor(programDir),
    ...tlsSettings(tls),
    listen_addresses: '*',
    synchronous_commit: options.synchronous_commit,
    ...Object.fromEntries(changedParameters(tuningParameters, options, '_')),
  };
  const flags = Object.entries(settings).map(([name, value]) => `-c ${name}='${value}'`);
  // initdb need not sync its files, because ftest makes them durable before the first fault.
  const initialize = `${addToPath(programDir)}
[ -e ${volume}/postgres/PG_VERSION ] || {
  initdb --username=postgres --auth=trust --encoding=UTF8 --no-locale --no-sync ${volume}/postgres
  echo '${hbaLine('all', tls)}' >> ${volume}/postgres/pg_hba.conf
} || exit`;
  const script = `${initialize}
exec postgres -D ${volume}/postgres ${flags.join(' ')} "$@"`;
  return {
    ...asPostgres,
    // Older versions lack the jit setting, which is left out only with --program-dir.
    image: { ...machineImage('11', programDir), official: 'postgres:15' },
    initialize: ['sh', '-c', initialize],
    entrypoint: ['sh', '-c', script],
    volumes: [volume],
  };
}
