import { expect, test } from 'vitest';
import type { Endpoint } from '../../harness/systems/server-definition.ts';
import { ServerVersion, serversOf } from './server-versions.ts';

const endpoint: Endpoint = { node: 'n1', host: '127.0.0.1', ports: {}, address: '127.0.0.1:1' };

test('retries after an error, but not after an answer', async () => {
  const answers = [() => Promise.reject(new Error('starting')), async () => ' 1.2.3\n', async () => '9'];
  const server = new ServerVersion('n1', undefined);
  const ask = () => server.query({ version: () => answers.shift()!() }, endpoint);
  expect([await ask(), await ask(), await ask()]).toEqual([false, true, true]);
  expect(server.version).toBe('1.2.3');
});

test('groups nodes by version and source, and reports nothing if it knows neither', () => {
  const all = ['1.0', '1.0', '2.0'].map((version, i) => {
    const server = new ServerVersion(`n${i + 1}`, '/bin/db');
    for (const line of ['starting', `db version ${version}`, 'peer has version 0.1'])
      server.read(line, /version (\S+)/);
    return server;
  });
  expect(serversOf(all)).toEqual([
    { version: '1.0', source: '/bin/db', nodes: ['n1', 'n2'] },
    { version: '2.0', source: '/bin/db', nodes: ['n3'] },
  ]);
  expect(serversOf([new ServerVersion('n1', undefined)])).toEqual([]);
});
