import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { hasPython } from '../../runtime/sim/linux/testing/machines.ts';
import { prepareTest } from '../spec/prepare-test.ts';
import { answer } from './worker-requests.ts';

test.skipIf(!hasPython)('an attempt to shrink programs includes the schedule of its failing run', async () => {
  const config = fileURLToPath(new URL('../../cli/testing/slow-boot/ftest.config.ts', import.meta.url));
  const options = { target: 'counter', config, runtime: 'sim', workload: 'increments', nemesis: ['pause'], seed: 2 };
  const { spec, registry } = await prepareTest('test', { ...options, nemesisIntervalMs: 5, timeLimitMs: 50 });
  const job = { spec, runs: 15, before: 0, skipsLines: true };
  const [finding] = (await answer({ job }, registry)).findings;
  const { recorded } = await answer({ job: { ...job, wanted: finding.violation } }, registry);
  expect(recorded.faultsOnly.faults).not.toEqual([]);
  expect(recorded).toEqual(await answer({ record: finding.spec }, registry));
});
