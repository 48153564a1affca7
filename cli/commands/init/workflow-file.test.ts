import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { ftestHere } from '../../testing/here.ts';

test('the projects of a repository each get a workflow at its top, which runs in their folder', async () => {
  const top = folderWith({
    '.git': '',
    'services/api/go.mod': 'module api\nrequire github.com/lib/pq v1.10.9',
    'services/api/main.go': 'func main() {}',
    'protocol/notes.txt': '',
  });
  const read = (name) => readFileSync(join(top, '.github/workflows', name), 'utf8');

  const { stdout } = await ftestHere(['init'], { cwd: join(top, 'services/api') });
  expect(stdout).toContain('../../.github/workflows/ftest.yml');
  expect(readdirSync(join(top, 'services/api'))).not.toContain('.github');
  const { defaults, steps } = parse(read('ftest.yml')).jobs.ftest;
  expect(defaults).toEqual({ run: { 'working-directory': 'services/api' } });
  expect(steps.flatMap((step) => step.with ?? [])).toMatchObject([
    { 'go-version-file': 'services/api/go.mod' },
    { 'working-directory': 'services/api' },
    { path: 'services/api/store/' },
  ]);
  expect(read('ftest.yml')).toContain('# Edit');

  await ftestHere(['init'], { cwd: join(top, 'protocol') });
  expect(parse(read('ftest-protocol.yml')).jobs.ftest.defaults.run['working-directory']).toBe('protocol');
});
