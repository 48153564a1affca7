/** Runs a real database for the tests of a suite. */

import { EventEmitter, once } from 'node:events';
import { afterAll, beforeAll } from 'vitest';
import { defineScenario, defineTarget, run } from '../../../../index.ts';
import { DataWatch } from '../data-watch.ts';

const idleServer =
  "require('http').createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1')";

/** Returns an object that has the database's `url` and `signal` while the tests run. */
export function useDatabase(database) {
  const events = new EventEmitter();
  const server = { watch: () => DataWatch.open([{ node: 'db', superuserUrl: server.url }], server.signal) };
  const target = defineTarget({
    name: 'store',
    roles: { app: { nodes: 1 } },
    databases: { db: database },
    clientPorts: [3000],
    plan: ({ ports }) => ({ command: ['node', '-e', idleServer], environment: { PORT: String(ports[3000]) } }),
  });
  const workload = defineScenario('wait', ({ url, signal }) => {
    events.emit('started', { url: url('db'), signal });
    return once(events, 'finished');
  });
  let ended: Promise<unknown>;
  beforeAll(async () => {
    ended = run({ target, workload, runtime: 'process', opTimeoutMs: 600_000 });
    Object.assign(server, await Promise.race([once(events, 'started').then(([address]) => address), ended]));
    server.data = await server.watch();
  });
  afterAll(async () => {
    events.emit('finished');
    await ended;
  });
  return server;
}

export async function changesDuring({ data }, work) {
  await data.mark();
  await work();
  return data.changes();
}
