/** Measuring lines slows down a whole thread, and a new thread has to warm up again. */
import { expect, onTestFinished, test } from 'vitest';
import { findProgram } from '../../runtime/installed.ts';
import { hasSupervisor } from '../../runtime/sim/linux/testing/machines.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { answer } from '../explore/worker-requests.ts';
import { prepareTest } from '../spec/prepare-test.ts';

/** Makes one run that skips lines and one that measures them. Returns the second's lines, and the number of new threads. */
async function runBothWays(options) {
  const { spec, registry } = await prepareTest('test', { ...options, runtime: 'sim', timeLimitMs: 100, seed: 1 });
  let threads = 0;
  const count = () => threads++;
  process.on('worker', count);
  onTestFinished(() => void process.off('worker', count));
  const job = { spec, runs: 1, before: 0 };
  await answer({ job: { ...job, skipsLines: true } }, registry);
  const { lines, abort } = await answer({ job }, registry);
  expect(abort).toBeUndefined();
  return { lines, threads };
}

test.runIf(hasSupervisor && findProgram('etcd'))(
  'native programs keep their thread when lines are wanted',
  async () => {
    expect(await runBothWays({ target: 'etcd', nodes: 1 })).toEqual({ lines: {}, threads: 1 });
  },
);

test('a module that the config file has loaded before the program still has its lines', async () => {
  const folder = folderWith({
    'shared.mjs': `export function portOf(isSecure) {
      if (isSecure) {
        return 443;
      }
      return 80;
    }`,
    'server.mjs': `import { createServer } from 'node:net';
      import { portOf } from './shared.mjs';
      createServer().listen(portOf(false));`,
    'ftest.config.mjs': `import { defineConfig, defineTarget } from 'ftest';
      import { portOf } from './shared.mjs';
      const plan = () => ({ command: ['node', new URL('server.mjs', import.meta.url).pathname] });
      const clients = { bank: () => ({ invoke: async () => ({ type: 'fail' }), close() {} }) };
      const idle = defineTarget({ name: 'idle', defaultWorkload: 'bank', clientPorts: [portOf(false)], plan, clients });
      export default defineConfig({ targets: [idle] });`,
  });
  const { lines, threads } = await runBothWays({ target: 'idle', config: `${folder}/ftest.config.mjs` });
  expect([lines[`${folder}/shared.mjs`].missed, threads]).toEqual([[3], 2]);
});
