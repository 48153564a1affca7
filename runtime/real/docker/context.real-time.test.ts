import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type Server } from 'node:tls';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { findProgram } from '../../installed.ts';
import { whyNoDocker } from '../../testing/docker.ts';
import { dockerAddress } from './context.ts';
import { connectEngine } from './engine.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-contexts-'));
const chosen = { DOCKER_CONFIG: folder };
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

function run(program: string, ...args: readonly string[]): void {
  const { status, stderr } = spawnSync(program, args, { env: { PATH: process.env.PATH, ...chosen } });
  expect(status, String(stderr)).toBe(0);
}

const hostOf = (environment: NodeJS.ProcessEnv) => dockerAddress({ ...chosen, ...environment }).host;

/** Sets the given Docker variables and unsets the others. */
function stub(environment: NodeJS.ProcessEnv): void {
  for (const name of ['DOCKER_HOST', 'DOCKER_CONTEXT', 'DOCKER_TLS_VERIFY', 'DOCKER_CERT_PATH']) {
    vi.stubEnv(name, environment[name]);
  }
  vi.stubEnv('DOCKER_CONFIG', folder);
}

test.skipIf(findProgram('docker') === undefined)('ftest uses the current Docker context', async () => {
  expect(hostOf({})).toBeUndefined();
  run('docker', 'context', 'create', 'mine', '--docker', 'host=unix:///nonexistent/mine.sock');
  run('docker', 'context', 'create', 'afar', '--docker', 'host=tcp://192.0.2.1:2376');
  expect(hostOf({})).toBeUndefined();
  run('docker', 'context', 'use', 'mine');
  expect(hostOf({})).toBe('unix:///nonexistent/mine.sock');
  expect(hostOf({ DOCKER_CONTEXT: 'default' })).toBeUndefined();
  expect(hostOf({ DOCKER_CONTEXT: 'afar', DOCKER_HOST: 'unix:///x' })).toBe('unix:///x');
  expect(() => hostOf({ DOCKER_CONTEXT: 'none' })).toThrow('context none');
  stub({});
  await expect(connectEngine()).rejects.toThrow('/nonexistent/mine.sock');
  stub({ DOCKER_CONTEXT: 'afar' });
  await expect(connectEngine()).rejects.toThrow(/this machine.*context afar.*tcp:\/\/192\.0\.2\.1:2376/);
});

/** Starts a TLS proxy in front of Docker that acts like a daemon that requires client certificates. */
async function openTls(certificates: string): Promise<Server> {
  const read = (name: string): Buffer => readFileSync(join(certificates, name));
  const own = { key: read('key.pem'), cert: read('cert.pem'), ca: read('ca.pem') };
  const server = createServer({ ...own, requestCert: true, rejectUnauthorized: true }, (from) => {
    const to = connect('/var/run/docker.sock');
    from.pipe(to).pipe(from);
    for (const socket of [from, to]) socket.on('error', () => {});
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return server;
}

test.skipIf(whyNoDocker !== undefined || findProgram('openssl') === undefined)(
  'a TCP connection to Docker uses the certificates from DOCKER_CERT_PATH or the context',
  async () => {
    const certificates = join(folder, 'certificates');
    mkdirSync(certificates);
    const file = (name: string): string => join(certificates, `${name}.pem`);
    const names = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1'];
    run(
      'openssl',
      'req',
      '-x509',
      '-newkey',
      'rsa:2048',
      '-nodes',
      '-keyout',
      file('key'),
      '-out',
      file('ca'),
      ...names,
    );
    run('cp', file('ca'), file('cert'));
    const server = await openTls(certificates);
    const host = `tcp://127.0.0.1:${(server.address() as { port: number }).port}`;
    stub({ DOCKER_HOST: host, DOCKER_TLS_VERIFY: '1' });
    await expect(connectEngine()).rejects.toThrow('self-signed certificate');
    stub({ DOCKER_HOST: host, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certificates });
    expect(await connectEngine()).toMatchObject({ version: expect.any(String) });
    if (findProgram('docker') !== undefined) {
      const pems = ['ca', 'cert', 'key'].map((name) => `${name}=${file(name)}`);
      run('docker', 'context', 'create', 'encrypted', '--docker', [`host=${host}`, ...pems].join(','));
      stub({ DOCKER_CONTEXT: 'encrypted' });
      expect(await connectEngine()).toMatchObject({ version: expect.any(String) });
    }
    server.close();
  },
);
