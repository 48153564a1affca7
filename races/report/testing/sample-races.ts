/** Fixed results of a search for races: two deposits, of which one is lost. */

import type { ApplicationStep } from '../../../harness/explanations/application-trace.ts';
import { Gaps } from '../../model/gaps.ts';
import type { RaceFinding, RacePair, RaceSearchResults } from '../../model/results.ts';
import type { StoredRaces } from '../stored-races.ts';

export const deposit = 'POST /accounts/:id/deposits';

export function step(request: number, text: string, fields: Partial<ApplicationStep> = {}): ApplicationStep {
  return { kind: 'statement', atMs: 1, request, node: 'app1', to: 'db1', connection: request, text, ...fields };
}

export const read = (request: number): ApplicationStep =>
  step(request, 'SELECT balance FROM accounts WHERE id = $1 [1]', {
    reads: ['accounts'],
    response: '(0)',
    source: 'bank.ts:2',
  });

export const write = (request: number): ApplicationStep =>
  step(request, 'UPDATE accounts SET balance = $1 WHERE id = $2 [10, 1]', {
    reads: ['accounts'],
    writes: ['accounts'],
  });

const ok = { kind: 'ok', status: 200 } as const;

export const sampleFinding: RaceFinding = {
  kind: 'state',
  requests: [deposit, deposit],
  places: ['accounts.balance'],
  form: 'twice',
  scenario: 'deposits',
  requestNumbers: [2, 2],
  order: { first: 0, holds: [{ site: 'UPDATE accounts SET balance = ? WHERE id = ?', skip: 0 }], copies: 1 },
  headline: `${deposit}, sent twice at once, leaves data that no order of the two requests leaves.`,
  details: [{ subject: 'accounts', text: 'balance is 10; one after the other it is 20' }],
  explanation: ['Both read accounts (bank.ts:2) before either changes it.'],
  differences: [
    {
      table: 'accounts',
      inserted: { actual: 0, serial: 0 },
      rows: [
        {
          columns: ['balance'],
          before: { id: 1, balance: 0 },
          actual: { id: 1, balance: 10 },
          serial: { id: 1, balance: 20 },
        },
      ],
    },
  ],
  replies: [ok, ok],
  serialReplies: [ok, ok],
  alsoWith: [],
  steps: [
    step(0, deposit, { kind: 'request' }),
    step(0, 'BEGIN'),
    read(0),
    step(0, write(0).text, { kind: 'hold' }),
    step(1, deposit, { kind: 'request' }),
    step(1, 'BEGIN'),
    read(1),
    write(1),
    step(1, 'COMMIT', { writes: ['accounts'] }),
    step(1, '200', { kind: 'reply' }),
    step(0, write(0).text, { kind: 'release' }),
    write(0),
    step(0, 'COMMIT', { writes: ['accounts'] }),
    step(0, '200', { kind: 'reply' }),
  ],
};

export function samplePair(fields: Partial<RacePair> = {}): RacePair {
  const { requests, form, requestNumbers } = sampleFinding;
  return { requests, form, requestNumbers, status: 'passed', orders: 3, ordersLeftOut: 0, ...fields };
}

/** By default, one pair has passed. */
export function sampleSearch(fields: Partial<RaceSearchResults> = {}): RaceSearchResults {
  const { pairs = [samplePair()] } = fields;
  const sum = (measure: (pair: RacePair) => number | boolean): number =>
    pairs.reduce((total, pair) => total + Number(measure(pair)), 0);
  const counts = {
    requests: 9,
    writingRequests: 5,
    distinctRequests: 4,
    requestsRaced: 4,
    pairs: pairs.length,
    pairsTested: sum(({ orders }) => orders > 0),
    pairsNotTested: sum(({ status }) => status === 'not-tested'),
    pairsLeftOut: sum(({ status }) => status === 'left-out'),
    orders: sum(({ orders }) => orders),
    ordersLeftOut: sum(({ ordersLeftOut }) => ordersLeftOut),
    runs: 20,
  };
  return {
    findings: [],
    accepted: [],
    pairs,
    counts,
    problems: [],
    gaps: [],
    warnings: [],
    backgroundPlaces: [],
    ...fields,
  };
}

/** An invalid search with one finding, and pairs with every other status. */
export function sampleStoredSearch(fields: Partial<RaceFinding> = {}): StoredRaces {
  const crash = (name: string, rest: Partial<RacePair>): RacePair =>
    samplePair({ requests: [name], form: 'crash', ...rest });
  const untested = { status: 'not-tested', orders: 0, reason: 'the serial runs do not repeat' } as const;
  const pairs = [
    samplePair({ status: 'finding' }),
    crash(deposit, {}),
    crash('POST /accounts', { ordersLeftOut: 2 }),
    crash('POST /draws', untested),
    crash('POST /prizes', untested),
    crash('POST /cards', { status: 'left-out', orders: 0 }),
  ];
  const gaps = new Gaps()
    .add('time-limit', ['POST /accounts with a crash', 'POST /cards with a crash'])
    .add('runs-differ', ['POST /draws with a crash', 'POST /prizes with a crash'], untested.reason)
    .allow('background-data', ['jobs'], { pair: 'POST /cards twice', quote: () => 'jobs has {"id":1}' });
  const file = 'store/latest/findings/deposits.yaml';
  return {
    versions: { ftest: '0.3.0', node: '20.20.0' },
    commandLine: 'ftest races bank',
    startedAt: '2026-01-01T00:00:00.000Z',
    excerpts: { 'bank.ts:2': { firstLine: 1, line: 2, lines: ['await begin();', 'const balance = await load(id);'] } },
    results: {
      ...sampleSearch({ pairs, gaps: gaps.all, backgroundPlaces: ['jobs'] }),
      valid: false,
      reason: '1 finding',
      findings: [{ ...sampleFinding, ...fields, fails: true, file, replay: `ftest replay ${file}` }],
      target: 'bank',
      runtime: 'sim',
      seed: 7,
      interrupted: false,
      hasExplicitLimit: false,
      runsAsProcesses: true,
      acceptedFile: 'ftest.races.yml',
      newlyAccepted: 0,
      stale: [
        { kind: 'crash', requests: [deposit], places: ['log'], line: 5, reason: 'no order showed this difference' },
      ],
      ignored: [],
      reproduce: 'ftest races bank --seed 7',
      store: 'store/latest',
      report: 'store/latest/index.html',
      wallMs: 4000,
    },
  };
}
