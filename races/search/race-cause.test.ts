import { describe, expect, test } from 'vitest';
import {
  crash,
  failingRun,
  held,
  insert,
  passingRun,
  readBalance,
  released,
  reset,
  returning,
  setBalance,
  sql,
  stepsOf,
  unknownRun,
} from '../../application/causes/testing/built-steps.ts';
import { inconclusive } from '../../harness/explanations/application-trace.ts';
import { RaceCause } from './race-cause.ts';

const before = (step, fields) => ({ site: stepsOf([step])[0].site, skip: 0, ...fields });
const after = (step, fields) => before(step, { ...fields, isResponse: true });
const keyOf = ({ site, skip, isResponse, isInside, startsLockstep }) =>
  String([site, skip, isResponse, isInside, startsLockstep]);

/** `experiments` pairs holds with the results of their runs. No other hold is reached. */
function causeOf(finding, ...experiments) {
  const { steps, hold, form = 'twice', jobs, table = 'accounts', commits = [], backgroundSites = [] } = finding;
  const requests = form === 'crash' || form === 'lost-response' ? ['POST /a'] : ['POST /a', 'POST /a'];
  const order = { first: 0, holds: [hold] };
  const suspect = { kind: 'state', run: { steps: stepsOf(steps) }, order, differences: [{ table }], places: [table] };
  const withHold = async (point) => experiments.find(([each]) => keyOf(each) === keyOf(point))?.[1] ?? inconclusive;
  return new RaceCause({ form, requests, jobs }, suspect, { withHold, commits, backgroundSites }).find();
}

const unconfirmed = { isConfirmed: false, evidence: expect.stringMatching(/^No experiment confirmed/), conflicts: [] };

/** The results of the swapped run and of the control run that prove nothing. */
const insufficientResults = [
  ['the swapped run fails', failingRun, failingRun],
  ['the swapped run is unknown', unknownRun, failingRun],
  ['the swapped run misses its hold', () => inconclusive, failingRun],
  ['the control run passes', passingRun, passingRun],
  ['the control run is unknown', passingRun, unknownRun],
];

const [read, write] = [readBalance(0, 0), setBalance(0, 1)];
const other = [readBalance(1, 0), setBalance(1, 1)];
const race = { steps: [read, held(write), ...other, released(write), write], hold: before(write) };
const ownFirst = [read, write, readBalance(1, 1), setBalance(1, 2)];
const otherFirst = [...other, readBalance(0, 1), setBalance(0, 2)];
const lockstep = { steps: [held(read), read, other[0], write, other[1]], hold: before(read, { startsLockstep: true }) };

describe.each([
  {
    name: 'an earlier hold',
    finding: race,
    swap: before(read),
    control: after(read),
    swapped: otherFirst,
    order: '(a) after (c)',
  },
  {
    name: 'a later hold',
    finding: race,
    swap: after(write),
    control: race.hold,
    swapped: ownFirst,
    order: '(b) after (d)',
  },
  {
    name: 'a hold in place of lockstep',
    finding: lockstep,
    swap: after(write),
    control: lockstep.hold,
    swapped: ownFirst,
    order: '(b) after (c)',
  },
])('$name', ({ finding, swap, control, swapped, order }) => {
  const causeWith = (swappedRun, runOfControl) =>
    causeOf(finding, [swap, swappedRun], [control, runOfControl(finding.steps)]);

  test('confirms a race', async () => {
    expect(await causeWith(passingRun(swapped), failingRun)).toMatchObject({
      isConfirmed: true,
      pattern: 'lost-update',
      evidence: `Confirmed: in a run with ${order}, it returns balance=1, and the failure disappears.`,
    });
  });

  test.each(insufficientResults)('confirms nothing if %s', async (_, runOfSwap, runOfControl) => {
    expect(await causeWith(runOfSwap(swapped), runOfControl)).toMatchObject(unconfirmed);
  });

  test('confirms nothing if the order stays the same', async () => {
    expect(await causeWith(passingRun(finding.steps), failingRun)).toMatchObject(unconfirmed);
  });
});

describe('a race', () => {
  const earlierHold = [
    [before(read), passingRun(otherFirst)],
    [after(read), failingRun(race.steps)],
  ];
  const laterHold = [
    [after(write), passingRun(ownFirst)],
    [race.hold, failingRun(race.steps)],
  ];

  test('has no cause if no request was held', async () => {
    expect(await causeOf({ ...race, steps: ownFirst }, ...earlierHold)).toBeUndefined();
  });

  test('is only described if no experiment was made', async () => {
    const cause = await causeOf(race);
    expect(cause).toMatchObject({ ...unconfirmed, summary: 'The difference appears if (b) is delayed.' });
    expect(cause.steps.map(({ index }) => index)).toEqual([0, 1, 3, 5]);
  });

  test("is explained by the held request's read, unless it races with its own job", async () => {
    const conflictsOf = async (form) => (await causeOf({ ...race, form }, ...earlierHold, ...laterHold)).conflicts;
    expect(await conflictsOf('twice')).toEqual([{ from: 0, to: 3 }]);
    expect(await conflictsOf('job')).toEqual([{ from: 2, to: 5 }]);
  });

  test.each([0, 1, 2, 3])('is traced to the deciding read %i of four', async (deciding) => {
    const steps = [read, read, read, ...race.steps];
    const swapped = [...other, ...Array(4).fill(readBalance(0, 1))];
    const experiments = [0, 1, 2, 3].flatMap((skip) => [
      [
        before(read, { skip }),
        skip <= deciding ? passingRun(swapped.map((step) => ({ ...step, sentMs: undefined }))) : failingRun(),
      ],
      [after(read, { skip }), skip < deciding ? passingRun() : failingRun(steps)],
    ]);
    expect((await causeOf({ ...race, steps }, ...experiments)).conflicts).toEqual([{ from: deciding, to: 6 }]);
  });

  test("is not blamed on a read after its request's last write", async () => {
    const clear = (request) => sql(request, 'UPDATE accounts SET is_default = false WHERE is_default');
    const list = (...rows) => sql(1, 'SELECT id FROM accounts', returning(...rows));
    const [add, second] = [insert(0, 'accounts'), [clear(1), insert(1, 'accounts')]];
    const steps = [clear(0), held(add), ...second, list({ id: 1 }), released(add), add];
    const { conflicts } = await causeOf(
      { steps, hold: before(add) },
      [after(add), passingRun([clear(0), add, ...second, list({ id: 1 }, { id: 2 })])],
      [before(add), failingRun(steps)],
    );
    expect(conflicts).toEqual([{ from: 2, to: 6 }]);
  });

  test('is not blamed on background polls', async () => {
    const backgroundSites = other.map((step) => before(step).site);
    expect(await causeOf({ ...race, backgroundSites }, ...laterHold)).toMatchObject(unconfirmed);
  });

  test('is not blamed on other data if a lock may only have aligned the requests', async () => {
    const steps = race.steps.with(3, setBalance(1, 1, { waitedForLock: true }));
    expect(await causeOf({ ...race, steps, table: 'orders' }, ...laterHold)).toMatchObject(unconfirmed);
    expect((await causeOf({ ...race, steps, table: 'orders' }, ...earlierHold)).isConfirmed).toBe(true);
    expect((await causeOf({ ...race, steps }, ...laterHold)).isConfirmed).toBe(true);
    expect((await causeOf({ ...race, table: 'orders' }, ...laterHold)).isConfirmed).toBe(true);
  });

  test.each([
    ['a read', sql(1, 'SELECT id FROM accounts', returning()), returning({ id: 1 })],
    ['a write that is refused later', setBalance(1, 1), { result: { error: { kind: 'other' } } }],
  ])('is blamed on %s rather than on an insert that succeeds in both orders', async (_, step, laterResult) => {
    const steps = [held(write), insert(1, 'accounts'), step, insert(1, 'notes'), released(write), write];
    const swapped = passingRun([write, insert(1, 'accounts'), { ...step, ...laterResult }]);
    const cause = await causeOf({ ...race, steps }, [after(write), swapped], [race.hold, failingRun(steps)]);
    expect(cause.conflicts).toEqual([{ from: 2, to: 5 }]);
  });

  test.each([
    ['twice', undefined, 'request 1', undefined],
    ['webhook', undefined, 'request 1', 'repeated-webhook'],
    ['twice', [{}, {}], 'job 1', 'job-on-two-workers'],
    ['pair', [{}], 'the job', 'job-with-stale-data'],
  ])('of the form %s with the jobs %j names %s and its fixes', async (form, jobs, actor, anchor) => {
    const { steps, fixes } = await causeOf({ ...race, form, jobs });
    expect([steps[0].actor, fixes?.split('#')[1]]).toEqual([actor, anchor]);
  });
});

describe('an overlap of two statements', () => {
  const hold = before(write, { isInside: true });
  const overlap = [held(write), held(other[1]), write, held(write), other[1]];
  const causeWith = (steps, swapped, control) =>
    causeOf({ steps, hold }, [after(write, hold), swapped], [hold, control]);

  test('is confirmed if they pass one after the other', async () => {
    expect(await causeWith(overlap, passingRun(), failingRun())).toMatchObject({
      isConfirmed: true,
      summary: expect.stringContaining('Cause: (b) starts while (a) is still running in db.'),
      evidence: 'Confirmed: if (a) ends before (b) starts, the failure disappears.',
      conflicts: [{ from: 2, to: 4 }],
    });
  });

  test.each(insufficientResults)('is not confirmed if %s', async (_, runOfSwap, runOfControl) => {
    expect(await causeWith(overlap, runOfSwap(), runOfControl())).toMatchObject(unconfirmed);
  });

  test.each([
    ['the first never arrives', 2],
    ['the first has not waited in the database', 3],
    ['the second never arrives', 4],
  ])('is not confirmed if %s', async (_, index) => {
    expect(await causeWith(overlap.toSpliced(index, 1), passingRun(), failingRun())).toMatchObject(unconfirmed);
  });
});

describe('a crash', () => {
  const writes = ['carts', 'orders', 'lines', 'mails'].map((table) => insert(0, table));
  const [cart, order, line, mail] = writes;
  const commits = writes.map((step) => before(step));
  const finding = { form: 'crash', steps: [cart, order, held(line), crash], hold: before(line), commits };
  const earlier = [before(order), passingRun()];
  const later = [after(mail), passingRun()];
  const notPassing = [
    ['fails', failingRun()],
    ['is unknown', unknownRun()],
  ];
  const onlyEarlier = 'Confirmed: the failure disappears if the crash comes before (a).';

  test('is confirmed on both sides', async () => {
    expect(await causeOf(finding, earlier, later)).toMatchObject({
      isConfirmed: true,
      pattern: 'writes-without-transaction',
      evidence: "Confirmed: the failure disappears if the crash comes before (a), or after the request's last write.",
    });
  });

  test('is shown with the nearest write before which it is harmless', async () => {
    const earliest = [before(cart), passingRun()];
    expect((await causeOf(finding, earliest, earlier)).steps[0].text).toBe(order.text);
    expect((await causeOf(finding, earliest)).steps[0].text).toBe(cart.text);
  });

  test.each(notPassing)('is not confirmed if an earlier one %s', async (_, run) => {
    const cause = await causeOf(finding, [before(order), run], later);
    expect(cause).toMatchObject(unconfirmed);
    expect(cause.pattern).toBeUndefined();
  });

  test.each(notPassing)('is confirmed on one side if a later one %s', async (_, run) => {
    const { pattern, evidence } = await causeOf(finding, earlier, [after(mail), run]);
    expect([pattern, evidence]).toEqual([undefined, onlyEarlier]);
  });

  test('is not confirmed if no write precedes it', async () => {
    expect(await causeOf({ ...finding, steps: [held(line), crash] }, earlier, later)).toMatchObject({
      ...unconfirmed,
      summary: 'The difference appears if app1 is killed before (a).',
    });
  });

  test('has no pattern if the retry makes both writes, even with other values', async () => {
    const steps = [...finding.steps, sql(1, 'INSERT INTO orders VALUES (2)'), sql(1, 'INSERT INTO lines VALUES (2)')];
    const { pattern, summary } = await causeOf({ ...finding, steps }, earlier, later);
    expect(pattern).toBeUndefined();
    expect(summary).toContain('The retry then makes the first write again (d).');
  });

  test("is called harmless after another sender's write only if it was moved there", async () => {
    const inWorker = { ...finding, steps: [order, held(insert(undefined, 'lines')), crash] };
    expect((await causeOf(inWorker, earlier, later, [after(line), failingRun()])).evidence).toBe(onlyEarlier);
    const { pattern, evidence } = await causeOf(inWorker, earlier, [after(line), passingRun()]);
    expect(pattern).toBeUndefined();
    expect(evidence).toBe('Confirmed: the failure disappears if the crash comes before (a), or after (b).');
  });
});

describe('a lost response', () => {
  const call = insert(0, 'charges');
  const loss = [call, held({ ...call, isResponse: true }), reset];
  const causeWith = (steps, skip = 0) => causeOf({ form: 'lost-response', steps, hold: after(call, { skip }) });

  test.each([
    ['the response to (a) is lost, and the application repeats the call (c).', [...loss, call, call]],
    ['the responses to (a, c) are lost, and the application repeats the call (c, e).', [...loss, ...loss, call]],
  ])('is confirmed if %s', async (sentence, steps) => {
    expect(await causeWith(steps)).toMatchObject({
      isConfirmed: true,
      summary: expect.stringContaining(sentence),
      evidence: 'Confirmed: in a run without the loss, there are fewer such calls, and the failure disappears.',
    });
  });

  test('is not confirmed unless the same call follows it', async () => {
    expect(await causeWith([...loss, insert(0, 'refunds')])).toMatchObject(unconfirmed);
    expect(await causeWith([call, ...loss], 1)).toMatchObject(unconfirmed);
  });
});
