import { expect, test } from 'vitest';
import { sampleFinding as race, samplePair, sampleSearch } from '../report/testing/sample-races.ts';
import { recheckSettings, verdictOfRecheck } from './recheck.ts';

const kept = { target: 'bank', options: {}, race };

test.for([
  ['passes', true, {}],
  ['has the finding', false, { findings: [race] }],
  ['has another finding', false, { findings: [{ ...race, places: ['log'] }] }],
  ['is missing', 'unknown', { pairs: [samplePair({ form: 'pair' })] }],
  ['is not tested', 'unknown', { pairs: [samplePair(), samplePair({ status: 'not-tested', reason: 'x' })] }],
  ['is partly tested', 'unknown', { pairs: [samplePair({ ordersLeftOut: 1 })] }],
  ['has no order', 'unknown', { pairs: [samplePair({ orders: 0 })] }],
  ['is in a failing test', 'unknown', { problems: ['failed'] }],
])('if the pair %s, valid is %s', ([, valid, fields]) => {
  expect(verdictOfRecheck(kept, sampleSearch(fields)).valid).toBe(valid);
});

test('the kept finding counts even if it is accepted, and other differences count as in a search', () => {
  const [logged, error] = [
    { ...race, places: ['log'] },
    { ...race, kind: 'error' },
  ];
  const hints = { attemptCounters: [] };
  const accepted = { ignore: [], entries: [race, logged] };
  expect([race, logged, error].map((each) => recheckSettings(kept, accepted).isAccepted(each, hints))).toEqual([
    false,
    true,
    true,
  ]);
  expect(recheckSettings({ ...kept, options: { strict: true } }, accepted).isAccepted(error, hints)).toBe(false);
  expect(recheckSettings({ ...kept, race: error }, accepted).isAccepted(error, hints)).toBe(false);
});
