import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test, vi } from 'vitest';
import { defineScenario, defineTarget, races, replay } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { PairCheck } from '../search/pair-check.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/${name}`, import.meta.url));

useRecordedTrials({ fixtures: [fixture('shop')] });

const paths = ['/take', '/carts', '/names'];

const shop = (variables) =>
  defineTarget({
    name: 'app',
    roles: { app: { nodes: 1 } },
    databases: { db: { kind: 'postgres', schema: fixture('shop/schema.sql') } },
    clientPorts: [3000],
    plan: ({ urls }) => ({
      command: ['node', fixture('shop/server.mjs')],
      environment: { PORT: '3000', DATABASE_URL: urls.db, ...variables },
    }),
  });

/** Only records the test. Even the shortest time limit could let the first pair start. */
async function searchWithoutPairs(options) {
  const spies = ['plan', 'runStage'].map((name) => vi.spyOn(PairCheck.prototype, name).mockResolvedValue());
  try {
    return await races(options);
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}

/** Records the fixed version, and then searches the other with another seed. */
async function afterChange(source, options) {
  dependOn(paths);
  const [store, events] = [folderWith({}), []];
  const common = { ...source, store, report: false, forMs: 1 };
  await searchWithoutPairs({ ...common, target: shop({ IS_FIXED: '1' }), seed: 1 });
  const onProgress = (event) => events.push(event);
  const search = options === undefined ? searchWithoutPairs : races;
  const { findings } = await search({ ...common, target: shop({}), seed: 20, onProgress, ...options });
  return { store, findings, events, line: events.find(({ message }) => message?.includes('starting with'))?.message };
}

describe('the order of a search', () => {
  test('puts a minor race of a changed route before an old lost update, and a replay leaves it alone', async () => {
    const workload = defineScenario('steps', async ({ url }) => {
      for (const path of paths) await fetch(url('app', path), { method: 'POST' });
    });
    const { store, findings, events, line } = await afterChange({ workload }, { forMs: 600_000, stages: 1 });
    expect(line).toBe('starting with 1 changed route (POST /names), then 2 pairs that earlier searches left out');
    expect(findings.map(({ symptom, changedRequests }) => [symptom, changedRequests])).toEqual([
      ['error', ['POST /names']],
      ['lost-update', undefined],
    ]);
    expect(events.find(({ type }) => type === 'race').finding.symptom).toBe('error');

    const read = () => readFileSync(join(store, 'race-order/app.state'), 'utf8');
    const state = read();
    expect(state).not.toMatch(/names|stock|steps/);
    expect((await replay({ run: findings[1].file, target: shop(), workload })).valid).toBe(false);
    expect(read()).toBe(state);
  });

  const entries = paths.map((path) => ({
    startedDateTime: '2026-01-01T00:00:00Z',
    request: { method: 'POST', url: `http://localhost:3000${path}`, headers: [] },
    response: { status: 200, headers: [], content: {} },
  }));
  const calls = paths.map((path) => `r.urlopen('http://localhost:3000${path}', b'')`);

  test.each([
    ['test', () => `python3 -c "import urllib.request as r; ${calls.join('; ')}"`],
    ['har', () => join(folderWith({ 'a.har': JSON.stringify({ log: { entries } }) }), 'a.har')],
  ])('follows a change with --%s', async (name, create) => {
    expect((await afterChange({ [name]: create() })).line).toContain('with 1 changed route (POST /names), then');
  });
});
