import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { clusterSchema, clusterSchemaPath } from '../../dev/docs/cluster-schema.ts';
import { isKnownLimitation } from '../../harness/parts/guarantees.ts';
import { withProgramDir } from '../../harness/systems/program-dir.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import { plansOf, runtimesFor } from '../../harness/systems/validate-target.ts';
import { fill, forShell } from '../../targets/real/cluster-file/placeholders.ts';
import { parseCurl } from '../../targets/real/cluster-file/transports/curl.ts';
import { clusterClients, clusterNodes, loadClusterFile } from './cluster-target.ts';
import { defineTarget } from './define-server.ts';

const folder = temporaryFolder();
const path = join(folder, 'ftest.cluster.yaml');
const requests = 'client: resp 5001\nwrite: SET {key} {value}\nread: GET {key}\n';

function load(text) {
  writeFileSync(path, text);
  return loadClusterFile(path);
}

const plansIn = (target) => Object.fromEntries(plansOf(target, { nodes: target.sizes[0], options: {} }));

test('four keys give three nodes in the simulator', () => {
  const target = load(`start: ./kv -n {id} -p {7000+i} -d {data} [others(;) {i-1}={ip}] &\n${requests}`);
  expect(runtimesFor(withKind(target))[0]).toBe('sim');
  expect(plansIn(target).n2.command).toEqual([
    './kv',
    '-n',
    'n2',
    '-p',
    '7002',
    '-d',
    '/data',
    '0=192.0.2.1;2=192.0.2.3',
  ]);
});

test('flags and the preparation apply only to the first start, and joiners start in order', () => {
  const { n1, n3 } = plansIn(
    load(`start: ./kv\nfirstFlags: --new\njoinFlags: -j {first}\nprepare: ./format\n${requests}`),
  );
  expect(n1.command[2]).toMatch(/format.*exec .\/kv --new$/s);
  expect(n3.command[2]).toMatch(/-j 192.0.2.1$/);
  expect(n3).toMatchObject({ restartCommand: ['./kv'], startsAfter: ['n2'] });
});

test('flags can precede an argument, and a line that may join starts later', () => {
  const { n2 } = plansIn(load(`start: ./kv {flags} {data}\njoinFlags: -j\n${requests}`));
  expect(n2).toMatchObject({ command: ['./kv', '-j', '/data'], restartCommand: ['./kv', '/data'] });
  expect(plansIn(load(`start: [./kv, ./kv -j]\n${requests}`)).n2.startDelayMs).toBeGreaterThan(0);
});

test("a Procfile and a curl line give each node's port", () => {
  const lines = [1, 2, 3].map((i) => `kv${i}: ./kv --join localhost:8001 --http=:800${i}`);
  writeFileSync(join(folder, 'Procfile'), `# nodes\r\n${lines.join('\r\n')}`);
  const write = `curl localhost:8001/{key} \\\n  -H 'Content-Type: text/plain' -d {value} # a comment`;
  const target = load(`procfile: Procfile\nwrite: ${write}\nread: curl localhost:8001/{key}`);
  expect(['n1', 'n2', 'n3'].flatMap(target.clientPortsOf)).toEqual([8001, 8002, 8003]);
});

test('config files list the nodes of each role, and keep their own braces', () => {
  const files = 'files:\n  kv.yaml: |\n    meta: {at: [meta {ip}:{port}]}\n    own: {ip} {theirs}\n';
  const plans = plansIn(load(`start: ./kv\n${files}roles:\n  meta:\n    start: ./meta {i}\n    port: 70\n${requests}`));
  expect(plans.n1.files['/data/kv.yaml'].text).toBe('meta: {at: 192.0.2.4:70}\nown: 192.0.2.1 {theirs}\n');
  expect(plans.meta1.command).toEqual(['./meta', '1']);
});

test('--program-dir replaces a program that is named by its path', () => {
  writeFileSync(join(folder, 'old-kv'), '');
  const target = load(`start: ./build/old-kv {id}\n${requests}`);
  const [[, plan]] = plansOf(target, { nodes: 3, options: {} }, { programDir: folder });
  expect(withProgramDir(plan, folder).command).toEqual([join(folder, 'old-kv'), 'n1']);
});

test('an image and a Compose file replace the start line', () => {
  expect(plansIn(load(`image: kv:1\n${requests}`)).n1).toMatchObject({ image: { image: 'kv:1' }, simulator: 'image' });
  expect(load(`compose: c.yml\nservices: [a, "b:7"]\n${requests}`).stack.service).toEqual(['a:5001', 'b:7']);
});

test.for([
  ['strat: ./kv', /:4: .*strat.*start/],
  ['start: ./kv {adress}', /:4: start: .*placeholder.*adress/],
  ['start: go run .', /:4: start: .*go build/],
  ['start: "./kv \'a"', /:4: start: .*unclosed/],
  ['start: ./kv\njoinFlags: -j {frist}', /:5: joinFlags: .*first/],
  ['start: ./kv\ncas: CAS {key} {value}', /:5: cas: put \{expected\}/],
  ['start: ./kv\nversion: 2', /:5: .*upgrade ftest/],
  ['start: ./kv\nfiles: { ../x: y }', /:5: files: .*\{data\}/],
  ['start: [a, b]\nnodes: 3', /:5: nodes: .*2 start lines/],
  ['start: ./kv\nleader: INFO', /:5: leader: .*=>/],
])('%s is refused with its line', ([lines, message]) => {
  expect(() => load(requests + lines)).toThrow(message);
});

test('a value stays text in any part of a shell line', () => {
  const value = `a b'"$HOME;\\\`{id}`;
  const line = fill(`printf '%s\\n' {v} 'x"{v}' "x'{v}"`, { values: { v: value } }, forShell);
  expect(execFileSync('sh', ['-c', line], { encoding: 'utf8' })).toBe(`${value}\nx"${value}\nx'${value}\n`);
});

test.for([
  ['curl -sLXPUT h/k -d {value} | jq .', { method: 'PUT', url: 'h/k', body: '{value}' }],
  ["curl -G h/q --data-urlencode 'q=a {key}'", { method: 'GET', url: 'h/q?q=a%20{key}', body: undefined }],
  [
    '$ curl --json {} -u a:b h',
    { method: 'POST', headers: { 'content-type': 'application/json', authorization: 'Basic YTpi' } },
  ],
])('%s is read as curl would', ([line, request]) => {
  expect(parseCurl(line)).toMatchObject(request);
});

test('the command client runs the real curl, which has TLS', () => {
  const lines = 'start: ./kv\nwrite: curl -k https://{ip}/{key} -d {value}\nread: curl -k https://{ip}/{key}';
  expect(() => load(`${lines}\nclient: http 443`)).toThrow(/:2: write: .*client: command/);
  expect(load(`${lines}\nclient: command 443`).services).toEqual(['register']);
});

test('"promise: durable" excuses stale reads in any workload, but no lost data', () => {
  const { guarantees } = load(`start: ./kv\npromise: durable\n${requests}`);
  expect(['linearizable', 'durable'].map((name) => isKnownLimitation(guarantees, name, ['kill']))).toEqual([
    true,
    false,
  ]);
});

test('a request may be a bare line of JSON', () => {
  const lines = 'write: {"put": "{key}", "value": {value}}\nread: ["get", "{key}"]';
  expect(load(`start: ./kv\nclient: line 1\n${lines}`).services).toEqual(['register']);
});

test('a TypeScript target can use each part', () => {
  const nodes = clusterNodes({ start: './kv {id}', client: 'postgres 5432' });
  const target = defineTarget({ name: 'kv', ...nodes, ...clusterClients({ client: 'postgres 5432' }) });
  expect(target.workloads).toEqual(expect.arrayContaining(['key-value', 'list-append', 'bank']));
});

test('a weaker promise limits the checks and the faults', () => {
  const { defaultWorkload, guarantees } = load(`start: ./kv\npromise: durable\nsurvives: partitions\n${requests}`);
  expect(defaultWorkload).toBe('durable');
  const { under } = guarantees.find(({ property }) => property === 'durable');
  expect([under.includes('partition'), under.includes('kill')]).toEqual([true, false]);
});

test("the manual's files load, and its schema is up to date", () => {
  const examples = [...readFileSync('docs/reference/cluster-file.md', 'utf8').matchAll(/```yaml\n(.*?)```/gs)];
  expect(examples.map(([, text]) => load(text).name)).toContain('cluster');
  expect(JSON.parse(readFileSync(clusterSchemaPath, 'utf8'))).toEqual(clusterSchema);
});
