import { expect, test } from 'vitest';
import { quoteLog } from '../../harness/results/log-tail.ts';
import { renderRace } from '../../races/report/races-terminal.ts';
import { sampleFinding } from '../../races/report/testing/sample-races.ts';
import { renderHtml } from '../html/html.ts';
import { ProgressTracker, progressLine } from '../terminal/progress.ts';
import { rowCountOf } from '../terminal/screen.ts';
import { describeSearch, describeSpeed } from '../terminal/search-progress.ts';
import { renderSummary } from '../terminal/terminal.ts';
import { protocolVocabulary, sampleApplication, sampleCause } from '../testing/sample-application.ts';
import { renderApplicationSummary } from './application-terminal.ts';

const terminal = { colours: false, columns: 100 };
const { results, spec } = sampleApplication();
const { scenario } = results.checkers;

const rule = { message: 'no debts', kind: 'always', node: 'db1', timeNs: 5e6, location: 'audit.sql:2' };
const details = JSON.stringify({ count: 7, firstRows: [{ id: 1, balance: -5, owner: null }] });
const log = ['Error: boom', '    at server.js:1', '::error::exiting'];

const runs = {
  'a confirmed cause': { cause: sampleCause },
  'a valid run': { valid: true, checkers: { scenario: { valid: true } } },
  'an unknown run': {
    valid: 'unknown',
    checkers: { scenario: { valid: 'unknown', reason: 'the scenario did not finish' } },
  },
  'a rule': { checkers: { assertions: { valid: false, violated: [{ ...rule, details }] } } },
  'an exit': { checkers: { nodes: { valid: false, reason: `app1 exited. ${quoteLog(log)}`, exits: [{ log }] } } },
  'a run of an earlier version': {
    activity: undefined,
    checkers: { scenario: { ...scenario, message: undefined } },
    trace: ['0.001 s  Request 1 → app1: POST /deposits'],
  },
};

test.for(Object.entries(runs))('the summary and the report of %s use the terms of applications', ([, fields]) => {
  const run = {
    ...sampleApplication({ cause: undefined, ...fields }, []),
    spec: { ...spec, options: { audit: 'audit.sql' } },
  };
  const summary = renderSummary(run, terminal);
  const page = renderHtml(run, { script: '', style: '' });
  expect(summary.replace('npx ', '')).toMatchSnapshot();
  expect(summary + page).not.toMatch(protocolVocabulary);
  if (fields.trace) expect(page).toContain('POST /deposits');
  if (fields.checkers?.assertions) expect(page).toContain('<td>-5</td><td>NULL</td>');
});

test('progress counts requests, statements, and faults', () => {
  const tracker = new ProgressTracker(spec);
  for (const index of [0, 1])
    tracker.onOp({ index, time: index, process: 'nemesis', type: 'info', f: 'pause', value: { nodes: ['n1'] } });
  tracker.onCounts({ requests: 2, statements: 8 });
  const search = { ...results, rounds: 1, shortRuns: 0, longRuns: 1, coverageFeatures: 3, elapsedMs: 1000 };
  for (const line of [progressLine(tracker.snapshot(), spec), `${describeSearch(search)} ${describeSpeed(search)}`]) {
    expect(line).toContain('2 requests, 8 statements, and 1 fault');
    expect(line).not.toMatch(protocolVocabulary);
  }
});

test('a long failure and a long cause fit on one screen, with every step and its innermost frame', () => {
  const steps = Array.from({ length: 8 }, (_, i) => ({
    actor: 'request 1',
    text: `SELECT ${i}`,
    frames: [0, 1, 2].map((depth) => ({ name: 'f'.repeat(60), location: `file${i}.ts:${depth}` })),
  }));
  const cause = { ...sampleCause, steps };
  const run = sampleApplication({ cause, checkers: { scenario: { ...scenario, message: 'line\n'.repeat(50) } } });
  const details = Array(20).fill(sampleFinding.details[0]);
  for (const text of [
    renderSummary(run, terminal).split('\n  test ')[0],
    renderRace({ ...sampleFinding, cause, details }, terminal),
  ]) {
    expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(30);
    for (const i of steps.keys()) expect(text).toMatch(new RegExp(`SELECT ${i}\n.*file${i}.ts:0`));
  }
});

test.for([
  ['cause', { cause: { ...sampleCause, steps: Array(8).fill(sampleCause.steps).flat() } }],
  ['trace', { cause: undefined, trace: Array(200).fill('0.001 s  Request 1 → app1: POST /deposits') }],
])('many long failures with a long %s can be limited to a part of the screen', ([, fields]) => {
  const message = 'expected 10 to be 20\n'.repeat(100);
  const checkers = { scenario: { ...scenario, message }, assertions: { valid: false, violated: Array(9).fill(rule) } };
  const run = sampleApplication({ checkers, ...fields });
  expect(rowCountOf(renderApplicationSummary(run, terminal, []), terminal)).toBeGreaterThan(40);
  expect(rowCountOf(renderApplicationSummary(run, terminal, [], 20), terminal)).toBeLessThanOrEqual(27);
});
