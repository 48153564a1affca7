/** Runs the command line under a mock of macOS and Windows. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { ftest, temporaryFolder } from './testing/ftest.ts';

const cwd = temporaryFolder();
const environment = {
  NODE_OPTIONS: `--require "${fileURLToPath(new URL('testing/other-platform.cjs', import.meta.url))}"`,
  // With Docker, doctor would download the pods' base image.
  DOCKER_HOST: `unix://${join(cwd, 'no-docker.sock')}`,
};

test('a run is stored and can be opened without store/latest', async () => {
  const { code, stdout, stderr } = await ftest(['raft', '--time-limit', '1', '--json'], { cwd, environment });
  expect(code, stderr).toBe(0);
  const { report } = JSON.parse(stdout);
  expect([report, 'store/latest'].map((path) => existsSync(join(cwd, path)))).toEqual([true, false]);
  expect((await ftest(['open'], { cwd, environment })).stdout).toContain(report);
});

test('doctor does not ask for Linux tools, and says how to get the supervisor', async () => {
  const { stdout, stderr } = await ftest(['doctor', '--json'], { cwd, environment });
  expect(stderr).toBe('');
  const { findings } = JSON.parse(stdout);
  const names = findings.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(['docker', 'compose']));
  expect(names).not.toContain('nft');
  expect(findings.find(({ name }) => name === 'supervisor').otherwise).toMatch(/macOS.* init --devcontainer/);
});
