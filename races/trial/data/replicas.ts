/** Asks servers whether they replicate another, because the rows of a replica must not count twice. */

import { setTimeout as sleep } from 'node:timers/promises';
import { mysqlErrorNumberOf, usingMysql } from '../../../application/sql/mysql-client.ts';
import { sqlStateOf, usingPostgres } from '../../../application/sql/postgres-client.ts';
import type { DatabaseProtocol } from '../../../harness/recording/database-protocol.ts';
import { ownStatementTag } from '../../model/own-statements.ts';
import { queryOf } from './postgres-session.ts';
import { runScript } from './redis-dump.ts';

export interface DatabaseServer {
  readonly node: string;
  readonly protocol: DatabaseProtocol;
  readonly url: string;
}

/** A replica may still be copying its data when the application is ready. */
const retries = { everyMs: 250, countMax: 240 };

const cannotConnectNow = '57P03';

async function isPostgresStandby(url: string, signal: AbortSignal): Promise<boolean> {
  try {
    const rows = await usingPostgres(url, (client) => queryOf(client)('SELECT WHERE pg_is_in_recovery()'), signal);
    return rows.length > 0;
  } catch (error) {
    // A standby that serves no queries says so only in this detail.
    if (sqlStateOf(error) === cannotConnectNow && /hot standby mode is disabled/i.test(Object(error).detail))
      return true;
    throw error;
  }
}

/** Each form of the statement is unknown to some releases. A user without the privilege learns nothing. */
const isMysqlReplica = (url: string, signal: AbortSignal): Promise<boolean> =>
  usingMysql(
    url,
    async (client) => {
      for (const subject of ['ALL SLAVES', 'REPLICA', 'SLAVE']) {
        try {
          return (await client.rowsOf(`/* ${ownStatementTag} */ SHOW ${subject} STATUS`)).length > 0;
        } catch (error) {
          if (mysqlErrorNumberOf(error) === undefined) throw error;
        }
      }
      return false;
    },
    signal,
  );

const roleScript = `-- ${ownStatementTag}\nreturn redis.call('INFO', 'replication'):match('role:(%a+)')`;

const questions: Readonly<Record<DatabaseProtocol, (url: string, signal: AbortSignal) => Promise<boolean>>> = {
  postgres: isPostgresStandby,
  mysql: isMysqlReplica,
  redis: async (url) => (await runScript('Redis', new URL(url), roleScript)) !== 'master',
};

/** A replica has the users of its primary, whatever its own variables say, so this also tries the credentials of its peers. */
async function isReplica(
  server: DatabaseServer,
  peers: readonly DatabaseServer[],
  signal: AbortSignal,
): Promise<boolean> {
  const { host } = new URL(server.url);
  const urls = new Set([server, ...peers].map(({ url }) => Object.assign(new URL(url), { host }).href));
  for (let count = 1; ; count++) {
    const errors: Error[] = [];
    for (const url of urls) {
      const answer = await questions[server.protocol](url, signal).catch((error: Error) => void errors.push(error));
      if (answer !== undefined) return answer;
    }
    if (count === retries.countMax)
      throw new Error(`ftest cannot query the database ${server.node}: ${errors[0]!.message}`);
    await sleep(retries.everyMs, undefined, { signal });
  }
}

/** Returns the nodes whose data another server has. If all servers of a kind replicate each other, the first stands for them. */
export async function replicasAmong(
  servers: readonly DatabaseServer[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const replicas = new Set<string>();
  for (const server of servers.toReversed()) {
    const peers = servers.filter((each) => each !== server && each.protocol === server.protocol);
    if (peers.some(({ node }) => !replicas.has(node)) && (await isReplica(server, peers, signal)))
      replicas.add(server.node);
  }
  return replicas;
}
