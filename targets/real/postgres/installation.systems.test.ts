import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { addToPath, machineImage } from './installation.ts';

afterEach(() => void vi.unstubAllEnvs());

test.for([
  ['conda-forge', 'share/postgres.bki', 'lib/plpgsql.so'],
  ['a build from source', 'share/postgresql/postgres.bki', 'lib/postgresql/plpgsql.so'],
] as const)('selects the PostgreSQL on the PATH, with the layout of %s', ([, catalog, language]) => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'ftest-postgres-')));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const paths = ['bin/postgres', 'bin/initdb', catalog, language].map((path) => join(home, path));
  for (const path of paths) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
  }
  vi.stubEnv('PATH', `${home}/bin:${process.env.PATH}`);
  const { installation, files = [] } = machineImage('11');
  expect(installation).toMatchObject({ server: paths[0], layout: paths.slice(1), isSelected: true });
  expect(files.toSorted()).toEqual(paths.toSorted());
  expect(addToPath()).toContain(`PATH=${home}/bin:$PATH`);
});
