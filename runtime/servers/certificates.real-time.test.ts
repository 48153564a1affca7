/** Tests that clients accept their run's certificates and reject those of other runs. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { HttpClient } from '../../harness/systems/http-client.ts';
import { completeTarget } from '../../harness/systems/validate-target.ts';
import { findProgram } from '../installed.ts';
import { processRuntime } from '../real/process/runtime.ts';
import { runUntil } from '../testing/run-until.ts';
import { type Certificates, makeCertificates } from './certificates.ts';

const hasOpenssl = findProgram('openssl') !== undefined;
if (!hasOpenssl) console.log('skipped the tests of certificates: they need openssl (apt-get install openssl)');

const program = `
const { readFileSync, statSync } = require('node:fs');
const [port, ...files] = process.argv.slice(1);
const [ca, cert, key] = files.map((file) => readFileSync(file));
console.log('mode', statSync(files[2]).mode.toString(8));
require('node:https').createServer({ ca, cert, key, requestCert: true }, (req, res) => req.pipe(res)).listen(port, '127.0.0.1');`;

const echo = completeTarget({
  name: 'own-echo',
  defaultWorkload: 'echo',
  clientPorts: [443],
  tls: true,
  plan: ({ ports, tls }) => ({
    command: ['node', '-e', program, `${ports[443]}`, ...(tls ? [tls.caFile, tls.certFile, tls.keyFile] : [])],
  }),
  settled: async () => true,
  clients: {
    echo({ endpoint }) {
      const http = new HttpClient(endpoint, 443);
      return {
        invoke: async ({ value }, signal) => ({
          type: 'ok',
          value: (await http.send('POST', '/', value, signal)).json,
        }),
        close: () => http.close(),
      };
    },
  },
});

const run = (system) =>
  runUntil(system, {
    runtime: () => processRuntime(() => []),
    spec: { runtime: 'process', nodes: 1, options: { tls: 'true' } },
    until: (seen) => seen.ok() > 3,
  });

describe.skipIf(!hasOpenssl)('certificates', () => {
  let ours: Certificates;
  beforeAll(async () => {
    ours = await makeCertificates(new Map([['n1', ['192.0.2.1', 'db']]]));
  });

  test('name their node and are valid for a clock that is years behind', () => {
    const { subjectAltName, validFrom } = new X509Certificate(ours.nodes.get('n1')!.cert);
    expect(subjectAltName).toBe('DNS:n1, IP Address:192.0.2.1, DNS:db, DNS:localhost, IP Address:127.0.0.1');
    expect(validFrom).toContain('2000');
  });

  test('from another run are rejected before any request is sent', async () => {
    const heard: unknown[] = [];
    const server = createServer(ours.nodes.get('n1')!, ({ url }, response) => {
      heard.push(url);
      response.end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const put = (path: string, { client: tls }: Certificates) => {
      const http = new HttpClient({ host: '127.0.0.1', ports: { 443: server.address().port }, tls });
      return http.send('PUT', path, 1).finally(() => http.close());
    };
    const refused = { sent: false, message: expect.stringContaining('certificate') };
    await expect(put('/theirs', await makeCertificates(new Map()))).rejects.toMatchObject(refused);
    await put('/ours', ours);
    expect(heard).toEqual(['/ours']);
  });

  test('are passed to the nodes and clients of a custom target', async () => {
    const { valid, reproduce, seen } = await run(echo);
    expect(valid).toBe(true);
    expect(reproduce).toContain(' --tls ');
    expect(seen.logs).toContain('n1: mode 100600');
  });
});

test('TLS is refused for a target that does not declare it or whose plan ignores it', async () => {
  await expect(run({ ...echo, tls: false })).rejects.toThrow(/own-echo.*tls|tls.*own-echo/is);
  expect(() => completeTarget({ ...echo, plan: () => ({ command: ['echo'] }) })).toThrow(/tls.*plan|plan.*tls/is);
});
