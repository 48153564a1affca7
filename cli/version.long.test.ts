import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ftest, temporaryFolder } from './testing/ftest.ts';
import { ftestHere } from './testing/here.ts';

test('--version matches package.json', async () => {
  const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
  expect(await ftest(['--version'])).toMatchObject({ code: 0, stdout: `${version}\n` });
});

const cwd = temporaryFolder();

test('replay reports another build of the same version, and a run without a build hash', async () => {
  await ftestHere(['raft', '--time-limit', '1', '--seed', '1', '--no-report'], { cwd });
  const file = join(cwd, 'store/latest/test.json');
  const origin = JSON.parse(readFileSync(file, 'utf8'));
  const { ftest: version, build } = origin.versions;
  expect(build).toMatch(/^[0-9a-f]{12}$/);
  const replayed = async (build, seed) => {
    const changed = { ...origin, spec: { ...origin.spec, seed }, versions: { ...origin.versions, build } };
    writeFileSync(file, JSON.stringify(changed));
    return (await ftestHere(['replay', 'store/latest'], { cwd })).stdout;
  };
  expect(await replayed(build, 1)).toMatch(/^identical [^\n]*\n$/);
  expect(await replayed('0123456789ab', 1)).toContain(
    `recorded by ftest ${version} (build 0123456789ab), replayed by ftest ${version} (build ${build})`,
  );
  expect(await replayed(undefined, 2)).toMatch(/^differs .*\(build unknown\).*only within one build/s);
});
