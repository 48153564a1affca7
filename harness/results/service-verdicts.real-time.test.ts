/** Tests the verdicts and warnings for an ordinary service with various flaws, in the simulator. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { defineTarget, explore, HttpClient, run, runMany } from '../../index.ts';

const store = temporaryFolder();

/** Its client ignores keys, so it suits the workload `set` but not `set-full`. */
const service = (flaw: string, fields = {}) =>
  defineTarget({
    name: 'flawed',
    defaultWorkload: 'set',
    sizes: [1],
    clientPorts: [80],
    plan: ({ ports, folder }) => ({
      command: ['node', fileURLToPath(new URL('../../cli/testing/flawed-service.js', import.meta.url))],
      environment: { PORT: String(ports[80]), DATA: folder, FLAW: flaw, DB_PASSWORD: 'in-a-variable' },
      volumes: [folder],
    }),
    clients: {
      set({ endpoint }) {
        const http = new HttpClient(endpoint);
        return {
          async invoke({ f, value }, signal) {
            const { status, json } = await http.send('POST', '/', { f, value }, signal);
            if (status !== 200) throw new Error(`status ${status}`);
            return json;
          },
          close: () => http.close(),
        };
      },
    },
    ...fields,
  });

const settings = { runtime: 'sim', timeLimitMs: 4000, rate: 10, concurrency: 2, seed: 1 };
const resultsOf = async (flaw: string, options = {}) =>
  (await run({ target: service(flaw), ...settings, ...options })).results;
const search = (target, options = {}) =>
  explore({ target, seed: 1, rounds: 1, workers: 1, timeLimitMs: 2000, rate: 10, store, report: false, ...options });

describe('errors without a fault', () => {
  test('cause a warning with their count, the first error, and the log of that time', async () => {
    const { valid, warnings, errorsWithoutFaults } = await resultsOf('errors');
    expect(valid).toBe(true);
    expect(errorsWithoutFaults[0]).toMatchObject({ f: 'add', log: ['Error: request 10 found the pool closed'] });
    const count = errorsWithoutFaults.reduce((sum, each) => sum + each.count, 0);
    expect(warnings).toEqual([mentioning(`${count} ops`, 'status 500', 'request 10 found')]);
  });

  test('make a strict run and a strict series unknown', async () => {
    expect(await resultsOf('errors', { strict: true })).toMatchObject({ checkers: { errors: { valid: 'unknown' } } });
    const series = await runMany({ target: service('errors'), ...settings, runs: 2, strict: true, store });
    expect(series).toMatchObject({ valid: 'unknown', untested: [mentioning('seed 1', 'status 500')] });
  });

  test('exclude the errors that follow a fault', async () => {
    const { stats, errorsWithoutFaults } = await resultsOf('', { nemesis: ['kill'], timeLimitMs: 10_000 });
    expect(stats.fail + stats.info).toBeGreaterThan(0);
    expect(errorsWithoutFaults).toBeUndefined();
  });

  test('are listed once by a search, and are findings of a strict one', async () => {
    const options = { workload: 'set', nemesis: ['none'] };
    const listed = await search(service('errors'), options);
    expect(listed.valid).toBe(true);
    expect(listed.errorsWithoutFaults.filter(({ f }) => f === 'add')).toMatchObject([
      { error: 'status 500', reproduce: mentioning('--seed') },
    ]);
    const { valid, findings } = await search(service('errors'), { ...options, strict: true, shrinkForMs: 500 });
    expect({ valid, violation: findings[0].violation }).toMatchObject({
      valid: false,
      violation: { checker: 'errors' },
    });
    expect(findings[0].shrunk.trace.join(' ')).toEqual(mentioning('logs: Error: request', 'status 500'));
    expect((await search(service(''), { ...options, strict: true })).valid).toBe(true);
  });
});

describe('a set', () => {
  test('that has duplicates is valid with a warning', async () => {
    const { valid, warnings, checkers, store: folder } = await resultsOf('twice', { store, report: false });
    expect((await ftestHere(['check', folder])).stdout).toContain('more often');
    expect({ valid, warnings }).toEqual({ valid: true, warnings: [mentioning(checkers.set.okCount, 'more often')] });
  });

  test('that is still growing is unknown until the deadline is extended', async () => {
    const reason = mentioning('still growing', '--settle-timeout');
    expect(await resultsOf('backlog', { timeLimitMs: 8000 })).toMatchObject({
      valid: 'unknown',
      checkers: { set: { valid: 'unknown', reason, lostCount: 0 }, recovery: { valid: 'unknown', reason } },
    });
    expect((await resultsOf('backlog', { timeLimitMs: 8000, settleTimeoutMs: 120_000 })).valid).toBe(true);
    expect((await resultsOf('backlog', { timeLimitMs: 8000, settleMs: 100_000 })).valid).toBe(true);
  });

  test.each([
    ['backlog', 'unknown'],
    ['drops', false],
  ])('of a target that never reports that it has settled: %s is %s', async (flaw, valid) => {
    const { results } = await run({
      target: service(flaw, { settled: async () => false }),
      ...settings,
      timeLimitMs: 8000,
    });
    expect([results.valid, results.checkers.set.valid]).toEqual([valid, valid]);
  });

  test('that has stopped growing has lost what it lacks', async () => {
    expect((await resultsOf('drops')).checkers.set).toMatchObject({ valid: false, lost: [3] });
  });

  test("that ignores keys is said to return another key's element", async () => {
    const { headline } = await resultsOf('', { workload: 'set-full', concurrency: 10 });
    expect(headline).toMatchObject({ line: mentioning('another key'), evidence: mentioning('another key') });
  });
});

test('no stored file has a password that a node logged before it crashed', async () => {
  const results = await resultsOf('leaks', { store });
  expect(results.headline.evidence).toContain('cannot log in with *** at postgres://shop:***@db');
  const files = readdirSync(results.store, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  expect(files.map(({ name }) => name)).toEqual(expect.arrayContaining(['index.html', 'junit.xml', 'n1.log']));
  for (const { parentPath, name } of files) {
    expect(readFileSync(join(parentPath, name), 'utf8'), name).not.toMatch(/in-a-variable|in-the-url/);
  }
});

test('replies in batches are not outages', async () => {
  expect(await resultsOf('batches', { timeLimitMs: 10_000, concurrency: 10 })).not.toHaveProperty('warnings');
});

describe('a search', () => {
  test('leaves out a workload that fails its trial, and says why', async () => {
    const { valid, skippedWorkloads } = await search(service(''), { nemesis: ['none'] });
    expect(valid).toBe(true);
    expect(skippedWorkloads).toContainEqual({
      workload: 'set-full',
      reason: mentioning('trial', 'another key'),
      reproduce: mentioning('--workload set-full'),
    });
    expect(skippedWorkloads.find(({ workload }) => workload === 'causal-reverse').reason).toContain('no write');
  });

  test('uses exactly the workloads that the target lists', async () => {
    const none = await search(service('', { workloads: [] }), { nemesis: ['none'] });
    expect(none.skippedWorkloads).toContainEqual({ workload: 'set-full', reason: mentioning('not among') });
    const listed = await search(service('', { workloads: ['set-full'] }), { nemesis: ['none'], shrinkForMs: 1 });
    expect(listed.findings[0].violation.checker).toBe('set-full');
  });
});

describe('a rename of an unsynced file', () => {
  const powerFailures = { nemesis: ['lose-unfsynced'], nemesisIntervalMs: 1000, timeLimitMs: 6000 };

  test.each([
    ['ext4', true],
    ['xfs', false],
    ['posix', false],
  ])('under %s is valid: %s', async (diskModel, valid) => {
    expect((await resultsOf('unsynced', { ...powerFailures, diskModel })).valid).toBe(valid);
    expect((await resultsOf('', { ...powerFailures, diskModel })).valid).toBe(true);
  });

  test('is found by a search, which keeps the model in the shrunk run', async () => {
    const options = { workload: 'set', nemesis: ['lose-unfsynced'], shrinkForMs: 2000 };
    const { findings } = await search(service('unsynced'), options);
    expect(findings[0].shrunk.reproduce).toContain('--disk-model xfs');
  });
});
