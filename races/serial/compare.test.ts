import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkConcurrent, checkRepeated, checkRetried } from './compare.ts';
import { differencesOf } from './differences.ts';
import { exactRules } from './generated-values.ts';
import { placesOf } from './outcome.ts';

const nowMs = Date.UTC(2026, 0, 1);
const varyingPaths = ['a', 'b', 't'].flatMap((table) =>
  ['id', 'data."links"[]', 'data."at"'].map((path) => `${table}.${path}`),
);
const rules = { ...exactRules, varyingTokens: new Map(varyingPaths.map((path) => [path, new Set()])) };
const context = { startMs: nowMs, endMs: nowMs + 600_000, delayMs: 1000, issued: [[730_010_000, 730_010_100]] };
const runOf = (changes) => ({ changes, context });
const uuid = (number) => `${String(number).padStart(8, '0')}-0000-4000-8000-000000000000`;
const insert = (table, after) => ({ table, after });
const placesBetween = (actual, serial, given = rules) => placesOf(differencesOf(runOf(actual), runOf(serial), given));

const permutationsOf = (items) =>
  items.length === 0
    ? [[]]
    : items.flatMap((item, i) => permutationsOf(items.toSpliced(i, 1)).map((rest) => [item, ...rest]));

describe('equality up to renaming', () => {
  const ids = [0, 1, 2, 3, 4];
  const id = fc.constantFrom(...ids);
  const row = fc.record({ table: fc.constantFrom('a', 'b'), from: id, to: id });
  /** Each id occurs once in each column, so that counting its occurrences cannot tell two sets apart. */
  const cycles = fc
    .shuffledSubarray(ids, { minLength: 5 })
    .map((targets) => targets.map((to, from) => ({ table: 'a', from, to })));
  const edited = fc
    .tuple(fc.array(row, { minLength: 1, maxLength: 6 }), fc.shuffledSubarray(ids, { minLength: 5 }), id)
    .map(([rows, names, to]) => [rows, renamed(rows.with(0, { ...rows[0], to }), names).reverse()]);
  const renamed = (rows, names) => rows.map(({ table, from, to }) => ({ table, from: names[from], to: names[to] }));
  const textOf = (rows) => String(rows.map(({ table, from, to }) => `${table}${from}${to}`).sort());
  const stored = (rows, name, ms) =>
    rows.map(({ table, from, to }) =>
      insert(table, {
        id: name(from),
        data: JSON.stringify({ links: [`/items/${name(to)}`], at: new Date(nowMs + ms) }),
      }),
    );

  test('agrees with trying every renaming', () => {
    const answers = new Set();
    const spelling = fc.constantFrom(uuid, (number) => 730_010_000 + number);
    fc.assert(
      fc.property(fc.oneof(edited, fc.tuple(cycles, cycles)), spelling, fc.nat(600_000), ([left, right], name, ms) => {
        const isEqual = permutationsOf(ids).some((names) => textOf(renamed(left, names)) === textOf(right));
        answers.add(isEqual);
        expect(
          placesBetween(
            stored(left, name, 0),
            stored(right, (each) => name(each + 3), ms),
          ).length === 0,
        ).toBe(isEqual);
      }),
    );
    expect(answers.size).toBe(2);
  });

  test('any JSON equals itself', () => {
    fc.assert(
      fc.property(fc.array(fc.jsonValue()), (values) => {
        const changes = values.map((value) => insert('t', { value }));
        expect(placesBetween(changes, changes.toReversed())).toEqual([]);
      }),
    );
  });

  test('a foreign key to the wrong new row differs, even if the keys come from the application', () => {
    const idColumns = {
      'orders.id': { table: 'orders', isPrimaryKey: true },
      'lines.order': { table: 'orders', isPrimaryKey: false },
    };
    const rows = (a, b, order) => [
      insert('orders', { id: a, user: 'a' }),
      insert('orders', { id: b, user: 'b' }),
      insert('lines', { order }),
    ];
    expect(placesBetween(rows(1, 51, 1), rows(2, 1, 2), { ...rules, idColumns })).toEqual([]);
    expect(placesBetween(rows(1, 2, 1), rows(1, 2, 2), { ...rules, idColumns })).toContain('lines.order');
  });

  test('a key that expires is compared unless it may have done so during the requests', () => {
    const count = (value, lifetimeMs) => [{ ...insert('cache', { key: 'n', value }), expires: true, lifetimeMs }];
    expect([900, 1100].map((ms) => placesBetween(count(1, ms), count(2, ms)))).toEqual([[], ['cache.value']]);
  });

  test('a key that expires may not keep its former value, or lack an item', () => {
    const item = (value) => ({ ...insert('cache', { key: 'k', value }), expires: true, isItem: true });
    expect(placesBetween([{ ...item(1), before: item(1).after, after: undefined }], [])).toEqual(['cache']);
    expect(placesBetween([], [{ ...item(2), before: item(1).after }])).toEqual(['cache.value']);
    expect(placesBetween([item(1)], [item(1), item(2)])).toEqual(['cache']);
  });

  test('an entry of a cache may be missing, but not stale', () => {
    const entry = (value) => ({ ...insert('cache', { value }), expires: true });
    expect(placesBetween([], [entry(12)])).toEqual([]);
    expect(placesBetween([entry(10)], [entry(12)])).toEqual(['cache.value']);
    const deletion = { table: 'cache', before: { value: 10 }, expires: true };
    expect([placesBetween([deletion], []), placesBetween([], [deletion])]).toEqual([[], ['cache']]);
    expect(placesBetween([entry(10)], [])).toEqual(['cache']);
  });

  test('a key that is not a cache may not be missing before it expires', () => {
    const kept = { ...rules, keptKeys: ['cart'] };
    const cart = (lifetimeMs) => ({ ...insert('cart', { value: 'pear' }), expires: true, lifetimeMs });
    expect([900, 1100].map((ms) => placesBetween([], [cart(ms)], kept))).toEqual([[], ['cart']]);
    expect(placesBetween([{ table: 'cart', before: { value: 'pear' }, expires: true }], [], kept)).toEqual(['cart']);
  });

  test('tables and columns can be ignored', () => {
    const rows = (n) => [insert('log_2026', { n }), insert('t', { version: n, n })];
    expect(placesBetween(rows(1), rows(2), { ...rules, ignored: ['log_*', '*.version'] })).toEqual(['t.n']);
  });

  test('one wrong row is found among 5,000', () => {
    const rows = (offset) => Array.from({ length: 5000 }, (_, i) => insert('t', { id: uuid(offset + i), n: 1 }));
    expect(placesBetween(rows(0), rows(7))).toEqual([]);
    expect(
      differencesOf(runOf(rows(0).with(9, insert('t', { id: uuid(9), n: 2 }))), runOf(rows(7)), rules)[0].rows,
    ).toHaveLength(1);
  });
});

describe('the kinds of anomaly', () => {
  const [ok, refused, error] = [{ kind: 'ok' }, { kind: 'refused', status: 400 }, { kind: 'error' }];
  const conflict = { ...refused, status: 409 };
  const outcome = (count, ...replies) => ({
    replies,
    context,
    changes: Array.from({ length: count }, () => insert('t', { n: 1 })),
  });
  const singleUse = [outcome(1, ok, refused), outcome(1, refused, ok)];
  const repeatable = [outcome(2, ok, ok), outcome(1, ok, null), outcome(1, null, ok)];

  test.each([
    [outcome(2, ok, ok), singleUse, 'state'],
    [outcome(1, ok, ok), singleUse, 'reply'],
    [outcome(1, ok, error), singleUse, 'error'],
    [outcome(0, refused, refused), singleUse, 'reply'],
    [outcome(0, refused, conflict), singleUse, undefined],
    [outcome(1, refused, ok), singleUse, undefined],
    [outcome(1, ok, ok), repeatable, 'state'],
    [outcome(1, refused, ok), repeatable, 'reply'],
    [outcome(1, conflict, ok), repeatable, undefined],
    [outcome(1, { ...refused, status: 200 }, ok), repeatable, undefined],
    [outcome(2, ok, { ...ok, status: 302 }), repeatable, 'reply'],
    [outcome(2, refused, ok), repeatable, 'reply'],
    [outcome(2, ok, { ...ok, body: 7 }), repeatable, 'reply'],
    [outcome(1, error, ok), [outcome(1, ok, error), outcome(1, error, ok)], undefined],
  ])('concurrent requests %#', (actual, serial, kind) => {
    expect(checkConcurrent(actual, serial, rules)?.kind).toBe(kind);
  });

  test.each([
    [2, ok, undefined],
    [4, ok, undefined],
    [0, refused, undefined],
    [0, ok, 'crash'],
    [1, refused, 'crash'],
    [3, ok, 'crash'],
  ])('a retry that leaves %i rows', (count, reply, kind) => {
    expect(checkRetried(outcome(count, reply, null), [outcome(2, ok, null), outcome(4, ok, ok)], rules)?.kind).toBe(
      kind,
    );
  });

  test('the replies of one order with the data of the other are compared with the first', () => {
    const serial = [outcome(2, ok, ok), outcome(1, refused, ok)];
    expect(checkConcurrent(outcome(1, ok, ok), serial, rules)).toMatchObject({
      kind: 'reply',
      nearest: serial[0],
      differences: [{ table: 't' }],
    });
  });

  test('a refused request is blamed for what it has left, and not for what it lacks', () => {
    const run = (replies, ...tables) => ({ replies, ...runOf(tables.map((table) => insert(table, {}))) });
    const serial = [run([ok, ok], 'holds', 'holds', 'orders', 'orders'), run([ok, null], 'holds', 'orders')];
    expect(checkConcurrent(run([ok, refused], 'holds', 'holds', 'orders'), serial, rules)).toMatchObject({
      differences: [{ table: 'holds' }],
      closestPlaces: ['orders'],
    });
  });

  test('a retry is compared with one request if that is as similar as two', () => {
    const run = (left, notes) => ({
      replies: [ok],
      ...runOf([insert('bucket', { left }), ...Array(notes).fill(insert('notes', {}))]),
    });
    expect(checkRetried(run(8, 1), [run(9, 1), run(8, 2)], rules).differences).toMatchObject([{ table: 'bucket' }]);
  });

  test('withdrawals pass exactly if the balance matches the successes and is not negative', () => {
    const execute = (amounts, turns) => {
      let balance = 10;
      const [seen, replies] = [[], [null, null]];
      for (const who of turns) {
        if (seen[who] === undefined) seen[who] = balance;
        else if (seen[who] < amounts[who]) replies[who] = refused;
        else [balance, replies[who]] = [seen[who] - amounts[who], ok];
      }
      return { balance, replies, context, changes: [{ table: 't', before: { balance: 10 }, after: { balance } }] };
    };
    const amount = fc.integer({ min: 1, max: 12 });
    fc.assert(
      fc.property(fc.tuple(amount, amount), fc.shuffledSubarray([0, 0, 1, 1], { minLength: 4 }), (amounts, turns) => {
        const actual = execute(amounts, turns);
        const serial = [
          [0, 0, 1, 1],
          [1, 1, 0, 0],
          [0, 0],
          [1, 1],
        ].map((each) => execute(amounts, each));
        const spent = amounts.reduce((sum, each, who) => sum + (actual.replies[who] === ok ? each : 0), 0);
        expect(checkConcurrent(actual, serial, rules) === undefined).toBe(actual.balance === 10 - spent);
      }),
    );
  });
});

test.each([
  [['calls', 'calls', 'errors'], ['calls']],
  [['calls', 'errors'], undefined],
  [[], undefined],
])('after a lost response, only further rows of the call count: %j', (tables, expected) => {
  const [actual, serial] = [tables, ['calls']].map((each) => runOf(each.map((table) => insert(table, {}))));
  expect(checkRepeated(actual, serial, rules, ['calls'])?.differences.map(({ table }) => table)).toEqual(expected);
});
