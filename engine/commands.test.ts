/** Tests the library function behind each command, with a target that is passed by value. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { errorWith } from '../dev/testing/error-with.ts';
import { defineWorkload, explore, merge, replay, report, run, runMany, scorecard, shrink } from '../index.ts';
import { targets } from '../targets/reference/index.ts';
import { describeFailure } from '../test-runners/fault-test.ts';

const store = temporaryFolder();
const target = { ...targets.get('raft'), name: 'my-raft' };
const buggy = { target, bug: 'reads-from-followers', nodes: 3, nemesis: ['partition'], timeLimitMs: 3000, seed: 1 };

test('a stored run can be replayed, reported, and shrunk', async () => {
  const { results } = await run({ ...buggy, store });
  expect(results.valid).toBe(false);
  expect(await replay({ run: results.store, target })).toMatchObject({ identical: true });
  rmSync(results.report);
  expect(existsSync((await report({ run: results.store })).report)).toBe(true);
  const { shrunk, schedule } = await shrink({ run: results.store, target, store, report: false });
  expect(shrunk.valid).toBe(false);
  expect(shrunk.stats.invoke).toBeLessThan(results.stats.invoke / 4);
  expect((await run({ target, schedule })).results.valid).toBe(false);
});

test('merged shards match the result of runMany', async () => {
  const many = { ...buggy, timeLimitMs: 1000, runs: 4, keepGoing: true, report: false };
  const seeds = [];
  const onProgress = (event) => event.type === 'run' && seeds.push(event.results.seed);
  const whole = await runMany({ ...many, store, onProgress });
  expect(seeds).toEqual([1, 2, 3, 4]);
  const shards = join(store, 'shards');
  for (const shard of ['1/2', '2/2']) await runMany({ ...many, shard, store: shards });
  expect(await merge({ stores: [shards] })).toMatchObject({
    valid: false,
    runs: 4,
    firstFailure: { seed: whole.firstFailure.seed },
  });
});

test('explore finds a bug, and an aborted search is unknown', async () => {
  const search = {
    target,
    workload: 'register',
    nodes: 3,
    timeLimitMs: 2000,
    seed: 5,
    rounds: 3,
    store,
    report: false,
  };
  const { valid, findings } = await explore({ ...search, bug: 'reads-from-followers' });
  expect(valid).toBe(false);
  expect(existsSync(findings[0].schedule)).toBe(true);
  expect(await explore({ ...search, signal: AbortSignal.abort() })).toMatchObject({
    valid: 'unknown',
    interrupted: true,
  });
});

test('scorecard has a row for each nemesis', async () => {
  const card = await scorecard({ target, nemesis: ['none', 'kill'], runs: 1, seed: 1, timeLimitMs: 1000, store });
  expect(card.rows.map(({ nemesis }) => nemesis)).toEqual(['none', 'kill']);
});

test('the message of a failing faultTest names the stored run, its report, and the shrunk run', async () => {
  const message = await describeFailure({ ...buggy, runs: 3, store }, 30_000);
  for (const label of ['Failing run, with its logs', 'Report', 'Shrunk run', 'Schedule of the shrunk run']) {
    expect(existsSync(new RegExp(`^${label}: (.*)$`, 'm').exec(message)[1]), label).toBe(true);
  }
  expect(message).toContain('this test with seed: 1');
  expect(await describeFailure({ ...buggy, bug: null, store }, 30_000)).toBeUndefined();
});

test('defineWorkload rejects a field of the wrong type', () => {
  const read = { f: 'read' };
  const definition = { name: 'mine', op: () => read, probes: [read], check: () => ({ valid: true }) };
  expect(() => defineWorkload({ ...definition, finalReads: [read] })).toThrow(
    errorWith('invalid-definition', 'mine', 'finalReads', 'function', 'array'),
  );
  expect(() => defineWorkload({ ...definition, probes: ['read'] })).toThrow(
    errorWith('invalid-definition', 'mine', '"read"'),
  );
});
