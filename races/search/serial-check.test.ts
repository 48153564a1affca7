import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { expectGap, expectNoGap } from '../model/testing/expect-gap.ts';
import { hiddenRefusalNote } from './declaration-hints.ts';
import { post, racyDeposit, reply, safeDeposit } from './testing/scripted-application.ts';
import { outcomeOf, search } from './testing/scripted-search.ts';
import { add, call, claim, count, insert, read, statement, write } from './testing/scripted-statements.ts';

const lifetimesMs = { hits: 3_600_000 };

/** Gives up with this reply if another request has changed the account since it was read. */
function* optimisticDeposit(conflict, success = reply(200)) {
  const balance = yield* read('accounts');
  const { database } = yield statement('update', 'accounts');
  if (database.get('accounts') !== balance) return conflict;
  database.set('accounts', balance + 10);
  return success;
}

describe('a request without an effect', () => {
  test.for([
    [409, 'passed'],
    [500, 'error'],
    [200, 'state in accounts.value'],
  ])('and with the status %i gives: %s', async ([status, outcome]) => {
    const requests = [post('/deposits', () => optimisticDeposit(reply(status)))];
    expect(outcomeOf(await search({ requests }))).toBe(outcome);
  });

  const redirect = { ...reply(302), location: '/account' };
  const formAgain = { kind: 'ok', status: 200 };

  test('differs only in its reply if it shows its form again instead of redirecting', async () => {
    const results = await search({ requests: [post('/deposits', () => optimisticDeposit(formAgain, redirect))] });
    expect(outcomeOf(results)).toBe('reply');
    expectGap('hidden-refusals', results, 'POST /deposits (200)');
    expect(results.findings[0].details).toContainEqual(hiddenRefusalNote);
  });

  test.for([
    [{ motif: 'périmé' }, { id: 1 }, 'reply'],
    [{ fait: false }, { fait: true }, 'reply'],
    [{ id: 1, ok: false }, { id: 1, ok: true }, 'state in accounts.value'],
  ])('and with %j instead of %j gives: %s', async ([conflict, success, outcome]) => {
    const requests = [post('/deposits', () => optimisticDeposit(reply(200, conflict), reply(200, success)))];
    expect(outcomeOf(await search({ requests }))).toBe(outcome);
  });

  test.for([
    [reply(200, { created: true }), reply(200, { created: false })],
    [reply(200, { id: 1, bonus: 5 }), reply(200, { id: 1 })],
    [{ ...redirect, location: '/welcome' }, redirect],
  ])('has no such excuse if its reply is that of any second request: %j', async ([first, later]) => {
    const deposit = post('/deposits', function* () {
      const isFirst = yield* claim('customers');
      yield* write('accounts', (yield* read('accounts')) + 10);
      return isFirst ? first : later;
    });
    expect(outcomeOf(await search({ requests: [deposit] }))).toBe('state in accounts.value');
  });

  test('gets only a hint for words such as "error" in its page', async () => {
    const requests = [post('/deposits', () => optimisticDeposit({ ...formAgain, complaints: 1 }, formAgain))];
    const results = await search({ requests });
    expect(outcomeOf(results)).toBe('state in accounts.value');
    expect(results.findings[0].details).toContainEqual(hiddenRefusalNote);
  });

  test('has no such excuse if it is the retry after a crash', async () => {
    const signUp = post('/users', function* ({ hasCrashed }) {
      yield* write('users', hasCrashed ? 0 : 1);
      if (hasCrashed) return formAgain;
      yield* write('teams', 1);
      return redirect;
    });
    expect(outcomeOf(await search({ requests: [signUp] }), 'crash')).toBe('crash in teams.value, users.value');
  });

  test('has no such excuse if it leaves other data', async () => {
    const deposit = post('/deposits', function* () {
      yield* insert('receipts');
      return yield* optimisticDeposit(formAgain, redirect);
    });
    expect(outcomeOf(await search({ requests: [deposit] }))).toBe('state in accounts.value');
  });
});

test('two different requests may take effect in either order', async () => {
  const setTo = (name) =>
    post(`/${name}`, function* () {
      yield* read('doors');
      yield* write('doors', name);
    });
  expect(outcomeOf(await search({ requests: [setTo('open'), setTo('closed')] }), 'pair')).toBe('passed');
});

test('a total of random amounts is compared with the amounts of its own run', async () => {
  const spin = post('/spins', function* ({ token }) {
    const amount = 1 + (crc32(token) % 1000);
    yield* insert('prizes', { amount });
    yield* add('accounts', amount);
  });
  const results = await search({ requests: [spin] });
  expect(outcomeOf(results)).toBe('passed');
  expectGap('random-totals', results, 'accounts.value');
});

test('the example of an allowance has no credential', async () => {
  const logIn = post('/login', function* ({ token }) {
    yield* insert('tokens', { value: `zzzzzz-${token}`, password: `zzzzzz-${token}-1` });
    yield* add('visits');
  });
  const { gaps } = await search({ requests: [logIn] });
  expect(gaps.find(({ code }) => code === 'generated-values').example).toContain('tokens.');
  expect(JSON.stringify(gaps)).not.toContain('zzzzzz');
});

describe('counted attempts', () => {
  const countedDeposit = (conflict, countAttempt = () => add('hits')) =>
    post('/deposits', function* () {
      yield* countAttempt();
      return yield* optimisticDeposit(conflict);
    });

  test('an expiring counter may count a refused or interrupted request', async () => {
    const results = await search({ requests: [countedDeposit(reply(409))], lifetimesMs });
    expectGap('counted-attempts', results, 'hits');
    expect(results.gaps.find(({ code }) => code === 'counted-attempts')).toMatchObject({
      count: 2,
      example: expect.stringMatching(/^In POST \/deposits .*, hits has .*"value":2/),
    });
    expect([outcomeOf(results), outcomeOf(results, 'crash')]).toEqual(['passed', 'passed']);
  });

  test('a permanent counter may not', async () => {
    const results = await search({ requests: [countedDeposit(reply(409))] });
    expectNoGap('counted-attempts', results);
    expect([outcomeOf(results), outcomeOf(results, 'crash')]).toEqual(['state in hits.value', 'crash in hits.value']);
  });

  test('a counter is compared if both requests succeed', async () => {
    const hit = post('/hits', function* () {
      yield* write('hits', (yield* read('hits')) + 1);
    });
    const results = await search({ requests: [hit], lifetimesMs });
    expectNoGap('counted-attempts', results);
    expect(outcomeOf(results)).toBe('state in hits.value');
  });

  test('a counter may not count more than both requests', async () => {
    const order = post('/orders', function* ({ hasCrashed }) {
      yield* add('hits', hasCrashed ? 2 : 1);
      yield* insert('orders');
    });
    const results = await search({ requests: [order], lifetimesMs });
    expectNoGap('counted-attempts', results);
    expect(outcomeOf(results, 'crash')).toBe('crash in hits.value');
  });

  test('a key that only marks the request as done is not a counter', async () => {
    const order = post('/orders', function* () {
      return (yield* claim('hits')) ? yield* insert('orders') : reply(409);
    });
    const results = await search({ requests: [order], lifetimesMs });
    expectNoGap('counted-attempts', results);
    expect(outcomeOf(results, 'crash')).toBe('crash in orders');
  });
});

describe('sessions', () => {
  const sessions = 'badges';
  const startSession = ({ token }, user = 'ann') =>
    insert(sessions, { session_key: token, session_data: user, expire_date: null });
  const searchLogIn = (handle) => search({ requests: [post('/login', handle, { issues: 'reply cookie sessionid' })] });

  function* logIn(context) {
    yield* startSession(context);
    yield* add('visits');
  }

  test('a crash may leave a spare one', async () => {
    const results = await searchLogIn(logIn);
    expectGap('spare-sessions', results, sessions);
    expect(outcomeOf(results, 'crash')).toBe('passed');
  });

  test('a row whose key no client gets is not a session', async () => {
    const results = await search({ requests: [post('/login', logIn)] });
    expectNoGap('spare-sessions', results);
    expect(outcomeOf(results, 'crash')).toBe(`crash in ${sessions}`);
  });

  test('a spare one does not excuse other data', async () => {
    const results = await searchLogIn(function* (context) {
      yield* logIn(context);
      if (context.hasCrashed) yield* insert('orphans');
    });
    expectNoGap('spare-sessions', results);
    expect(outcomeOf(results, 'crash')).toBe(`crash in ${sessions}, orphans`);
  });

  test('a spare one is a finding between different requests', async () => {
    function* handle(context) {
      yield* count(sessions);
      yield* startSession(context);
      if (context.script === 'race') yield* startSession({ token: [...context.token].reverse().join('') });
    }
    const requests = [post('/login', handle, { issues: 'reply cookie sessionid' }), post('/invitations', handle)];
    const results = await search({ requests });
    expect([outcomeOf(results), outcomeOf(results, 'pair')]).toEqual(['passed', `state in ${sessions}`]);
  });

  test('a spare one is a finding if a second log-in otherwise replaces the first', async () => {
    const results = await searchLogIn(function* (context) {
      if ((yield* count(sessions)) === 0) yield* startSession(context);
      else yield statement('update', sessions);
    });
    expect(outcomeOf(results)).toBe(`state in ${sessions}`);
  });

  test('their content is compared', async () => {
    const results = await searchLogIn((context) => startSession(context, context.script === 'race' ? 'bob' : 'ann'));
    expectNoGap('spare-sessions', results);
    expect(outcomeOf(results)).toBe(`state in ${sessions}.session_data`);
  });

  test.for([200, 403])(
    'a spare one is a finding if a serial run gives the second request %i and none',
    async (status) => {
      const results = await searchLogIn(function* (context) {
        return (yield* count(sessions)) === 0 ? yield* startSession(context) : reply(status);
      });
      expect(outcomeOf(results)).toBe(`state in ${sessions}`);
    },
  );
});

describe('webhooks', () => {
  const webhooks = ['/deposits'];
  const searchWithRepetition = (status) => {
    const deposit = post('/deposits', function* () {
      return reply((yield* claim('accounts')) ? 200 : status);
    });
    return search({ requests: [deposit], webhooks });
  };

  test('a second delivery must not take effect, even after the first has ended', async () => {
    const results = await search({ requests: [safeDeposit], webhooks });
    expect(results.findings).toMatchObject([
      { kind: 'state', form: 'webhook', places: ['accounts.value'], order: { holds: [] } },
    ]);
  });

  test('an expiring counter may count a second delivery, unless it is the only effect', async () => {
    const outcomeWith = async (handle) =>
      outcomeOf(await search({ requests: [post('/deposits', handle)], webhooks, lifetimesMs }), 'webhook');
    function* limited() {
      yield* add('hits');
      yield* claim('accounts');
    }
    expect(await outcomeWith(limited)).toBe('passed');
    expect(await outcomeWith(() => add('hits'))).toBe('state in hits.value');
  });

  test.for([400, 401, 403, 406, 422])('a refusal with %i may be due to an expired signature', async (status) => {
    const results = await searchWithRepetition(status);
    expectGap('refused-delivery', results, 'POST /deposits');
    expect(outcomeOf(results, 'webhook')).toBe('passed');
  });

  test.for([
    [200, 'passed'],
    [409, 'passed'],
    [500, 'error'],
  ])('a second delivery with %i is not a gap, and gives: %s', async ([status, outcome]) => {
    const results = await searchWithRepetition(status);
    expectNoGap('refused-delivery', results);
    expect(outcomeOf(results, 'webhook')).toBe(outcome);
  });

  test('a refusal of a concurrent delivery is not a gap', async () => {
    const requests = [post('/deposits', () => optimisticDeposit(reply(400)))];
    expectNoGap('refused-delivery', await search({ requests, webhooks }));
  });

  test('a late delivery must not undo a later request', async () => {
    const outcomeWith = async (handle) => {
      const requests = [post('/deposits', handle), post('/closures', () => write('accounts', 2))];
      return outcomeOf(await search({ requests, webhooks }), 'late-webhook');
    };
    function* guarded() {
      if ((yield* read('accounts')) === 0) yield* write('accounts', 1);
    }
    expect(await outcomeWith(() => write('accounts', 1))).toBe('state in accounts.value');
    expect(await outcomeWith(guarded)).toBe('passed');
  });
});

describe('after a lost response', () => {
  function* repeatSafelyAndCancel() {
    yield* call('/bookings', { isDeduplicated: true });
    yield* call('/cancellations');
  }

  test.for([
    ['repeating the call', 'state in partner', () => call('/bookings')],
    ['repeating it with an idempotency key', 'passed', () => call('/bookings', { isDeduplicated: true })],
    ['making another call', 'passed', () => call('/cancellations')],
    ['doing both', 'passed', repeatSafelyAndCancel],
    ['recording the failure', 'passed', () => insert('failures')],
  ])('%s gives: %s', async ([, outcome, react]) => {
    const booking = post('/trips', function* () {
      if (!(yield* call('/bookings'))) yield* react();
    });
    expect(outcomeOf(await search({ requests: [booking] }), 'lost-response')).toBe(outcome);
  });

  test('a repeated call counts even if its site is masked, and so matches no row', async () => {
    function* book() {
      const { database, isResponseLost } = yield statement('call', 'partner', { protocol: 'http', site: 'POST /***' });
      database.insert('partner', { method: 'POST', path: '/bookings', body: {} });
      if (isResponseLost) yield* book();
    }
    expect(outcomeOf(await search({ requests: [post('/trips', book)] }), 'lost-response')).toBe('state in partner');
  });
});

describe('a run with the data of a serial run', () => {
  const isConsistent = (database) => database.get('accounts') <= 10;

  test('is a finding if it breaks a rule', async () => {
    const deposit = post('/deposits', function* () {
      yield* add('accounts', 10);
      yield* write('flags', 1);
    });
    const results = await search({ requests: [deposit], isConsistent });
    expect([outcomeOf(results), outcomeOf(results, 'crash')]).toEqual([
      'state in rule consistent',
      'crash in rule consistent',
    ]);
    expect(outcomeOf(await search({ requests: [deposit] }), 'crash')).toBe('passed');
  });

  test('is a finding if a node exits, unless one also does in the serial runs', async () => {
    const outcomeWith = async (request, ...scripts) =>
      outcomeOf(await search({ requests: [request], exits: ({ script }) => scripts.includes(script) }));
    expect(await outcomeWith(safeDeposit, 'race')).toBe('error');
    expect(await outcomeWith(safeDeposit, 'race', 'serial')).toBe('passed');
    expect(await outcomeWith(racyDeposit, 'race')).toBe('state in accounts.value');
  });
});
