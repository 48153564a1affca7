/** Tests scenarios and audits against a service with PostgreSQL. harness/parts/scenario-workload.real-time.test.ts has the tests without it. */
import { cpSync, existsSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { mentioning } from '../../dev/testing/error-with.ts';

const cwd = temporaryFolder();
cpSync(fileURLToPath(new URL('../../cli/testing/seats', import.meta.url)), cwd, { recursive: true });
symlinkSync(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(cwd, 'node_modules'));

async function json(command: string) {
  const { stdout, stderr } = await ftestHere([...command.split(' '), '--json', '--no-report'], { cwd, oneCore: true });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

function audited(sql: string) {
  writeFileSync(join(cwd, 'other.sql'), sql);
  return ftestHere('seats --workload rush --audit other.sql --seed 1 --no-report'.split(' '), { cwd });
}

const hasPostgres = existsSync('/usr/lib/postgresql');

describe.skipIf(!hasPostgres)('a scenario in a config', () => {
  test('finds a race, which shrinks to no faults and replays', async () => {
    const { findings } = await json('explore seats --target-option bug=race --nemesis kill --seed 1 --shrink-for 600');
    const { shrunk } = findings[0];
    expect(shrunk.headline.line).toEqual(mentioning('ftest.config.ts:27', '2 tickets exist'));
    expect(shrunk.faults).toEqual({});
    expect((await ftestHere(['replay', shrunk.store], { cwd })).stdout).toContain('identical');
  });

  test('passes the fixed service under faults, and so does the audit', async () => {
    const results = await json('seats --nemesis kill,reset --audit audit.sql --runs 2 --seed 1');
    expect(results).toMatchObject({ valid: true, runs: 2 });
  });
});

describe.skipIf(!hasPostgres)('an audit', () => {
  test('shows the rows of an always rule, and the commit after which they appeared', async () => {
    const { headline } = await json('seats --workload rush --audit audit.sql --target-option bug=race --seed 1');
    expect(headline.evidence).toEqual(mentioning('no seat has two tickets', 'audit.sql:2', '{"seat":2}'));
    expect(headline.advice).toEqual(mentioning('commit', 'tickets {"seat":2', '"token":***'));
  });

  test.each([
    ['forget', false],
    ['none', true],
  ])('waits for an eventually rule with the bug %s', async (bug, valid) => {
    const results = await json(`seats --workload rush --audit audit.sql --target-option bug=${bug} --seed 1`);
    expect(results.valid).toBe(valid);
    if (!valid) expect(results.headline.line).toEqual(mentioning('every ticket is mailed'));
  });

  test.each([
    ['SELECT 1;', 254, 'other.sql:1'],
    ['-- always: a\nSELECT price FROM tickets', 254, 'price'],
    ['-- Database: PostgreSQL 15\n-- always: a\nSELECT count(*) FROM tickets', 254, 'always returns a row'],
    ['-- database: cache\n-- always: a\nSELECT 1', 254, 'cache'],
    ['-- always: a\nSELECT * FROM orders', 2, 'orders'],
  ])('never passes or blames the system for %j', async (sql, code, word) => {
    const ended = await audited(sql);
    expect(ended.stdout + ended.stderr).toContain(word);
    expect(ended.code).toBe(code);
  });
});
