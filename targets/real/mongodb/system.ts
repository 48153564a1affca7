/** MongoDB: a replica set with one member per node. */

import type { Document } from 'mongodb';
import {
  type Endpoint,
  installationOnPath,
  type NodePlan,
  type Placement,
  recoveryAfter,
} from '../../../harness/systems/server-definition.ts';
import { defineServer } from '../define-server.ts';
import { initialBalances } from '../ops.ts';
import { until } from '../until.ts';
import { clientFactory } from './client.ts';
import { closeInBackground, connectPrimary, database, mongodPort, runCommand } from './connection.ts';
import { bank, counter, idOf, register, type Stored, set, txn } from './documents.ts';
import { guaranteesWith } from './guarantees.ts';

const replicaSet = 'ftest';
const volume = '/data';

const firstElectionMs = 50_000;

export const mongodb = defineServer({
  name: 'mongodb',
  summary: 'MongoDB replica set: registers, transactions, sets, counters, and a bank.',
  sources: [
    'https://www.mongodb.com/docs/manual/core/replica-set-rollbacks/',
    'https://jepsen.io/blog/2018-10-23-mongodb-3.6.4',
    'https://jepsen.io/analyses/mongodb-4.2.6',
  ],
  defaultWorkload: 'register',
  options: [
    {
      name: 'w',
      values: ['majority', '1'],
      summary: 'Whether a majority or only the primary must have a write before it is acknowledged.',
    },
    {
      name: 'j',
      values: ['true', 'false'],
      summary: 'Whether a write must be in the on-disk journal before it is acknowledged.',
    },
    {
      name: 'readConcern',
      values: ['linearizable', 'snapshot', 'majority', 'local'],
      summary: 'The read concern. With linearizable, transactions use snapshot.',
    },
    {
      name: 'readPreference',
      values: ['primary', 'nearest'],
      summary: 'Whether reads outside transactions go to the primary or to the client’s own node.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [mongodPort],
  peerPorts: [mongodPort],
  clientRouting: 'cluster',
  // A secondary may wait this long for a sync source that became unreachable.
  recoveryMs: recoveryAfter({ oplogInitialFindMaxSeconds: 60_000 }),
  plan,
  version: async (endpoint) => (await runCommand(endpoint, { buildInfo: 1 })).version,
  async setUp(endpoints) {
    const [first] = endpoints as [Endpoint];
    await runCommand(first, { replSetInitiate: configurationOf(endpoints) });
    const reason = 'the members did not elect a primary';
    await until(() => settled(endpoints), firstElectionMs, reason);
    // A new primary briefly rejects writes.
    await until(() => makeCollections(endpoints).then(() => true), firstElectionMs, reason);
  },
  async status(endpoint) {
    const { myState, term } = await runCommand(endpoint, { replSetGetStatus: 1 });
    const primary = myState === states.primary;
    return { role: primary ? 'primary' : myState === states.secondary ? 'secondary' : 'recovering', term, primary };
  },
  settled,
  clients: {
    register: clientFactory({ collection: 'registers', isTransaction: false, execute: register }),
    txn: clientFactory({ collection: 'registers', isTransaction: true, execute: txn }),
    bank: clientFactory({ collection: 'accounts', isTransaction: true, execute: bank }),
    set: clientFactory({ collection: 'sets', isTransaction: false, execute: set }),
    counter: clientFactory({ collection: 'counters', isTransaction: false, execute: counter }),
  },
});

/** @see https://www.mongodb.com/docs/manual/reference/replica-states/ */
const states = { primary: 1, secondary: 2 } as const;

/**
 * Configures the replica set so that a failover takes about 6 s instead of 20 and fits in a run. The heartbeat timeout
 * matters because a new primary waits for every member's heartbeat, to catch up from the old primary if that responds.
 */
const configurationOf = (endpoints: readonly Endpoint[]): Document => ({
  _id: replicaSet,
  members: endpoints.map(({ inside, host }, i) => ({ _id: i, host: `${inside ?? host}:${mongodPort}` })),
  settings: { electionTimeoutMillis: 3000, heartbeatTimeoutSecs: 3 },
});

/** Whether there is exactly one primary and all members have applied the same operations. */
async function settled(endpoints: readonly Endpoint[]): Promise<boolean> {
  const all = await Promise.all(endpoints.map((endpoint) => runCommand(endpoint, { replSetGetStatus: 1 })));
  const applied = all.map(({ optimes }) => String(optimes.appliedOpTime.ts));
  return (
    all.filter(({ myState }) => myState === states.primary).length === 1 &&
    all.every(({ myState }) => Object.values<unknown>(states).includes(myState)) &&
    applied.every((each) => each === applied[0])
  );
}

/** Creates the collections in advance, because transactions that create one concurrently would conflict. */
async function makeCollections(endpoints: readonly Endpoint[]): Promise<void> {
  const mongo = await connectPrimary({ endpoint: endpoints[0] as Endpoint, endpoints });
  try {
    const db = mongo.db(database, { writeConcern: { w: 'majority' } });
    // Remove the remains of a failed attempt.
    await db.dropDatabase();
    for (const name of ['registers', 'sets', 'counters']) await db.createCollection(name);
    const accounts = initialBalances.map((value, account): Stored => ({ _id: idOf(account), value }));
    await db.collection<Stored>('accounts').insertMany(accounts);
  } finally {
    closeInBackground(mongo);
  }
}

function plan({ tls }: Placement): NodePlan {
  const toHaveIt =
    'micromamba create --prefix ~/mongodb --channel conda-forge mongodb, then add --program-dir ~/mongodb';
  return {
    image: {
      programs: [{ name: 'mongod', toHaveIt }],
      official: 'mongo:8.0',
      installation: installationOnPath('mongod', '4.2'),
    },
    entrypoint: ['mongod'],
    command: [
      ...['--replSet', replicaSet, '--dbpath', volume, '--port', String(mongodPort), '--bind_ip_all', '--nounixsocket'],
      // By default each member may use half of the host's memory.
      ...['--wiredTigerCacheSizeGB', '0.25', '--oplogSize', '990'],
      ...['--setParameter', 'diagnosticDataCollectionEnabled=false'],
      ...(tls === undefined
        ? []
        : ['--tlsMode', 'requireTLS', '--tlsCAFile', tls.caFile, '--tlsCertificateKeyFile', tls.keyAndCertFile]),
    ],
    // MongoDB 8 crashes or refuses to start on Linux 6.19 and later if TCMalloc uses per-CPU caches (SERVER-121912).
    // The official image enables them with rseq=0. If glibc registers rseq itself, TCMalloc falls back to thread caches.
    environment: { GLIBC_TUNABLES: 'glibc.pthread.rseq=1' },
    volumes: [volume],
  };
}
