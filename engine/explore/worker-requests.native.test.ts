import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { hasPython, python } from '../../runtime/sim/linux/testing/machines.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { prepareTest } from '../spec/prepare-test.ts';
import { answer } from './worker-requests.ts';

test.skipIf(!hasPython)('an attempt to shrink programs includes the schedule of its failing run', async () => {
  const config = fileURLToPath(new URL('../simulator/testing/slow-boot/ftest.config.ts', import.meta.url));
  const options = { target: 'counter', config, runtime: 'sim', workload: 'increments', nemesis: ['pause'], seed: 2 };
  const { spec, registry } = await prepareTest('test', { ...options, nemesisIntervalMs: 5, timeLimitMs: 50 });
  const job = { spec, runs: 15, before: 0, skipsLines: true };
  const [finding] = (await answer({ job }, registry)).findings;
  const { recorded } = await answer({ job: { ...job, wanted: finding.violation } }, registry);
  expect(recorded.faultsOnly.faults).not.toEqual([]);
  expect(recorded).toEqual(await answer({ record: finding.spec }, registry));
});

test.skipIf(!hasPython)('an aborted request ends the boot of its programs', async () => {
  const folder = folderWith({
    'ftest.config.mjs': `import { defineConfig, defineTarget } from 'ftest';
      const plan = () => ({ command: ['${python}', '-c', 'import os\\nwhile True: os.getcwd()'] });
      const clients = { bank: () => ({ invoke: async () => ({ type: 'fail' }) }) };
      const stuck = defineTarget({ name: 'stuck', defaultWorkload: 'bank', clientPorts: [80], plan, clients });
      export default defineConfig({ targets: [stuck] });`,
  });
  const options = { target: 'stuck', config: `${folder}/ftest.config.mjs`, runtime: 'sim' };
  const { spec, registry } = await prepareTest('test', options);
  const request = answer({ record: spec }, registry, AbortSignal.timeout(500));
  await expect(request).rejects.toMatchObject({ name: 'TimeoutError' });
});
