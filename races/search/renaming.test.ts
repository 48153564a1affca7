import { expect, test } from 'vitest';
import { columnNames, pathNames, tableNames } from '../../dev/testing/misleading-names.ts';
import { gapKinds } from '../model/gaps.ts';
import { allowances } from '../serial/allowances/allowances.ts';
import { post } from './testing/scripted-application.ts';
import { outcomeOf, search } from './testing/scripted-search.ts';
import { add, call, claim, insert, read, write } from './testing/scripted-statements.ts';

/** Returns an application whose job takes effect before it marks its work as done. */
function withJob(effect) {
  function* handle(context) {
    if ((yield* read('marks')) > 0) return;
    yield* effect(context);
    yield* write('marks', 1);
  }
  return { requests: [post('/offers', () => insert('offers'), { job: { handle, schedule: 'hourly' } })] };
}

function withRequest(effect, fields = {}) {
  function* handle(context) {
    yield* effect(context);
    yield* claim('marks');
    if (!fields.webhooks) yield* insert('invoices');
  }
  return { requests: [post('/offers', handle, { issues: 'reply cookie last' })], ...fields };
}

const storeAgain = (column) =>
  function* ({ script }) {
    if (yield* claim('guards')) yield* insert('marks', { [column]: script === 'crash' ? 2 : 1 });
  };

test.each([
  ['a job doubles a row', tableNames, (table) => withJob(() => insert(table))],
  ['a job stores another number', columnNames, (column) => withJob(storeAgain(column))],
  ['a job repeats a call', pathNames, (path) => withJob(() => call(`/${path}`))],
  ['a crash uses up a try', tableNames, (table) => withRequest(() => add(table))],
  [
    'a crash uses up an expiring stock',
    tableNames,
    (key) => withRequest(() => add(key, -1), { lifetimesMs: { [key]: 1e6 } }),
  ],
  ['a crash leaves an orphan', tableNames, (table) => withRequest(({ token }) => insert(table, { id: token }))],
  ['a second delivery doubles a row', tableNames, (table) => withRequest(() => insert(table), { webhooks: ['/*'] })],
])('%s under any name', async (_, names, applicationWith) => {
  for (const name of names) {
    const { findings } = await search(applicationWith(name));
    const places = findings.flatMap((finding) => finding.places).flatMap((place) => place.split('.'));
    expect(places).toContain(names === pathNames ? 'partner' : name);
  }
});

test('a name only ranks a finding', async () => {
  const symptomIn = async (table) => (await search(withJob(() => insert(table)))).findings[0].symptom;
  expect([await symptomIn('leases'), await symptomIn('job_runs')]).toEqual(['duplicate', 'bookkeeping']);
});

test('a repeated call names the declaration with which it passes', async () => {
  const application = withJob(() => call('/texts/42'));
  const { findings } = await search(application);
  expect(JSON.stringify(findings[0].details)).toContain('notifications');
  expect(findings[0].calls).toEqual(['POST partner/texts/*']);
  expect(outcomeOf(await search({ ...application, notifications: findings[0].calls }), 'crash')).toBe('passed');
});

test('each allowance has evidence, and names only gaps that exist', () => {
  for (const { evidence, gaps } of Object.values(allowances)) {
    expect(evidence).not.toEqual({});
    expect(Object.keys(gapKinds)).toEqual(expect.arrayContaining([...gaps]));
  }
});
