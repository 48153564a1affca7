import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { type Ended, ftest, temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();
const short = ['raft', '--nemesis', 'partition', '--nemesis-interval', '2', '--time-limit', '10'];

describe('a run', () => {
  let ended: Ended;
  beforeAll(async () => {
    ended = await ftest([...short, '--seed', '7', '--json'], { cwd });
  });

  test('prints one JSON object on stdout, in the shape that scripts depend on', () => {
    expect(ended.code).toBe(0);
    expect(ended.stdout.trim().split('\n')).toHaveLength(1);
    const results = JSON.parse(ended.stdout);
    expect(results).toMatchObject({
      target: 'raft',
      workload: 'register',
      nemesis: ['partition'],
      runtime: 'sim',
      seed: 7,
      bug: null,
      valid: true,
      expected: null,
      checkers: { linearizable: { valid: true }, recovery: { valid: true }, stats: { valid: true } },
    });
    expect(results.stats.invoke).toBe(results.stats.ok + results.stats.fail + results.stats.info);
    expect(results.stats.ok).toBeGreaterThan(500);
    expect(results.faults.partition).toBeGreaterThan(0);
    expect(results.simulatedMs).toBeGreaterThanOrEqual(10_000);
    expect(results.wallMs).toBeGreaterThan(0);
    expect(results.reproduce).toMatch(/^ftest raft .*--seed 7/);
    expect(results.store).toMatch(/^store\/raft-register-partition\/.*-7$/);
    expect(results.report).toBe(`${results.store}/index.html`);
  });

  test('stores all its files in a folder that store/latest links to', () => {
    const results = JSON.parse(ended.stdout);
    const folder = join(cwd, results.store);
    expect(realpathSync(join(cwd, 'store/latest'))).toBe(realpathSync(folder));
    const history = readFileSync(join(folder, 'history.jsonl'));
    expect(createHash('sha256').update(history).digest('hex')).toBe(results.history.sha256);
    expect(history.toString().trim().split('\n')).toHaveLength(results.history.lines);
    expect(JSON.parse(readFileSync(join(folder, 'results.json'), 'utf8'))).toEqual(results);
    expect(JSON.parse(readFileSync(join(folder, 'test.json'), 'utf8'))).toMatchObject({
      spec: { target: 'raft', seed: 7, timeLimitMs: 10_000 },
      versions: { node: process.versions.node },
      commandLine: 'ftest raft --nemesis partition --nemesis-interval 2 --time-limit 10 --seed 7 --json',
    });
    for (const file of ['index.html', 'junit.xml', 'messages.json', 'nodes/n1.log'])
      expect(existsSync(join(folder, file)), file).toBe(true);
  });

  test('prints a reproduce command that gives the same history', async () => {
    const results = JSON.parse(ended.stdout);
    const again = await ftestHere([...results.reproduce.split(' ').slice(1), '--json', '--quiet', '--no-report'], {
      cwd,
    });
    expect(again.stderr).toBe('');
    const second = JSON.parse(again.stdout);
    expect(second.history).toEqual(results.history);
    expect(second.report).toBeNull();
    expect(existsSync(join(cwd, second.store, 'index.html'))).toBe(false);
  });

  test('replays identically', async () => {
    const { store, history } = JSON.parse(ended.stdout);
    const replayed = await ftestHere(['replay', store], { cwd });
    expect(replayed.stdout).toBe(`identical (${history.lines} lines, sha256 ${history.sha256})\n`);
    expect(replayed.code).toBe(0);
  });

  test('names the violation of an identical replay', async () => {
    const args = 'raft --bug stale-read --nemesis partition --time-limit 20 --seed 2 --no-report --store violated';
    await ftestHere(args.split(' '), { cwd });
    const { code, stdout } = await ftestHere(['replay', 'violated/latest'], { cwd });
    expect(stdout).toMatch(/^identical .*\nthe repeated run has a finding: linearizable: /);
    expect(code).toBe(0);
  });

  test('reports the first differing line if the stored history was modified', async () => {
    await ftestHere([...short, '--seed', '8', '--quiet', '--no-report', '--store', 'tampered'], { cwd });
    const file = join(cwd, 'tampered/latest/history.jsonl');
    const lines = readFileSync(file, 'utf8').split('\n');
    const original = lines[99] as string;
    lines[99] = original.replace('"time":', '"time":1');
    writeFileSync(file, lines.join('\n'));
    const replayed = await ftestHere(['replay', 'tampered/latest'], { cwd });
    expect(replayed.stdout).toEqual(mentioning('line 100', 'index 99'));
    expect(replayed.stdout).toContain(original);
    expect(replayed.stdout).toContain(lines[99]);
    expect(replayed.code).toBe(1);

    const json = JSON.parse((await ftestHere(['replay', 'tampered/latest', '--json'], { cwd })).stdout);
    expect(json).toMatchObject({ identical: false, difference: { index: 99, stored: lines[99], replayed: original } });

    writeFileSync(file, `${lines.slice(0, 50).join('\n')}\n`);
    const cut = await ftestHere(['replay', 'tampered/latest'], { cwd });
    expect(cut.stdout).toMatch(/line 51\b.*\n +stored +\(.*end/);
  });

  test('gets identical reports from ftest report', async () => {
    const { store } = JSON.parse(ended.stdout);
    const html = readFileSync(join(cwd, store, 'index.html'), 'utf8');
    const junit = readFileSync(join(cwd, store, 'junit.xml'), 'utf8');
    writeFileSync(join(cwd, store, 'index.html'), '');
    writeFileSync(join(cwd, store, 'junit.xml'), '');
    const rendered = await ftestHere(['report', store], { cwd });
    expect(rendered.code).toBe(0);
    expect(readFileSync(join(cwd, store, 'index.html'), 'utf8')).toBe(html);
    expect(readFileSync(join(cwd, store, 'junit.xml'), 'utf8')).toBe(junit);
  });

  test('can be checked again from its folder', async () => {
    const { store } = JSON.parse(ended.stdout);
    const checked = await ftestHere(['check', store, '--json'], { cwd });
    expect(JSON.parse(checked.stdout)).toMatchObject({ valid: true, anomalies: [], not: [], alsoNot: [] });
    expect(checked.code).toBe(0);
  });

  test('chooses and prints a seed if none is given', async () => {
    const { stderr, stdout } = await ftestHere(['raft', '--time-limit', '1', '--no-report', '--json'], { cwd });
    expect(stderr).toContain(`seed ${JSON.parse(stdout).seed}`);
  });

  test('keeps its exit code if stdout is closed', async () => {
    const { code } = await ftest(['raft', '--time-limit', '1', '--no-report', '--seed', '1'], {
      cwd,
      closeStdout: true,
    });
    expect(code).toBe(0);
  });
});

describe('--strict', () => {
  const idle = ['raft', '--time-limit', '2', '--seed', '1', '--no-report', '--store', 'strict', '--json'];

  test('turns a valid run with low coverage into unknown', async () => {
    const loose = await ftestHere(idle, { cwd });
    const strict = await ftestHere([...idle, '--strict'], { cwd });
    expect([loose.code, strict.code]).toEqual([0, 2]);
    const { checkers, tested, reproduce } = JSON.parse(strict.stdout);
    expect(tested.coveragePointsNotReached).toContain('log-truncated');
    expect(checkers.strict.reason).toContain('log-truncated');
    expect(reproduce).toContain('--strict');
  });

  test('applies to the combined coverage of many runs', async () => {
    const { code, stdout } = await ftestHere([...idle, '--strict', '--runs', '2', '--quiet'], { cwd });
    const { valid, unknown, untested } = JSON.parse(stdout);
    expect({ code, valid, unknown }).toEqual({ code: 2, valid: 'unknown', unknown: 0 });
    expect(untested.join()).toEqual(mentioning('coverage points', 'log-truncated'));
  });
});

test('--max-outage limits the time without a successful op', async () => {
  const isolating = ['raft', '--nemesis', 'kill', '--time-limit', '20', '--seed', '7', '--no-report', '--json'];
  const { code, stdout } = await ftestHere([...isolating, '--store', 'outage', '--max-outage', '0.1'], { cwd });
  expect(code).toBe(1);
  expect(JSON.parse(stdout).checkers.availability.reason).toEqual(mentioning('no op succeeded', '100 ms'));
});

test('thresholds are checked, and appear in JSON, JUnit, and the reproduce command', async () => {
  const line = ['raft', '--nemesis', 'kill', '--time-limit', '5', '--seed', '7', '--store', 'limits', '--no-report'];
  const limits = ['--min-ok', '1', '--max-latency', 'p50=10s,max=1ms'];
  const { code, stdout } = await ftestHere([...line, ...limits, '--json'], { cwd });
  const { checkers, reproduce, store } = JSON.parse(stdout);
  expect([code, checkers.thresholds]).toEqual([
    1,
    {
      valid: false,
      reason: mentioning('max latency', ' 1 ms'),
      okPercent: expect.any(Number),
      latencyMs: { p50: expect.any(Number), max: expect.any(Number) },
    },
  ]);
  expect(reproduce).toContain('--min-ok 1 --max-latency p50=10000ms,max=1ms');
  expect(readFileSync(join(cwd, store, 'junit.xml'), 'utf8')).toMatch(/<failure [^>]*>[^<]*max latency/);
  expect((await ftestHere(['check', store, '--json'], { cwd })).code).toBe(0);
});

describe('--runs', () => {
  test('counts the runs and does not store passing ones', async () => {
    const { code, stdout } = await ftestHere([...short, '--runs', '4', '--seed', '1', '--store', 'passing', '--json'], {
      cwd,
    });
    expect(JSON.parse(stdout)).toEqual({
      valid: true,
      runs: 4,
      seeds: [{ first: 1, last: 4 }],
      failed: 0,
      unknown: 0,
      failedRuns: [],
      unknownRuns: [],
      untested: expect.any(Array),
      firstFailure: null,
      interrupted: false,
    });
    expect(code).toBe(0);
    expect(readdirSync(join(cwd, 'passing'))).toEqual([]);
  });

  test('stores the lowest failing seed, whose history matches a single run of that seed', async () => {
    const buggy = [
      'raft',
      '--bug',
      'stale-read',
      '--nemesis',
      'partition',
      '--nemesis-interval',
      '1',
      '--time-limit',
      '5',
    ];
    const many = await ftestHere(
      [...buggy, '--seed', '1', '--runs', '60', '--json', '--quiet', '--junit', 'junit.xml'],
      {
        cwd,
      },
    );
    expect(many.code).toBe(1);
    const { firstFailure, failed, runs } = JSON.parse(many.stdout);
    expect(failed).toBe(1);
    expect(runs).toBe(firstFailure.seed);
    expect(firstFailure).toMatchObject({ valid: false, expected: 'bug' });
    expect(existsSync(join(cwd, firstFailure.report))).toBe(true);
    const junit = readFileSync(join(cwd, 'junit.xml'), 'utf8');
    expect(junit.match(/<testsuite /g)).toHaveLength(runs);
    expect(junit).toContain('<failure');

    const alone = await ftestHere([...buggy, '--seed', String(firstFailure.seed), '--store', 'alone', '--quiet'], {
      cwd,
    });
    expect(alone.code).toBe(1);
    expect(alone.stdout).toMatch(/^INVALID/);
    expect(alone.stdout).toMatch(/reproduce +npx ftest raft .*--bug stale-read/);
    const results = JSON.parse(readFileSync(join(cwd, 'alone/latest/results.json'), 'utf8'));
    expect(results.history).toEqual(firstFailure.history);

    const again = [...buggy, '--seed', String(firstFailure.seed), '--quiet'];
    expect((await ftestHere([...again, '--expect', 'violation'], { cwd })).code).toBe(0);
    const noLimit = await ftestHere([...again, '--expect', 'limit'], { cwd });
    expect(noLimit).toMatchObject({ code: 1 });
    expect(noLimit.stderr).toEqual(mentioning('--expect limit', 'known limitation'));
  });

  test('--for runs as many seeds as fit, at least one and at most --runs', async () => {
    const timed = ['echo', '--time-limit', '1', '--seed', '7', '--store', 'passing'];
    const { code, stdout } = await ftestHere([...timed, '--for', '0.001'], { cwd });
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^\d runs? \(seeds? 7/)]);
    const both = await ftestHere([...timed, '--for', '1h', '--runs', '3', '--json'], { cwd });
    expect(JSON.parse(both.stdout)).toMatchObject({ valid: true, runs: 3, seeds: [{ first: 7, last: 9 }] });
    const late = await ftestHere([...timed, '--for', '1ms', '--runs', '1000'], { cwd });
    expect([late.code, late.stdout]).toEqual([0, mentioning('1,000 runs')]);
  });

  test('--expect violation fails if no violation is found', async () => {
    const { code, stderr } = await ftestHere([...short, '--seed', '1', '--expect', 'violation', '--quiet'], { cwd });
    expect(stderr).toEqual(mentioning('--expect violation', 'no violation'));
    expect(code).toBe(1);
  });
});
