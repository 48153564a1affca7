/** Reads Compose files with the real Compose. These tests need no Docker daemon. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { describeMissingVariables, recordedVariables } from '../../harness/systems/stack.ts';
import { describeOutput, findCompose } from './command.ts';
import { readStack } from './stack.ts';

const root = temporaryFolder();
const hasCompose = await findCompose().then(Boolean, () => false);

function read(files) {
  const folder = mkdtempSync(join(root, 'stack-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return readStack({ compose: folder });
}

describe.skipIf(!hasCompose)('a stack', () => {
  test('may have a key path in build.ssh', async () => {
    const { project } = await read({ 'compose.yml': 'services: { app: { build: { ssh: [deploy=./key.pem] } } }' });
    expect(project.services.app.build.ssh).toEqual([expect.stringMatching(/^deploy=.*key\.pem$/)]);
  });

  test('has its secrets masked, and the names of its variables recorded', async () => {
    const resolved = await read({
      'compose.yml': `
services:
  app:
    build: { args: { NPM_TOKEN: canary-build } }
    env_file: app.env
    environment: [SHOP_PASSED, 'BUG=$SHOP_BUG', 'OFF=\${SHOP_OFF:-}', 'UNSET=\${SHOP_UNSET:-}', 'SHELL=$$SHOP_BUG_TOO']
    command: serve --password canary-command
    secrets: [file, json, variable]
secrets: { file: { file: plain }, json: { file: account.json }, variable: { environment: SHOP_SEAL } }`,
      '.env': 'SHOP_BUG=rekeying\nSHOP_OFF=\nSHOP_PASSED=1\nSHOP_SEAL=canary-variable\nSHOP_BUG_TOO=1',
      'app.env': "DB_PASSWORD='canary-$env'",
      plain: 'canary-file\n',
      'account.json': '{"user": "shopper", "password": "canary-json"}',
    });
    const text = ['build', 'command', 'variable', '$env', 'file', 'json'].map((each) => `canary-${each}`).join(' ');
    expect(maskSecrets(`${text} rekeying shopper`)).toBe('*** *** *** *** *** *** rekeying shopper');
    expect(recordedVariables({ resolved })).toEqual({ variables: 'SHOP_BUG,SHOP_PASSED,SHOP_SEAL' });
    const missing = (variables) => describeMissingVariables({ resolved }, { options: { variables } });
    expect(missing('SHOP_BUG,SHOP_OFF,NO_LONGER_USED')).toBeUndefined();
    expect(missing('SHOP_BUG,SHOP_UNSET')).toEqual(mentioning('SHOP_UNSET='));
  });
});

test("Compose's error comes first, without its progress", () => {
  expect(describeOutput(' Container a Started \n Volume "v"  Created\nno such user\n')).toBe('no such user');
  expect(describeOutput('Step 2/2 : RUN make\nmake: no rule\nexit code 2')).toMatch(/^exit code 2\n.*no rule$/s);
});
