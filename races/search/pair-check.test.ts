import { describe, expect, test } from 'vitest';
import { expectGap, expectNoGap } from '../model/testing/expect-gap.ts';
import { Findings } from './findings.ts';
import { PairCheck } from './pair-check.ts';
import { post, racyDeposit, reply, safeDeposit, staleReply } from './testing/scripted-application.ts';
import { firstPairOf, outcomeOf, search } from './testing/scripted-search.ts';
import { add, count, insert, read, statement, write } from './testing/scripted-statements.ts';

const twice = 'POST /deposits twice';
const lostUpdate = 'state in accounts.value';
const safe = { requests: [safeDeposit] };
const racy = { requests: [racyDeposit] };

/** Has its race only in the main boot. */
const flakyDeposit = post('/deposits', (context) =>
  (context.boot === 'main' ? racyDeposit : safeDeposit).handle(context),
);

const racesOf = ({ trials }) => trials.filter(({ script }) => script === 'race').map(({ experiment }) => experiment);

describe('limits', () => {
  test('a pair passes with all its orders, which a second copy doubles', async () => {
    const label = {
      requests: ['POST /deposits', 'POST /deposits'],
      form: 'twice',
      scenario: 'shop',
      requestNumbers: [1, 1],
    };
    const passed = { ...label, status: 'passed', ordersLeftOut: 0 };
    expect((await search(safe)).pairs).toStrictEqual([{ ...passed, orders: 2 }]);
    expect((await search({ ...safe, allowsTwoCopies: true })).pairs).toStrictEqual([{ ...passed, orders: 4 }]);
  });

  test.for([
    [0, { status: 'left-out', orders: 0, ordersLeftOut: 0 }],
    [1, { status: 'passed', orders: 1, ordersLeftOut: 1 }],
  ])('time for %i of two orders is a gap', async ([forMs, pair]) => {
    const results = await search(safe, { forMs });
    expectGap('time-limit', results, twice);
    expectNoGap('stage-limit', results);
    expect(results.pairs).toMatchObject([pair]);
    expect(results.counts).toMatchObject({ pairsTested: forMs, pairsLeftOut: 1 - forMs, requestsRaced: forMs });
  });

  test('limits that leave out no order are not gaps', async () => {
    expect((await search(safe, { forMs: 2, stagesMax: 4 })).gaps).toEqual([]);
  });

  test('the orders of a later stage are not blamed on the time', async () => {
    const results = await search(safe, { forMs: 1, stagesMax: 3 });
    expectGap('stage-limit', results, twice);
    expectNoGap('time-limit', results);
  });

  test('both limits may leave out orders of one pair', async () => {
    const { gaps } = await search({ ...safe, allowsTwoCopies: true }, { forMs: 1, stagesMax: 2 });
    expect(gaps.map(({ code }) => code)).toEqual(['time-limit', 'stage-limit']);
  });

  test('a stage is done only once all its orders have run', async () => {
    const transfer = post('/transfers', function* () {
      for (const table of ['savings', 'fees', 'accounts']) yield* add(table);
    });
    const check = new PairCheck(...(await firstPairOf({ requests: [transfer] })), new Findings({}));
    await check.runStage('first-writes', () => true);
    expect(check.isPlanned).toBe(false);
    await check.runStage('first-writes', () => check.ordersDone === 1);
    expect(check).toMatchObject({ isPlanned: true, stagesDone: 0, ordersDone: 1 });
    await check.runStage('first-writes', () => false);
    expect(check).toMatchObject({ stagesDone: 1, ordersDone: 2 });
  });

  test('a difference in the data is confirmed even if the time is over', async () => {
    expect(outcomeOf(await search(racy, { forMs: 1 }))).toBe(lostUpdate);
  });

  const staleReplies = { requests: ['apples', 'pears', 'plums', 'figs'].map(staleReply) };

  test('the replies of only three pairs are confirmed after the time limit', async () => {
    const results = await search(staleReplies, { forMs: 4 });
    expectGap('replies-unconfirmed', results, 'POST /figs twice');
    expect(results.findings).toHaveLength(3);
    expect(results.pairs[3]).toMatchObject({ status: 'passed', orders: 1, ordersLeftOut: 2 });
  });

  test.for([{ isStrict: true }, { isAccepting: true }, { forMs: 5 }])('all are confirmed with %j', async (options) => {
    const results = await search(staleReplies, { forMs: 4, ...options });
    expectNoGap('replies-unconfirmed', results);
    expect(results.findings).toHaveLength(4);
  });

  test('a pair has not passed while a minor difference in its data is unconfirmed', async () => {
    const logged = post('/visits', function* () {
      if ((yield* count('audit_log')) === 0) yield* insert('audit_log');
    });
    const check = new PairCheck(...(await firstPairOf({ requests: [logged] })), new Findings({}));
    await check.runStage('two-holds', () => false);
    expect(check.result).toMatchObject({ status: 'left-out', orders: 2, ordersLeftOut: 2 });
    expect(check.limitsWithin(4)).toEqual(['time-limit']);
    expect(outcomeOf(await search({ requests: [logged] }, { forMs: 1 }))).toBe('state in audit_log');
  });
});

describe('a pair is not tested', () => {
  const notTested = (code, fields = {}) => [{ status: 'not-tested', code, orders: 0, ordersLeftOut: 0, ...fields }];

  test.for(['serial', 'race'])('if the test fails in a %s run', async (failing) => {
    const results = await search({
      ...safe,
      report: ({ script }) => script === failing && { failure: 'it ended\nearly' },
    });
    expectGap('test-varies', results, twice);
    expect(results.pairs).toMatchObject(notTested('test-varies', { reason: 'it ended' }));
    expect(results.counts).toMatchObject({ pairsTested: 0, pairsNotTested: 1, requestsRaced: 0 });
    expect(results.trials.filter(({ script }) => script === failing)).toHaveLength(1);
  });

  test.for([
    ['got 409 instead of 200', 409],
    ['no longer wrote', 200],
  ])('if the repeated request %s', async ([deviation, status]) => {
    const deposit = post('/deposits', function* ({ script }) {
      return script === 'recording' ? yield* add('accounts') : reply(status);
    });
    const results = await search({ requests: [deposit] });
    expectGap('behaves-differently', results, twice);
    expect(results.pairs).toMatchObject(
      notTested('behaves-differently', { reason: expect.stringContaining(deviation) }),
    );
  });

  test('if its requests never overlap', async () => {
    const results = await search({ ...safe, observation: () => ({ hasOverlapped: false }) });
    expectGap('no-overlap', results, twice);
    expect(results.pairs).toMatchObject(notTested('no-overlap'));
  });

  test('if it reaches none of its holds', async () => {
    const deposit = post('/deposits', ({ script }) => add('accounts', 1, { site: `UPDATE ${script}` }));
    const results = await search({ requests: [deposit] });
    expectGap('hold-missed', results, twice);
    expect(results.pairs).toMatchObject(notTested('hold-missed', { ordersMissed: 1 }));
  });

  test('if it cannot be held inside its only statement', async () => {
    const interior = { isCompound: true, canWait: true, tables: ['accounts'] };
    const requests = [post('/deposits', () => add('accounts', 1, { interior }))];
    const results = await search({ requests, observation: () => ({ holdsReached: 0 }) });
    expectGap('inside-statement', results, twice);
    expectNoGap('hold-missed', results);
    expect(results.pairs).toMatchObject(notTested('inside-statement'));
    expectNoGap('inside-statement', await search({ requests }));
  });
});

describe('orders', () => {
  const inLastOrder =
    (fields) =>
    ({ experiment }) =>
      experiment.script.holds?.length === 2 && fields;

  test('a missed hold is a gap even if another order has passed', async () => {
    const results = await search({ ...safe, observation: inLastOrder({ holdsReached: 0 }) });
    expectGap('hold-missed', results, twice);
    expect(results.pairs).toMatchObject([{ status: 'passed', orders: 1, ordersMissed: 1 }]);
  });

  test('one order that overlaps is enough', async () => {
    const results = await search({ ...safe, observation: inLastOrder({ hasOverlapped: false }) });
    expect(results).toMatchObject({ gaps: [], pairs: [{ status: 'passed', orders: 1 }] });
  });

  test.for([
    [{ allowsTwoCopies: true, observation: () => ({ wasQueued: true }) }, [1, 2, 2], [1, 2, 2, 1, 1]],
    [{ allowsTwoCopies: true }, [1, 1], [1, 1, 2, 2, 1]],
    [{ observation: () => ({ wasQueued: true }) }, [1, 1], [1, 1, 1]],
  ])('two copies come first only if one serves a request at a time: %#', async ([fields, firstStage, all]) => {
    const transfer = post('/transfers', function* () {
      yield* read('accounts');
      yield* add('accounts', 1);
      yield* add('fees', 1);
    });
    const copiesOf = async (options) =>
      racesOf(await search({ requests: [transfer], ...fields }, options)).map(({ copies }) => copies);
    expect(await copiesOf({ stagesMax: 1 })).toEqual(firstStage);
    expect((await copiesOf()).slice(0, all.length)).toEqual(all);
  });

  test('requests take turns only if they may share a connection', async () => {
    const locksteps = (results) => racesOf(results).map(({ script }) => script.holds[0].startsLockstep === true);
    expect(locksteps(await search(safe))).toEqual([false, false]);
    expect(locksteps(await search({ ...safe, observation: () => ({ wasShutOut: true }) }))).toEqual([
      false,
      true,
      false,
    ]);
  });

  test.for([
    [false, 2],
    [true, 1],
  ])('if waiting for a lock is %s, a transaction has %i holds in the first stage', async ([wasLockedOut, orders]) => {
    const deposit = post('/deposits', function* () {
      yield* read('accounts');
      yield* add('accounts', 1, { transaction: 1, commits: false });
      yield statement('commit', 'accounts', { transaction: 1 });
    });
    const { pairs } = await search({ requests: [deposit], observation: () => ({ wasLockedOut }) }, { stagesMax: 1 });
    expect(pairs).toMatchObject([{ orders }]);
  });

  test('a strong finding ends the first stage of its pair, unless it is accepted', async () => {
    const signUp = post('/users', function* () {
      if ((yield* count('users')) === 0) yield* insert('users');
      yield* write('flags', 1);
    });
    const firstStage = (options) => search({ requests: [signUp] }, { stagesMax: 1, ...options });
    const results = await firstStage({});
    expect(results.pairs[0]).toMatchObject({ status: 'finding', orders: 1 });
    expectNoGap('time-limit', results);
    expect((await firstStage({ isAccepting: true })).pairs[0].orders).toBe(2);
    expect((await firstStage({ stagesMax: 4 })).pairs[0].ordersLeftOut).toBe(0);
  });

  test('an unexpected error ends the search instead of becoming a gap', async () => {
    const observation = () => {
      throw new RangeError('a bug');
    };
    await expect(search({ ...safe, observation })).rejects.toThrow(RangeError);
  });
});

describe('differences that are not findings', () => {
  test('one that another boot does not show is a gap', async () => {
    const results = await search({ requests: [flakyDeposit] });
    expectGap('not-confirmed', results, twice);
    expect(outcomeOf(results)).toBe('passed');
    expectNoGap('not-confirmed', await search(racy));
  });

  test('one in data that also changes by itself keeps the pair from passing', async () => {
    const onIdle = () => add('accounts');
    const results = await search({ ...racy, onIdle });
    expectGap('hidden-difference', results, twice);
    expect(results.pairs).toMatchObject([{ status: 'not-tested', reason: expect.stringContaining('accounts.value') }]);
    expect(outcomeOf(await search({ ...safe, onIdle }))).toBe('passed');
  });

  test('a stale reply about such data is a finding, and not a hidden difference', async () => {
    const results = await search({ requests: [staleReply('accounts')], onIdle: () => add('accounts') });
    expectNoGap('hidden-difference', results);
    expect(outcomeOf(results)).toBe('reply in (reply).body');
  });

  const isAccepted = ({ kind }) => kind === 'state';
  const depositWith = (replyTo) =>
    post('/deposits', function* () {
      const balance = yield* read('accounts');
      yield* write('accounts', balance + 10);
      return replyTo(balance);
    });

  test('an accepted one covers the bodies that show its data', async () => {
    const results = await search({ requests: [depositWith((balance) => reply(200, { balance }))] }, { isAccepted });
    expect(outcomeOf(results)).toBe('accepted');
    expect(results.accepted).toMatchObject([{ kind: 'state', places: ['accounts.value'] }]);
  });

  test('an accepted one does not hide a wrong status', async () => {
    const requests = [depositWith((balance) => reply(balance === 0 ? 201 : 200))];
    const results = await search({ requests }, { isAccepted });
    expect(outcomeOf(results)).toBe('reply in (reply).status');
    expect(results.pairs).toMatchObject([{ status: 'finding' }]);
    expect(outcomeOf(await search({ requests }))).toBe(lostUpdate);
  });

  test.for([
    [202, lostUpdate],
    [500, `${lostUpdate}; error`],
  ])('beside a finding in the data, a status of %i in another order gives: %s', async ([status, outcome]) => {
    const deposit = post('/deposits', function* ({ experiment }) {
      if (experiment?.script.holds?.length !== 2) return yield* racyDeposit.handle();
      yield* safeDeposit.handle();
      return reply(status);
    });
    expect(outcomeOf(await search({ requests: [deposit] }))).toBe(outcome);
  });
});

describe('an earlier finding', () => {
  function recheck(application, fields = {}) {
    const order = { first: 0, copies: 1, holds: [{ site: 'UPDATE accounts', skip: 0 }], ...fields };
    return search(application, {
      only: [{ kind: 'state', form: 'twice', requests: ['POST /deposits', 'POST /deposits'], order }],
    });
  }

  test('ends its check if it recurs, and otherwise all orders follow its own', async () => {
    expect((await recheck(racy)).pairs).toMatchObject([{ status: 'finding', orders: 1, ordersLeftOut: 0 }]);
    expect((await recheck(safe)).pairs).toMatchObject([{ status: 'passed', orders: 3, hasStoredHold: true }]);
  });

  test('may have lost its statement through a fix', async () => {
    const results = await recheck(safe, { holds: [{ site: 'UPDATE wallets', skip: 0 }] });
    expect(results).toMatchObject({ gaps: [], pairs: [{ status: 'passed', orders: 2 }] });
    expect(results.pairs[0]).not.toHaveProperty('hasStoredHold');
  });

  test('that needs two copies cannot pass with one', async () => {
    const results = await recheck(safe, { copies: 2 });
    expectGap('one-copy', results, twice);
    expect(outcomeOf(results)).toBe('one-copy');
    expect(outcomeOf(await recheck({ ...safe, allowsTwoCopies: true }, { copies: 2 }))).toBe('passed');
  });

  test('cannot pass in real time if it has appeared once', async () => {
    const requests = [flakyDeposit];
    expect(outcomeOf(await recheck({ requests, runtime: 'process' }))).toBe('not-confirmed');
    expect(outcomeOf(await recheck({ ...safe, runtime: 'process' }))).toBe('passed');
    expect(outcomeOf(await recheck({ requests }))).toBe('passed');
    expect(outcomeOf(await search({ requests, runtime: 'process' }))).toBe('passed');
  });
});
