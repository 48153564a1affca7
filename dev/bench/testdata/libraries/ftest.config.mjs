import { defineConfig, defineTarget, HttpClient } from 'ftest';

function client({ endpoint }) {
  const http = new HttpClient(endpoint);
  return {
    async invoke({ f, key, value }, signal) {
      const { status, json } = await http.send('POST', '/op', { f, key, value }, signal);
      if (status !== 200) throw new Error(`status ${status}`);
      return json;
    },
    close: () => http.close(),
  };
}

const target = (name, workload, fields) =>
  defineTarget({
    name,
    defaultWorkload: workload,
    workloads: [workload],
    clientPorts: [80],
    plan: ({ id, ports, folder, members, urls }) => ({
      command: ['node', `${name}.mjs`],
      environment: {
        ID: id,
        PORT: String(ports[80]),
        DATA: folder,
        HOSTS: members.map((m) => m.address).join(),
        ...(urls?.db && { DATABASE_URL: urls.db }),
        ...(urls?.redis && { REDIS_URL: urls.redis }),
      },
      volumes: [folder],
    }),
    clients: { [workload === 'tasks' ? 'set' : workload]: client },
    ...fields,
  });

const postgres = { db: { kind: 'postgres', schema: 'schema.sql' } };
const redis = { redis: { kind: 'redis' } };
/** Limits the faults to those that a library claims to tolerate. */
const only = (property, under) => [{ property, under }];
const fileStore = (name, faults) => target(name, 'set', { sizes: [1], guarantees: only('set', faults) });

export default defineConfig({
  targets: [
    target('aedes', 'queue', { sizes: [3], guarantees: [...only('total-queue', []), ...only('linearizable', 'never')] }),
    // A lock expires by design if its holder is paused or the clock jumps.
    ...['lockfile', 'proper-lockfile'].map((name) => fileStore(name, ['kill', 'lose-unfsynced'])),
    // These do not sync every write, so they guarantee nothing after a power failure.
    ...['langchain', 'nedb', 'steno', 'write-file-atomic'].map((name) => fileStore(name, ['kill', 'pause'])),
    // These overwrite files in place, so they do not tolerate kills either.
    ...['node-json-db', 'node-persist'].map((name) => fileStore(name, [])),
    target('pg-pool', 'set', { databases: postgres }),
    target('bullmq', 'tasks', { databases: redis }),
    target('drizzle-orm', 'bank', { databases: postgres }),
    target('typeorm', 'bank', { databases: postgres }),
  ],
});
