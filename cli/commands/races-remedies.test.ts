import { beforeEach, expect, test } from 'vitest';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { renderRacesSummary } from '../../races/report/races-terminal.ts';
import { sampleStoredSearch } from '../../races/report/testing/sample-races.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { remediesOfReplays, rethrowWithRemedies } from './races-remedies.ts';

beforeEach(() => {
  const before = process.cwd();
  process.chdir(folderWith({ 'package.json': '{ "dependencies": { "pg": "*" } }', 'index.js': 'process.env.CAMPUS' }));
  return () => process.chdir(before);
});

test.each([
  [[], true],
  [['CAMPUS'], false],
])('with the variables %j, the summary advises the one that an error names: %s', async (variables, isAdvised) => {
  const failure = { error: 'CAMPUS is not set\u001b[2J', hints: [], mocks: ['get_database'], variables };
  const failedReplays = ['POST /a', 'POST /b'].map((request) => ({ request, ...failure }));
  const results = { ...sampleStoredSearch().results, failedReplays };
  const text = renderRacesSummary(results, { colours: false, columns: 100 }, await remediesOfReplays(results));
  expect(text).toContain('POST /a, POST /b. The server logged: CAMPUS is not set');
  expect(text.includes('Add CAMPUS')).toBe(isAdvised);
  expect(text).not.toContain('get_database');
  expect(text).not.toContain('\u001b');
});

test("a program's failure gets its remedy, and keeps its code", () =>
  expect(rethrowWithRemedies(BadInput.invalidValue("it failed:\nNo module named 'asyncpg'"))).rejects.toMatchObject({
    code: 'invalid-value',
    message: expect.stringContaining('→ Add asyncpg'),
  }));
