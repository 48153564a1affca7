import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { rowCountOf } from '../../reports/terminal/screen.ts';
import { ftest, temporaryFolder } from '../testing/ftest.ts';
import { ftestHere, rejection } from '../testing/here.ts';

const cwd = temporaryFolder();

describe('ftest explore', () => {
  test('searches an upgrade to the version that it is given', async () => {
    const upgrade = '--nemesis upgrade --upgrade-to bug=reads-from-followers --workload register --time-limit 5';
    const line = `explore raft ${upgrade} --seed 1 --rounds 1 --workers 1 --shrink-for 0.1 --json --no-report`;
    const { code, stdout, stderr } = await ftestHere(line.split(' '), { cwd });
    expect(code, stderr).toBe(1);
    expect(JSON.parse(stdout).findings[0].reproduce).toContain('--upgrade-to bug=reads-from-followers');
  });

  test('finds the same bug with any number of workers, and stores a schedule that reproduces it', async () => {
    const searches = [];
    for (const workers of ['1', '2']) {
      const bug = ['--bug', 'reads-from-followers', '--workload', 'register', '--time-limit', '2', '--nodes', '3'];
      const line = ['explore', 'raft', ...bug, '--seed', '5', '--rounds', '1', '--workers', workers];
      const environment = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: join(cwd, 'summary.md') };
      const { code, stdout, stderr } = await ftestHere([...line, '--json', '--no-report'], { cwd, environment });
      expect(code, stderr).toBe(1);
      searches.push(JSON.parse(stdout));
      expect(stderr).toMatch(/^::error::Found after .*: linearizable: /m);
      expect(readFileSync(join(cwd, 'summary.md'), 'utf8')).toEqual(
        mentioning('\n  reproduce npx ftest raft --schedule ', searches.at(-1).path),
      );
    }
    const [{ findings, progress }, other] = searches;
    expect(other.progress).toEqual(progress);
    expect(other.findings[0].reproduce).toEqual(findings[0].reproduce);
    expect(findings[0].violation).toMatchObject({ checker: 'linearizable', isVisible: true });
    const { shrunk, schedule } = findings[0];
    expect(shrunk.valid).toBe(false);
    expect(existsSync(join(cwd, shrunk.store, 'history.jsonl'))).toBe(true);
    expect(readFileSync(join(cwd, schedule), 'utf8')).toContain('bug: reads-from-followers');
    const again = await ftestHere(['raft', '--schedule', schedule, '--json', '--no-report'], { cwd });
    expect([again.code, JSON.parse(again.stdout).history]).toEqual([1, shrunk.history]);
  });

  test('is unknown if it completed too few runs, unless the number of rounds was given', async () => {
    const line = [
      'explore',
      'echo',
      '--nemesis',
      'pause',
      '--time-limit',
      '1',
      '--rate',
      '20',
      '--seed',
      '1',
      '--workers',
      '1',
    ];
    const short = await ftestHere([...line, '--for', '0.001', '--json'], { cwd });
    expect([short.code, JSON.parse(short.stdout)]).toMatchObject([
      2,
      { valid: 'unknown', reason: mentioning(12, '--for') },
    ]);
    expect(await ftestHere([...line, '--rounds', '1'], { cwd })).toMatchObject({
      code: 0,
      stdout: mentioning('no violation found in 12 runs', '--for 10m'),
    });
  });

  test.each([
    [
      'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);',
      '--for=0.5s',
      2,
      'npx ftest odd --workload register --config odd.js --nemesis',
    ],
    ['process.exit();', '--rounds=1', 255, 'process.exit()'],
  ])('terminates if a step runs %s', async (statement, limit, code, message) => {
    const system = `{ name: 'odd', summary: '', sources: [], services: ['register'], defaultWorkload: 'register',
      configure: () => ({}), create: () => ({}), describe: () => ({ role: 'node', primary: false, term: 0 }),
      step() { ${statement} }, bugs: [], invariants: [], promises: [], marks: {} }`;
    writeFileSync(join(cwd, 'odd.js'), `export default { targets: [${system}] };`);
    const line = ['explore', 'odd', '--config', 'odd.js', '--workload', 'register', '--seed', '1', limit];
    const ended = await ftest(line, { cwd, oneCore: true });
    expect(ended.stderr).toContain(message);
    expect(ended.code).toBe(code);
  });

  test('reports runs that hit a known limitation, and is unknown if no run was valid', async () => {
    const fixed = [
      '--workload',
      'register',
      '--nemesis',
      'partition',
      '--target-option',
      'r=1,w=1,n=3',
      '--rate',
      '400',
    ];
    const line = ['explore', 'dynamo', ...fixed, '--time-limit', '1', '--seed', '1', '--rounds', '1', '--workers', '1'];
    const { code, stdout } = await ftestHere([...line, '--verbose'], { cwd });
    expect(stdout).toMatch(/^12 runs .*linearizable: .*\n {2}npx ftest dynamo .*\n {2}The limitation: \w/m);
    expect([code, stdout.split('\n')[1]]).toEqual([2, mentioning('no violation', 'inconclusive')]);
  });

  test('describes the coverage points that no run reached', async () => {
    const fixed = ['--nemesis', 'none', '--time-limit', '0.2', '--nodes', '2'];
    const { stdout } = await ftestHere(
      ['explore', 'cache', ...fixed, '--verbose', '--seed', '1', '--rounds', '1', '--workers', '1'],
      { cwd },
    );
    expect(stdout).toMatch(/coverage points: .*unavailable/);
    expect(stdout).toMatch(/^ {2}unavailable: A read /m);
  });

  test('shows a finding on one screen, even if its trace is long, and everything with --verbose', async () => {
    const line = 'explore raft --bug stale-read --workload register --seed 5 --rounds 1 --workers 1 --shrink-for 0.001';
    const rowsOf = ({ stdout }) => rowCountOf(stdout, { columns: 120, colours: false });
    const explored = await ftestHere(line.split(' '), { cwd });
    const shrink = (...flags) => ftestHere(['shrink', 'store/latest', '--for=0.001', ...flags], { cwd, oneCore: true });
    for (const ended of [explored, await shrink()]) {
      expect(ended).toMatchObject({ code: 1, stdout: mentioning('INVALID', 'Stale read', 'Trace:', 'index.html') });
      expect(rowsOf(ended)).toBeLessThanOrEqual(40);
    }
    expect(rowsOf(await shrink('--verbose'))).toBeGreaterThan(40);
    const [, command] = /^ {2}reproduce npx ftest (.*)$/m.exec(explored.stdout);
    expect((await ftestHere([...command.split(' '), '--no-report'], { cwd })).code).toBe(1);
  });

  test('--help-all shows no fixed default for the options that the search varies', async () => {
    const help = (await ftestHere(['explore', '--help-all'])).stdout.replace(/\s+/g, ' ');
    for (const name of ['nodes', 'rate', 'nemesis', 'time-limit']) {
      expect(new RegExp(`--${name} <.*?\\(default: (.*?)\\)`).exec(help)?.[1]).toBe('varied');
    }
  });

  test('refuses a runtime in which the target cannot run', async () => {
    expect(await ftestHere(['explore', 'cockroachdb', '--runtime', 'process'], { cwd })).toMatchObject(
      rejection('unsupported', 'cockroachdb', 'process', '--runtime docker or sim'),
    );
  });
});

describe('ftest shrink', () => {
  test('reduces a stored run to the ops that its violation needs', async () => {
    const line = ['raft', '--bug', 'reads-from-followers', '--nemesis', 'partition', '--seed', '1'];
    await ftestHere([...line, '--nodes', '3', '--time-limit', '2', '--runs', '50', '--no-report'], {
      cwd,
      oneCore: true,
    });
    const { code, stdout, stderr } = await ftestHere(
      ['shrink', 'store/latest', '--for', '200', '--json', '--no-report'],
      { cwd, oneCore: true },
    );
    expect(code, stderr).toBe(1);
    const { shrunk, schedule } = JSON.parse(stdout);
    expect(shrunk.checkers.linearizable.valid).toBe(false);
    expect(shrunk.stats.invoke).toBeLessThan(100);
    expect(readFileSync(join(cwd, schedule), 'utf8')).toMatch(/^ops:$/m);
  });

  test('needs a violation', async () => {
    await ftestHere(['echo', '--seed', '1', '--time-limit', '1', '--no-report'], { cwd });
    expect(await ftestHere(['shrink', 'store/latest'], { cwd })).toMatchObject(
      rejection('invalid-value', 'store/latest', 'no violation'),
    );
  });
});
