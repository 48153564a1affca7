/** Records a visit, finds a race in the recording, and replays the finding. */
import { cpSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { canSimulate } from '../../targets/real/databases/testing/target.ts';

const pathOf = (name) => fileURLToPath(new URL(name, import.meta.url));
const cwd = temporaryFolder();
cpSync(pathOf('./testing/forms'), cwd, { recursive: true });
symlinkSync(pathOf('../../node_modules'), join(cwd, 'node_modules'));
const run = (line, ...words) => ftestHere([...line.split(' '), ...words], { cwd, oneCore: true });
const read = (name) => readFileSync(join(cwd, name), 'utf8');

test.skipIf(!canSimulate)('a recorded visit shows a race, and its finding can be replayed', async () => {
  const recorded = await run('record wallets --test', 'node visit.mjs');
  expect(recorded).toMatchObject({ code: 0, stdout: mentioning('3 requests', 'races wallets --har wallets.har') });
  expect(statSync(join(cwd, 'wallets.har')).mode & 0o777).toBe(0o600);

  // The recorded database had other ids, and the file has a page that the application no longer serves in that way.
  const har = JSON.parse(read('wallets.har').replaceAll('/wallets/1', '/wallets/41'));
  const [page] = har.log.entries;
  har.log.entries.push({ ...page, response: { ...page.response, status: 404 } });
  writeFileSync(join(cwd, 'wallets.har'), JSON.stringify(har));
  const { code, stdout, stderr } = await run(
    'races wallets --har wallets.har --seed 1 --stages 1 --no-report --no-source --json',
  );
  expect(code, stderr).toBe(1);
  const { findings, gaps } = JSON.parse(stdout);
  expect(findings).toMatchObject([{ recording: 'wallets.har', places: ['wallets.balance'] }]);
  expect(gaps[0]).toMatchObject({ code: 'recorded-status', subjects: ['GET / got 200 instead of 404'] });
  expect(stdout + stderr).not.toContain('zzzzzz');

  const [file] = readdirSync(join(cwd, 'store/latest/findings'));
  expect(read(`store/latest/findings/${file}`)).toContain('har: wallets.har');
  expect(await run('replay store/latest/findings')).toMatchObject({ code: 1, stdout: mentioning('.yaml: reproduced') });
});

test.for([
  ['races wallets --har missing.har', 'file-access', 'missing.har'],
  ['races wallets --har schema.sql', 'invalid-value', 'not a HAR file'],
  ['races wallets --har-origin shop.test', 'conflict', '--har'],
  ['record wallets --har missing/visit.har', 'file-access', '--har'],
  ['record missing', 'unknown-name', 'missing'],
])('%s is refused', async ([line, code, mention]) => {
  expect(await run(line)).toMatchObject(rejection(code, mention));
});

test('a target that is named record still runs with the short form', async () => {
  const example = JSON.stringify(pathOf('../../docs/examples/one-keeper.ts'));
  writeFileSync(
    join(cwd, 'named.mjs'),
    `import config from ${example}; export default { targets: [{ ...config.targets[0], name: 'record' }] };`,
  );
  const { stdout, stderr } = await run('record --time-limit 1 --config named.mjs --seed 1 --no-report --json');
  expect(stdout, stderr).toContain('"target":"record"');
});
