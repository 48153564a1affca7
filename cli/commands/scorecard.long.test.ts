import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();
const common = ['--time-limit', '2', '--runs', '2', '--seed', '1', '--quiet'];

test('a scorecard shows the models that a bug violates, with a report for each', async () => {
  const args = ['scorecard', 'raft', '--bug', 'reads-from-followers', '--nemesis', 'none,partition', ...common];
  const { code, stdout, stderr } = await ftestHere([...args, '--json', '--html', 'card.html'], { cwd, oneCore: true });
  expect(code, stderr).toBe(0);
  const { rows, models } = JSON.parse(stdout);
  expect(models[0]).toBe('strict-serializable');
  expect(rows.map((row: { nemesis: string }) => row.nemesis)).toEqual(['none', 'partition']);
  for (const { cells, strongest } of rows) {
    const [strict, serializable] = cells;
    expect(strict).toMatchObject({ valid: false, why: expect.stringMatching(/^Stale read/) });
    expect(existsSync(join(cwd, strict.report))).toBe(true);
    expect(serializable).toEqual({ model: 'serializable', valid: true });
    expect(strongest).toEqual(['serializable']);
  }
  const page = readFileSync(join(cwd, 'card.html'), 'utf8');
  expect(page).toContain(`href="${rows[0].cells[0].report.split('/').map(encodeURIComponent).join('/')}"`);
});

test('--at-least fails if the model is violated', async () => {
  const args = ['scorecard', '2pc', '--bug', 'early-lock-release', '--nemesis', 'none', ...common];
  const required = await ftestHere([...args, '--at-least', 'snapshot-isolation'], { cwd, oneCore: true });
  expect(required.code).toBe(1);
  expect(required.stdout).toMatch(/^none {6}✗ {2}✗ {2}✗/m);
});

test('a target without transactions has no scorecard', async () => {
  const { code, stderr } = await ftestHere(['scorecard', 'single-decree-paxos', ...common], { cwd, oneCore: true });
  expect(code).toBe(254);
  expect(stderr).toContain('list-append');
});
