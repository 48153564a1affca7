/** Starts this machine's database servers on loopback, without any of ftest's runtimes or proxies. */

import { chown, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { freePorts } from '../../../runtime/real/loopback/free-ports.ts';
import { addToPath } from '../../../targets/real/postgres/installation.ts';
import { Connections } from './connections.ts';
import type { DatabaseName } from './service.ts';

const servers: Record<DatabaseName, (port: number) => { readonly script: string; readonly url: string }> = {
  postgres: (port) => ({
    script: `${addToPath()}
      initdb --no-sync --auth=trust --username=postgres data
      exec postgres -D data -h 127.0.0.1 -p ${port} -k ''`,
    url: `postgres://postgres@127.0.0.1:${port}/postgres`,
  }),
  mysql: (port) => ({
    script: `PATH=$PATH:/usr/sbin
      mariadb-install-db --no-defaults --datadir="$PWD/data" --auth-root-authentication-method=normal
      exec mariadbd --no-defaults --datadir="$PWD/data" --socket="$PWD/socket" --bind-address=127.0.0.1 --port=${port} --default-time-zone=+00:00`,
    url: `mysql://root@127.0.0.1:${port}/test`,
  }),
  redis: (port) => ({
    script: `exec redis-server --bind 127.0.0.1 --port ${port} --save ''`,
    url: `redis://127.0.0.1:${port}`,
  }),
};

/** The SQL servers refuse to run as root. */
const user = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : undefined;
const startTimeoutMs = 120_000;

export async function withRealServer<Result>(
  database: DatabaseName,
  work: (connections: Connections) => Promise<Result>,
): Promise<Result> {
  const [port] = await freePorts(1);
  const { script, url } = servers[database](port!);
  const folder = await mkdtemp(join(tmpdir(), 'ftest-truth-'));
  if (user !== undefined) await chown(folder, user.uid, user.gid);
  const server = execa('sh', ['-ec', script], { cwd: folder, reject: false, all: true, ...user });
  const connections = new Connections(database, url);
  try {
    const deadlineMs = Date.now() + startTimeoutMs;
    while (!(await connections.use(async () => true).catch(() => false))) {
      if (Date.now() > deadlineMs) server.kill();
      const ended = await Promise.race([server, sleep(100)]);
      if (ended !== undefined) throw new Error(`${database} did not start:\n${ended.all}`);
    }
    return await work(connections);
  } finally {
    await connections.close();
    server.kill();
    await server;
    await rm(folder, { recursive: true, force: true });
  }
}
