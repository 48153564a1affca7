/** Connections to one member of a replica set, by MongoDB's own driver, which repeats nothing here but a commit. */

import type { Document, MongoClient } from 'mongodb';
import { SpecError } from '../../../harness/spec.ts';
import type { ClientSetting, Endpoint } from '../../../harness/systems/container-system.ts';
import { optionalPackage } from '../../../harness/systems/peer-packages.ts';
import { secureOptions } from '../../../harness/systems/secure-context.ts';

export const mongodPort = 27017;

/** Where the collections lie. */
export const database = 'ftest';

const connectTimeoutMs = 1000;

/** Rejects where nobody answers. */
export async function connect({ host, ports, tls }: Endpoint): Promise<MongoClient> {
  const driver = await optionalPackage('mongodb', 'the clients of mongodb', () => import('mongodb'));
  const mongo = new driver.MongoClient(`mongodb://${host}:${ports[mongodPort]}`, {
    // The members know each other by addresses that clients may not reach.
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
    letGo(mongo);
    throw error;
  }
}

/** Breaks off what it is doing. Nobody waits for the farewell that it sends. */
export function letGo(mongo: MongoClient | undefined): void {
  mongo?.close().catch(() => {});
}

/** Asks a member once, by a connection of its own. */
export async function ask(endpoint: Endpoint, command: Document): Promise<Document> {
  const mongo = await connect(endpoint);
  try {
    return await mongo.db('admin').command(command);
  } finally {
    letGo(mongo);
  }
}

/** To the first member that says that it is the primary, the client's own before the others. Rejects where none does. */
export async function connectPrimary({
  endpoint,
  endpoints,
}: Pick<ClientSetting, 'endpoint' | 'endpoints'>): Promise<MongoClient> {
  let reason: unknown = new Error('no member is the primary');
  for (const each of [endpoint, ...endpoints.filter((other) => other !== endpoint)]) {
    let mongo: MongoClient | undefined;
    try {
      mongo = await connect(each);
      const { isWritablePrimary } = await mongo.db('admin').command({ hello: 1 }, { timeoutMS: connectTimeoutMs });
      if (isWritablePrimary) return mongo;
    } catch (error) {
      if (error instanceof SpecError) throw error;
      reason = error;
    }
    letGo(mongo);
  }
  throw reason;
}
