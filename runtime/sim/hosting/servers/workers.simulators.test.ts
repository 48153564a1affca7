/** Tests when a node without a port is ready, in virtual time. */
import { expect, test } from 'vitest';
import { defineScenario, defineTarget, run } from '../../../../index.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { LogReadiness } from '../../../servers/log-readiness.ts';

/** Returns the uptime of the application when the scenario begins, in whole seconds. */
async function secondsUntilReady(worker: string, readyInLog?: RegExp) {
  const workingFolder = folderWith({
    'web.cjs': "require('http').createServer((_, reply) => reply.end(String(process.uptime()))).listen(80)",
    'worker.cjs': `setInterval(() => {}, 1000); ${worker}`,
  });
  const target = defineTarget({
    name: 'app',
    roles: { web: { nodes: 1 }, worker: { nodes: 1, clients: false } },
    clientPorts: [80],
    clientPortsOf: (id) => (id === 'web1' ? [80] : []),
    plan: ({ role }) => ({ command: ['node', `${role}.cjs`], workingFolder, ...(role === 'worker' && { readyInLog }) }),
  });
  let seconds: number | undefined;
  const workload = defineScenario('uptime', async ({ url }) => {
    seconds = Math.round(await (await fetch(url('web', '/'))).json());
  });
  await run({ target, workload, runtime: 'sim', seed: 1 });
  return seconds;
}

test.each([
  ['is silent', 2, '', undefined],
  ['logs during its start', 3, "setTimeout(console.log, 1000, 'connected')", undefined],
  ['never stops logging', 10, "setInterval(console.log, 500, 'polling')", undefined],
  ['listens although it declares no port', 0, "require('net').createServer().listen(80)", undefined],
  ['logs its readyInLog late', 15, "console.log('starting'); setTimeout(console.log, 15000, 'ready')", /ready/],
])('a worker that %s is ready after %i s', async (_, seconds, worker, readyInLog) => {
  expect(await secondsUntilReady(worker, readyInLog)).toBe(seconds);
});

test('names the pattern that never matched', async () => {
  await expect(secondsUntilReady('', /ready/)).rejects.toThrow(/worker1 .* no line of its log matches \/ready\//);
});

test('a global pattern matches in every incarnation', () => {
  const pattern = /ready/g;
  for (const readiness of [new LogReadiness(pattern), new LogReadiness(pattern)]) {
    readiness.logged('ready');
    expect(readiness.poll()).toBe(true);
  }
});
