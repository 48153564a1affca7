/** Tests the refusals of members that only some releases of Node have. FTEST_OTHER_NODES lists further binaries. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { pathsIn } from '../../../dev/testing/outside.ts';
import { bundle } from '../../testing/bundle.ts';

const nodeBinaries = [process.execPath, ...pathsIn('FTEST_OTHER_NODES')];

/** Each member with the source of its arguments. */
const calls = {
  'timers.enroll': '{}, 1',
  'trace_events.createTracing': `{ categories: ['node'] }`,
  'sqlite.DatabaseSync': `':memory:'`,
  'tls.setDefaultCACertificates': '[]',
  'http.setGlobalProxyFromEnv': `{ HTTP_PROXY: 'http://localhost:1' }`,
  'zlib.ZipFile.openSync': `'missing.zip'`,
  'zlib.zipFiles': '[]',
  'worker_threads.locks.request': `'name', () => {}`,
  'worker_threads.postMessageToThread': '1, 1',
  'process.finalization.register': '{}, () => {}',
  'perf_hooks.createSlidingWindowHistogram': '',
  'net.BoundSocket': '',
};

const folder = mkdtempSync(join(tmpdir(), 'ftest-refusals-'));
const commands = Object.entries(calls).map(([name, args]) => {
  const [module, ...path] = name.split('.');
  const member = `require('node:${module}')?.${path.join('?.')}`;
  const file = join(folder, `${name}.cjs`);
  const exists = `require('node:module').isBuiltin('node:${module}') && ${member}`;
  writeFileSync(file, `if (${exists}) ${member}(${args}); else console.log('absent');`);
  return [file];
});

const driver = await bundle('runtime/sim/nodejs/testing/conformance-driver.ts');
afterAll(async () => {
  rmSync(folder, { recursive: true });
  await driver.remove();
});

test.for(nodeBinaries)('each member that exists is refused by name in %s', async (node) => {
  const NODE_PATH = fileURLToPath(new URL('../../../node_modules', import.meta.url));
  const plan = JSON.stringify({ commands, env: {}, input: '', seed: 1 });
  const { outcomes } = JSON.parse((await execa(node, [driver.path, plan], { env: { NODE_PATH } })).stdout);
  const present = Object.keys(calls)
    .map((name, i) => ({ name, ...outcomes[i][0] }))
    .filter(({ stdout }) => stdout !== 'absent\n');
  expect(present).not.toEqual([]);
  for (const { name, code } of present) {
    expect(String(code)).toContain(`n1 called ${name.replace('worker_threads.locks', 'locks')}`);
  }
});
