import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { githubReportOf } from '../../cli/terminal/races-output.ts';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { errorWith } from '../../dev/testing/error-with.ts';
import { readJson } from '../../reports/store/recorded-run.ts';
import { sampleFinding, samplePair, sampleSearch, step } from '../report/testing/sample-races.ts';
import { concludeSearch } from './conclude-search.ts';
import { readFindingFile } from './finding-file.ts';

const cwd = temporaryFolder();
const store = join(cwd, 'store');
const findings = [sampleFinding];
const ofKind = (kind) => ({ findings: [{ ...sampleFinding, kind }] });
/** One tested pair, and three others. */
const mostly = (status, requestsRaced = 1) => {
  const { pairs, counts } = sampleSearch({
    pairs: [samplePair(), ...Array(3).fill(samplePair({ status, orders: 0 }))],
  });
  return { pairs, counts: { ...counts, requestsRaced } };
};
const accept = { accept: true, acceptedFile: join(cwd, 'accepted.yml') };

function conclude(fields, { aborted = false, ...options } = {}) {
  const origin = {
    spec: { target: 'bank', runtime: 'sim', seed: 7 },
    given: { store, report: false, ...options },
    accepted: { ignore: [], entries: [] },
    startedAt: new Date(),
  };
  return concludeSearch(sampleSearch(fields), origin, { signal: { aborted } });
}

test.for([
  ['no finding', true, {}],
  ['a state finding', false, { findings }],
  ['a crash finding', false, ofKind('crash')],
  ['a reply finding', true, ofKind('reply')],
  ['an error finding', true, ofKind('error')],
  ['a reply finding and strict', false, ofKind('reply'), { strict: true }],
  ['no pair', 'unknown', { pairs: [] }],
  ['no tested pair', 'unknown', { pairs: [samplePair({ status: 'left-out', orders: 0 })] }],
  ['mostly untestable pairs', 'unknown', mostly('not-tested'), { forMs: 1000 }],
  ['most requests left out by the default limit', 'unknown', mostly('left-out')],
  ['half of the requests raced', true, mostly('left-out', 2)],
  ['most requests left out by an explicit limit', true, mostly('left-out'), { forMs: 1000 }],
  ['a floor that is missed', 'unknown', mostly('left-out'), { forMs: 1000, minTested: 26 }],
  ['a floor that is met', true, mostly('not-tested'), { minTested: 25 }],
  ['a problem', 'unknown', { problems: ['failed'] }],
  ['an interrupt', 'unknown', {}, { aborted: true }],
  ['a finding before an interrupt', false, { findings }, { aborted: true }],
  ['accept', true, { findings }, accept],
  ['accept and a problem', 'unknown', { findings, problems: ['failed'] }, accept],
])('with %s, valid is %s, for JUnit and GitHub too', async ([, valid, fields, options]) => {
  const junit = join(cwd, 'junit.xml');
  const results = await conclude(fields, { ...options, junit });
  expect(results.valid).toBe(valid);
  expect(readFileSync(junit, 'utf8').includes('failures="0" errors="0"')).toBe(valid === true);
  expect(githubReportOf(results).problems).toHaveLength(valid === true ? 0 : 1);
});

test('the reason of a valid search says if pairs were left out', async () => {
  const { reason } = await conclude({ pairs: [samplePair(), samplePair({ status: 'left-out', orders: 0 })] });
  expect(reason).toContain('only 1 of 2 pairs (50%)');
});

test('each finding has a file with its test and its order, but no seed', async () => {
  const options = { nodes: 2, targetOption: 'a=1,b=2', strict: true };
  const results = await conclude({ findings: [sampleFinding, sampleFinding] }, { ...options, seed: 7 });
  const [{ file, kind, requests, places, form, order }, second] = results.findings;
  expect(second.file).not.toBe(file);
  expect(readFindingFile(file)).toEqual({
    target: 'bank',
    options: { ...options, workload: 'deposits' },
    race: { kind, requests, places, form, order },
  });
  writeFileSync(file, readFileSync(file, 'utf8').replace('version: 1', 'version: 2'));
  expect(() => readFindingFile(file)).toThrow(errorWith('invalid-value', 'newer'));
});

test('replay does not run a stored test command', async () => {
  await conclude({ findings: [{ ...sampleFinding, scenario: undefined }] }, { test: 'pytest tests' });
  const { code, stdout } = await ftestHere(['replay', 'store/latest'], { cwd });
  expect([code, stdout]).toEqual([254, expect.stringContaining("--test 'pytest tests'")]);
});

test('source excerpts are masked, and can be turned off', async () => {
  writeFileSync(join(cwd, 'db.js'), 'connect("postgres://shop:opensesame@db");\nquery();');
  const source = join(cwd, 'db.js:2');
  const steps = [step(0, 'SELECT 1', { source }), step(0, 'SELECT 2', { source: 'missing.js:1' })];
  const excerptsWith = async (options) =>
    readJson(join((await conclude({ findings: [{ ...sampleFinding, steps }] }, options)).store, 'race-search.json'))
      .excerpts;
  expect(await excerptsWith({})).toEqual({
    [source]: { firstLine: 1, line: 2, lines: ['connect("postgres://shop:***@db");', 'query();'] },
  });
  expect(await excerptsWith({ source: false })).toEqual({});
});
