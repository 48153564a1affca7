import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { isThorough } from '../../dev/testing/cases.ts';
import { races, replay } from '../../index.ts';
import { folderWith, untilFindings } from '../../targets/real/databases/testing/target.ts';
import { describePair } from '../model/names.ts';
import { partsOf } from './testing/jobs/designs.mjs';
import { useRecordedTrials } from './testing/recorded-races.ts';

useRecordedTrials({
  fixtures: [fileURLToPath(new URL('testing/jobs', import.meta.url))],
  alwaysLive: [
    'long-batch has a finding',
    'meter passes after its fix',
    'sweep has a finding',
    'after-reply has a finding',
    'command has a finding',
    'outbox passes on two workers',
    'an audit applies while time is skipped',
    'a signed event is delivered again at once, later, and after another',
    'the job of a second delivery runs before the comparison, and a single command never overlaps',
  ],
});

const optionsOf = (fixed) => ({
  targetOption: `fixed=${fixed}`,
  seed: 1,
  stages: 1,
  store: folderWith({}),
  report: false,
});

const search = (target, fixed, options) => races({ ...partsOf(target), ...optionsOf(fixed), ...options });

const outlineOf = (finding) => `${describePair(finding)}: ${finding.places} #${finding.cause.fixes.split('#')[1]}`;

/** A fix may change the statement after which a job is named. */
const withoutVerbs = (pair) => pair.replace(/job [A-Z]+/g, 'job');

const codesOf = ({ gaps }) => gaps.map(({ code }) => code);

describe('jobs', () => {
  describe.each([
    ['unclaimed', ['job SELECT jobs twice: mail-example-com #job-on-two-workers'], ['lost-call']],
    ['skip-locked', ['job SELECT jobs twice: accounts.balance #lost-update'], []],
    ['payment', ['job UPDATE jobs with a crash: bank-example-com #repeated-job'], ['one-worker']],
    ['long-batch', ['job SELECT jobs with a crash: bank-example-com #repeated-job'], []],
    ['deleted-first', ['job DELETE jobs with a crash: invoices #lost-job'], []],
    ['digest', ['job SELECT orders twice: mail-example-com #job-on-two-workers'], []],
    ['meter', ['job SELECT accounts and POST /deposit: accounts.balance #job-with-stale-data'], ['constant-jobs']],
    ['sweep', ['job SELECT orders and POST /pay: invoices #job-with-stale-data'], []],
    ['after-reply', ['job SELECT accounts and POST /rename: accounts.indexed_name #job-with-stale-data'], []],
    ['two-jobs', ['job SELECT jobs and job SELECT orders: accounts.balance #lost-update'], []],
    [
      'command',
      ['cron bill twice: invoices #job-on-two-workers', 'cron bill with a crash: invoices #repeated-job'],
      [],
    ],
  ])('the design', (target, expected, gaps) => {
    test(`${target} has a finding`, async () => {
      const { valid, findings } = await search(target, 'no', isThorough ? {} : untilFindings(expected.length));
      expect(findings.map(outlineOf)).toEqual(expected);
      expect([valid, findings.every(({ cause }) => cause.isConfirmed)]).toEqual([false, true]);
    });

    test(`${target} passes after its fix`, async () => {
      const fixed = await search(target, 'yes');
      expect(fixed).toMatchObject({ valid: true, findings: [], problems: [], warnings: [] });
      const passed = fixed.pairs.filter(({ status }) => status === 'passed').map(describePair);
      for (const outline of expected) expect(passed.map(withoutVerbs)).toContain(withoutVerbs(outline.split(': ')[0]));
      const jobs = target === 'two-jobs' ? 2 : 1;
      expect(fixed.counts).toMatchObject({ pairsNotTested: 0, jobs, jobsTested: jobs });
      expect(codesOf(fixed)).toEqual(expect.arrayContaining(gaps));
    });
  });

  test.each([
    ['advisory-lock', []],
    ['outbox', ['repeated-call', 'queue-data']],
    ['locked-report', ['runs-on-each-node']],
  ])('%s passes on two workers', async (target, codes) => {
    const results = await search(target, 'yes');
    expect(results).toMatchObject({ valid: true, findings: [], counts: { jobsTested: 1, pairsNotTested: 0 } });
    expect(results.pairs.flatMap(({ form, jobs }) => (jobs ? form : []))).toEqual(
      expect.arrayContaining(['twice', 'crash', 'pause']),
    );
    expect(codesOf(results)).toEqual(expect.arrayContaining(codes));
  });

  test('a finding of a paused job is shown, accepted, and replayed', async () => {
    const acceptedFile = join(folderWith({}), 'accepted.yml');
    const { findings, report } = await search('expired-lease', 'no', { accept: true, acceptedFile, report: true });
    expect(findings.map(outlineOf)).toEqual(['job UPDATE jobs with a long pause: invoices #expired-lease']);
    expect(readFileSync(report, 'utf8')).toContain('1 of 1 job tested');
    expect(await search('expired-lease', 'no', { acceptedFile, seed: 2 })).toMatchObject({
      valid: true,
      accepted: [{ requests: ['job UPDATE jobs'] }],
    });

    const { file: run } = findings[0];
    const kept = { run, ...partsOf('expired-lease') };
    expect((await replay(kept)).valid).toBe(false);
    expect((await replay({ ...kept, runtime: 'process' })).findings[0].error).toContain('virtual time');
    writeFileSync(run, readFileSync(run, 'utf8').replace('fixed=no', 'fixed=yes'));
    expect((await replay(kept)).valid).toBe(true);
  });

  test('an audit applies while time is skipped', async () => {
    const rule = '-- always: an order has one invoice\nSELECT order_id FROM invoices GROUP BY 1 HAVING count(*) > 1;';
    const { findings } = await search('expired-lease', 'no', {
      audit: join(folderWith({ 'audit.sql': rule }), 'audit.sql'),
      ...untilFindings(1),
    });
    expect(findings).toMatchObject([{ form: 'pause', symptom: 'broken-rule' }]);
  });
});

describe('webhooks', () => {
  test('a signed event is delivered again at once, later, and after another', async () => {
    const { findings, gaps } = await search('webhooks', 'no');
    expect(findings.map(outlineOf).sort()).toEqual([
      'POST /hooks type=order.billed delivered twice: invoices #check-before-insert',
      'POST /hooks type=order.credited delivered twice: accounts.balance #repeated-webhook',
      'POST /hooks type=order.paid delivered again after POST /hooks type=order.refunded: orders.state #repeated-webhook',
    ]);
    expect(gaps).toContainEqual(expect.objectContaining({ code: 'unused-webhooks', subjects: ['/other/*'] }));
    const { file: run } = findings.find(({ form }) => form === 'late-webhook');
    expect((await replay({ run, ...partsOf('webhooks') })).valid).toBe(false);
  });

  test('idempotent handlers pass, and accept each later delivery', async () => {
    const fixed = await search('webhooks', 'yes');
    expect(fixed).toMatchObject({ valid: true, findings: [], counts: { pairsNotTested: 0 } });
    expect(codesOf(fixed)).not.toContain('refused-delivery');
  });

  test('the job of a second delivery runs before the comparison, and a single command never overlaps', async () => {
    const { findings, pairs } = await search('queued-webhook', 'yes');
    expect(findings.map(outlineOf)).toEqual(['POST /orders delivered twice: invoices,jobs,orders #repeated-webhook']);
    expect(pairs.map(describePair)).toEqual(['POST /orders delivered twice', 'cron bill with a crash']);
  });
});
