import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { defineConfig, defineScenario, defineTarget } from 'ftest';

const counter = defineTarget({
  name: 'counter',
  sizes: [1],
  clientPorts: [80],
  plan: () => ({ command: ['/usr/bin/python3', '-S', fileURLToPath(new URL('service.py', import.meta.url))] }),
});

/** The requests overlap only with some seeds. */
const increments = defineScenario('increments', async ({ url, prepare, random }) => {
  const send = async (method: string) => (await fetch(url('n1', '/count'), { method })).text();
  await prepare(() => send('POST'));
  const first = send('POST');
  if (random.chance(3, 4)) await first;
  await Promise.all([first, send('POST')]);
  assert.equal(await send('GET'), '3');
});

export default defineConfig({ targets: [counter], workloads: [increments] });
