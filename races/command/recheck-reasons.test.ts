import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { deposit, sampleFinding, samplePair, sampleSearch } from '../report/testing/sample-races.ts';
import { recheckSettings, verdictOfRecheck } from './recheck.ts';

const verdictOf = (search, race = {}) =>
  verdictOfRecheck({ race: { ...sampleFinding, ...race } }, sampleSearch(search));
const withGap = (code, subject) => ({ gaps: [{ code, subjects: [subject] }] });
const unknown = (...values) => ({ valid: 'unknown', reason: mentioning(...values) });

test('a recheck searches only the kept pair, and ignores what the team ignores', () => {
  const settings = recheckSettings({ race: sampleFinding, options: {} }, { ignore: ['log'], entries: [] });
  expect(settings).toMatchObject({ only: [sampleFinding], ignore: ['log'] });
});

describe('a finding', () => {
  const another = 'the pair has another finding';

  test.for([
    [{ places: ['accounts.balance', 'fees'] }, 'reproduced'],
    [{ places: ['accounts'] }, 'reproduced'],
    [{ places: [] }, 'reproduced'],
    [{ places: ['accounts.name'] }, another],
    [{ kind: 'reply' }, another],
  ])('that was kept with %j gives: %s', ([kept, reason]) => {
    const race = { ...sampleFinding, places: ['accounts.balance', 'log'] };
    expect(verdictOf({ findings: [race], problems: ['failed'] }, kept)).toEqual({ valid: false, reason, race });
  });

  test('of the kept kind is preferred', () => {
    expect(verdictOf({ findings: [{ ...sampleFinding, kind: 'error' }, sampleFinding] }).race).toBe(sampleFinding);
  });
});

describe('a recheck is unknown', () => {
  test.for([
    ['the search has problems', { problems: ['one', 'two'] }, 'one\ntwo'],
    ['the server was adjusted', withGap('server-adjusted', 'schema or migrate'), 'schema or migrate'],
    ['a test failed', withGap('test-failed', 'the scenario shop'), 'the scenario shop'],
    [
      'only other requests were paired',
      { pairs: [samplePair({ requests: [deposit, 'POST /a'] })] },
      `${deposit} twice`,
    ],
    ['a pair was not tested', { pairs: [samplePair({ status: 'not-tested', reason: 'runs differ' })] }, 'runs differ'],
    ['an order was left out', { pairs: [samplePair(), samplePair({ ordersLeftOut: 1 })] }, '--for'],
    ['no order was tested', { pairs: [samplePair({ orders: 0 })] }, 'no order'],
  ])('if %s', ([, search, reason]) => {
    expect(verdictOf(search)).toEqual(unknown(reason));
  });

  test.for(['recorded-status', 'not-replayed'])('if one of its own requests has the gap %s', (code) => {
    const subject = `${deposit} got 500`;
    expect(verdictOf(withGap(code, subject), { requests: ['POST /a', deposit] })).toEqual(unknown(subject));
    expect(verdictOf(withGap(code, `${deposit}/undo got 500`)).valid).toBe(true);
    expect(verdictOf(withGap('stream', subject)).valid).toBe(true);
  });

  test.for([
    ['POST /lions/pay', 'POST /:name/pay (got 500)'],
    ['POST /:name/pay', 'POST /lions/pay (got 500)'],
  ])('if it has %s, and %s does not replay', ([name, subject]) => {
    expect(verdictOf(withGap('not-replayed', subject), { requests: [name, name] })).toEqual(unknown(subject));
  });

  test('if its place is no longer compared', () => {
    const verdictWithout = (place) => verdictOf({ backgroundPlaces: ['ticks', place] });
    expect(verdictWithout('accounts')).toEqual(unknown('accounts.balance'));
    expect(verdictWithout('accounts.balance')).toEqual(unknown('accounts.balance'));
    expect(verdictWithout('account').valid).toBe(true);
    expect(verdictWithout('accounts.name').valid).toBe(true);
  });
});

describe('a recheck is valid', () => {
  test('even if the data of its job changes without a request', () => {
    const requests = ['job interest', deposit];
    expect(verdictOf({ pairs: [samplePair({ requests })], backgroundPlaces: ['accounts'] }, { requests }).valid).toBe(
      true,
    );
  });

  test('with the orders of all its own pairs', () => {
    const pairs = [
      samplePair({ orders: 3 }),
      samplePair({ orders: 4 }),
      samplePair({ form: 'pair', ordersLeftOut: 1 }),
    ];
    expect(verdictOf({ pairs })).toEqual({ valid: true, reason: 'not reproduced, in 7 orders' });
  });

  test('and names the kinds of difference that remain', () => {
    const accepted = ['reply', 'reply', 'error'].map((kind) => ({ kind }));
    expect(verdictOf({ accepted })).toEqual({ valid: true, reason: mentioning('(reply and error)') });
  });
});
