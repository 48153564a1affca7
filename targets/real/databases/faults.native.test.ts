/** Shows that each fault reaches a database, and that the database serves again afterwards. */

import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { sampled } from '../../../dev/testing/cases.ts';
import { errorWith } from '../../../dev/testing/error-with.ts';
import { expectValid } from '../../../dev/testing/verdicts.ts';
import { createRegistry } from '../../../engine/registry.ts';
import { run } from '../../../index.ts';
import { whyNoDocker } from '../../../runtime/testing/docker.ts';
import { whyNoNamespaces } from '../../../runtime/testing/namespaces.ts';
import { runUntil } from '../../../runtime/testing/run-until.ts';
import {
  both,
  canSimulate,
  countersInMemory,
  folderWith,
  hasServers,
  proberOf,
  targetWith,
  useService,
} from './testing/target.ts';

useService();

const databases = {
  db: { kind: 'postgres', schema: fileURLToPath(new URL('testing/counts.sql', import.meta.url)) },
  cache: { kind: 'redis' },
};

/** Returns the outcomes of the ops that began and ended during one fault, and of later ops that ran without a fault. */
function outcomesAround(ops, start, end) {
  const outcomes = { during: new Set(), after: new Set() };
  const invokedAt = new Map();
  // The nemesis records each fault before and after it applies it.
  const records = [];
  for (const { process, type, f } of ops) {
    if (process === 'nemesis') records.push(f);
    else if (type === 'invoke') invokedAt.set(process, records.length);
    else if (invokedAt.get(process) !== records.length) continue;
    else if (records.at(-1) === start && records.at(-2) === start) outcomes.during.add(type);
    else if (outcomes.during.size > 0 && records.includes(end)) outcomes.after.add(type);
  }
  return outcomes;
}

function expectOutage(ops, start, end) {
  const { during, after } = outcomesAround(ops, start, end);
  expect(during.size).toBeGreaterThan(0);
  expect(during).not.toContain('ok');
  expect(after).toContain('ok');
}

function runWith(target, faults) {
  const schedule = `ftest-schedule: 1\ntest:\n  target: probes\nfaults:\n${faults.map((each) => `  - ${each}\n`).join('')}`;
  const folder = folderWith({ 'faults.yaml': schedule });
  const load = { nodes: 1, concurrency: 4, rate: 10, timeLimitMs: 3000, opTimeoutMs: 300 };
  return run({ target, schedule: `${folder}/faults.yaml`, seed: 1, ...load });
}

describe.skipIf(!canSimulate)('in the simulator', () => {
  describe.for(['db', 'cache'])('the database %s', (store) => {
    const only = { [store]: databases[store] };

    const outages = [
      ['kill', 'start', `kill ${store}`, `start ${store}`],
      ['pause', 'resume', `pause ${store}`, `resume ${store}`],
      ['partition', 'heal', `cut app from ${store}`, 'heal'],
      ['lose-unfsynced', 'start', `lose-unfsynced ${store}`, `start ${store}`],
      ['lose-response', 'restore-packets', `lose-response app>${store} 100 %`, 'restore-packets'],
    ];

    // Redis starts much more quickly, so it gets every fault.
    const powerFailure = outages.find(([fault]) => fault === 'lose-unfsynced');
    const others = outages.filter((each) => each !== powerFailure);

    test.for(store === 'db' ? [powerFailure, ...sampled(others, 1)] : outages)(
      'is unavailable from %s until %s, and keeps its data',
      async ([start, end, fault, undo]) => {
        const { results, history } = await runWith(targetWith(only, store), [`at 1 s ${fault}`, `at 2 s ${undo}`]);
        expectValid(results);
        expectOutage(history.ops(), start, end);
      },
    );

    test('loses acknowledged writes in a power failure if it does not sync them', async () => {
      const settings = store === 'db' ? { fsync: false } : { appendfsync: 'no' };
      const target = targetWith({ [store]: { ...databases[store], settings } }, store);
      const { results } = await runWith(target, [`at 1 s lose-unfsynced ${store}`, `at 1.5 s start ${store}`]);
      expect(results.valid).toBe(false);
    });
  });

  test("a clock fault moves only the database's clock, until it is reset", async () => {
    const [hours, inMemory] = [new Set(), countersInMemory()];
    const counter = ({ endpoint }) => ({
      async invoke(op) {
        hours.add((await proberOf(endpoint)('skews')).map((ms) => Math.round(ms / 3_600_000) + 0).join());
        return inMemory(op);
      },
      close() {},
    });
    const faults = ['at 0 s bump db1 +3600 s cache1 -7200 s', 'at 2 s reset-clock'];
    await runWith(targetWith(both, undefined, { clients: { counter } }), faults);
    expect([...hours].filter((each) => ['1,-2', '0,0'].includes(each))).toEqual(['1,-2', '0,0']);
  });
});

const isAvailable = { sim: canSimulate, process: true, namespace: !whyNoNamespaces, docker: !whyNoDocker };

describe.for(Object.keys(isAvailable))('in the runtime %s', (name) => {
  const faults = [
    ['kill', 'db', 'kill', 'start'],
    ['partition', 'app:db', 'partition', 'heal'],
  ];
  const tested = name === 'sim' ? faults : sampled(faults, 1);
  const canRun = hasServers && isAvailable[name];

  test.runIf(canRun).for(tested)('--%s %s interrupts the service', async ([nemesis, aim, start, end]) => {
    const { seen, ...results } = await runUntil(targetWith(databases, 'db'), {
      runtime: createRegistry({ isLocal: true }).runtimes.get(name),
      spec: {
        runtime: name,
        nodes: 1,
        rate: 20,
        opTimeoutMs: 1000,
        nemesisIntervalMs: 2000,
        nemesis: [nemesis],
        options: { [nemesis]: aim },
      },
      until: ({ ops }) => outcomesAround(ops, start, end).after.has('ok'),
    });
    expectValid(results);
    expectOutage(seen.ops, start, end);
    expect(results.servers.map(({ version }) => version?.split(' ')[0])).toEqual(
      expect.arrayContaining(['PostgreSQL', 'Redis']),
    );
  });
});

test.skipIf(whyNoNamespaces)(
  'clock faults are refused in real time, because they would miss the database',
  async () => {
    const plan = () => ({ command: ['true'], clock: 'libfaketime' });
    const target = targetWith(both, undefined, { plan });
    await expect(run({ target, runtime: 'namespace', nemesis: ['clock'] })).rejects.toEqual(
      errorWith('unsupported', 'databases'),
    );
  },
);
