import { join } from 'node:path';
import { expect, test } from 'vitest';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { prepareRaces } from './raced-tests.ts';

const configText = `
  import { defineConfig, defineScenario, defineTarget } from 'ftest';
  const plan = ({ ports }) => ({ command: ['node', 'server.js', String(ports[80])] });
  export default defineConfig({
    targets: [defineTarget({ name: 'bank', databases: { db: { kind: 'postgres' } }, clientPorts: [80], plan })],
    workloads: [
      defineScenario('plain', async () => withhold('tax')),
      defineScenario('holding', async ({ hold }) => hold('UPDATE')),
      defineScenario('crashing', async (context) => context.inject('kill app1')),
    ],
  });`;

test('a scenario that chooses its own order or faults is skipped, unless it is named', async () => {
  const config = join(folderWith({ 'ftest.config.mjs': configText }), 'ftest.config.mjs');
  async function scenariosWith(options) {
    const { tests, skippedScenarios } = await prepareRaces({ target: 'bank', config, runtime: 'process', ...options });
    return { used: tests.map(({ spec }) => spec.workload), skipped: skippedScenarios };
  }
  expect(await scenariosWith({})).toEqual({ used: ['plain'], skipped: ['holding', 'crashing'] });
  expect(await scenariosWith({ workload: 'holding' })).toEqual({ used: ['holding'], skipped: [] });
});
