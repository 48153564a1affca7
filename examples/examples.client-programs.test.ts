/** Runs the command in each example's header comment and expects the documented violation. */

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { expectExit, foundViolation, withEnoughTime } from '../cli/testing/enough-time.ts';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { ftestHere } from '../cli/testing/here.ts';
import { isThorough } from '../dev/testing/cases.ts';
import { casesIf } from '../dev/testing/outside.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const store = join(temporaryFolder(), 'store');

/** Returns the arguments that the file's header comment passes to `program`. */
const lineIn = (file: string, program: string): readonly string[] =>
  (
    new RegExp(`^ \\*     ${program} (.*)$`, 'm').exec(readFileSync(join(root, file), 'utf8')) as RegExpExecArray
  )[1]!.split(' ');

async function violationIn(file: string, ...more: string[]): Promise<readonly string[]> {
  const line = [...lineIn(file, 'npx ftest'), '--seed', '1', '--store', store, '--no-report', '--json', ...more];
  const run = (args: readonly string[]) => ftestHere(args, { cwd: root });
  // The examples with a time limit run in real time, where a busy machine may miss the violation.
  const ended = await (line.includes('--time-limit') ? withEnoughTime(line, run, foundViolation) : run(line));
  expectExit(ended, 1);
  const { checkers } = JSON.parse(ended.stdout) as {
    readonly checkers: Readonly<Record<string, { readonly valid: unknown }>>;
  };
  return Object.keys(checkers).filter((name) => checkers[name]!.valid === false);
}

const has = (program: string): boolean => spawnSync(program, ['-h']).error === undefined;

function compiledGoClient(): string {
  const compiled = join(store, '../client');
  execFileSync('go', ['build', '-o', compiled, 'examples/clients/register.go'], { cwd: root });
  return compiled;
}

/** Each returns the command of an example client. Compiling net/http takes too long for CI. */
const exampleClients = [
  ...casesIf(has('python3'), 'the Python client', () => [() => 'examples/clients/register.py']),
  ...casesIf(isThorough && has('go'), 'the Go client', () => [compiledGoClient]),
];

const takesConnections = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port });
    socket.on('connect', () => resolve(true)).on('error', () => resolve(false));
    socket.on('connect', () => socket.destroy());
  });

test.each([
  ['examples/1-counter.ts', ['counter']],
  ['examples/2-cache.ts', ['linearizable']],
  ['examples/3-lock.ts', ['lock-ownership', 'linearizable']],
  ['examples/4-queue.ts', ['total-queue', 'linearizable']],
  ['examples/7-thrift-retries/ftest.config.js', ['counter']],
])('%s violates %s', async (file, violated) => {
  expect(await violationIn(file)).toEqual(violated);
});

test.each([
  ['examples/5-http-store', ['linearizable'], 4801],
  ['examples/6-grpc-retries', ['counter'], 4811],
])('%s, with its server running, violates %s', async (folder, violated, port) => {
  const server = spawn(process.execPath, lineIn(`${folder}/server.js`, 'node'), { cwd: root, stdio: 'ignore' });
  try {
    while (!(await takesConnections(port))) {
      expect(server.exitCode).toBe(null);
      await sleep(50);
    }
    expect(await violationIn(`${folder}/ftest.config.ts`)).toEqual(violated);
    for (const client of folder.endsWith('http-store') ? exampleClients.map((command) => command()) : [])
      expect(await violationIn(`${folder}/ftest.config.ts`, '--client', client), client).toEqual(violated);
  } finally {
    server.kill();
  }
});
