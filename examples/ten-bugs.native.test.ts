import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { ftestHere } from '../cli/testing/here.ts';
import { isThorough, numRuns } from '../dev/testing/cases.ts';
import { findProgram } from '../runtime/installed.ts';
import { canSimulate } from '../targets/real/databases/testing/target.ts';

const cwd = fileURLToPath(new URL('11-ten-bugs', import.meta.url));
const store = temporaryFolder();
const fixedRuns = Math.min(50, Math.ceil(numRuns / 60));

/** A part of each service's violation. */
const violations = {
  wallet: 'the balance is',
  shifts: 'first returned a row after the commit',
  checkout: 'has 2 charges',
  signup: 'every user gets a welcome email',
  prices: 'after a change to',
  invoices: 'the invoices have the numbers',
  thumbnails: 'has no thumbnail',
  transfers: 'the accounts hold 800 in total',
  logins: 'cannot log in',
  search: 'every article is in the search index',
};

async function outputOf(name, line, expectedCode) {
  const audit = existsSync(join(cwd, `rules/${name}.sql`)) ? ['--audit', `rules/${name}.sql`] : [];
  const args = [...line.split(' '), ...audit, '--seed', '1', '--store', store, '--no-report'];
  const { code, stdout, stderr } = await ftestHere(args, { cwd, oneCore: true });
  expect(code, `${stdout}${stderr}`).toBe(expectedCode);
  return stdout.replace(/\s+/g, ' ');
}

describe.runIf(isThorough && canSimulate && findProgram('redis-server'))('ten bugs', () => {
  for (const [name, violation] of Object.entries(violations)) {
    test(`${name} has a bug, and its fix passes`, async () => {
      const found = await outputOf(name, `explore ${name} --for 600 --shrink-for 1 --verbose`, 1);
      expect(found).toContain(violation);
      expect(found).toContain(`original/${name}.mjs:`);
      const faults = '--nemesis kill,pause,partition,reset,lost-response';
      await outputOf(name, `${name} --target-option version=fixed ${faults} --runs ${fixedRuns}`, 0);
    });
  }
});
