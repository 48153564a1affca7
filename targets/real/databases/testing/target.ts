/** A target whose nodes run the probes of probes.js against its databases. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeAll, onTestFinished } from 'vitest';
import { defineTarget, HttpClient, run } from '../../../../index.ts';
import { findProgram } from '../../../../runtime/installed.ts';
import { hasSupervisor } from '../../../../runtime/sim/linux/testing/machines.ts';
import { bundle } from '../../../../runtime/testing/bundle.ts';
import { addToPath } from '../../postgres/installation.ts';

export const hasServers =
  findProgram('redis-server') !== undefined && spawnSync('sh', ['-c', `${addToPath()}; postgres -V`]).status === 0;

export const canSimulate = hasServers && hasSupervisor;

export const both = { db: { kind: 'postgres' }, cache: { kind: 'redis' } };

let service = 'not bundled';

/** Bundles the nodes' program for the tests of a file. One file loads quickly, and fits into an image. */
export function useService() {
  beforeAll(async () => {
    const { path, remove } = await bundle('targets/real/databases/testing/service.js');
    service = path;
    return remove;
  });
}

async function request(http, call, signal = new AbortController().signal) {
  const { result, error } = (await http.send('POST', '/', call, signal)).json;
  if (error !== undefined) throw new Error(error);
  return result;
}

const countsIn = {
  db: (key, amount) => [
    'sql',
    amount === undefined
      ? `SELECT coalesce(sum(amount), 0) FROM counts WHERE name = '${key}'`
      : `INSERT INTO counts VALUES ('${key}', ${amount})`,
  ],
  cache: (key, amount) => ['command', amount === undefined ? ['GET', `${key}`] : ['INCRBY', `${key}`, amount]],
};

/** Returns a function that performs ops on counters in memory, for runs whose history does not matter. */
export function countersInMemory() {
  const totals = {};
  return ({ f, key, value }) => {
    totals[key] = (totals[key] ?? 0) + (f === 'read' ? 0 : value);
    return { type: 'ok', value: f === 'read' ? totals[key] : value };
  };
}

/** `store` is the database that keeps the counters. */
export const targetWith = (databases, store = undefined, fields = {}, inMemory = countersInMemory()) =>
  defineTarget({
    name: 'probes',
    defaultWorkload: 'counter',
    databases,
    clientPorts: [80],
    plan: ({ ports, urls }) => ({
      image: { programs: [{ name: 'node', debianPackage: 'nodejs' }], files: [service] },
      command: ['node', service],
      environment: { PORT: String(ports[80]), DATABASE_URL: urls.db ?? '', REDIS_URL: urls.cache ?? '' },
    }),
    clients: {
      counter({ endpoint }) {
        const http = new HttpClient(endpoint);
        return {
          async invoke({ f, key, value }, signal) {
            if (store === undefined) return inMemory({ f, key, value });
            const result = await request(http, countsIn[store](key, f === 'read' ? undefined : value), signal);
            return { type: 'ok', value: f === 'read' ? Number(result) : value };
          },
          close: () => http.close(),
        };
      },
    },
    ...fields,
  });

/** Returns a function that runs a probe on a node. */
export const proberOf =
  (endpoint) =>
  async (...call) => {
    const http = new HttpClient(endpoint);
    return request(http, call).finally(() => http.close());
  };

/** Starts the target, and resolves with the result of `work`, which gets a function that runs a probe. */
export async function probed(databases, options, work, extend = (target) => target) {
  let result: unknown;
  const setUp = async ([endpoint]) => {
    result = await work(proberOf(endpoint));
  };
  const target = extend(targetWith(databases, undefined, { setUp, settled: async () => true }));
  await run({ target, nodes: 1, seed: 1, timeLimitMs: 10, ...options });
  return result;
}

/** Returns the options that end a search for races as soon as it has this many findings. */
export function untilFindings(count) {
  const found = new AbortController();
  let seen = 0;
  return { signal: found.signal, onProgress: ({ type }) => type === 'race' && ++seen === count && found.abort() };
}

/** Writes files into a folder that is removed after the test. */
export function folderWith(files, folder = mkdtempSync(join(tmpdir(), 'ftest-databases-'))) {
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}
