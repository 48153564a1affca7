import { expect, test } from 'vitest';
import { asTyped, launchCommandOf } from './as-typed.ts';

const folder = '/home/ada/project';
const bin = `${folder}/node_modules/.bin`;
const clone = '/home/ada/ftest/dist/cli/main.js';

test.each([
  ['npx ftest', `${bin}/ftest`, { npm_lifecycle_event: 'npx', npm_command: 'exec' }, 'npx ftest'],
  ['npx ftest, in the clone', clone, { npm_lifecycle_event: 'npx', npm_command: 'exec' }, 'npx ftest'],
  ['pnpm', '/app/node_modules/ftest/dist/cli/main.js', { npm_config_user_agent: 'pnpm/9.1.0' }, 'pnpm ftest'],
  ["pnpm's store", '/app/node_modules/.pnpm/ftest@0.2.0/node_modules/ftest/dist/cli/main.js', {}, 'pnpm ftest'],
  ['an npm script', `${bin}/ftest`, { npm_lifecycle_event: 'faults', npm_command: 'run', PATH: bin }, 'npx ftest'],
  ['a global install', '/usr/bin/ftest', { PATH: '/bin:/usr/bin/' }, 'ftest'],
  ['a bin link outside the PATH', `${bin}/ftest`, { PATH: '/bin' }, 'node_modules/.bin/ftest'],
  ['node with a file', clone, { PATH: '/bin' }, `node ${clone}`],
  ['node with a file, in an npm script', clone, { npm_lifecycle_event: 'x', npm_command: 'run' }, `node ${clone}`],
  ['node with a file under the working directory', `${folder}/my tools/cli/main.js`, {}, "node 'my tools/cli/main.js'"],
  ['a program that imports ftest', `${folder}/test.mjs`, {}, 'npx ftest'],
])('%s', (_, script, environment, expected) => {
  expect(launchCommandOf({ script, environment, folder })).toBe(expected);
});

test('only the leading command name is replaced', () => {
  expect(asTyped('ftest check $1 ftest')).toMatch(/^(?!ftest).* check \$1 ftest$/);
});
