/** Follows a race from its discovery to its fix. */
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { canSimulate } from '../../targets/real/databases/testing/target.ts';
import { racesTest } from '../../vitest.ts';

const pathOf = (name) => fileURLToPath(new URL(name, import.meta.url));
const cwd = temporaryFolder();
cpSync(pathOf('./testing/deposits'), cwd, { recursive: true });
symlinkSync(pathOf('../../node_modules'), join(cwd, 'node_modules'));
const run = (line) => ftestHere(line.split(' '), { cwd, oneCore: true });

describe.skipIf(!canSimulate)('with PostgreSQL', () => {
  test('a race is found, accepted, kept as a test, and fixed', async () => {
    const found = await run('races bank --nodes 1 --seed 1 --accept');
    expect(found).toMatchObject({ code: 0, stdout: mentioning('POST /deposits', 'accounts.balance', '1 finding') });
    expect(found.stdout.match(/twice at once/g)).toHaveLength(1);
    expect(`${found.stderr}${found.stdout}`.trimEnd().split('\n').length).toBeLessThanOrEqual(40);
    cpSync(join(cwd, 'store/latest/findings'), join(cwd, 'findings'), { recursive: true });
    const again = JSON.parse((await run('races bank --nodes 1 --seed 2 --stages 1 --no-report --json')).stdout);
    expect(again).toMatchObject({ valid: true, findings: [], accepted: [{ kind: 'state' }], stale: [] });
    expect(await run('replay findings')).toMatchObject({ code: 1, stdout: mentioning('.yaml: reproduced') });
    const server = join(cwd, 'server.mjs');
    writeFileSync(server, readFileSync(server, 'utf8').replace('FROM accounts', 'FROM accounts FOR UPDATE'));
    expect(await run('replay findings')).toMatchObject({ code: 0 });
  });

  test('no output has a credential, and a finding with masked names can be accepted', async () => {
    const folder = temporaryFolder();
    cpSync(pathOf('../../cli/testing/credentials'), folder, { recursive: true });
    symlinkSync(pathOf('../../node_modules'), join(folder, 'node_modules'));
    const search = (flags) =>
      ftestHere(`races app --stages 1 --no-source ${flags}`.split(' '), { cwd: folder, oneCore: true });
    const { stdout, stderr } = await search('--seed 1 --accept');
    expect(stdout).toEqual(
      mentioning('POST /ping/***', 'balance:***', 'token_balance is 90', 'Lost update', 'thimble'),
    );
    const stored = readdirSync(join(folder, 'store/latest'), { recursive: true }).filter((name) => name.includes('.'));
    const files = ['ftest.races.yml', ...stored.map((name) => join('store/latest', name))];
    for (const text of [stdout, stderr, ...files.map((name) => readFileSync(join(folder, name), 'utf8'))])
      expect(text.match(/.{0,40}zzzzzz/g)).toBeNull();
    expect(JSON.parse((await search('--seed 2 --no-report --json')).stdout)).toMatchObject({
      valid: true,
      findings: [],
      stale: [],
    });
  });
});

describe.runIf(canSimulate)('in Vitest', () => {
  racesTest(
    'racesTest passes for an atomic request',
    {
      target: 'bank',
      config: join(cwd, 'ftest.config.ts'),
      nodes: 1,
      seed: 1,
      stages: 1,
      store: temporaryFolder(),
    },
    async ({ url }) => expect((await fetch(url('app', '/interest'), { method: 'POST' })).status).toBe(200),
  );
});

test.for([
  ['races bank --accepted-file missing.yml', 'file-access', 'missing.yml'],
  ['races bank --junit missing/junit.xml', 'file-access', '--junit'],
  ['races missing', 'unknown-name', 'missing'],
  ['replay store/latest/missing --runtime process', 'conflict', '--runtime'],
])('%s is refused', async ([line, code, mention]) => {
  expect(await run(line)).toMatchObject(rejection(code, mention));
});

test('a target that is named races still runs with the short form', async () => {
  const example = JSON.stringify(pathOf('../../docs/examples/one-keeper.ts'));
  writeFileSync(
    join(cwd, 'named.mjs'),
    `import config from ${example}; export default { targets: [{ ...config.targets[0], name: 'races' }] };`,
  );
  const { stdout, stderr } = await run('races --time-limit 1 --config named.mjs --seed 1 --no-report --json');
  expect(stdout, stderr).toContain('"target":"races"');
});
