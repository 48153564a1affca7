/**
 * Requires each probe to print the same under real Node and in the simulator. FTEST_OTHER_NODES lists further Node
 * binaries, separated by colons.
 */

import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { sampled } from '../../../dev/testing/cases.ts';
import { pathsIn } from '../../../dev/testing/outside.ts';
import { makeCertificates } from '../../servers/certificates.ts';
import { type Bundle, bundle } from '../../testing/bundle.ts';
import type { Outcome } from './testing/conformance-driver.ts';

const nodeBinaries = [process.execPath, ...sampled(pathsIn('FTEST_OTHER_NODES'), 1)];
const cwd = fileURLToPath(new URL('testing/probes', import.meta.url));
/** Optimizing code that runs so briefly would only cost CPU time. */
const flags = ['--expose-gc', '--single-threaded-gc', '--no-opt', '--liftoff-only'];
const input = 'first\nsecond\n';

const endings = `idle exit-code exit before-exit throw reject handled handler-throws signal handled-signal unref
  request-throws`.split(/\s+/);
const groups = (await readdir(cwd)).filter((name) => /\.probe\.|^killed|^pending/.test(name));
const commands = [
  ...groups.map((name) => [join(cwd, name), 'one', '--two']),
  ...endings.map((name) => [join(cwd, 'endings.cjs'), name]),
];

let driver: Bundle;
let env: Record<string, string>;
beforeAll(async () => {
  driver = await bundle('runtime/sim/nodejs/testing/conformance-driver.ts');
  const { nodes, client } = await makeCertificates(new Map([['n1', []]]));
  const TMPDIR = await mkdtemp(join(tmpdir(), 'ftest-probes-'));
  env = { TMPDIR, CREDENTIALS: JSON.stringify({ server: nodes.get('n1'), client }) };
});
afterAll(() => Promise.all([driver.remove(), rm(env.TMPDIR, { recursive: true })]));

describe.each(nodeBinaries)('%s', (node) => {
  let simulated: { outcomes: Outcome[][]; retained: string[] };
  beforeAll(async () => {
    const seed = Number(process.env.FTEST_SEED ?? 1);
    const NODE_PATH = fileURLToPath(new URL('../../../node_modules', import.meta.url));
    const { stdout } = await execa(node, [...flags, driver.path, JSON.stringify({ commands, env, input, seed })], {
      env: { NODE_PATH },
    });
    simulated = JSON.parse(stdout);
  });

  test.concurrent.for(commands.map((command, i) => [basename(command[0]), command[1], i]))('%s %s', async ([, , i]) => {
    const real = await execa(node, commands[i], { cwd, env, input, extendEnv: false, reject: false });
    const [first, second] = simulated.outcomes[i];
    expect(real.stdout).not.toMatch(/^$|FAILED/);
    expect({ stdout: first.stdout.trimEnd().split('\n'), code: first.code }, first.stderr).toEqual({
      stdout: real.stdout.split('\n'),
      code: real.exitCode ?? 128 + constants.signals[real.signal],
    });
    expect(second).toEqual(first);
  });

  test('no run stays in memory', () => expect(simulated.retained).toEqual([]));
});
