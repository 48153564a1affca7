/** Runs the Go example in the simulator, if Go is installed. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { quickGoEnvironment } from '../dev/testing/go-builds.ts';
import { run } from '../index.ts';

const cwd = temporaryFolder();

test.skipIf(spawnSync('go', ['version']).error)(
  'a Go module runs in the simulator, and repeats its history',
  async () => {
    const [source, bin] = [fileURLToPath(new URL('nodes/counter.go', import.meta.url)), join(cwd, 'counter.wasm')];
    const env = { ...quickGoEnvironment, GOOS: 'js', GOARCH: 'wasm' };
    expect(spawnSync('go', ['build', '-o', bin, source], { cwd, env, stdio: 'inherit' }).status).toBe(0);
    const options = { workload: 'g-counter', nemesis: ['partition'], nodes: 2, timeLimitMs: 2000, settleMs: 2000 };
    const { results } = await run({ bin, ...options, seed: 1 });
    expect(results).toMatchObject({ valid: true, runtime: 'sim' });
    expect((await run({ bin, ...options, seed: 1 })).results.history).toEqual(results.history);
  },
);
