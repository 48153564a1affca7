import { describe, expect, test } from 'vitest';
import {
  crash,
  held,
  insert,
  reset,
  setBalance,
  sql,
  stepsOf,
  unanswered,
} from '../../../application/causes/testing/built-steps.ts';
import { causeOfJobFault, causeOfRepetition } from './repetition-cause.ts';

const mails = (actual, serial) => ({ table: 'mails', inserted: { actual, serial }, rows: [{ columns: [] }] });
const balance = { table: 'accounts', inserted: { actual: 0, serial: 0 }, rows: [{ columns: ['balance'] }] };

function suspectOf(built, difference = mails(2, 1)) {
  const steps = stepsOf(built);
  const statements = steps
    .filter(({ kind }) => kind === 'statement' || kind === 'hold')
    .map(({ site, request }) => ({ site, isOfJob: request === 0 }));
  const run = { steps, statements, interruption: { waitedMs: 2.5 * 3_600_000 } };
  return { run, differences: [difference], places: [], nearest: { replies: [{ kind: 'ok' }] } };
}

const fixesAt = (anchor) => `docs/guides/fixes.md#${anchor}`;
const mail = insert(0, 'mails');

describe('a fault of a job', () => {
  const acknowledgement = held(sql(0, 'DELETE FROM jobs'));
  const mailAgain = insert(undefined, 'mails');
  const repeated = [mail, acknowledgement, crash, mailAgain];
  const summaryOf = (steps, difference) => causeOfJobFault(suspectOf(steps, difference), 'crash').summary;

  test.each([
    {
      fault: 'crash',
      summary: 'The job makes a write (a) before the crash (c), and its next attempt makes it again (d).',
      evidence: 'Confirmed: the difference disappears if the same crash comes after the job has ended.',
      fixes: fixesAt('repeated-job'),
    },
    {
      fault: 'pause',
      summary: 'During the pause (b), app1 makes a write (c) that the paused job makes too (a).',
      evidence: 'Confirmed: the difference disappears if the same pause comes after the job has ended.',
      fixes: fixesAt('expired-lease'),
    },
    { fault: 'reset', evidence: 'Confirmed: the difference disappears without the reset.' },
  ])('is confirmed by the serial run: $fault', ({ fault, ...expected }) => {
    const steps = repeated.with(2, fault === 'crash' ? crash : { ...reset, text: fault });
    expect(causeOfJobFault(suspectOf(steps), fault)).toMatchObject({ isConfirmed: true, ...expected });
  });

  test('comes before the job in a serial run without that job', () => {
    const { evidence } = causeOfJobFault({ ...suspectOf(repeated), nearest: { replies: [null] } }, 'crash');
    expect(evidence).toBe('Confirmed: the difference disappears if the same crash comes before the job begins.');
  });

  test.each(['crash', 'pause', 'reset'])('is not the cause if the hold or the %s is missing', (fault) => {
    expect(causeOfJobFault(suspectOf([mail, crash, mailAgain]), fault)).toBeUndefined();
    expect(causeOfJobFault(suspectOf([mail, acknowledgement, mailAgain]), fault)).toBeUndefined();
  });

  const updates = (first, second) => [setBalance(0, first), acknowledgement, crash, setBalance(undefined, second)];

  test.each([
    ['the first got no response', repeated.with(0, unanswered(mail)), mails(2, 1)],
    ['both increment a column', updates('balance + 1', 'balance + 1'), balance],
    ['they set different values', updates(1, 2), balance],
  ])('repeats a write if %s', (_, steps, difference) => {
    expect(summaryOf(steps, difference)).toContain('makes it again (d)');
  });

  test.each([
    ['rows are missing', repeated, mails(1, 2)],
    ['another table differs', repeated, balance],
    ['the first was not committed', [sql(0, 'BEGIN'), ...repeated], mails(2, 1)],
    ['the second has no effect', repeated.with(3, { ...mailAgain, result: { affectedRows: 0 } }), mails(2, 1)],
    ['the second precedes the fault', [mail, mailAgain, acknowledgement, crash], mails(2, 1)],
    ['both set the same value', updates(1, 1), balance],
    [
      'they change different rows',
      updates(1, 2).with(3, sql(undefined, 'UPDATE accounts SET balance = 2 WHERE id = 2')),
      balance,
    ],
  ])('repeats no write if %s', (_, steps, difference) => {
    expect(summaryOf(steps, difference)).not.toContain('again');
  });

  test('loses the job if nothing sends its statement later', () => {
    expect(causeOfJobFault(suspectOf([held(mail), crash], mails(0, 1)), 'crash')).toMatchObject({
      summary:
        'The crash (b) stops the job before (a) takes effect, and nothing sends that statement in the next 2 hours.',
      fixes: fixesAt('lost-job'),
    });
  });

  test.each([
    ['the statement is sent later', 'crash', [held(mail), crash, mailAgain], mails(2, 1), 'repeated-job'],
    ['only the response is lost', 'crash', [mail, held({ ...mail, isResponse: true }), crash], mails(1, 1), 'lost-job'],
    ['it is a pause', 'pause', [held(mail), reset], mails(0, 1), 'expired-lease'],
  ])('only interrupts the job if %s', (_, fault, steps, difference, anchor) => {
    expect(causeOfJobFault(suspectOf(steps, difference), fault)).toMatchObject({
      summary: `The difference appears if the ${fault} (b) interrupts the job here.`,
      fixes: fixesAt(anchor),
    });
  });
});

describe('a repetition', () => {
  const delivery = (request) => ({ kind: 'request', node: 'app1', text: 'POST /paid', request });
  const steps = [delivery(0), mail, delivery(1), insert(1, 'mails')];

  test.each([
    ['webhook', 'delivery', '(b) takes effect (c), as the first did (a)', 'repeated-webhook'],
    ['late-webhook', 'delivery', '(a) takes effect (b)', 'repeated-webhook'],
    ['twice', "copy's run", '(b) takes effect (b), as the first did (a)', 'job-on-two-workers'],
  ])('of the form %s is confirmed by the serial run', (form, subject, effect, anchor) => {
    expect(causeOfRepetition(suspectOf(steps), form)).toMatchObject({
      isConfirmed: true,
      summary: `The second ${subject} ${effect}.`,
      evidence: `Confirmed: the difference disappears without the second ${subject}.`,
      fixes: fixesAt(anchor),
    });
  });

  test.each(['webhook', 'late-webhook', 'twice'])('of the form %s is not the cause if the run lacks it', (form) => {
    expect(causeOfRepetition(suspectOf([mail]), form)).toBeUndefined();
  });

  test('names the late delivery and the request before it', () => {
    const late = [delivery(1), insert(1, 'mails'), delivery(0), mail];
    const { steps: shown } = causeOfRepetition(suspectOf(late), 'late-webhook');
    expect(JSON.stringify(shown)).toMatch(/the request.*delivery 2/);
  });

  test('names no update of a column that does not differ', () => {
    const suspect = suspectOf([delivery(1), sql(1, "UPDATE accounts SET name = 'a'")], balance);
    expect(causeOfRepetition(suspect, 'webhook').summary).toBe('The second delivery (a) takes effect.');
  });
});
