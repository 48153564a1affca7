/** Tests which runs count as evidence for the cause of an application's failure. */

import { expect, test } from 'vitest';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { History } from '../../../history/history.ts';
import { withCause } from './application-cause.ts';

const sql = 'INSERT INTO orders VALUES (1)';
const decoded = { protocol: 'postgres', sql, parameters: [] };
const unanswered = { kind: 'request', from: 'n1', to: 'db', connection: 1, sentNs: 1e6, text: sql, decoded };
const answered = { ...unanswered, response: { text: 'INSERT 0 1', sentNs: 3e6 } };

const historyOf = (...ops) => History.from(ops.map((op, index) => ({ index, time: 2e6, ...op })));
const kill = { process: 'nemesis', type: 'info', f: 'kill', value: { f: 'kill', nodes: ['n1'] } };
const start = { process: 0, type: 'invoke', f: 'scenario', value: null };

function runOf(verdicts, history = historyOf(start, { ...start, type: 'ok', value: 'passed' })) {
  const valid = [false, 'unknown', true].find((each) => Object.values(verdicts).includes(each));
  const checkers = Object.fromEntries(Object.entries(verdicts).map(([name, valid]) => [name, { valid }]));
  return { spec: defaultSpec('app', 'orders', 1, 1), results: { valid, checkers }, history };
}

/** A kill has hit a statement. `experiment` returns the run without that kill. */
async function causeOf(verdicts, experiment, signal) {
  const perform = async ({ intervention }, _, journal) => {
    expect(intervention).toEqual({ type: 'fewer-faults', fromMs: 2 });
    journal.programSteps([answered]);
    return experiment();
  };
  const failing = runOf(verdicts, historyOf(kill, kill));
  return (await withCause(failing, [unanswered], undefined, { signal, perform })).results.cause;
}

test.each([
  ['scenario', 'passes', runOf({ scenario: true })],
  ['scenario', 'ends with too few faults to be valid', runOf({ scenario: 'unknown' })],
  ['audit', 'passes without a scenario', runOf({ audit: true }, historyOf())],
])('the cause of a failed %s is confirmed if the experiment %s', async (checker, _, run) => {
  expect(await causeOf({ [checker]: false }, () => run)).toMatchObject({
    isConfirmed: true,
    evidence: 'Confirmed: the failure disappears without (b).',
  });
});

test.each([
  ['scenario', 'fails too', runOf({ scenario: false })],
  ['scenario', 'fails another checker', runOf({ scenario: true, nodes: false })],
  ['scenario', 'does not reach the end of the scenario', runOf({ scenario: 'unknown' }, historyOf(start))],
  ['scenario', 'does not start', runOf({ 'start-up': 'unknown' }, historyOf())],
  ['scenario', 'has an unknown audit', runOf({ scenario: true, audit: 'unknown' })],
  ['audit', 'skips the audit', runOf({ scenario: true })],
  ['set', 'is unknown to that checker', runOf({ set: 'unknown', audit: true })],
])('a failed %s has no cause if the experiment %s', async (checker, _, run) => {
  expect(await causeOf({ [checker]: false }, () => run)).toBeUndefined();
});

test('an experiment that throws confirms nothing', async () => {
  expect(await causeOf({ scenario: false }, () => Promise.reject(new Error('n1 did not start')))).toBeUndefined();
});

test('an interrupted experiment confirms nothing', async () => {
  const interrupt = new AbortController();
  const experiment = () => {
    interrupt.abort();
    return runOf({ scenario: true });
  };
  expect(await causeOf({ scenario: false }, experiment, interrupt.signal)).toBeUndefined();
});

test.each([{ scenario: false, determinism: 'unknown' }, { scenario: true }])(
  'a run with %j has no cause',
  async (verdicts) => {
    expect(await causeOf(verdicts, () => runOf({ scenario: true }))).toBeUndefined();
  },
);
