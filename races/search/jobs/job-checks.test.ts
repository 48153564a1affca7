import { describe, expect, test } from 'vitest';
import { Gaps } from '../../model/gaps.ts';
import { exactRules } from '../../serial/generated-values.ts';
import { placesOf } from '../../serial/outcome.ts';
import { runContext } from '../testing/scripted-cluster.ts';
import { statement } from '../testing/scripted-statements.ts';
import { checkInterruptedJob, checkSecondCopy, withSkippedJob } from './job-checks.ts';

const mailTo = (to) => ({ table: 'inbox', after: { to, subject: 'Hello' }, sent: { protocol: 'smtp' } });
const [ann, bob] = [mailTo('ann'), mailTo('bob')];
const newRow = { table: 'parcels', after: { item: 'book' } };
const update = (before, after) => ({ table: 'orders', before, after });
const total = (value) => update({ total: 0 }, { total: value });
const runWith = (changes) => ({ changes, context: runContext });

/** Returns the finding, if there is one, and the codes of the gaps. */
const summaryOf = (anomaly, gaps) => [
  ...(anomaly ? [`${anomaly.kind} in ${placesOf(anomaly.differences).join(', ')}`] : []),
  ...gaps.all.map(({ code }) => code),
];

describe('an interrupted job', () => {
  function check(actual, serials, { fault = 'crash', unrecordedCalls = 0, hasCommitted = true } = {}) {
    const gaps = new Gaps();
    const run = { ...runWith(actual), interruption: { unrecordedCalls, hasCommitted } };
    const pair = { form: 'crash', first: { name: 'job ship' }, second: {}, fault };
    return summaryOf(checkInterruptedJob(pair, run, serials.map(runWith), { rules: exactRules, gaps }), gaps);
  }

  test('may equal any serial run, and the first names its difference', () => {
    expect(check([], [[total(1)], []])).toEqual([]);
    expect(check([total(1)], [[total(1), newRow], []])).toEqual(['crash in parcels']);
  });

  test.for([
    ['crash', 0, 1, 'crash in inbox'],
    ['crash', 1, 1, 'repeated-call'],
    ['crash', 1, 2, 'crash in inbox'],
    ['crash', 2, 2, 'repeated-batch'],
    ['reset', 1, 2, 'crash in inbox'],
    ['pause', 0, 1, 'repeated-call'],
    ['pause', 0, 2, 'repeated-batch'],
  ])('after a %s with %i unrecorded mails, repeating %i gives: %s', ([fault, unrecordedCalls, repeats, expected]) => {
    const mails = [ann, bob];
    expect(check([...mails, ...mails.slice(0, repeats)], [mails], { fault, unrecordedCalls })).toEqual([expected]);
  });

  test.for([
    [
      'a repeated mail beside other data',
      [ann, ann, total(2)],
      [ann, total(1)],
      ['crash in orders.total', 'repeated-call'],
    ],
    ['a mail to someone else', [bob], [ann], ['crash in inbox.to']],
    ['a mail that is otherwise not sent', [ann], [], ['crash in inbox']],
    ['a repeated row', [newRow, newRow], [newRow], ['crash in parcels']],
    ['two lost mails', [], [ann, bob], ['crash in inbox']],
    ['a lost mail beside other data', [], [ann, newRow], ['crash in inbox, parcels']],
  ])('is not excused for %s', ([, actual, serial, expected]) => {
    expect(check(actual, [serial], { unrecordedCalls: 2 })).toEqual(expected);
  });

  test('may lose a mail only after a commit, or in a pause', () => {
    expect(check([], [[ann]])).toEqual(['lost-call']);
    expect(check([], [[ann]], { hasCommitted: false })).toEqual(['crash in inbox']);
    expect(check([], [[ann]], { hasCommitted: false, fault: 'pause' })).toEqual(['lost-call']);
  });

  const [monday, tuesday] = ['2026-01-05', '2026-01-06'];
  const dated = (day, former = null) => update({ day: former }, { day });

  test('may store a later date in a new row or an empty column', () => {
    const inserted = (day) => ({ table: 'orders', after: { day } });
    expect(check([dated(tuesday)], [[dated(monday)]])).toEqual(['generated-values']);
    expect(check([inserted(tuesday)], [[inserted(monday)]])).toEqual(['generated-values']);
  });

  test.for([
    ['advance a date twice', dated(tuesday, '2026-01-04'), dated(monday, '2026-01-04')],
    ['store a date beyond its recovery', dated('2026-02-05'), dated(monday)],
    ['store text before a date', dated(`by ${tuesday}`), dated(monday)],
    ['store text after a date', dated(`${tuesday} again`), dated(monday)],
    ['store a date in place of text', dated(tuesday), dated('never')],
  ])('may not %s', ([, actual, serial]) => {
    expect(check([actual], [[serial]])).toEqual(['crash in orders.day']);
  });

  test('a later date excuses neither another column nor another row', () => {
    const both = (day, value) => update({ day: null, total: 0 }, { day, total: value });
    const finding = ['crash in orders.day, orders.total'];
    expect(check([both(tuesday, 2)], [[both(monday, 1)]])).toEqual(finding);
    expect(check([dated(tuesday), total(2)], [[dated(monday), total(1)]])).toEqual(finding);
  });
});

describe('a second copy of a scheduled job', () => {
  const select = statement('select', 'users');
  const send = statement('call', 'inbox', { protocol: 'http' });

  function check(twice, once, statements = [select, send]) {
    const gaps = new Gaps();
    const pair = { form: 'twice', first: { name: 'job remind', statements }, second: {} };
    return summaryOf(checkSecondCopy(pair, runWith(twice), runWith(once), exactRules, gaps), gaps);
  }

  test.for([
    ['does nothing', [ann], [ann], []],
    ['repeats a mail and a row', [ann, ann, newRow, newRow], [ann, newRow], ['state in inbox, parcels']],
    ['repeats one mail and sends a new one', [ann, bob, ann, mailTo('eve')], [ann, bob], ['state in inbox']],
    ['sends the next mail', [ann, bob], [ann], ['runs-on-each-node']],
    ['repeats only some mails', [ann, bob, ann], [ann, bob], ['state in inbox']],
    ['updates the same row again', [total(2)], [total(1)], ['state in orders.total']],
    ['takes the next row', [ann, ann, total(1), total(1)], [ann, total(1)], ['runs-on-each-node']],
    ['repeats only a row', [newRow, newRow], [newRow], ['state in parcels']],
  ])('that %s', ([, twice, once, expected]) => {
    expect(check(twice, once)).toEqual(expected);
  });

  test.for([
    ['reads a table', 'state in inbox', [select]],
    ['writes a table', 'state in inbox', [statement('update', 'users')]],
    ['reads a key', 'state in inbox', [statement('select', 'cache a', { protocol: 'redis' })]],
    ['writes a key', 'runs-on-each-node', [statement('update', 'cache a', { protocol: 'redis' })]],
    ['locks rows', 'runs-on-each-node', [{ ...select, site: 'SELECT * FROM users FOR UPDATE' }]],
    ['reads a column named lock', 'state in inbox', [{ ...select, site: 'SELECT lock FROM advisory' }]],
    ['uses no database', 'state in inbox', []],
  ])('that %s and repeats a mail gives: %s', ([, expected, statements]) => {
    expect(check([ann, ann], [ann], [...statements, send])).toEqual([expected]);
  });
});

describe('a skipped run', () => {
  const lock = statement('update', 'orders');
  const select = statement('select', 'orders');
  const whole = [lock, select, statement('update', 'orders')];
  const uncommitted = whole.map((each) => ({ ...each, commits: false }));
  const changes = [total(1), { table: 'cache a', expires: true }];
  const jobWith = (job) => ({ job, statements: whole, changes });
  const periodic = jobWith({ isPeriodic: true });
  const perpetual = jobWith({ isPeriodic: true, isPerpetual: true });
  const request = jobWith(undefined);

  /** Takes the statements that each of the two has sent. */
  function replyKindsOf(first, second, ...sent) {
    const statements = sent.flatMap((own, during) => own.map((each) => ({ ...each, during, isOfJob: true })));
    const run = { statements, replies: [{ kind: 'ok' }, { kind: 'ok' }] };
    return withSkippedJob({ first, second }, run)?.replies.map(({ kind }) => kind);
  }

  test.for([
    ['only tries the lock', periodic, [lock]],
    ['then commits', periodic, [lock, statement('commit', 'orders')]],
    ['then writes a key that expires', periodic, [lock, statement('update', 'cache a')]],
    ['also reads the catalog', periodic, [lock, select, statement('select', 'pg_class')]],
    ['runs constantly and commits nothing', perpetual, uncommitted],
  ])('counts as a refusal if the job %s', ([, job, sent]) => {
    expect(replyKindsOf(job, job, sent, whole)).toEqual(['refused', 'ok']);
    expect(replyKindsOf(job, job, whole, sent)).toEqual(['ok', 'refused']);
  });

  test.for([
    ['is not periodic', jobWith({ isPeriodic: false }), [lock]],
    ['writes its data', periodic, [select, lock]],
    ['sends as many statements as usual', perpetual, [select, select, select]],
    ['runs rarely and commits nothing', periodic, uncommitted],
  ])('does not if the job %s', ([, job, sent]) => {
    expect(replyKindsOf(job, job, sent, whole)).toBeUndefined();
  });

  test('does not if both jobs skip', () => {
    expect(replyKindsOf(periodic, periodic, [lock], [lock])).toBeUndefined();
  });

  test('counts beside a request only if the job runs constantly', () => {
    expect(replyKindsOf(perpetual, request, [lock])).toEqual(['refused', 'ok']);
    expect(replyKindsOf(periodic, request, [lock])).toBeUndefined();
  });
});
