/** Tests which runs count as evidence for the cause of a race. */

import { describe, expect, test } from 'vitest';
import { crash, held, insert, stepsOf } from '../../application/causes/testing/built-steps.ts';
import { inconclusive } from '../../harness/explanations/application-trace.ts';
import { Gaps } from '../model/gaps.ts';
import { exactRules } from '../serial/generated-values.ts';
import { Comparison } from './comparison.ts';
import { causeOfJobFault, causeOfRepetition } from './jobs/repetition-cause.ts';
import { Untestable } from './trials.ts';

const ok = { kind: 'ok', status: 200 };
const order = {
  first: 0,
  copies: 1,
  holds: [
    { site: 'first', skip: 0 },
    { site: 'second', skip: 0 },
  ],
};

/** A run that inserts a row into each of the tables. */
const runOf = (tables, fields) => ({
  changes: tables.map((table) => ({ table, after: { total: 1 } })),
  context: { startMs: 0, endMs: 1, delayMs: 1, issued: [] },
  replies: [ok, ok],
  holdsReached: 1,
  statements: [],
  steps: [],
  ...fields,
});

function comparisonOf(perform, { runtime = 'sim', serialRun = runOf(['orders']), pair } = {}) {
  const request = { name: 'POST /orders', reply: ok };
  const recorded = {
    trials: { test: { spec: { runtime } } },
    gaps: new Gaps(),
    attemptCounters: [],
    sessionTables: [],
  };
  const serial = { rules: exactRules, perform, inOrder: async () => serialRun };
  return new Comparison(recorded, { form: 'twice', first: request, second: request, ...pair }, serial);
}

describe('a run with a moved hold', () => {
  const suspect = { order, kind: 'state', places: ['orders'], excused: [] };
  const hold = { site: 'moved', skip: 0 };
  const resultOf = (perform, options) => comparisonOf(perform, options).withHold(suspect, hold);
  const otherReply = runOf(['orders'], { replies: [ok, { ...ok, status: 201 }] });

  test.each([
    ['passes if it equals a serial run', runOf(['orders']), true, false],
    ['passes if only a reply differs', otherReply, true, false],
    ['fails if it has the same difference', runOf(['orders', 'orders']), false, true],
    ['proves nothing if other data differs', runOf(['orders', 'lines']), false, false],
    ['proves nothing if a node exits', runOf(['orders'], { exit: 'app1 exited' }), false, false],
    ['proves nothing if it misses the hold', runOf(['orders'], { holdsReached: 0 }), false, false],
  ])('%s', async (_, run, hasPassed, hasFailed) => {
    expect(await resultOf(async () => run)).toMatchObject({ hasPassed, hasFailed });
  });

  test('fails if a reply differs, and the finding is about replies', async () => {
    const result = await comparisonOf(async () => otherReply).withHold({ ...suspect, kind: 'reply', places: [] }, hold);
    expect(result).toMatchObject({ hasPassed: false, hasFailed: true });
  });

  test('is traced, and keeps the second hold', async () => {
    expect.assertions(1);
    await resultOf(async ({ holds }, _, { isTraced }) => {
      expect({ holds, isTraced }).toEqual({ holds: [hold, order.holds[1]], isTraced: true });
      return runOf(['orders']);
    });
  });

  test('proves nothing in real time, or if it cannot be made', async () => {
    expect(await resultOf(async () => runOf(['orders']), { runtime: 'process' })).toEqual(inconclusive);
    expect(await resultOf(() => Promise.reject(new Untestable('runs-differ')))).toEqual(inconclusive);
  });
});

describe.each([
  [
    'a crash of a job',
    { form: 'crash', fault: 'crash', first: { job: {} } },
    (suspect) => causeOfJobFault(suspect, 'crash'),
  ],
  [
    'a second delivery',
    { form: 'late-webhook', expectsOnce: true },
    (suspect) => causeOfRepetition(suspect, 'late-webhook'),
  ],
])('%s', (_, pair, causeOf) => {
  const breaking = (name) => ({ brokenRules: { names: [name] } });
  const steps = stepsOf([{ kind: 'request', node: 'app1', text: 'POST /paid' }, held(insert(0, 'orders')), crash]);

  async function causeBeside(serialRun) {
    const run = runOf(['orders'], { ...breaking('orders ship'), steps, interruption: { waitedMs: 0 } });
    return causeOf(await comparisonOf(async () => run, { serialRun, pair }).attempt(order));
  }

  test('is not the cause of a broken rule that the serial run breaks too', async () => {
    expect(await causeBeside(runOf(['orders'], breaking('orders ship')))).toBeUndefined();
  });

  test.each([
    ['breaks no rule', runOf(['orders'])],
    ['breaks another rule', runOf(['orders'], breaking('totals match'))],
    ['has other data', runOf([], breaking('orders ship'))],
  ])('is confirmed if the serial run %s', async (_, serialRun) => {
    expect(await causeBeside(serialRun)).toMatchObject({ isConfirmed: true });
  });
});
