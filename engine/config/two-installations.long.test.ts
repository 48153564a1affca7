import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../cli/testing/ftest.ts';

test('the ES modules of a config import the running installation, even if the project has another', async () => {
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, 'node_modules/ftest'), { recursive: true });
  const files = {
    'node_modules/ftest/package.json': '{ "name": "ftest", "type": "module", "main": "index.js" }',
    'node_modules/ftest/index.js': 'export const defineWorkload = process.exit(9);',
    'orders.mjs': `import { defineWorkload } from 'ftest';
      export default defineWorkload({ name: 'orders', op: () => ({ f: 'add' }), probes: [{ f: 'add' }], check: () => ({ valid: true }) });`,
    'ftest.config.mjs': "import orders from './orders.mjs'; export default { workloads: [orders] };",
  };
  for (const [path, text] of Object.entries(files)) writeFileSync(join(cwd, path), text);
  expect(await ftest(['list', 'workloads'], { cwd })).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('orders'),
  });
});
