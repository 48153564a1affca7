import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { isThorough } from '../../dev/testing/cases.ts';
import { describePair } from '../../harness/races/names.ts';
import { races, replay } from '../../index.ts';
import { canSimulate, folderWith, untilFindings } from '../../targets/real/databases/testing/target.ts';
import { readOptions } from '../options/read-options.ts';
import { splitControls } from '../progress.ts';
import { searchRaces } from './search.ts';

const config = fileURLToPath(new URL('testing/jobs/ftest.config.mjs', import.meta.url));

const optionsOf = (fixed) => ({
  config,
  targetOption: `fixed=${fixed}`,
  seed: 1,
  stages: 1,
  workers: 1,
  store: folderWith({}),
  report: false,
});

const search = (target, fixed, options) => races({ target, ...optionsOf(fixed), ...options });

/** Searches only the findings' pairs in the fixed version, starting with the orders that exposed the bug. */
function searchFixedPairs(target, findings) {
  const [session, options] = splitControls(optionsOf('yes'));
  const settings = { ignore: [], isAccepted: () => false, only: findings };
  return searchRaces({ ...readOptions('races', options), target }, settings, session);
}

const outlineOf = (finding) => `${describePair(finding)}: ${finding.places} #${finding.cause.fixes.split('#')[1]}`;
const codesOf = ({ gaps }) => gaps.map(({ code }) => code);

describe.skipIf(!canSimulate)('jobs', () => {
  test.each([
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
  ])('%s has a finding, and its fixed version has none', async (target, expected, gaps) => {
    const { valid, findings } = await search(target, 'no', isThorough ? {} : untilFindings(expected.length));
    expect(findings.map(outlineOf)).toEqual(expected);
    expect([valid, findings.every(({ cause }) => cause.isConfirmed)]).toEqual([false, true]);

    // A gap may come from another pair than the finding's.
    const needsAllPairs = isThorough || gaps.length > 0;
    const fixed = await (needsAllPairs ? search(target, 'yes') : searchFixedPairs(target, findings));
    expect(fixed).toMatchObject({ ...(needsAllPairs && { valid: true }), findings: [], problems: [], warnings: [] });
    for (const { form } of findings)
      expect(fixed.pairs).toContainEqual(expect.objectContaining({ form, status: 'passed' }));
    expect(fixed.counts).toMatchObject({
      pairsNotTested: 0,
      jobs: new Set(findings[0].jobs.map(({ name }) => name)).size,
    });
    expect(fixed.counts.jobsTested).toBe(fixed.counts.jobs);
    expect(codesOf(fixed)).toEqual(expect.arrayContaining(gaps));
  });

  test.each([
    ['advisory-lock', 'queue-data'],
    ['outbox', 'repeated-call'],
    ['locked-report', 'runs-on-each-node'],
  ])('%s passes, with the gap %s', async (target, code) => {
    const results = await search(target, 'yes');
    expect(results).toMatchObject({ valid: true, findings: [], counts: { jobsTested: 1, pairsNotTested: 0 } });
    expect(results.pairs.flatMap(({ form, jobs }) => (jobs ? form : []))).toEqual(
      expect.arrayContaining(['twice', 'crash', 'pause']),
    );
    expect(codesOf(results)).toContain(code);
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
    expect((await replay({ run })).valid).toBe(false);
    expect((await replay({ run, runtime: 'process' })).findings[0].error).toContain('virtual time');
    writeFileSync(run, readFileSync(run, 'utf8').replace('fixed=no', 'fixed=yes'));
    expect((await replay({ run })).valid).toBe(true);
  });

  test('an audit applies while time is skipped', async () => {
    const rule = '-- always: an order has one invoice\nSELECT order_id FROM invoices GROUP BY 1 HAVING count(*) > 1;';
    const { findings } = await search('expired-lease', 'no', {
      audit: join(folderWith({ 'audit.sql': rule }), 'audit.sql'),
    });
    expect(findings).toMatchObject([{ form: 'pause', symptom: 'broken-rule' }]);
  });
});

describe.skipIf(!canSimulate)('webhooks', () => {
  test('a signed event is delivered again at once, later, and after another', async () => {
    const { findings, gaps } = await search('webhooks', 'no');
    expect(findings.map(outlineOf).sort()).toEqual([
      'POST /hooks type=order.billed delivered twice: invoices #check-before-insert',
      'POST /hooks type=order.credited delivered twice: accounts.balance #repeated-webhook',
      'POST /hooks type=order.paid delivered again after POST /hooks type=order.refunded: orders.state #repeated-webhook',
    ]);
    expect(gaps).toContainEqual(expect.objectContaining({ code: 'unused-webhooks', subjects: ['/other/*'] }));
    expect((await replay({ run: findings.find(({ form }) => form === 'late-webhook').file })).valid).toBe(false);

    const fixed = await search('webhooks', 'yes');
    expect(fixed).toMatchObject({ valid: true, findings: [], counts: { pairsNotTested: 0 } });
    expect(codesOf(fixed)).not.toContain('refused-delivery');
  });

  test('the job of a second delivery runs before the comparison, and a single command never overlaps', async () => {
    const { findings, pairs } = await search('queued-webhook', 'yes');
    expect(findings.map(outlineOf)).toEqual(['POST /orders delivered twice: invoices,orders #repeated-webhook']);
    expect(pairs.map(describePair)).toEqual(['POST /orders delivered twice', 'cron bill with a crash']);
  });
});
