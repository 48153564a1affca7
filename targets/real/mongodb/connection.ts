/** Connections to one member of a replica set. The driver is configured to retry nothing except commits. */

import type { Document, MongoClient } from 'mongodb';
import { importPeer } from '../../../harness/systems/peer-packages.ts';
import { secureOptions } from '../../../harness/systems/secure-context.ts';
import type { ClientSetting, Endpoint } from '../../../harness/systems/server-definition.ts';
import { ownNodeFirst, tryEach } from '../connections.ts';

export const mongodPort = 27017;

/** The database that holds the workload's collections. */
export const database = 'ftest';

const connectTimeoutMs = 1000;

/** The driver's first client reads a file for its metadata, which it could not do inside a simulation. */
const readMetadata = (driver: typeof import('mongodb')): Promise<unknown> =>
  Reflect.get(new driver.MongoClient('mongodb://unused').options, 'metadata');

export async function connect({ host, ports, tls }: Endpoint): Promise<MongoClient> {
  const driver = await importPeer('mongodb', 'the clients of mongodb', readMetadata);
  const mongo = new driver.MongoClient(`mongodb://${host}:${ports[mongodPort]}`, {
    // Members advertise addresses that clients may be unable to reach.
    directConnection: true,
    connectTimeoutMS: connectTimeoutMs,
    serverSelectionTimeoutMS: connectTimeoutMs,
    retryReads: false,
    retryWrites: false,
    ...(tls && { tls: true, ...secureOptions(tls) }),
  });
  try {
    return await mongo.connect();
  } catch (error) {
    closeInBackground(mongo);
    throw error;
  }
}

/** Closes a connection without waiting for the driver to end its sessions. */
export function closeInBackground(mongo: MongoClient | undefined): void {
  mongo?.close().catch(() => {});
}

/** Runs an admin command on a new connection. */
export async function runCommand(endpoint: Endpoint, command: Document): Promise<Document> {
  const mongo = await connect(endpoint);
  try {
    return await mongo.db('admin').command(command);
  } finally {
    closeInBackground(mongo);
  }
}

/**
 * Connects to the first member that reports itself as the primary, starting with the client's own node. Rejects if
 * there is none.
 */
export const connectPrimary = (setting: Pick<ClientSetting, 'endpoint' | 'endpoints'>): Promise<MongoClient> =>
  tryEach(ownNodeFirst(setting), 'no member is the primary', async (endpoint) => {
    const mongo = await connect(endpoint);
    // Releases before 4.2.10 lack `hello`, and all later ones still have its predecessor.
    const hello = mongo.db('admin').command({ isMaster: 1 }, { timeoutMS: connectTimeoutMs });
    const { ismaster } = await hello.catch((error) => {
      closeInBackground(mongo);
      throw error;
    });
    return ismaster ? mongo : void closeInBackground(mongo);
  });
