/** A fixed run of a scenario: two deposits, of which one is lost. */

import type { ApplicationStep, Cause } from '../../harness/explanations/application-trace.ts';
import type { Results } from '../../harness/results/results.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { History } from '../../history/history.ts';
import { deposit, read, step, write } from '../../races/report/testing/sample-races.ts';
import type { ReportInput } from '../html/html.ts';

/** The terms of protocols and histories, which mean nothing to the developer of an application. */
export const protocolVocabulary =
  /(?<![-\w])(?:ops?|nemes[ie]s|workloads?|checkers?|compare-and-set|linearizab\w+|simulated hours|(?:short|long) runs?|distinct states?|rounds?|load done|by itself|indeterminate|\d+ (?:ok|fail|info|clients?)(?=,|;|$))\b/im;

const frames = [
  { name: 'load', location: 'src/accounts.ts:2' },
  { name: 'deposit', location: 'src/routes.ts:8' },
  { name: 'handle', location: '../node_modules/router/layer.js:95' },
];

const rows = { columns: ['balance', 'owner'], values: [['0', 'Ada']], count: 1 };

export const sampleSteps: readonly ApplicationStep[] = [
  step(0, deposit, { kind: 'request' }),
  step(1, deposit, { kind: 'request' }),
  step(0, 'BEGIN'),
  { ...read(0), source: 'src/accounts.ts:2', frames, rows },
  step(1, 'BEGIN'),
  read(1),
  write(1),
  { ...write(0), waitedForLock: true as const, respondedMs: 8.5 },
  step(1, 'COMMIT'),
  step(1, '200 OK', { kind: 'reply' }),
  step(0, 'COMMIT'),
  step(0, '200 OK', { kind: 'reply' }),
  { kind: 'fault' as const, node: '', text: 'pause db1' },
].map((each, atMs) => ({ ...each, atMs }));

const update = 'UPDATE accounts SET balance = 10 WHERE id = 1';

export const sampleCause: Cause = {
  isConfirmed: true,
  pattern: 'lost-update',
  summary: 'Lost update: request 1 overwrites a change that it has not read.',
  steps: [
    {
      index: 3,
      actor: 'request 1, T1',
      text: 'SELECT balance FROM accounts WHERE id = 1',
      result: 'balance 0',
      frames,
    },
    { index: 6, actor: 'request 2, T2', text: update, frames: frames.slice(1) },
    { index: 7, actor: 'request 1, T1', text: update, frames: frames.slice(1) },
  ],
  evidence: 'With (a) after (b), the failure disappears.',
  conflicts: [{ from: 3, to: 6 }],
  foldedStatements: 5,
  fixes: 'docs/guides/fixes.md#lost-update',
};

/** Returns the steps of further requests, each with 100 of them. Their statements are as long as those of an ORM. */
export function laterSteps(count: number): readonly ApplicationStep[] {
  const columns = Array.from({ length: 20 }, (_, column) => `field_${column}`);
  const list = columns.map((name) => `"item"."${name}" AS "item_${name}"`).join(', ');
  return Array.from({ length: count }, (_, index) => {
    const [request, atMs] = [2 + Math.floor(index / 100), sampleSteps.length + index];
    if (index % 100 === 0) return step(request, 'GET /items', { kind: 'request', atMs });
    const values = [columns.map((_, column) => `${index}/${column}`)];
    return step(request, `SELECT ${list} FROM "item" WHERE id = $1 [${index}]`, {
      atMs,
      frames,
      rows: { columns, values, count: 1 },
    });
  });
}

const message = 'Expected values to be equal:\n+ actual - expected\n\n  {\n+   balance: 10\n-   balance: 20\n  }';
const error = message.replace(/\s+/g, ' ');
const location = 'bank.test.ts:5';

const sampleResults: Results = {
  target: 'bank',
  workload: 'deposits',
  nemesis: ['pause'],
  runtime: 'sim',
  seed: 1,
  bug: null,
  valid: false,
  expected: null,
  cause: sampleCause,
  checkers: { scenario: { valid: false, reason: `Scenario failed at ${location}: ${error}`, location, message } },
  stats: { invoke: 1, ok: 0, fail: 1, info: 0 },
  activity: { requests: 2, statements: 8, faults: 1 },
  faults: { pause: 1 },
  simulatedMs: 13,
  wallMs: 900,
  history: { lines: 2, sha256: '' },
  store: 'store/latest',
  report: 'store/latest/index.html',
  reproduce: 'ftest bank --workload deposits --nemesis pause --seed 1',
  interrupted: false,
  coveragePoints: {},
  marks: {},
  nodeChanges: [],
  brokenInvariants: [],
};

export function sampleApplication(fields: Partial<Results> = {}, steps = sampleSteps): ReportInput {
  const op = { process: 0, f: 'scenario', value: null };
  return {
    results: { ...sampleResults, ...fields },
    spec: { ...defaultSpec('bank', 'deposits', 1), nemesis: ['pause'], isScenario: true },
    history: History.from([
      { ...op, index: 0, time: 0, type: 'invoke' },
      { ...op, index: 1, time: 13e6, type: 'fail', error },
    ]),
    applicationTrace: { requests: steps.filter(({ kind }) => kind === 'request').map(({ text }) => text), steps },
    excerpts: {
      [location]: { firstLine: 5, line: 5, lines: ['assert.deepEqual(account, { balance: 20 });'] },
      'src/accounts.ts:2': { firstLine: 1, line: 2, lines: ['function load(id) {', '  return query(select, id);'] },
      'src/routes.ts:8': { firstLine: 8, line: 8, lines: ['await save(id, (await load(id)) + amount);'] },
    },
  };
}
