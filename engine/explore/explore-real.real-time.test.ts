/** Tests `explore`, `replay`, and `shrink` on a server that runs as a local process. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { expectExit } from '../../cli/testing/enough-time.ts';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';

const cwd = temporaryFolder();
const ftest = (...args: string[]) => ftestHere(args, { cwd });

// The server drops its third add, at any speed of the machine.
writeFileSync(
  join(cwd, 'ftest.config.js'),
  `import { defineConfig, defineTarget, HttpClient } from 'ftest';
  const server = \`const all = []; let adds = 0;
    require('http').createServer(({ url }, response) => {
      if (url !== '/' && (++adds !== 3 || process.env.IS_FIXED)) all.push(Number(url.slice(1)));
      response.end(JSON.stringify(url === '/' ? all : null));
    }).listen(process.env.PORT, () => console.log('ready to lose data'));\`;
  const target = (name, program) => defineTarget({
    name, defaultWorkload: 'set', sizes: [1], clientPorts: [80], settled: async () => true,
    plan: ({ ports }) => ({ command: ['node', '-e', program], environment: { PORT: String(ports[80]) } }),
    clients: { set({ endpoint }) {
      const http = new HttpClient(endpoint);
      return { close: () => http.close(), async invoke({ f, value }, signal) {
        const { text } = await http.send('GET', f === 'add' ? '/' + value : '/', undefined, signal);
        return { type: 'ok', value: f === 'add' ? value : JSON.parse(text) };
      } };
    } },
  });
  export default defineConfig({ targets: [target('lossy', server), target('correct', server.replace('!== 3', '')),
    target('broken', 'console.log("no licence"); process.exit(3)')] });`,
);

test('explore stores the failing run, and replay and shrink repeat it', async () => {
  const fixed = ['--workload', 'set', '--nemesis', 'none', '--time-limit', '1', '--op-timeout', '60', '--rate', '100'];
  const explored = await ftest('explore', 'lossy', ...fixed, '--shrink-for', '0.001', '--no-report', '--json');
  expectExit(explored, 1);
  const {
    progress,
    findings: [{ violation, shrunk, schedule }],
  } = JSON.parse(explored.stdout);
  expect(progress.realTime).toBe(true);
  expect(violation.checker).toBe('set');
  expect(shrunk.load.requestedRate).toBe(100);
  expect(readFileSync(join(cwd, shrunk.store, 'nodes/n1.log'), 'utf8')).toContain('ready to lose data');
  expect([schedule, join(shrunk.store, 'schedule.yaml')].map((file) => existsSync(join(cwd, file)))).toEqual([
    true,
    true,
  ]);
  expectExit(await ftest('check', shrunk.store), 1);

  const replayed = await ftest('replay', shrunk.store, '--runs', '2', '--json');
  expectExit(replayed, 1);
  const [{ runs, hits }] = JSON.parse(replayed.stdout).findings;
  expect(runs).toBe(2);
  expect(hits).toBeGreaterThan(0);

  mkdirSync(join(cwd, 'fixed'));
  writeFileSync(join(cwd, 'fixed/node'), `#!/bin/sh\nIS_FIXED=1 exec '${process.execPath}' "$@"`, { mode: 0o755 });
  expectExit(await ftest('replay', shrunk.store, '--runs', '1', '--program-dir', 'fixed'), 0);
  for (const path of [shrunk.store, schedule]) expectExit(await ftest('replay', path, '--program-dir', 'missing'), 254);

  const again = await ftest('shrink', shrunk.store, '--for', '0.5', '--no-report', '--json');
  expectExit(again, 1);
  expect(JSON.parse(again.stdout).hitRate.runs).toBeLessThanOrEqual(1);
});

test('explore stores and lists a run whose verdict is unknown', async () => {
  // A run whose trigger never fires is unknown.
  const idle = ['--workload', 'set', '--time-limit', '0.2', '--nemesis', 'pause', '--pause', 'log:never'];
  const { stdout } = await ftest('explore', 'correct', ...idle, '--rounds', '1', '--no-report', '--json');
  const [{ kind, store }] = JSON.parse(stdout).nearMisses;
  expect(kind).toBe('unknown');
  expect(JSON.parse(readFileSync(join(cwd, store, 'results.json'), 'utf8')).valid).toBe('unknown');
});

test('explore ends with the error of a target that cannot start', async () => {
  expect(await ftest('explore', 'broken', '--quiet')).toMatchObject(rejection('invalid-definition', 'no licence'));
});

test.each([
  [['lossy', '--nemesis', 'kill', '--kill', 'log:('], 'invalid-value', 'log:('],
  [['lossy', '--nemesis', 'kill', '--kill', 'fsync:0'], 'invalid-value', 'fsync:0'],
  [['lossy', '--nemesis', 'kill', '--kill', 'fsync:1'], 'unsupported', 'process'],
  [['lossy', '--nemesis', 'kill', '--kill', 'status:leader'], 'unsupported', 'status'],
  [['raft', '--nemesis', 'kill', '--kill', 'log:x'], 'unsupported', 'raft'],
  [['explore', 'lossy', '--client', 'x', '--queue', 'redis://127.0.0.1:1'], 'conflict', '--client'],
])('%j is refused', async (args, code, value) => {
  expect(await ftest(...args, '--quiet')).toMatchObject(rejection(code, value));
});
