import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkConcurrent, checkRetried } from './compare.ts';
import { differencesOf } from './differences.ts';
import { changedPlacesOf, withLearnedValues } from './learning.ts';
import { placesOf } from './outcome.ts';

const nowMs = Date.UTC(2026, 0, 1);
const rules = { nowMs, ignored: [], idColumns: {}, generated: new Map() };
const uuid = (number) => `${String(number).padStart(8, '0')}-0000-4000-8000-000000000000`;
const insert = (table, after) => ({ table, after });
const placesBetween = (actual, serial, given = rules) => placesOf(differencesOf(actual, serial, given));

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

  test.each([
    ['2026-01-01T00:00:01.5+00:00', '2026-01-01 02:09:00+02', true],
    [nowMs / 1000 + 3600, nowMs / 1000 + 3700, true],
    ['2026-01-31T00:00:01Z', '2026-03-02T00:00:01Z', false],
    ['Thu, 01 Jan 2026 00:00:01 GMT', 'Thu, 01 Jan 2026 00:00:03 GMT', true],
    ['10:00:00', '11:00:00', false],
    [1_000_000_010, 1_000_000_020, false],
    ['2026-01-01T00:00:01Z', null, false],
  ])('the times %s and %s', (a, b, areEqual) => {
    expect(placesBetween([insert('t', { at: a })], [insert('t', { at: b })])).toEqual(areEqual ? [] : ['t.at']);
  });

  test('an entry of a cache may be missing, but not stale', () => {
    const entry = (value) => ({ ...insert('cache', { value }), expires: true });
    expect(placesBetween([], [entry(12)])).toEqual([]);
    expect(placesBetween([entry(10)], [entry(12)])).toEqual(['cache.value']);
    const deletion = { table: 'cache', before: { value: 10 }, expires: true };
    expect([placesBetween([deletion], []), placesBetween([], [deletion])]).toEqual([[], ['cache']]);
    expect(placesBetween([entry(10)], [])).toEqual(['cache']);
  });

  test('tables and columns can be ignored', () => {
    const rows = (n) => [insert('log_2026', { n }), insert('t', { version: n, n })];
    expect(placesBetween(rows(1), rows(2), { ...rules, ignored: ['log_*', '*.version'] })).toEqual(['t.n']);
  });

  test('one wrong row is found among 5,000', () => {
    const rows = (offset) => Array.from({ length: 5000 }, (_, i) => insert('t', { id: uuid(offset + i), n: 1 }));
    expect(placesBetween(rows(0), rows(7))).toEqual([]);
    expect(differencesOf(rows(0).with(9, insert('t', { id: uuid(9), n: 2 })), rows(7), rules)[0].rows).toHaveLength(1);
  });
});

describe('learning', () => {
  const session = (token, state = 'pending', count = 1) => [insert('s', { data: { token, state, count } })];

  test('a generated field does not hide the rest of its JSON', () => {
    const learned = withLearnedValues(rules, [session('k3J9xQ2mZp'), session('b7Tq0LmW4x')], true);
    expect(placesBetween(session('Zz81hHq2Lk'), session('k3J9xQ2mZp'), learned)).toEqual([]);
    expect(placesBetween(session('Zz81hHq2Lk', 'pending', 2), session('k3J9xQ2mZp'), learned)).toEqual(['s.data']);
  });

  test.each([
    ['pending', 'PaymentSettled'],
    [true, false],
    [null, 'k3J9xQ2mZp'],
  ])('%s and %s are not generated', (a, b) => {
    const runs = [session('same', a), session('same', b)];
    expect(placesBetween(...runs, withLearnedValues(rules, runs, true))).toEqual(['s.data']);
  });

  test('background work claims only the columns that it updates', () => {
    const update = {
      table: 'nodes',
      before: { id: 1, beats: 1, at: nowMs },
      after: { id: 1, beats: 2, at: nowMs + 5 },
    };
    expect(changedPlacesOf([update, insert('log', { n: 1 })], rules)).toEqual(['log', 'nodes.beats']);
  });
});

describe('the kinds of anomaly', () => {
  const [ok, refused, error] = [{ kind: 'ok' }, { kind: 'refused' }, { kind: 'error' }];
  const outcome = (count, ...replies) => ({
    replies,
    changes: Array.from({ length: count }, () => insert('t', { n: 1 })),
  });
  const singleUse = [outcome(1, ok, refused), outcome(1, refused, ok)];
  const repeatable = [outcome(2, ok, ok), outcome(1, ok, null), outcome(1, null, ok)];

  test.each([
    [outcome(2, ok, ok), singleUse, 'state'],
    [outcome(1, ok, ok), singleUse, 'reply'],
    [outcome(1, ok, error), singleUse, 'error'],
    [outcome(0, refused, refused), singleUse, undefined],
    [outcome(1, ok, ok), repeatable, 'state'],
    [outcome(1, refused, ok), repeatable, undefined],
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

  test('withdrawals pass exactly if the balance matches the successes and is not negative', () => {
    const execute = (amounts, turns) => {
      let balance = 10;
      const [seen, replies] = [[], [null, null]];
      for (const who of turns) {
        if (seen[who] === undefined) seen[who] = balance;
        else if (seen[who] < amounts[who]) replies[who] = refused;
        else [balance, replies[who]] = [seen[who] - amounts[who], ok];
      }
      return { balance, replies, changes: [{ table: 't', before: { balance: 10 }, after: { balance } }] };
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
