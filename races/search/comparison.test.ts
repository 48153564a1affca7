import { describe, expect, test } from 'vitest';
import { expectGap, expectNoGap } from '../model/testing/expect-gap.ts';
import { Comparison } from './comparison.ts';
import { post, racyDeposit, reply, safeDeposit, staleReply } from './testing/scripted-application.ts';
import { runContext } from './testing/scripted-cluster.ts';
import { firstPairOf, outcomeOf, search } from './testing/scripted-search.ts';
import { add, claim, count, insert, read, statement, write } from './testing/scripted-statements.ts';

const lostUpdate = 'state in accounts.value';

/** Has two writes, and is safe to retry. */
const setUp = post('/setup', function* () {
  yield* write('users', 1);
  yield* write('teams', 1);
});

/** Debits twice if it is retried after a crash. */
const transfer = post('/transfers', function* () {
  yield* add('savings', -10);
  yield* add('accounts', 10);
});

/** Returns a racy deposit that has another handler in some trials. */
const depositExcept = (isException, handle) =>
  post('/deposits', (context) => (isException(context) ? handle : racyDeposit.handle)(context));

describe('data that is not compared', () => {
  test('an ignored place hides only its own differences', async () => {
    const results = await search({ requests: [racyDeposit] }, { ignore: ['accounts.value'] });
    expectGap('ignored', results, 'accounts.value');
    expect(results.findings).toEqual([]);
    expect(outcomeOf(await search({ requests: [racyDeposit] }, { ignore: ['accounts.name'] }))).toBe(lostUpdate);
  });

  test('data that changes in the idle application is named', async () => {
    const results = await search({ requests: [racyDeposit], onIdle: () => add('ticks') });
    expectGap('background-data', results, 'ticks.value');
    expect(results.backgroundPlaces).toEqual(['ticks.value']);
    expect(outcomeOf(results)).toBe(lostUpdate);

    const shared = await search({ requests: [safeDeposit], onIdle: () => add('accounts') });
    expectGap('background-data', shared, 'accounts.value (some rows)');
    expect(shared.backgroundPlaces).toEqual([]);
  });

  test('a table that only one of two serial runs changes is background data', async () => {
    const deposit = post('/deposits', function* ({ boot, script }) {
      yield* racyDeposit.handle();
      if (boot === 'other' && script === 'serial') yield* insert('snapshots');
    });
    const results = await search({ requests: [deposit] });
    expectGap('background-data', results, 'snapshots');
    expect(outcomeOf(results)).toBe(lostUpdate);
  });

  test('a value may differ in a race only if it also varies with the seed', async () => {
    const searchWith = (codeOf) =>
      search({ requests: [post('/coupons', (context) => insert('coupons', { code: codeOf(context) }))] });
    const random = await searchWith(({ token, script }) => (script === 'race' ? token.toUpperCase() : token));
    expectGap('generated-values', random, 'coupons.code');
    expect(outcomeOf(random)).toBe('passed');

    const fixed = await searchWith(({ script }) => (script === 'race' ? 'x71k' : 'q93z'));
    expectNoGap('generated-values', fixed);
    expect(outcomeOf(fixed)).toBe('state in coupons.code');
  });

  function searchWithTagsReversedIn(reversingBoot) {
    const handle = ({ boot, script }) =>
      write('tags', script === 'race' || boot === reversingBoot ? ['red', 'blue'] : ['blue', 'red']);
    return search({ requests: [post('/tags', handle)] });
  }

  test.for(['other', 'extra 0', 'extra 7'])('an array may have any order if the boot "%s" changes it', async (boot) => {
    const results = await searchWithTagsReversedIn(boot);
    expectGap('array-order', results, 'tags.value');
    expect(outcomeOf(results)).toBe('passed');
  });

  test('an order that eight further seeds do not change is compared', async () => {
    const results = await searchWithTagsReversedIn('extra 8');
    expectNoGap('array-order', results);
    expect(outcomeOf(results)).toBe('state in tags.value');
  });

  test('a body is compared unless it varies between serial runs', async () => {
    const varying = post('/likes', function* ({ boot }) {
      const { body } = yield* staleReply('likes').handle();
      return reply(200, { ...body, isCached: boot === 'other' });
    });
    const results = await search({ requests: [varying] });
    expectGap('varying-replies', results, 'POST /likes');
    expect(outcomeOf(results)).toBe('passed');

    const steady = await search({ requests: [staleReply('likes')] });
    expectNoGap('varying-replies', steady);
    expect(outcomeOf(steady)).toBe('reply in (reply).body');
  });

  test.for([
    ['twice', 'accounts', 1000, racyDeposit, lostUpdate],
    ['crash', 'savings', 65_000, transfer, 'crash in savings.value'],
  ])('%s: %s is compared only if it lasts for more than %i ms', async ([form, key, lifetimeMs, request, finding]) => {
    const brief = await search({ requests: [request], lifetimesMs: { [key]: lifetimeMs } });
    expectGap('short-lived-keys', brief, key);
    expect(outcomeOf(brief, form)).toBe('passed');

    const lasting = await search({ requests: [request], lifetimesMs: { [key]: lifetimeMs + 1 } });
    expectNoGap('short-lived-keys', lasting);
    expect(outcomeOf(lasting, form)).toBe(finding);
  });

  test('a missing key that expires late is lost, unless a request refills it', async () => {
    const searchWith = (readsFirst) => {
      function* handle({ script }) {
        if (readsFirst) yield* count('drafts');
        yield* add('accounts');
        const { database } = yield statement('insert', 'drafts');
        if (script !== 'race') database.insert('drafts', { value: 'text' });
      }
      return search({ requests: [post('/drafts', handle)], lifetimesMs: { drafts: 86_400_000 } });
    };
    const kept = await searchWith(false);
    expectNoGap('missing-keys', kept);
    expect(outcomeOf(kept)).toBe('state in drafts');

    const cached = await searchWith(true);
    expectGap('missing-keys', cached, 'drafts');
    expect(outcomeOf(cached)).toBe('passed');
  });

  test('a refusal that only a race gives is a finding, unless it asks for a retry', async () => {
    const searchWith = (status) => {
      function* handle() {
        if ((yield* read('members')) === 0 && !(yield* claim('members'))) return reply(status);
        yield* insert('visits');
      }
      return search({ requests: [post('/visits', handle)] });
    };
    const refused = await searchWith(422);
    expectNoGap('retry-requested', refused);
    expect(outcomeOf(refused)).toBe('reply');

    const retried = await searchWith(409);
    expectGap('retry-requested', retried, 'POST /visits (409)');
    expect(outcomeOf(retried)).toBe('passed');
  });

  test('a run with two copies is compared with serial runs that have two', async () => {
    const requests = [
      post('/visits', function* ({ copy }) {
        yield* count('visits');
        yield* insert('visits', { copy });
      }),
    ];
    expect(await search({ requests, allowsTwoCopies: true })).toMatchObject({
      gaps: [],
      pairs: [{ status: 'passed', orders: 4 }],
    });
  });

  test('the jobs of two requests may both run after the second', async () => {
    function* handle() {
      yield* insert('totals', { orders: yield* count('orders') });
    }
    const results = await search({ requests: [post('/orders', () => insert('orders'), { job: { handle } })] });
    expect(outcomeOf(results)).toBe('passed');
  });
});

describe('confirmations', () => {
  const isConfirming = ({ boot }) => boot === 'confirming';
  const isOtherSerial = ({ boot, script }) => boot === 'other' && script === 'serial';
  const safeWithStatus = (status) =>
    function* () {
      yield* safeDeposit.handle();
      return reply(status);
    };

  test('only a difference needs other boots: one repeats the serial run, and one the race', async () => {
    const otherBootsOf = ({ trials }) => trials.filter(({ boot, experiment }) => experiment && boot !== 'main');
    expect(otherBootsOf(await search({ requests: [safeDeposit] }))).toEqual([]);
    expect(otherBootsOf(await search({ requests: [racyDeposit] }))).toMatchObject([
      { boot: 'other', script: 'serial' },
      { boot: 'confirming', script: 'race', experiment: { isPatient: true, isTraced: true } },
    ]);
  });

  test.for([
    ['the serial runs differ in their data', isOtherSerial, () => write('accounts', true), 'accounts.value'],
    ['the serial runs differ in their replies', isOtherSerial, safeWithStatus(409), 'replies'],
    ['the confirmation misses the hold', isConfirming, () => add('wallets'), 'other statements'],
    ['the confirmation has another difference', isConfirming, () => write('accounts', 7), 'accounts.value'],
  ])('there is no finding if %s', async ([, isException, handle, reason]) => {
    const results = await search({ requests: [depositExcept(isException, handle)] });
    expectGap('runs-differ', results, 'POST /deposits twice');
    expect(results).toMatchObject({
      findings: [],
      pairs: [{ status: 'not-tested', reason: expect.stringContaining(reason) }],
    });
  });

  test('a wrong reply does not confirm wrong data', async () => {
    const results = await search({ requests: [depositExcept(isConfirming, safeWithStatus(500))] });
    expectGap('not-confirmed', results, 'POST /deposits twice');
  });

  test('wrong data does not confirm a wrong reply', async () => {
    const deposit = depositExcept(({ boot, script }) => boot === 'main' && script === 'race', safeWithStatus(500));
    expect(outcomeOf(await search({ requests: [deposit] }))).toBe('runs-differ');
  });

  test('late work may remove a difference, and is compared with serial runs that wait for it', async () => {
    const searchWith = (lateWork) => search({ requests: [racyDeposit], lateWork });
    expectGap('not-confirmed', await searchWith(() => write('accounts', 99)), 'POST /deposits twice');
    expect(outcomeOf(await searchWith(() => insert('reports')))).toBe(lostUpdate);
  });

  test.for([
    [20, 'passed'],
    [0, lostUpdate],
  ])(
    'late work with a random row, which raises the balance to at least %i, gives: %s',
    async ([balanceMin, outcome]) => {
      function* lateWork({ token }) {
        yield* write('accounts', Math.max(balanceMin, yield* read('accounts')));
        yield* insert('reports', { token });
      }
      expect(outcomeOf(await search({ requests: [racyDeposit], lateWork }))).toBe(outcome);
    },
  );

  test('a request whose deadline the shifted clocks would pass is still raced', async () => {
    function* expire() {
      yield* read('offers');
      return reply(410);
    }
    const deposit = depositExcept(({ clockShiftMs }) => clockShiftMs > 120_000, expire);
    expect(outcomeOf(await search({ requests: [deposit] }))).toBe(lostUpdate);
  });

  test.for([
    [401, lostUpdate],
    [409, 'passed'],
  ])('if shifted clocks cause a %i, the outcome is: %s', async ([status, outcome]) => {
    function* refuse() {
      yield* read('keys');
      return reply(status);
    }
    const deposit = depositExcept((context) => isConfirming(context) && context.clockShiftMs > 0, refuse);
    const observation = ({ script }) => script === 'race' && { holdsReached: 1 };
    expect(outcomeOf(await search({ requests: [deposit], observation }))).toBe(outcome);
  });

  describe('of a harvest', () => {
    const searchWith = (request) =>
      search({
        source: { kind: 'harvest', folder: '', endedAtMs: 0, routes: 1, omitted: {} },
        requests: [
          { ...request, harvested: { test: 'a', route: 'POST /deposits', status: 200, writes: ['accounts'] } },
        ],
        observation: () => ({ steps: [] }),
      });
    const shiftsOf = ({ trials }) => trials.filter(isConfirming).map(({ clockShiftMs }) => clockShiftMs > 0);

    test('needs no third boot if the shifted clocks give the same difference', async () => {
      const results = await searchWith(racyDeposit);
      expect([outcomeOf(results), shiftsOf(results)]).toEqual([lostUpdate, [true]]);
    });

    test('is repeated with the usual clocks if the shifted ones hide the difference', async () => {
      const isShifted = (context) => isConfirming(context) && context.clockShiftMs > 0;
      const results = await searchWith(depositExcept(isShifted, safeDeposit.handle));
      expect([outcomeOf(results), shiftsOf(results)]).toEqual([lostUpdate, [true, false]]);
    });

    test('still dismisses a difference that no other boot has', async () => {
      function* leaveTrace() {
        yield* safeDeposit.handle();
        yield* insert('traces');
        return reply(200);
      }
      const isOdd = ({ boot, script }) => boot === 'main' && script === 'race';
      const deposit = post('/deposits', (context) => (isOdd(context) ? leaveTrace() : safeDeposit.handle(context)));
      expect((await searchWith(deposit)).findings).toEqual([]);
    });
  });
});

describe('crashes', () => {
  test('the data of every restart is left out, but no other', async () => {
    const onRestart = () => add('starts');
    const results = await search({ requests: [setUp], onRestart });
    expectGap('restart-data', results, 'starts.value');
    expect(outcomeOf(results, 'crash')).toBe('passed');
    expect(outcomeOf(await search({ requests: [transfer], onRestart }), 'crash')).toBe('crash in savings.value');
    expectNoGap('restart-data', await search({ requests: [racyDeposit], onRestart }));
  });

  function searchWithRefusal(status, isRefused) {
    const request = post('/transfers', function* ({ hasCrashed }) {
      const savings = yield* read('savings');
      return isRefused({ hasCrashed, savings }) ? reply(status) : yield* transfer.handle();
    });
    return search({ requests: [request] });
  }

  test('a retry that gets 401 only after a restart cannot be compared', async () => {
    const results = await searchWithRefusal(401, ({ hasCrashed }) => hasCrashed);
    expectGap('session-lost', results, 'POST /transfers with a crash');
    expect(outcomeOf(results, 'crash')).toBe('session-lost');
  });

  test.for([
    ['gets 403', 403, ({ hasCrashed }) => hasCrashed],
    ['gets 401 as any second request does', 401, ({ savings }) => savings < 0],
  ])('a retry that %s leaves a finding', async ([, status, isRefused]) => {
    const results = await searchWithRefusal(status, isRefused);
    expectNoGap('session-lost', results);
    expect(outcomeOf(results, 'crash')).toBe('crash in accounts.value');
  });
});

test('every crash is followed by a restart, whose recovery may do the harm', async () => {
  const request = post('/setup', function* () {
    for (const table of ['users', 'teams', 'roles', 'plans']) yield* write(table, 1);
  });
  function* onRestart() {
    if ((yield* read('roles')) > (yield* read('plans'))) yield* insert('orphans');
  }
  const results = await search({ requests: [request], allowsTwoCopies: true, onRestart }, { stagesMax: 1 });
  expect(outcomeOf(results, 'crash')).toBe('crash in orphans');
});

describe('a run with another hold', () => {
  const beforeRead = { site: 'SELECT accounts', skip: 0 };
  const afterRead = { ...beforeRead, isResponse: true };
  const isChanged = ({ experiment }) => experiment?.isTraced === true;
  const safeThen = (finish) => ({
    requests: [
      depositExcept(isChanged, function* () {
        yield* safeDeposit.handle();
        return yield* finish();
      }),
    ],
  });
  const withStatus = (status) =>
    safeThen(function* () {
      yield* read('accounts');
      return reply(status);
    });

  test.for([
    ['passes', 'the difference is gone', beforeRead, {}],
    ['passes', 'only a reply differs', afterRead, withStatus(202)],
    ['fails', 'the difference remains', afterRead, {}],
    ['is inconclusive', 'it has a server error', afterRead, withStatus(500)],
    ['is inconclusive', 'other data differs', afterRead, safeThen(() => add('fees'))],
    ['is inconclusive', 'it misses the hold', { ...beforeRead, skip: 1 }, {}],
    [
      'is inconclusive',
      'the test fails',
      beforeRead,
      { report: (facts) => isChanged(facts) && { failure: 'no reply' } },
    ],
    ['is inconclusive', 'it is not simulated', beforeRead, { runtime: 'process' }],
  ])('%s if %s', async ([outcome, , hold, fields]) => {
    const comparison = new Comparison(...(await firstPairOf({ requests: [racyDeposit], ...fields })));
    const suspect = await comparison.attempt({ first: 0, copies: 1, holds: [{ site: 'UPDATE accounts', skip: 0 }] });
    expect(await comparison.withHold(suspect, hold)).toMatchObject({
      hasPassed: outcome === 'passes',
      hasFailed: outcome === 'fails',
    });
  });

  test('does not pass if the finding is in the replies, and they still differ', async () => {
    const comparison = new Comparison(...(await firstPairOf({ requests: [staleReply('accounts')] })));
    const suspect = await comparison.attempt({ first: 0, copies: 1, holds: [afterRead] });
    expect(await comparison.withHold(suspect, afterRead)).toMatchObject({ hasPassed: false, hasFailed: true });
  });
});

describe('a later failure', () => {
  async function laterFailureWith(deposit, failsAt) {
    function* handle({ script }) {
      const balance = yield* read('accounts');
      return reply(script !== 'recording' && failsAt(balance, script) ? 500 : 200);
    }
    const { findings } = await search({ requests: [deposit, post('/balance', handle, { method: 'GET' })] });
    return findings[0].laterFailure;
  }

  test('is reported if a request fails only after the race', async () => {
    expect(await laterFailureWith(racyDeposit, (balance) => balance === 10)).toMatchObject({
      request: 'GET /balance',
      reply: { status: 500 },
      serialReply: { status: 200 },
    });
  });

  test('is withheld if the request also fails after a serial run', async () => {
    expect(await laterFailureWith(racyDeposit, () => true)).toBeUndefined();
  });

  test.for([
    ['no difference', safeDeposit.handle],
    ['a further difference', transfer.handle],
  ])('is withheld if the repeated race has %s', async ([, handle]) => {
    const deposit = depositExcept(({ experiment }) => experiment?.probes, handle);
    expect(await laterFailureWith(deposit, (_, script) => script === 'race')).toBeUndefined();
  });
});

test('sequences are not moved if a request then leaves the same rows with other statements', async () => {
  const deposit = post('/deposits', (context) =>
    context.experiment?.sequenceMove === 'far' ? add('accounts', 10) : racyDeposit.handle(context),
  );
  const observation = () => ({ context: { ...runContext, issued: [[730_010_000, 730_010_100]] } });
  expect(outcomeOf(await search({ requests: [deposit], observation }))).toBe(lostUpdate);
});

test('sequences are not moved if a request then writes other rows, because that could hide its race', async () => {
  const deposit = post('/deposits', function* (context) {
    yield* insert('receipts');
    if (context.experiment?.sequenceMove !== 'far') yield* racyDeposit.handle(context);
  });
  const observation = () => ({ context: { ...runContext, issued: [[730_010_000, 730_010_100]] } });
  expect(outcomeOf(await search({ requests: [deposit], observation }))).toBe(lostUpdate);
});
