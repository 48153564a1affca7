import { describe, expect, test } from 'vitest';
import { confirmedConflict } from './conflict.ts';
import { causeOfConflict } from './conflict-cause.ts';
import { isWrite, Statements } from './statements.ts';
import { insert, readBalance, returning, setBalance, sql, stepsOf, unanswered } from './testing/built-steps.ts';

/** Explains the order of request 1's first statement and the writes of request 2. */
function causeOf({ failing, swapped, control = failing, places = [] }) {
  const runOf = (steps) => new Statements(stepsOf(steps));
  const experiment = { failing: runOf(failing), swapped: runOf(swapped), control: runOf(control), places };
  const { all } = experiment.failing;
  const early = all.find(({ request }) => request === 0);
  const writes = all.filter((step) => step.request === 1 && isWrite(step));
  const conflict = confirmedConflict(experiment, early, writes);
  return conflict && causeOfConflict(conflict);
}

/** In the swapped run, the first step follows the others. */
const causeOfOvertaking = (early, others, moved) =>
  causeOf({ failing: [early, ...others], swapped: [...others, moved] });

const refused = (kind) => ({ result: { error: { code: '23505', kind } } });
const [stale, write, fresh] = [readBalance(0, 0), setBalance(1, 1), readBalance(0, 1)];
const [begin, commit] = [sql(1, 'BEGIN'), sql(1, 'COMMIT')];

describe('a conflict', () => {
  test('is confirmed if a read returns something else after the write', () => {
    expect(causeOfOvertaking(stale, [write], fresh)).toMatchObject({
      isConfirmed: true,
      summary: 'Cause: request 1 reads accounts (a) before request 2 writes to it (b).',
      evidence: 'Confirmed: in a run with (a) after (b), it returns balance=1, and the failure disappears.',
      conflicts: [{ from: 0, to: 1 }],
    });
  });

  test.each([
    ['the swapped run lacks the read', { swapped: [write] }],
    ['the swapped run lacks the write', { swapped: [fresh] }],
    ['the swapped run has the original order', { swapped: [fresh, write] }],
    ['the read gets no response', { swapped: [write, unanswered(fresh)] }],
    ['the read returns the same', { swapped: [write, stale] }],
    ['the write is refused', { swapped: [setBalance(1, 1, refused('other')), fresh] }],
    ['the write is committed after the read', { swapped: [begin, write, fresh, commit] }],
    ['the write is rolled back', { swapped: [begin, write, sql(1, 'ROLLBACK'), fresh] }],
    ['the control run lacks the read', { control: [write] }],
    ['the control run has the new result too', { control: [fresh, write] }],
    ['the failing run already has the new order', { failing: [write, stale] }],
    ['both end at the same time in the failing run', { failing: [readBalance(0, 0, { respondedMs: 21 }), write] }],
  ])('is not confirmed if %s', (_, runs) => {
    expect(causeOf({ failing: [stale, write], swapped: [write, fresh], ...runs })).toBeUndefined();
  });

  test('is not confirmed if the write changes another row', () => {
    expect(causeOfOvertaking(stale, [sql(1, 'UPDATE accounts SET balance = 1 WHERE id = 2')], fresh)).toBeUndefined();
  });

  test('is confirmed by a later time only if the write sets that column', () => {
    const readAt = (second) => sql(0, 'SELECT * FROM accounts', returning({ seen: `2026-01-01 00:00:0${second}` }));
    expect(causeOfOvertaking(readAt(0), [write], readAt(1))).toBeUndefined();
    expect(causeOfOvertaking(readAt(0), [sql(1, 'UPDATE accounts SET seen = now()')], readAt(1)).isConfirmed).toBe(
      true,
    );
  });

  test('of two writes needs a response, but not another result', () => {
    const own = setBalance(0, 5);
    expect(causeOfOvertaking(own, [write], own)).toMatchObject({
      summary: 'Cause: request 1 writes to accounts (a) before request 2 writes to it (b).',
      evidence: 'Confirmed: in a run with (a) after (b), the failure disappears.',
    });
    expect(causeOfOvertaking(own, [write], unanswered(own))).toBeUndefined();
  });

  test('says that a write only reads the table of its subquery', () => {
    const own = sql(0, 'DELETE FROM carts WHERE id NOT IN (SELECT cart FROM items)');
    expect(causeOfOvertaking(own, [insert(1, 'items')], own).summary).toContain('request 1 reads items (a)');
  });

  test('names the commit if the write precedes the read', () => {
    expect(causeOf({ failing: [begin, write, stale, commit], swapped: [begin, write, commit, fresh] })).toMatchObject({
      summary: 'Cause: request 1 reads accounts (b) before request 2 commits its write to it (a, c).',
      evidence: 'Confirmed: in a run with (b) after (c), it returns balance=1, and the failure disappears.',
      conflicts: [{ from: 2, to: 3 }],
    });
  });

  test('names a call of another server only if it precedes a commit', () => {
    const enqueue = insert(1, 'jobs', { to: 'queue', connection: 7 });
    const summaryOf = (rest) =>
      causeOf({ failing: [enqueue, stale, ...rest], swapped: [enqueue, ...rest, fresh] }).summary;
    expect(summaryOf([begin, write, commit])).toContain('Request 2 sends (a) to queue before its commit.');
    expect(summaryOf([write])).not.toContain('commit');
  });

  test('prefers the write of the changed column, and then an insert', () => {
    const others = [sql(1, "UPDATE accounts SET name = 'a'"), insert(1, 'accounts')];
    expect(causeOfOvertaking(stale, [...others, write], fresh).conflicts).toEqual([{ from: 0, to: 3 }]);
    expect(causeOfOvertaking(stale, others, fresh).conflicts).toEqual([{ from: 0, to: 2 }]);
  });

  test('names the write of a joined table only if it has changed the result too', () => {
    const join = (balance, quota) => sql(0, 'SELECT * FROM accounts JOIN plans ON true', returning({ balance, quota }));
    const summaryOf = (moved) =>
      causeOfOvertaking(join(0, 0), [sql(1, 'UPDATE plans SET quota = 1'), write], moved).summary;
    expect(summaryOf(join(1, 1))).toContain('reads accounts and plans (a) before request 2 writes to them (b, c)');
    expect(summaryOf(join(1, 0))).toContain('reads accounts (a) before request 2 writes to it (b)');
  });

  test('says if the experiment has delayed further statements', () => {
    const delayed = [0, 2].map((request) => readBalance(request, 1, { isDelayed: true }));
    const { evidence } = causeOf({ failing: [stale, write], swapped: [write, ...delayed] });
    expect(evidence).toMatch(/disappears\. The experiment delayed 1 more such statement too\.$/);
  });
});

function expectNoPattern(cause) {
  expect(cause.isConfirmed).toBe(true);
  expect(cause.pattern).toBeUndefined();
}

describe('a lost update', () => {
  const other = [readBalance(1, 0), write];
  const causeWith = (own, moved, places) =>
    causeOf({ failing: [stale, ...other, own], swapped: [...other, fresh, moved], places });

  test('is named if the written value depends on the read', () => {
    expect(causeWith(setBalance(0, 1), setBalance(0, 2))).toMatchObject({
      pattern: 'lost-update',
      summary:
        'Lost update: request 1 and request 2 both read accounts (a, b) before either commits its write. Then (d) overwrites the balance that (c) has set.',
      fixes: 'docs/guides/fixes.md#lost-update',
    });
  });

  test('is named for a constant only if the failed check is about its column', () => {
    expectNoPattern(causeWith(setBalance(0, 7), setBalance(0, 7)));
    expect(causeWith(setBalance(0, 7), setBalance(0, 7), ['accounts.balance']).pattern).toBe('lost-update');
  });

  test.each([
    ['is atomic', setBalance(0, 'balance + 1')],
    ['is refused', setBalance(0, 1, refused('conflict'))],
    ['changes several rows', setBalance(0, 1, { result: { affectedRows: 2 } })],
    ['changes another row', sql(0, 'UPDATE accounts SET balance = 1 WHERE id = 2')],
    ['belongs to a third request', setBalance(2, 1)],
  ])('is not named if the last write %s', (_, own) => {
    expectNoPattern(causeWith(own, setBalance(0, 2), ['accounts.balance']));
  });

  test('is not named if the last writer has not read the row', () => {
    expectNoPattern(causeOf({ failing: [stale, setBalance(0, 1), write], swapped: [write, fresh, setBalance(0, 2)] }));
  });
});

describe('a check before an insert', () => {
  const check = (request, ...rows) => sql(request, 'SELECT id FROM users', returning(...rows));
  const other = [check(1), insert(1, 'users')];
  const causeWith = (fields, ...rest) =>
    causeOf({
      failing: [check(0), ...other, insert(0, 'users', fields)],
      swapped: [...other, check(0, { id: 1 }), ...rest],
    });

  test.each([{}, refused('duplicate')])('is named if the second insert is a duplicate: %j', (fields) => {
    expect(causeWith(fields)).toMatchObject({
      pattern: 'check-before-insert',
      summary: expect.stringContaining('Both send an insert (c, d).'),
      evidence: 'Confirmed: in a run with (a) after (c), it returns 1 row, and the failure disappears.',
    });
  });

  test('is not named if the insert fails for another reason', () => expectNoPattern(causeWith(refused('other'))));
  test('is not named if the request inserts in any case', () => expectNoPattern(causeWith({}, insert(0, 'users'))));
});

describe('write skew', () => {
  const count = (request, count) => sql(request, 'SELECT count(*) FROM doctors', returning({ count }));
  const leave = (request, id) => sql(request, `UPDATE doctors SET on_call = false WHERE id = ${id}`);
  const causeWith = ({ other = [count(1, 2), leave(1, 2)], rest = [] }) =>
    causeOf({ failing: [count(0, 2), ...other, leave(0, 1)], swapped: [...other, count(0, 1), ...rest] });

  test('is named if each request misses the write of the other', () => {
    expect(causeWith({})).toMatchObject({
      pattern: 'write-skew',
      summary: expect.stringContaining('They then change different rows (c, d).'),
    });
  });

  test.each([
    ['only one request reads', { other: [leave(1, 2)] }],
    ['both change the same row', { other: [count(1, 2), leave(1, 1)] }],
    ['the request writes in any case', { rest: [leave(0, 1)] }],
  ])('is not named if %s', (_, change) => expectNoPattern(causeWith(change)));
});
