/**
 * Checks each sentence of a cause against the record that the application keeps itself, and against the bug that was planted.
 * A sentence that this file does not know counts as false.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { isThorough, sampled } from '../../../dev/testing/cases.ts';
import { defineScenario, defineTarget, run } from '../../../index.ts';

const store = temporaryFolder();
const fixture = (name) => join(import.meta.dirname, 'testing/causes', name);

const target = defineTarget({
  name: 'causes',
  roles: { app: { nodes: 1 } },
  databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
  clientPorts: [80],
  plan: ({ urls }) => ({ command: ['node', fixture('server.mjs')], environment: { DB: urls.db } }),
});

const runScenario = (scenario, options = {}) =>
  run({
    target,
    workload: defineScenario('fails', scenario),
    runtime: 'sim',
    seed: 1,
    store,
    report: false,
    ...options,
  });

const post = (url, body) => fetch(url('app', `/${body.id}`), { method: 'POST', body: JSON.stringify(body) });

const bugs = {
  deposit: {
    pattern: 'lost-update',
    table: 'accounts',
    wrong: (count) => `accounts WHERE id = 1 AND balance <> ${count}`,
  },
  signUp: { pattern: 'check-before-insert', table: 'users', wrong: () => 'users OFFSET 1' },
  leave: { pattern: 'write-skew', table: 'doctors', wrong: () => 'doctors WHERE NOT on_call OFFSET 1' },
  withdraw: { pattern: undefined, table: 'accounts', wrong: () => 'accounts WHERE balance < -1' },
};

function recordOf({ store: folder }) {
  const log = readdirSync(folder, { recursive: true }).find((path) => /app1.*log$/.test(path));
  return [...readFileSync(join(folder, log), 'utf8').matchAll(/record (.*)/g)].map(([, json]) => JSON.parse(json));
}

function checkSentences({ results, applicationTrace }, { table }) {
  const { summary, evidence, steps } = results.cause;
  const record = recordOf(results);
  const idOf = (actor) => Number(applicationTrace.requests[Number(/\d+/.exec(actor)[0]) - 1].split('/')[1]);
  const entries = steps.map(({ actor, text, frames }) => {
    const entry = record.find((each) => each.id === idOf(actor) && each.text === text);
    expect(entry, `${actor}: ${text}`).toBeDefined();
    if (frames.length > 0) expect(frames.map(({ location }) => location.split(':')[1])).toContain(entry.line);
    return entry;
  });
  const at = (letters) => letters.split(', ').map((letter) => entries[letter.charCodeAt(0) - 97]);
  const writeOf = (id) =>
    record.find((each) => each.id === id && /^(UPDATE|INSERT INTO) /.test(each.text) && each.text.includes(table));
  const commitOf = (id) => record.find((each) => each.id === id && each.text === 'COMMIT') ?? writeOf(id);
  const misses = (read, id) =>
    read.text.includes(`FROM ${table}`) && read.id !== id && read.sentMs < commitOf(id).answeredMs;
  const areWrites = (letters) => new Set(at(letters).filter((each) => each === writeOf(each.id))).size === 2;
  const rules = [
    [
      /^(Request \d+) is POST \/(\d)$/,
      (actor, id) => idOf(actor) === Number(id) && entries.some((each) => each.id === Number(id)),
    ],
    [
      /^[\w ]+: (request \d+) and (request \d+) both read (\w+) \((.*)\) before either commits its write$/,
      (one, other, name, letters, [a, b] = at(letters)) =>
        name === table &&
        String([one, other].map(idOf).sort()) === String([a.id, b.id].sort()) &&
        misses(a, b.id) &&
        misses(b, a.id),
    ],
    [
      /^[\w ]+: (request \d+) reads (\w+) \((.)\) before (request \d+) (?:writes|commits its write) to it \((.*)\)$/,
      (one, name, read, other, write) =>
        name === table &&
        at(read)[0].id === idOf(one) &&
        misses(at(read)[0], idOf(other)) &&
        at(write)[0] === writeOf(idOf(other)),
    ],
    [
      /^Then \((.)\) overwrites the balance that \((.)\) has set$/,
      (last, first) => areWrites(`${last}, ${first}`) && at(last)[0].answeredMs > commitOf(at(first)[0].id).sentMs,
    ],
    [
      /^Both send an insert \((.*)\)$/,
      (letters) => areWrites(letters) && at(letters).every(({ text }) => text.startsWith('INSERT')),
    ],
    [
      /^They then change different rows \((.*)\)$/,
      (letters, [a, b] = at(letters)) => areWrites(letters) && a.text !== b.text,
    ],
    [
      /^Confirmed: in a run with \((.)\) after \((.)\), it returns (.*), and the failure disappears$/,
      (read, end, result, [{ rows }] = at(read), [last] = at(end)) =>
        misses(at(read)[0], last.id) &&
        last === commitOf(last.id) &&
        result !== `balance=${rows[0]?.balance}` &&
        !result.startsWith(`${rows.length} row`),
    ],
    [
      /^The experiment delayed (\d+) more such statements? too$/,
      (count) => count < new Set(record.map(({ id }) => id)).size - 1,
    ],
  ];
  for (const sentence of `${summary} ${evidence}`.split(/\.(?: |$)/).filter(Boolean)) {
    const isTrue = rules.some(
      ([pattern, holds]) => pattern.test(sentence) && holds(...pattern.exec(sentence).slice(1)),
    );
    expect(isTrue, sentence).toBe(true);
  }
}

const shapes = fc.record({
  seed: fc.integer({ min: 1, max: 1e6 }),
  thinksMs: fc.array(fc.integer({ min: 100, max: 300 }), { minLength: 2, maxLength: 6 }),
  hasTransaction: fc.boolean(),
  countsVisit: fc.boolean(),
});

/** Without transactions, delayed reads could take all four connections of the pool, so that no experiment would pass. */
const withinPool = (shape) => (shape.hasTransaction ? shape : { ...shape, thinksMs: shape.thinksMs.slice(0, 4) });

const runsPerBug = isThorough ? 10 : 1;

describe.skipIf(!existsSync('/usr/lib/postgresql'))('the cause of a failed scenario', () => {
  const cases = Object.keys(bugs).flatMap((route, seed) =>
    fc.sample(shapes, { seed, numRuns: runsPerBug }).map((shape) => ({ route, ...withinPool(shape) })),
  );

  test.each(isThorough ? cases : sampled(cases, 1))(
    'is true for $route with the seed $seed',
    async ({ seed, thinksMs, ...shape }) => {
      const bug = bugs[shape.route];
      const outcome = await runScenario(
        async ({ url, sql }) => {
          await Promise.all(thinksMs.map((thinkMs, id) => post(url, { ...shape, id, thinkMs })));
          expect(await sql('db', `SELECT 1 FROM ${bug.wrong(thinksMs.length)}`)).toEqual([]);
        },
        { seed },
      );
      expect(outcome.results.cause).toMatchObject({ isConfirmed: true });
      // Write skew needs disjoint writes, but all requests count their visits in one row.
      const isUnnamed = bug.pattern === 'write-skew' && shape.countsVisit;
      expect(outcome.results.cause.pattern).toBe(isUnnamed ? undefined : bug.pattern);
      checkSentences(outcome, bug);
    },
  );

  test('is not a race that the failure does not depend on', async () => {
    const { results } = await runScenario(async ({ url, sql }) => {
      await Promise.all([0, 1].map((id) => post(url, { route: 'idle', id, countsVisit: true })));
      expect(await sql('db', 'SELECT count FROM visits')).toEqual([{ count: 3 }]);
    });
    expect(results.cause).toBeUndefined();
    expect(results.trace.join('\n')).toContain('UPDATE visits');
  });

  test('is found if the scenario holds a request', async () => {
    const outcome = await runScenario(async ({ url, sql, hold }) => {
      const update = hold('UPDATE accounts');
      const first = post(url, { route: 'deposit', id: 0 });
      await update.reached;
      await post(url, { route: 'deposit', id: 1 });
      update.release();
      await first;
      expect(await sql('db', 'SELECT balance FROM accounts WHERE id = 1')).toEqual([{ balance: 2 }]);
    });
    expect(outcome.results.cause.pattern).toBe('lost-update');
    checkSentences(outcome, bugs.deposit);
  });

  test('names a crash between two writes', async () => {
    const { results } = await runScenario(async ({ url, sql, hold, inject }) => {
      const insert = hold('INSERT INTO lines');
      const request = post(url, { route: 'order', id: 0 }).catch(() => {});
      await insert.reached;
      await inject('kill app1');
      await request;
      expect(await sql('db', 'SELECT id FROM orders EXCEPT SELECT id FROM lines')).toEqual([]);
    });
    expect(results.cause.pattern).toBe('writes-without-transaction');
    expect(results.cause.steps.map(({ text }) => text)).toEqual([
      'INSERT INTO orders VALUES (1)',
      'INSERT INTO lines VALUES (1)',
      'app1 is killed',
    ]);
  });
});

test.skipIf(!existsSync('/usr/bin/redis-server')).each([
  ['threads', 9],
  ['loop', 0],
])('a native program with %s names the right request or none', async (mode, namedMin) => {
  const { applicationTrace } = await runScenario(
    async ({ url }) => {
      await fetch(url('app', '/alone'));
      expect(await Promise.all(['/a', '/b', '/c', '/d'].map((path) => fetch(url('app', path))))).toHaveLength(0);
    },
    {
      target: defineTarget({
        name: 'native',
        roles: { app: { nodes: 1 } },
        databases: { cache: { kind: 'redis' } },
        clientPorts: [8000],
        plan: ({ urls }) => ({ command: ['python3', fixture('server.py'), mode], environment: { REDIS: urls.cache } }),
      }),
    },
  );
  const statements = applicationTrace.steps.filter(({ kind }) => kind === 'statement');
  const named = statements.filter(({ request }) => request !== undefined);
  expect(statements.length).toBeGreaterThan(12);
  expect(named.length).toBeGreaterThanOrEqual(namedMin);
  for (const { request, text } of named) expect(applicationTrace.requests[request]).toBe(text);
});
