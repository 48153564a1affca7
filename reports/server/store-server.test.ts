import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { openSearch } from '../../engine/searches/stored-search.ts';
import { createStoreServer } from './store-server.ts';

const folder = temporaryFolder();
const store = join(folder, 'store');
const series = 'raft-register-partition+kill';
const recorded = fileURLToPath(new URL('../../cli/testdata/runs-of-format-1', import.meta.url));
for (const name of ['valid', 'invalid']) cpSync(join(recorded, name), join(store, series, name), { recursive: true });

const server = createStoreServer(store, openSearch);
let port: number;
beforeAll(async () => {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  port = (server.address() as AddressInfo).port;
});
afterAll(() => {
  server.close();
  server.closeAllConnections();
});

/** Sends the path verbatim, whereas fetch would normalize it. */
async function get(path: string, options: { host?: string; method?: string } = {}) {
  const { host = `127.0.0.1:${port}`, method = 'GET' } = options;
  const asked = request({ host: '127.0.0.1', port, path, method, headers: { host } });
  asked.end();
  const [answer] = await once(asked, 'response');
  let body = '';
  for await (const chunk of answer.setEncoding('utf8')) body += chunk;
  return { status: answer.statusCode as number, headers: answer.headers, body };
}

const at = `/runs/${encodeURIComponent(series)}`;

describe('runs stored by an earlier version', () => {
  test('are listed and can be filtered by words and verdict', async () => {
    const { status, headers, body } = await get('/');
    expect(status).toBe(200);
    expect(headers['content-security-policy']).toContain("default-src 'none'; style-src 'sha256-");
    expect(body).toContain('2 runs: 1 valid, 1 invalid');
    expect((await get('/?state=false')).body).toContain('1 run: 0 valid, 1 invalid');
    expect((await get('/?words=raft+nothing-like-it')).body).toContain('0 runs');
  });

  test('get a report rendered on demand, and have their files served', async () => {
    const { status, body } = await get(`${at}/invalid/index.html`);
    expect(status).toBe(200);
    expect(/id="headline">([^<]*)/.exec(body)![1]).toContain(' on n2');
    expect(body).toContain('in that time: partition (n1 | n2 n3)');
    const history = readFileSync(join(recorded, 'valid/history.jsonl'), 'utf8');
    expect((await get(`${at}/valid/history.jsonl`)).body).toBe(history);
    expect((await get(`${at}/valid/`)).body).toContain(`href="${at}/valid/results.json"`);
  });

  test('open in the playground', async () => {
    const { status, headers, body } = await get(`${at}/invalid/playground.html`);
    expect([status, headers['content-security-policy']]).toEqual([200, "frame-ancestors 'none'"]);
    expect(body).toContain('<title>Playground: raft register, seed ');
    expect((await get(`${at}/nothing/playground.html`)).status).toBe(404);
  });

  test('answer queries for ops and logs', async () => {
    const { body: found } = await get(`${at}/valid/found?words=line+3`);
    expect(JSON.parse(found)).toMatchObject({ isAll: true, ops: [{ line: 2 }] });
    expect(JSON.parse((await get(`${at}/valid/logs?at=0&words=n1`)).body)).toEqual({ lines: [], isAll: true });
    expect(await get(`${at}/valid/ops?from=0&to=1000`)).toMatchObject({
      status: 200,
      headers: { 'content-type': 'application/octet-stream' },
    });
    expect((await get(`${at}/none/ops?from=0&to=1000`)).status).toBe(404);
  });

  test('can be compared and shown as a trend', async () => {
    const runs = ['valid', 'invalid'].map((name) => `run=${encodeURIComponent(`${series}/${name}`)}`).join('&');
    const { body } = await get(`/compare?${runs}`);
    expect(body).toMatch(/Verdict<\/th><td>.*?valid.*?<td>.*?invalid.*?differs/);
    expect((await get('/compare?run=a')).status).toBe(400);
    const trend = await get(`/tests/${encodeURIComponent(series)}`);
    expect(trend.body).toContain('2 runs, 1 valid');
    expect(trend.body.match(/class="trend-invalid"/g)).toHaveLength(3);
  });
});

test('shows the progress of a running test and redirects to its report when it ends', async () => {
  const run = join(store, series, 'new');
  cpSync(join(recorded, 'valid'), run, { recursive: true });
  const results = readFileSync(join(run, 'results.json'));
  rmSync(join(run, 'results.json'));
  const history = readFileSync(join(run, 'history.jsonl'), 'utf8');
  const half = history.indexOf('\n', history.length / 2) - 5;
  writeFileSync(join(run, 'history.jsonl'), history.slice(0, half));
  const path = `/progress/${encodeURIComponent(series)}/new`;
  const okOf = (body: string): number => Number(/([\d,]+) ok, /.exec(body)![1]!.replaceAll(',', ''));
  const first = await get(path);
  expect(first.body).toContain('<h1>Running</h1>');
  writeFileSync(join(run, 'history.jsonl'), history);
  expect(okOf((await get(path)).body)).toBe(JSON.parse(results.toString()).stats.ok);
  expect(okOf(first.body)).toBeLessThan(JSON.parse(results.toString()).stats.ok);
  writeFileSync(join(run, 'results.json'), results);
  expect(await get(path)).toMatchObject({ status: 302, headers: { location: `${at}/new/index.html` } });
  rmSync(run, { recursive: true });
});

describe('the server rejects', () => {
  test('other host names and methods that write', async () => {
    for (const host of ['example.org', `example.org:${port}`, '127.0.0.1', `127.0.0.1:${port + 1}`]) {
      expect(await get('/', { host }), host).toMatchObject({ status: 403 });
    }
    expect((await get('/', { host: `localhost:${port}` })).status).toBe(200);
    expect((await get('/', { method: 'POST' })).status).toBe(405);
  });

  test('paths and symlinks that lead outside the store', async () => {
    const secret = 'nobody is to read this';
    writeFileSync(join(folder, 'secret.json'), secret);
    mkdirSync(join(folder, 'elsewhere'));
    symlinkSync(join(folder, 'secret.json'), join(store, series, 'valid', 'link.json'));
    symlinkSync(recorded, join(store, 'away'));
    const paths = [
      `${at}/valid/link.json`,
      `${at}/valid/../../../secret.json`,
      `${at}/valid/..%2f..%2f..%2fsecret.json`,
      `${at}/valid/%2e%2e/%2e%2e/%2e%2e/secret.json`,
      '/runs/../secret.json',
      '/runs/away/valid/results.json',
      `${at}/valid/%00`,
      '/runs/%E0%A4%A/x/y',
    ];
    for (const path of paths) {
      const { status, body } = await get(path);
      expect(status, path).toBe(404);
      expect(body, path).not.toContain(secret);
    }
  });
});

test('escapes hostile names and reasons', async () => {
  const hostile = '<script>alert(1)</script>\u202e"\u0007';
  const run = join(store, 'hostile', 'run');
  cpSync(join(recorded, 'invalid'), run, { recursive: true });
  for (const name of ['test.json', 'results.json']) {
    const json = JSON.parse(readFileSync(join(run, name), 'utf8'));
    if (name === 'test.json') json.spec.target = hostile;
    else json.headline = { line: hostile, evidence: '', advice: '', checker: '', nodes: [] };
    writeFileSync(join(run, name), JSON.stringify(json));
  }
  for (const path of ['/', '/tests/hostile', '/runs/hostile/run/']) {
    const { body } = await get(path);
    expect(body.includes('<script>'), path).toBe(false);
    const text = body.replace(/<[^>]*>/g, '');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the test asserts that they are absent
    expect(/[\u202e\u0007]/.test(text), path).toBe(false);
  }
  rmSync(join(store, 'hostile'), { recursive: true });
});
