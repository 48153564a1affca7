import { describe, expect, test } from 'vitest';
import { sentencesOfCause } from '../../application/causes/cause-draft.ts';
import {
  crash,
  failingRun,
  insert,
  passingRun,
  readBalance,
  reset,
  setBalance,
  sql,
  stepsOf,
  unanswered,
  unknownRun,
} from '../../application/causes/testing/built-steps.ts';
import { CauseSearch } from './cause-search.ts';

function nameOf({ type, isControl, fromMs, crash }) {
  if (type === 'exclusion') return isControl ? 'control' : 'swapped';
  if (crash === undefined) return `no faults from ${fromMs}`;
  return `crash ${crash.isAfter ? 'after' : 'before'} ${crash.sentMs}`;
}

/** Takes the result of each experiment from `runs`. Any other experiment is unknown. */
function causeOf(failing, runs, { runsMax = 12, check = '' } = {}) {
  const steps = stepsOf(failing);
  const faults = steps.filter(({ kind }) => kind === 'crash' || kind === 'fault');
  const repeat = async (intervention) => runs[nameOf(intervention)] ?? unknownRun();
  return new CauseSearch({ steps, faults, check, runsMax, repeat }).find();
}

describe('a race', () => {
  const failing = [readBalance(0, 0), readBalance(1, 0), setBalance(0, 1), setBalance(1, 1)];
  const delayedRead = readBalance(1, 1, { isDelayed: true });
  const serial = [readBalance(0, 0), setBalance(0, 1), delayedRead, setBalance(1, 2)];
  const runs = { swapped: passingRun(serial), control: failingRun(failing) };

  test('is confirmed by two runs', async () => {
    expect(await causeOf(failing, runs, { runsMax: 2 })).toMatchObject({
      isConfirmed: true,
      pattern: 'lost-update',
      evidence: 'Confirmed: in a run with (b) after (c), it returns balance=1, and the failure disappears.',
    });
  });

  test.each([
    ['the swapped run fails', { swapped: failingRun(serial) }],
    ['the swapped run is unknown', { swapped: unknownRun(serial) }],
    ['the swapped run has not delayed the read', { swapped: passingRun(serial.with(2, readBalance(1, 1))) }],
    ['the swapped run has the original order', { swapped: passingRun(failing.with(1, delayedRead)) }],
    ['the delay alone hides the failure', { control: passingRun(failing) }],
    ['the control run is unknown', { control: unknownRun(failing) }],
  ])('is not the cause if %s', async (_, change) => {
    expect(await causeOf(failing, { ...runs, ...change })).toBeUndefined();
  });

  test('is not the cause if the limit leaves no control run', async () => {
    expect(await causeOf(failing, runs, { runsMax: 1 })).toBeUndefined();
  });
});

const [order, line, mail] = ['orders', 'lines', 'mails'].map((table) => insert(0, table));

describe('a fault', () => {
  const lost = { ...order, isLost: true };
  const failing = [lost, reset, order];
  const runs = { 'no faults from 20': passingRun([order]) };

  test('is confirmed if the run passes without it', async () => {
    expect(await causeOf(failing, runs)).toMatchObject({
      isConfirmed: true,
      summary:
        'With the fault (b), db executes (a), but request 1 never gets the response. (c) is the same statement as (a).',
      evidence: 'Confirmed: the failure disappears without (b).',
    });
  });

  test.each([
    ['fails', failingRun([order])],
    ['is unknown', unknownRun([order])],
    ['lacks the statement', passingRun([line])],
    ['loses the response too', passingRun([lost])],
  ])('is not the cause if the run without it %s', async (_, run) => {
    expect(await causeOf(failing, { 'no faults from 20': run })).toBeUndefined();
  });

  test('is not the cause if it has hit only a read', async () => {
    const read = readBalance(0, 0);
    expect(
      await causeOf([unanswered(read), reset, order], { 'no faults from 20': passingRun([read]) }),
    ).toBeUndefined();
  });

  test('is confirmed among several only if the run fails without the later ones', async () => {
    const withLater = { ...runs, 'no faults from 40': failingRun() };
    expect((await causeOf([...failing, reset], withLater)).evidence).toBe(
      'Confirmed: the failure disappears without (b) and the later faults, but remains if only the later ones are left out.',
    );
    expect(await causeOf([...failing, reset], runs)).toBeUndefined();
    expect(await causeOf([line, reset, mail, reset, lost], withLater)).toBeUndefined();
  });

  test.each([
    ['different', "'a'", "'b'"],
    ['masked', "'***'", "'***'"],
  ])('has no repeated statement if the values are %s', async (_, ...values) => {
    const [first, second] = values.map((value) => sql(0, `INSERT INTO orders VALUES (${value})`));
    const { summary } = await causeOf([unanswered(first), reset, second], { 'no faults from 20': passingRun([first]) });
    expect(summary).toBe('With the fault (b), request 1 gets no response to (a).');
  });

  test('is shown with the statement that the failed check is about', async () => {
    const steps = [lost, { ...line, isLost: true }, reset];
    const { summary } = await causeOf(
      steps,
      { 'no faults from 30': passingRun([order, line]) },
      { check: 'two lines' },
    );
    expect(summary).toContain('db executes (b)');
  });
});

describe('a crash', () => {
  const failing = [order, crash];
  const reached = [{ ...order, isDelayed: true }];
  const runs = {
    'no faults from 20': passingRun([order, line, mail]),
    'crash before 10': passingRun(reached),
    'crash after 10': failingRun(reached),
    'crash after 30': passingRun(reached),
  };

  test('between two writes is confirmed on both sides', async () => {
    const cause = await causeOf(failing, runs);
    expect(cause).toMatchObject({ isConfirmed: true, pattern: 'writes-without-transaction' });
    expect(sentencesOfCause(cause)).toEqual([
      'Two writes without a transaction: (a) takes effect, but (c) does not, because app1 is killed.',
      '(a) request 1: INSERT INTO orders VALUES (1)',
      '(b) app1 is killed',
      '(c) request 1: INSERT INTO lines VALUES (1) → never sent',
      "Confirmed: the failure disappears if the crash comes before (a), or after the request's last write.",
    ]);
  });

  test.each([
    ['no faults from 20', 'fails', failingRun([order, line, mail])],
    ['no faults from 20', 'has no further write of the request', passingRun([order, insert(1, 'lines')])],
    ['crash before 10', 'fails', failingRun(reached)],
    ['crash before 10', 'is unknown', unknownRun(reached)],
    ['crash before 10', 'misses its statement', passingRun([order])],
    ['crash after 10', 'passes', passingRun(reached)],
    ['crash after 10', 'is unknown', unknownRun(reached)],
    ['crash after 10', 'misses its statement', failingRun([order])],
  ])('is not the cause if the run "%s" %s', async (name, _, run) => {
    expect(await causeOf(failing, { ...runs, [name]: run })).toBeUndefined();
  });

  test('of another node is not the cause', async () => {
    expect(await causeOf([order, { ...crash, node: 'app2' }], runs)).toBeUndefined();
  });

  test.each([
    ['fails', failingRun(reached)],
    ['is unknown', unknownRun(reached)],
    ['misses its statement', passingRun([order])],
  ])('is confirmed on one side if a later crash %s', async (_, run) => {
    const { pattern, summary, evidence } = await causeOf(failing, { ...runs, 'crash after 30': run });
    expect(pattern).toBeUndefined();
    expect(summary).toBe('db gets (a), but app1 is killed before (c) takes effect.');
    expect(evidence).toBe('Confirmed: the failure disappears if the crash comes before (a).');
  });

  test('leaves nothing half done if a later request makes both writes', async () => {
    const retried = [...failing, insert(1, 'orders')];
    expect((await causeOf(retried, runs)).pattern).toBe('writes-without-transaction');
    const { pattern, summary, evidence } = await causeOf([...retried, insert(1, 'lines')], runs);
    expect(pattern).toBeUndefined();
    expect(summary).toContain('Request 2 then makes the first write again (d).');
    expect(evidence).toBe('Confirmed: the failure disappears if the crash comes before (a).');
  });

  test('after a commit is shown with the write that the failed check is about', async () => {
    const transaction = [sql(0, 'BEGIN'), mail, order, sql(0, 'COMMIT')];
    const experiments = {
      'no faults from 50': passingRun([...transaction, line]),
      'crash before 40': passingRun(reached),
      'crash after 40': failingRun(reached),
      'crash after 50': passingRun(reached),
    };
    const { summary, steps } = await causeOf([...transaction, crash], experiments, { check: 'empty orders' });
    expect(summary).toContain('without a shared transaction: (a, b) takes effect, but (d) does not');
    expect(steps[0].text).toBe(order.text);
  });
});
