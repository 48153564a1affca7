import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { backgroundRowsOf } from './background-rows.ts';
import { balancesOf, imbalancesOf } from './balances.ts';
import { differencesOf } from './differences.ts';
import { exactRules } from './generated-values.ts';
import { withLearnedValues } from './learning.ts';
import { placesOf } from './outcome.ts';

const nowMs = Date.UTC(2026, 0, 1, 0, 10, 7);
const shiftMs = 197_300;
const hourMs = 3_600_000;
const uuid = (number) => `${String(number).padStart(8, '0')}-0000-4000-8000-000000000000`;

const runOf = (changes, startMs = nowMs, durationMs = 3000) => ({
  changes,
  context: { startMs, endMs: startMs + durationMs, delayMs: 100, issued: [[730_010_000, 730_010_100]] },
});
const rowsOf = (...values) => values.map((value) => ({ table: 't', after: { value } }));
const learnedFrom = (some, others) =>
  withLearnedValues(exactRules, [[runOf(some), runOf(others, nowMs + shiftMs)]], true);
const differ = (actual, serial, rules) => differencesOf(runOf(actual), runOf(serial), rules).length > 0;

describe('a value that is the same in serial runs is compared exactly', () => {
  test.each([
    ['2026-03-02T09:30:00Z', '2026-03-02T09:30:01Z'],
    [1_767_226_207, 1_767_226_208],
    [735_000_010, 735_000_020],
    [uuid(1), uuid(2)],
    ['eyJhbGc.eyJhIjoxfQ.c2ln', 'eyJhbGc.eyJhIjoyfQ.c2ln'],
    [
      [1, 0, 0],
      [0, 1, 0],
    ],
    ['{"n":0.100000000000000001}', '{"n":0.100000000000000002}'],
  ])('%j and %j', (serial, actual) => {
    expect(differ(rowsOf(actual), rowsOf(serial), learnedFrom(rowsOf(serial), rowsOf(serial)))).toBe(true);
  });

  test('even if neither value appeared in those runs', () => {
    expect(differ(rowsOf(uuid(2)), rowsOf(uuid(3)), learnedFrom(rowsOf(uuid(1)), rowsOf(uuid(1))))).toBe(true);
  });

  test('even beside generated values in its column', () => {
    const rules = learnedFrom(rowsOf(uuid(1), uuid(7), 'k3J9xQ2mZp'), rowsOf(uuid(1), uuid(8), 'b7Tq0LmW4x'));
    expect(differ(rowsOf(uuid(9), 'Zz81hHq2Lk'), rowsOf(uuid(7), 'k3J9xQ2mZp'), rules)).toBe(false);
    for (const [actual, serial] of [
      [uuid(9), uuid(1)],
      [3, 4],
      ['open', 'paid'],
    ])
      expect(differ(rowsOf(actual), rowsOf(serial), rules)).toBe(true);
  });
});

describe('a time that follows the clock', () => {
  const iso = (ms) => new Date(ms).toISOString();
  const spellings = {
    iso,
    zoned: (ms) => iso(ms - 5.5 * hourMs).replace('Z', '-05:30'),
    sql: (ms) => iso(ms).slice(0, 19).replace('T', ' '),
    minutes: (ms) => iso(ms).slice(0, 16),
    compact: (ms) => Number(iso(ms).replace(/\D/g, '').slice(0, 14)),
    basic: (ms) => iso(ms).replace(/[-:]|\.\d+/g, ''),
    file: (ms) => `export_${iso(ms).slice(0, 19).replaceAll(':', '-')}.csv`,
    seconds: (ms) => Math.floor(ms / 1000),
    fraction: (ms) => ms / 1000,
    milliseconds: (ms) => ms,
    nanoseconds: (ms) => `${ms}000000`,
    http: (ms) => new Date(ms).toUTCString(),
    american: (ms) => new Date(ms).toLocaleString('en-US', { timeZone: 'UTC' }),
    german: (ms) => new Date(ms).toLocaleString('de-DE', { timeZone: 'UTC' }),
    field: (ms) => ({ [iso(ms)]: true }),
  };

  test.each(Object.entries(spellings))('is equal exactly if its offset is: %s', (_, spell) => {
    const offset = fc.constantFrom(0, hourMs / 4, 2 * hourMs, 4 * hourMs, 14 * hourMs);
    fc.assert(
      fc.property(offset, offset, fc.nat(3000), fc.nat(90_000), (serialMs, actualMs, delayMs, lateMs) => {
        const serial = rowsOf(spell(nowMs + serialMs + delayMs));
        const rules = learnedFrom(serial, rowsOf(spell(nowMs + shiftMs + serialMs)));
        const actual = runOf(rowsOf(spell(nowMs + actualMs + lateMs)), nowMs, lateMs);
        expect(differencesOf(actual, runOf(serial), rules).length === 0).toBe(serialMs === actualMs);
      }),
    );
  });

  test('has only the tolerance of its run', () => {
    const at = (ms) => rowsOf(iso(nowMs + ms));
    expect(differ(at(15_000), at(30_000), learnedFrom(at(30_000), at(shiftMs + 30_000)))).toBe(true);
  });

  test('gets no more tolerance from a long test', () => {
    const at = (ms) => rowsOf(iso(nowMs + ms));
    const late = (ms) => ({
      changes: at(ms),
      context: { ...runOf([]).context, startMs: nowMs - hourMs, sentMs: nowMs },
    });
    expect(differencesOf(late(60_000), late(120_000), learnedFrom(at(0), at(shiftMs)))).toHaveLength(1);
  });

  test('in an unknown spelling may be equal to another or not', () => {
    const at = (...delays) => rowsOf(...delays.map((ms) => `t${(nowMs + ms).toString(36)}`));
    expect(differ(at(5, 5), at(0, 40), learnedFrom(at(0, 40), at(shiftMs, shiftMs + 90)))).toBe(false);
  });

  test('may stay as in the seed data, even with fewer digits', () => {
    const update = (value) => [{ table: 't', before: { value: '2025-12-31T23:00:05.328417' }, after: { value } }];
    const rules = {
      ...learnedFrom(update(iso(nowMs)), update(iso(nowMs + shiftMs))),
      recentMs: [nowMs - 2 * hourMs, nowMs],
    };
    expect(differ(update('2025-12-31T23:00:05.328'), update(iso(nowMs)), rules)).toBe(false);
  });

  test('is generated if its offset is random', () => {
    const at = (hours) => rowsOf(iso(nowMs + hours * hourMs));
    expect(differ(at(3), at(1), learnedFrom(at(1), at(2)))).toBe(false);
  });
});

describe('other values that vary', () => {
  test.each([
    ['JSON', (token, count) => ({ token, count })],
    ['text', (token, count) => `token|s:10:"${token}";count|i:${count};`],
    ['Base64', (token, count) => btoa(JSON.stringify({ token, count }))],
    ['field', (token, count) => ({ [token]: { count } })],
  ])('do not hide the rest of their %s', (_, session) => {
    const serial = rowsOf(session('k3J9xQ2mZp', 2));
    const rules = learnedFrom(serial, rowsOf(session('b7Tq0LmW4x', 2)));
    expect([2, 1].map((count) => differ(rowsOf(session('Zz81hHq2Lk', count)), serial, rules))).toEqual([false, true]);
  });

  test.each([
    ['Authorized', 'PaymentSettled'],
    ['open', 'paid'],
    [true, false],
    [null, 'k3J9xQ2mZp'],
  ])('%s and %s are not generated', (a, b) => {
    const rules = learnedFrom(rowsOf(a), rowsOf(b));
    expect([rules.generated.size, differ(rowsOf(a), rowsOf(b), rules)]).toEqual([0, true]);
  });

  test('only the array whose order varies loses it', () => {
    const rows = (tags, cards) => rowsOf({ tags: [...tags], cards: [...cards] });
    const rules = learnedFrom(rows('abc', 'xy'), rows('cab', 'xy'));
    expect([rows('bac', 'xy'), rows('abc', 'yx')].map((each) => differ(each, rows('abc', 'xy'), rules))).toEqual([
      false,
      true,
    ]);
  });

  test('an array keeps its order if only another column of its row varies', () => {
    const move = (weight) =>
      runOf([{ table: 't', before: { cards: [1, 2], weight }, after: { cards: [2, 1], weight: weight / 2 } }]);
    expect(withLearnedValues(exactRules, [[move(0.25), move(0.75)]], false).unordered.size).toBe(0);
  });

  test('a total of random amounts must equal their sum', () => {
    const spins = (coins, ...prizes) => [
      { table: 'players', before: { coins: 100 }, after: { coins } },
      ...rowsOf(...prizes),
    ];
    const serial = [spins(112, 5, 7), spins(170, 30, 40)];
    const learned = learnedFrom(...serial);
    const rules = {
      ...learned,
      balances: balancesOf(
        serial.map((each) => runOf(each)),
        learned,
      ),
    };
    expect(imbalancesOf(runOf(spins(103, 1, 2)), rules)).toEqual([]);
    expect(imbalancesOf(runOf(spins(102, 1, 2)), rules)).toMatchObject([{ rows: [{ serial: { coins: 103 } }] }]);
  });
});

describe('background work', () => {
  const update = (id, balance, plan = 'free') => ({
    table: 'a',
    key: `${id}`,
    before: { id, balance: 0, plan },
    after: { id, balance, plan },
  });
  const event = (kind) => ({ table: 'events', after: { kind } });
  const placesWith = (idle, ofRequests, actual) =>
    placesOf(
      differencesOf(runOf(actual), runOf([]), { ...exactRules, background: backgroundRowsOf(idle, ofRequests) }),
    );

  test.each([
    ['by its key', [update(2, 1), update(2, 1), update(2, 5)], update(1, 5), 'a.balance'],
    [
      'by its content if its key is random',
      [7, 8, 9].map((n) => update(uuid(n), 1, 'metered')),
      update(uuid(1), 5),
      'a.balance',
    ],
    ['that it inserts', [1, 2, 3].map(() => event('tick')), event('order'), 'events'],
  ])('claims only a row %s', (_, [one, other, later], ofRequest, place) => {
    expect(placesWith([[one], [other]], [ofRequest], [later])).toEqual([]);
    expect(placesWith([[one], [other]], [ofRequest], [later, ofRequest])).toEqual([place]);
  });

  test('claims only the columns that it updates', () => {
    const upgrade = { ...update(2, 5), after: { id: 2, balance: 5, plan: 'paid' } };
    expect(placesWith([[update(2, 1)], [update(2, 1)]], [], [upgrade])).toEqual(['a.plan']);
  });
});

test("compares the content of Django's sessions, but not the second in which they were signed", () => {
  const signed = (content, second) => `.eJxVjDs${content}:1vXyz${second}:${`Qk${second}-`.repeat(11).slice(1)}`;
  const serial = rowsOf(signed('A', 1), signed('A', 1));
  const rules = learnedFrom(serial, rowsOf(signed('A', 2), signed('A', 3)));
  expect(differ(rowsOf(signed('A', 4), signed('A', 5)), serial, rules)).toBe(false);
  expect(differ(rowsOf(signed('A', 4), signed('B', 5)), serial, rules)).toBe(true);
});
