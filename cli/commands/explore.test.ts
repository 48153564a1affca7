import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isThorough } from '../../dev/testing/cases.ts';
import { ftest, temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();

describe('ftest explore', () => {
  test('finds a mistake, whatever the number of workers, and stores a schedule that shows it', async () => {
    const searches = [];
    for (const workers of ['1', '2']) {
      const bug = ['--bug', 'reads-from-followers', '--workload', 'register', '--time-limit', '2', '--nodes', '3'];
      const line = ['explore', 'raft', ...bug, '--seed', '5', '--rounds', '1', '--workers', workers];
      const environment = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: join(cwd, 'summary.md') };
      const { code, stdout, stderr } = await ftestHere([...line, '--json', '--no-report'], { cwd, environment });
      expect(code, stderr).toBe(1);
      searches.push(JSON.parse(stdout));
      const [, annotation] = /^::error::(Found after .*: linearizable: .*)$/m.exec(stderr) ?? [];
      expect(readFileSync(join(cwd, 'summary.md'), 'utf8')).toContain(`\n${annotation}\n  found by  npx ftest raft `);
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

  test.runIf(isThorough)('finds nothing in a target that keeps its promises', async () => {
    const { code, stdout, stderr } = await ftestHere(['explore', 'echo', '--seed', '1', '--rounds', '1'], { cwd });
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/^1 round, 800 short runs and 12 long ones, .*\nno violation found\n$/s);
  });

  test.runIf(isThorough).each([
    [
      'for (;;);',
      '0.5s',
      2,
      'never comes back from a step: npx ftest odd --workload register --config odd.js --nemesis',
    ],
    ['process.exit();', '1m', 255, 'ftest: code of the target ended its thread, as process.exit() does'],
  ])('ends when a node never does: %s', async (statement, time, code, message) => {
    const system = `{ name: 'odd', summary: '', sources: [], services: ['register'], defaultWorkload: 'register',
      configure: () => ({}), create: () => ({}), describe: () => ({ role: 'node', primary: false, term: 0 }),
      step() { ${statement} }, bugs: [], invariants: [], promises: [], marks: {} }`;
    writeFileSync(join(cwd, 'odd.js'), `export default { targets: [${system}] };`);
    const line = ['explore', 'odd', '--config', 'odd.js', '--workload', 'register', '--seed', '1', '--for', time];
    const ended = await ftest([...line, '--workers', '1'], { cwd });
    expect(ended.stderr).toContain(message);
    expect(ended.code).toBe(code);
  });

  test('tells of runs that broke what is not promised, and is unknown if no other was valid', async () => {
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
    const { code, stdout } = await ftestHere(line, { cwd });
    expect(stdout).toMatch(/^12 runs broke what is not promised, such as linearizable: .*\n {2}npx ftest dynamo /m);
    expect([code, stdout.split('\n').at(-2)]).toEqual([2, 'no violation found, but unknown: no whole run was valid']);
  });

  test('says what the marks mean that no run has reached', async () => {
    const fixed = ['--nemesis', 'none', '--time-limit', '0.2', '--nodes', '2'];
    const { stdout } = await ftestHere(
      ['explore', 'cache', ...fixed, '--seed', '1', '--rounds', '1', '--workers', '1'],
      { cwd },
    );
    expect(stdout).toMatch(/^No run has reached these marks in the target's code: .*unavailable\. .* was not tested/m);
    expect(stdout).toContain('\n  unavailable: A read was given up: ');
  });

  test('has no other default in its help for what it draws', async () => {
    const help = (await ftestHere(['explore', '--help'])).stdout.replace(/\s+/g, ' ');
    for (const name of ['nodes', 'rate', 'nemesis', 'time-limit']) {
      expect(new RegExp(`--${name} <.*?\\(default: (.*?)\\)`).exec(help)?.[1]).toBe('drawn');
    }
  });

  test('needs the simulator', async () => {
    const { code, stderr } = await ftestHere(['explore', 'etcd'], { cwd });
    expect([code, stderr]).toEqual([
      254,
      'ftest: explore needs a target that runs in the simulator, and etcd does not\n',
    ]);
  });
});

describe('ftest shrink', () => {
  test('leaves out of a stored run what its violation does not need', async () => {
    const line = ['raft', '--bug', 'reads-from-followers', '--nemesis', 'partition', '--seed', '1'];
    await ftestHere([...line, '--nodes', '3', '--time-limit', '2', '--runs', '50', '--no-report'], { cwd });
    const { code, stdout, stderr } = await ftestHere(
      ['shrink', 'store/latest', '--for', '200', '--json', '--no-report'],
      {
        cwd,
      },
    );
    expect(code, stderr).toBe(1);
    const { shrunk, schedule } = JSON.parse(stdout);
    expect(shrunk.checkers.linearizable.valid).toBe(false);
    expect(shrunk.stats.invoke).toBeLessThan(100);
    expect(readFileSync(join(cwd, schedule), 'utf8')).toMatch(/^ops:$/m);
  });

  test('needs a violation', async () => {
    await ftestHere(['echo', '--seed', '1', '--time-limit', '1', '--no-report'], { cwd });
    const { code, stderr } = await ftestHere(['shrink', 'store/latest'], { cwd });
    expect([code, stderr]).toEqual([
      254,
      'ftest: store/latest has no violation that could be kept: its verdict is true\n',
    ]);
  });
});
