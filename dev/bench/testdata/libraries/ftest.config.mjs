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

export default defineConfig({
  targets: [
    target('proper-lockfile', 'set', { sizes: [1] }),
    target('aedes', 'queue', { sizes: [3], guarantees: [...only('total-queue', []), ...only('linearizable', 'never')] }),
    // These do not sync their folders, so they promise nothing after a power failure.
    target('write-file-atomic', 'set', { sizes: [1], guarantees: only('set', ['kill', 'pause']) }),
    target('node-json-db', 'set', { sizes: [1], guarantees: only('set', ['kill', 'pause']) }),
    // It overwrites files in place.
    target('node-persist', 'set', { sizes: [1], guarantees: only('set', []) }),
    // The jobs of a dead worker stay locked for four hours.
    target('graphile-worker', 'tasks', { databases: postgres, guarantees: only('tasks', []) }),
    target('pg-boss', 'tasks', { databases: postgres }),
    target('bullmq', 'tasks', { databases: redis }),
    target('drizzle-orm', 'bank', { databases: postgres }),
    target('postgres-js', 'set', { databases: postgres }),
    target('postgres-js-transactions', 'bank', { databases: postgres }),
    target('typeorm', 'bank', { databases: postgres }),
  ],
});
