import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { selectCases } from './bug-arguments.ts';
import { bugCases, halfOf, idOf } from './bug-cases.ts';
import { isConclusive, readResults } from './bug-results.ts';
import { bugOf } from './bug-symptoms.ts';
import { atEqualCpuTime, mechanismsTable } from './bug-tables.ts';
import { root } from './measured.ts';
import { newestReleases, tunedServerBugs } from './server-bugs.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-bugs-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

const bench = (...args) =>
  execaNode('dist/dev/bench/bugs.js', args, { cwd: root, reject: false, env: { FTEST_RELEASES: folder } });

test('ids are unique, and every tuned bug exists', () => {
  expect(new Set(bugCases.map(idOf)).size).toBe(bugCases.length);
  expect(selectCases(tunedServerBugs).filter(({ isTuned }) => isTuned)).toHaveLength(tunedServerBugs.length);
});

test('a bug is in the same half in every group, and each kind of name narrows the selection', () => {
  expect(selectCases(['commit-before-all-votes']).map(halfOf)).toEqual(['tuning', 'tuning']);
  expect(selectCases(['commit-before-all-votes', 'opaque', 'patched', 'tuning'])).toMatchObject([{ group: 'opaque' }]);
  expect(() => selectCases(['commit-before-all-votes', 'held-out'])).toThrow('no bug matches');
});

test('a finding counts for the first symptom that its violation and its run have', () => {
  const symptoms = {
    compaction: { checkers: ['set'], faults: ['kill'], operation: 'compact' },
    crash: { checkers: ['set'], faults: ['kill'] },
  };
  const bugIn = (spec, checker = 'set') =>
    bugOf(symptoms, { violation: { checker, reason: '' }, spec: { nemesis: [], options: {}, ...spec } });
  expect(bugIn({ schedule: { faults: ['at 1 s operate compact n1', 'at 2 s kill n1'] } })).toBe('compaction');
  expect(bugIn({ nemesis: ['kill', 'operation'] })).toBe('compaction');
  expect(bugIn({ nemesis: ['kill', 'operation'], options: { operation: 'snapshot' } })).toBe('crash');
  expect(bugIn({ nemesis: ['pause'] })).toBeUndefined();
  expect(bugIn({ nemesis: ['kill'] }, 'recovery')).toBeUndefined();
  expect(bugOf({ any: {} }, { violation: { checker: 'error', reason: 'unknown option' } })).toBeUndefined();
});

test('labels are compared on their common searches, at the lower limit', () => {
  const [common, other] = bugCases.map(idOf);
  const results = [
    { label: 'old', id: common, seed: 1, limitS: 30, found: true, cpuS: 20 },
    { label: 'new', id: common, seed: 1, limitS: 60, found: true, cpuS: 40 },
    { label: 'new', id: other, seed: 1, limitS: 60, found: true, cpuS: 1 },
  ];
  expect(atEqualCpuTime(results, 'old', 'new')).toMatchObject([{ found: true }, { found: false, limitS: 30 }]);
});

test('a search without a mechanism is compared with the whole search on the same bugs', () => {
  const [first, second, third] = bugCases.map(idOf);
  const search = { seed: 1, limitS: 30, cpuS: 10 };
  const results = [
    ...[first, second, third].map((id) => ({ ...search, id, label: 'whole', found: true })),
    ...[first, second].map((id) => ({ ...search, id, label: 'no walks', without: 'walks', found: id === first })),
    { ...search, id: first, label: 'neither', without: 'walks,stall', found: false },
  ];
  expect(mechanismsTable(results)).toMatch(/`walks` +\| none +\| 1 of 2 +\| 2 of 2/);
  expect(mechanismsTable(results)).toMatch(/`stall` +\| `walks` +\| 0 of 1 +\| 1 of 1/);
});

test('the bugs of one server share its newest release as their fixed version', () => {
  const names = selectCases(['simulated', 'etcd']).map(({ fixed }) => fixed.name);
  expect(new Set(names)).toEqual(new Set([`etcd-${newestReleases.etcd.version} sim`]));
});

test('a miss is repeated only with a higher limit, or if its search failed', () => {
  const miss = { found: false, limitS: 30 };
  expect(isConclusive(miss, 30)).toBe(true);
  expect(isConclusive(miss, 60)).toBe(false);
  expect(isConclusive({ ...miss, problem: 'no run was valid' }, 30)).toBe(false);
});

test('the benchmark finds the bug of an opaque server, and records it once', { timeout: 120_000 }, async () => {
  const file = join(folder, 'results.jsonl');
  const args = [
    'never-syncs',
    'opaque',
    '--seeds=1',
    '--only=affected',
    '--limit=100',
    '--record=new',
    `--results=${file}`,
  ];
  expect(await bench(...args)).toMatchObject({ exitCode: 0 });
  expect(readResults(file)).toMatchObject([{ label: 'new', seed: 1, found: true, checker: expect.any(String) }]);
  const recorded = readFileSync(file, 'utf8');
  expect(await bench(...args)).toMatchObject({ exitCode: 0 });
  expect(readFileSync(file, 'utf8')).toBe(recorded);
});

test('a server that has not been built is not a miss', async () => {
  expect(await bench('uhaha')).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('not installed') });
});

test('an unknown name is refused', async () => {
  expect(await bench('rafts')).toMatchObject({ exitCode: 254, stdout: '' });
});
