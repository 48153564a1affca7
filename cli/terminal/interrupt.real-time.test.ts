import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { readRun } from '../../reports/store/recorded-run.ts';
import { ftest, temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();
const long = ['raft', '--nemesis', 'partition', '--time-limit', '86400', '--seed', '1', '--no-report'];

/** Sends the signal once for each pattern, in order, as it appears on stderr. */
function signalAt(signal: NodeJS.Signals, ...texts: readonly RegExp[]) {
  let sent = 0;
  return (stderr: string, kill: (signal: NodeJS.Signals) => void): void => {
    if (texts[sent]?.test(stderr)) {
      sent++;
      kill(signal);
    }
  };
}

const interruptAt = (...texts: readonly RegExp[]) => signalAt('SIGINT', ...texts);

describe('Ctrl-C', () => {
  test('heals the faults, stores and checks the partial history, and reports unknown', async () => {
    const { code, stdout, stderr } = await ftest([...long, '--json'], {
      cwd,
      oneCore: true,
      onStderr: interruptAt(/s of 86400 s/),
    });
    expect(stderr).toContain('stopping');
    expect(code).toBe(2);
    const results = JSON.parse(stdout);
    expect(results).toMatchObject({
      valid: 'unknown',
      interrupted: true,
      checkers: { run: { reason: 'interrupted' } },
    });
    // A fast machine records enough ops for the history to be compressed.
    const path = readRun(join(cwd, results.store)).historyPath;
    const bytes = path.endsWith('.gz') ? gunzipSync(readFileSync(path)) : readFileSync(path);
    const history = bytes.toString('utf8').trim().split('\n');
    expect(history).toHaveLength(results.history.lines);
    const faults = history.filter((line) => line.includes('"process":"nemesis"'));
    expect(faults.at(-1)).toContain('"f":"heal"');

    const checked = await ftestHere(['check', results.store, '--json'], { cwd });
    expect(JSON.parse(checked.stdout)).toMatchObject({ valid: true });
    const replayed = await ftestHere(['replay', results.store], { cwd });
    expect(replayed.stderr).toContain('interrupted');
    expect(replayed.code).toBe(254);
  });

  test('exits with 1 if the partial history is already invalid', async () => {
    const buggy = [...long, '--bug', 'reads-from-followers', '--json'];
    const { code, stdout } = await ftest(buggy, { cwd, oneCore: true, onStderr: interruptAt(/s of 86400 s/) });
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ valid: false, interrupted: true });
  });

  test('counts two signals at once as one', async () => {
    // A simulation stops within milliseconds, so both signals must be pending at once. Equal ones would be merged.
    const onStderr = (stderr, kill) => {
      if (/seed 1/.test(stderr) && !/stopping/.test(stderr))
        for (const signal of ['SIGSTOP', 'SIGINT', 'SIGTERM', 'SIGCONT']) kill(signal);
    };
    const { code, stdout } = await ftest(long, { cwd, oneCore: true, onStderr });
    expect(code).toBe(2);
    expect(stdout).toContain('interrupted');
  });

  test('is equivalent to SIGHUP, which a closing terminal may send repeatedly', async () => {
    const onStderr = signalAt('SIGHUP', /s of 86400 s/, /stopping/);
    const { code, stdout } = await ftest([...long, '--json'], { cwd, oneCore: true, onStderr });
    expect(code).toBe(2);
    expect(JSON.parse(stdout)).toMatchObject({ valid: 'unknown', interrupted: true });
  });

  test('stops --runs and reports the completed runs', async () => {
    const many = ['raft', '--runs', '100000', '--time-limit', '1', '--seed', '1', '--json'];
    const { code, stdout } = await ftest(many, { cwd, oneCore: true, onStderr: interruptAt(/runs? done/) });
    expect(code).toBe(2);
    const results = JSON.parse(stdout);
    expect(results).toMatchObject({ valid: 'unknown', failed: 0, interrupted: true, firstFailure: null });
    expect(results.runs).toBeGreaterThan(0);
    expect(results.runs).toBeLessThan(100_000);
  });
});
