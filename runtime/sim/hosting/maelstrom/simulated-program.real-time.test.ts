/** Tests `ftest --bin` with `--runtime sim`. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../../cli/testing/here.ts';
import { errorWith, mentioning } from '../../../../dev/testing/error-with.ts';
import { explore, run } from '../../../../index.ts';

const cwd = temporaryFolder();
const bin = join(cwd, 'store.mjs');
copyFileSync(fileURLToPath(new URL('../../../../cli/testing/simulated-store.js', import.meta.url)), bin);

const simulate = (way: string, options: object) =>
  run({ bin, args: [way], runtime: 'sim', nodes: 3, timeLimitMs: 4000, rate: 10, seed: 1, ...options });

function written(name: string, content: string | Buffer): string {
  writeFileSync(join(cwd, name), content);
  return join(cwd, name);
}

function schedule(name: string, ...faults: string[]): string {
  return written(`${name}.yaml`, `ftest-schedule: 1\nfaults: ${JSON.stringify(faults)}`);
}

describe('a simulated Maelstrom program', () => {
  test('gives the same history in another process, and another one for another seed', async () => {
    const options = {
      workload: 'broadcast',
      nemesis: ['partition', 'pause', 'duplicate'],
      latencyMs: 20,
      settleMs: 2000,
    };
    const { results } = await simulate('gossip', options);
    expect(results).toMatchObject({ valid: true, runtime: 'sim' });
    const words = results.reproduce.slice(results.reproduce.indexOf('--bin')).split(' ');
    const { stdout } = await ftest(['--json', '--no-report', ...words], { cwd, oneCore: true });
    expect(JSON.parse(stdout).history).toEqual(results.history);
    expect((await simulate('gossip', { ...options, seed: 2 })).results.history).not.toEqual(results.history);
  });

  test('reaches the services with the requested latency', async () => {
    const { results, history } = await simulate('proxy', { workload: 'lin-kv', latencyMs: 50, nodes: 1 });
    expect(results.valid).toBe(true);
    const [invoked, completed] = [...history.ops()].filter(({ process }) => process === 0);
    expect((completed.time - invoked.time) / 1e6).toBeCloseTo(101, -1);
  });

  test.each([
    ['fsync', 'lose-unfsynced', true],
    ['no-fsync', 'kill', true],
    ['no-fsync', 'lose-unfsynced', false],
  ])('with %s under %s is valid: %s', async (way, nemesis, valid) => {
    const options = { workload: 'lin-kv', nodes: 1, rate: 30, keyCount: 1, nemesis: [nemesis] };
    expect((await simulate(way, options)).results.valid).toBe(valid);
  });

  test('reads its own clock', async () => {
    const { history } = await simulate('clock', {
      workload: 'unique-ids',
      nodes: 1,
      schedule: schedule('clock', 'at 1 s bump n1 +100 s', 'at 3 s reset-clock'),
    });
    const ids = [...history.ops()].filter(({ type }) => type === 'ok');
    const offsetsMs = ids.map(({ value, time }) => Number(String(value).split(' ')[1]) - time / 1e6);
    const skewsS = offsetsMs.map((ms) => Math.abs(Math.round((ms - offsetsMs[0]) / 1000)));
    expect(skewsS.filter((skew, i) => skew !== skewsS[i - 1])).toEqual([0, 100, 0]);
  });

  test('is invalid if it crashes, and the verdict names its source line', async () => {
    const { results } = await simulate('crash', { workload: 'echo' });
    expect(results.checkers.nodes).toMatchObject({ valid: false, reason: mentioning('out of luck') });
    expect(results.checkers.nodes.misdeeds[0].log).toContainEqual(mentioning('store.mjs:40'));
  });

  test('can be upgraded to a script that has only a shebang', async () => {
    const later = written('later', `#!/usr/bin/env node\nprocess.argv[2] = 'crash';\nimport('./store.mjs');`);
    const { results } = await simulate('', { workload: 'echo', nemesis: ['upgrade'], upgradeTo: `bin=${later}` });
    expect(results.checkers.nodes).toMatchObject({ valid: false, reason: mentioning('out of luck') });
    expect(results.stats.ok).toBeGreaterThan(0);
  });

  test('is explored, and the schedule of the finding names the program', async () => {
    const options = ['-w', 'broadcast', '--nemesis', 'partition', '--nodes', '3', '--time-limit', '1', '--rate', '10'];
    const search = [
      '--seed',
      '1',
      '--rounds',
      '1',
      '--shrink-for',
      '100ms',
      '--settle',
      '2',
      '--workers',
      '1',
      '--no-report',
      '--json',
    ];
    const explored = await ftestHere(['explore', '--bin', 'node', ...options, ...search, '--', bin, 'once'], {
      cwd,
      oneCore: true,
    });
    expect(explored.code, explored.stderr).toBe(1);
    const [{ schedule: file, shrunk }] = JSON.parse(explored.stdout).findings;
    expect(readFileSync(join(cwd, file), 'utf8')).toEqual(mentioning('bin: node', 'once'));
    const again = await ftestHere(['--schedule', file, '--no-report', '--json'], { cwd, oneCore: true });
    expect(JSON.parse(again.stdout)).toMatchObject({ valid: false, history: shrunk.history });
    const fixed = await ftestHere(['--bin', bin, '--schedule', file, '--no-report'], { cwd, oneCore: true });
    expect(fixed.code, fixed.stderr).toBe(0);
  });

  /** A module that only imports the function `module.f`. */
  const wasmImporting = (module: string): Buffer => {
    const entry = [1, module.length, ...Buffer.from(module), 1, 0x66, 0, 0];
    return Buffer.from([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 1, 4, 1, 0x60, 0, 0, 2, entry.length, ...entry]);
  };

  test.each([
    [{ bin: written('node.py', '#!/usr/bin/env python3') }, errorWith('file-access', 'node.py', 'chmod +x')],
    [{ bin: written('wasi.wasm', wasmImporting('wasi_snapshot_preview1')) }, errorWith('unsupported', 'WASI')],
    [{ bin: written('go.wasm', wasmImporting('gojs')), runtime: 'process' }, errorWith('unsupported', 'sim')],
    [{ bin: 'node', args: ['missing.js'] }, errorWith('file-access', 'missing.js')],
  ])('is refused for %j', async (options, error) => {
    await expect(simulate('', options)).rejects.toThrow(error);
  });

  test('is never sent to a queue', async () => {
    await expect(explore({ bin, queue: 'redis://127.0.0.1:1' })).rejects.toThrow(errorWith('conflict', '--bin'));
  });
});
