import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { loadClusterFile } from '../../../../engine/config/cluster-target.ts';
import { readClusterFile } from '../../../../targets/real/cluster-file/read-file.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { ftestHere } from '../../../testing/here.ts';
import { textOfFile } from './draft.ts';
import { withAnswers } from './init-cluster.ts';
import { recognizeCluster } from './recognize-cluster.ts';

const three = (line) => ['1', '2', '3'].map((i) => line.replaceAll('§', i));
const fenced = (...lines) => `\`\`\`sh\n${lines.flat().join('\n')}\n\`\`\`\n`;
const nodes = three('./kv --id § --listen :700§');

/** Returns the keys of the generated file, which an editor and ftest must read alike. */
function drafted(files) {
  const [{ entries, builds, evidence }] = recognizeCluster(folderWith(files));
  const text = textOfFile(entries);
  const { settings } = readClusterFile(join(folderWith({ 'c.yaml': text }), 'c.yaml'));
  expect(parse(text)).toMatchObject(settings);
  return { ...settings, builds, evidence, text };
}

test('takes the nodes of a Procfile, runs nothing, and leaves keys that the loader names', async () => {
  const cwd = folderWith({
    kv: '',
    Procfile: three('kv§: ./kv --listen :700§').join('\n'),
    'README.md': fenced('touch ran', 'x=$(touch ran)'),
  });
  const { code, stdout } = await ftestHere(['init', '--yes'], { cwd });
  expect([code, stdout]).toEqual([0, expect.stringMatching(/:7003.*procfile: Procfile.*ftest explore\n$/s)]);
  expect(existsSync(join(cwd, 'ran'))).toBe(false);
  expect(() => loadClusterFile(join(cwd, 'ftest.cluster.yaml'))).toThrow(/yaml:11: client/);
  expect(parse(readFileSync(join(cwd, '.github/workflows/ftest.yml'), 'utf8')).jobs.ftest.steps.at(-2).with.run).toBe(
    'explore --for 5m',
  );
  expect((await ftestHere(['init', '--kind', 'cluster'], { cwd })).code).toBe(254);
});

test.each([
  [
    'README.md',
    fenced(
      nodes[0],
      three('me@host:~$ nohup ./kv --id § \\\n --listen :700§ > log 2>&1 &'),
      './kv --id 4 --listen :7004 --join',
    ),
  ],
  ['README.md', nodes.map((line) => `Then run \`${line}\`.`).join('\n')],
  ['run.sh', 'N=3\nfor i in $(seq 1 "$N"); do\n (./kv --id "$i" --listen :$((7000 + i)) | tee log) &\ndone'],
  ['run.sh', 'for ((i=0; i<4; i++)); do if [ $i -gt 0 ]; then ./kv --id $i --listen :700$i & fi; done'],
  [
    'scripts/up.sh',
    'cd "$(dirname "$0")/.."\nup() {\n local id=$1\n shift\n ./kv --id $id "$@" &\n}\nfor i in {1..3}; do up $i --listen :700$i; done',
  ],
  [
    'run.sh',
    'B=./kv\n[ -f $B.exe ] && B=$B.exe\ncase $1 in\nstop) B=x;;\nstart|s) for i in 1 2 3; do $B --id $i --listen :700$i & done;;\nesac',
  ],
  ['README.md', fenced(three('./kv \\\n  --id §\n  --listen :700§'))],
  ['Makefile', 'BIN := ./kv\nup:\n\t@for i in 1 2 3; do \\\n\t$(BIN) --id $$i --listen :700$$i & \\\n\tdone\n'],
])('finds the start lines in %s (%#)', (path, text) => {
  expect(drafted({ [path]: text }).start).toEqual(nodes);
});

test.each([
  fenced(three('curl localhost:700§/status'), three('node § started'), './bench -n 10', './bench -n 100'),
  fenced(three('./kv --id § --listen $(hostname):700§')),
  fenced('f() { f; f; }; f', 'for i in {1..999999999}; do x=$x$x; done', `echo ${'"$('.repeat(500)}`),
])('finds no nodes in other lines (%#)', (text) => {
  expect(drafted({ 'README.md': text }).evidence).toBeUndefined();
});

test('separates the flags that form the cluster', () => {
  const text = fenced(
    `${nodes[0]} --new`,
    nodes.slice(1).map((line) => `${line} -j :7001`),
  );
  expect(drafted({ 'README.md': text })).toMatchObject({ start: nodes, firstFlags: '--new', joinFlags: '-j :7001' });
});

test.each([
  ['go run .', './ftest-bin/kv', '(cd examples/kv && go build -o ../../ftest-bin/kv .)'],
  ['cargo run --release --', './target/release/store', 'cargo build --release'],
  ['cargo run --example kv --', './target/debug/examples/kv', 'cargo build --example kv'],
])('turns %s into a build and a binary', (run, binary, build) => {
  const files = {
    'examples/kv/README.md': fenced(three(`${run} --port 700§`)),
    'Cargo.toml': '[lib]\nname = "core"\n[package]\nname = "store"',
  };
  expect(drafted(files)).toMatchObject({ start: three(`${binary} --port 700§`), builds: [build] });
});

test.each([
  [
    `curl h:7001/key -d '{"a": "b c"}'\ncurl h:7002/key/a | jq`,
    'http',
    `curl h:7001/key -d '{"{key}": "{value}"}'`,
    'curl h:7002/key/{key}',
  ],
  [
    'curl h:7001/set?key=1&value=2\ncurl h:7001/get?key=1',
    'http',
    "curl 'h:7001/set?key={key:int}&value={value}'",
    "curl 'h:7001/get?key={key:int}'",
  ],
  [
    'curl -d b -X PUT h:7001/kv/a\ncurl h:7001/kv/a',
    'http',
    'curl -d {value} -X PUT h:7001/kv/{key}',
    'curl h:7001/kv/{key}',
  ],
  ['redis-cli -p 7001 SET user:42 "A"\nredis-cli -p 7001 GET user:42', 'resp', 'SET {key} {value}', 'GET {key}'],
  [
    './ctl -s h:7001 put u:42 b\n./ctl -s ... get u:42 --stale\n./ctl -s ... get u:42',
    'command',
    './ctl -s {ip}:{port} put {key} {value}',
    './ctl -s {ip}:{port} get {key}',
  ],
  [
    'redis-cli -p 7001\n> SET a b EX 5\n> SET key value\nOK\n> GET a\n> GET key',
    'resp',
    'SET {key} {value}',
    'GET {key}',
  ],
  [String.raw`printf 'PUT a b\r\nGET a\r\n' | nc h 7001`, 'line', 'PUT {key} {value}\r\n', 'GET {key}\r\n'],
  [
    `grpcurl -d '{"k":"a","v":"b"}' h:7001 s.KV/Put\ngrpcurl -d '{"k":"a"}' h:7001 s.KV/Get`,
    'grpc',
    's.KV/Put {"k":"{key}","v":"{value}"}',
    's.KV/Get {"k":"{key}"}',
  ],
  [
    './ctl -s h:7001,h:7002 put a b\n./ctl -s h:7002 get a',
    'command',
    './ctl -s {ip}:{port} put {key} {value}',
    './ctl -s {ip}:{port} get {key}',
  ],
  ['psql -h localhost -p 7001', 'postgres', undefined, undefined],
])('derives the requests from %s', (lines, kind, write, read) => {
  const settings = drafted({ 'README.md': fenced(nodes, lines) });
  expect([settings.client, settings.write, settings.read]).toEqual([`${kind} 7001`, write, read]);
});

test('keeps the place of a join flag before a positional argument', () => {
  const lines = nodes.map((line, i) => `${line} ${i > 0 ? '-j :7001' : ''} data`);
  expect(drafted({ 'README.md': fenced(lines) })).toMatchObject({
    start: nodes.map((line) => `${line} {flags} data`),
    joinFlags: '-j :7001',
  });
});

test('takes the requests that form the cluster', () => {
  const requests = ['7001 GROUP NEW', '7002 GROUP ENTER h:7001', '7003 GROUP ENTER h:7001'].map(
    (line) => `redis-cli -p ${line}`,
  );
  expect(drafted({ 'README.md': fenced(nodes, requests) })).toMatchObject({
    init: 'GROUP NEW',
    join: 'GROUP ENTER h:7001',
  });
});

test.each([
  ['a metrics URL', fenced(nodes, 'curl h:7001/metrics'), /^client:$/m],
  ['administration', fenced(nodes, 'curl h:7001/api/join -d id=2', 'curl h:7001/api/status'), /^client:$/m],
  ['a command without an address', fenced(nodes, './ctl put a b', './ctl get a'), /ctl put \{key}.*\n.*\nwrite:$/m],
  ['a read with an option', fenced(nodes, 'curl h:7001/a -d b', 'curl h:7001/a?level=weak'), /Edit: .* level/],
  ['a missing program', fenced(nodes), /Edit: .* no file \.\/kv/],
  ['a missing node', fenced(three('./kv --id § --all :7001,:7002,:7003').slice(1)), /^start:\n#/m],
])('asks for an edit after %s', (_, readme, expected) => {
  expect(drafted({ 'README.md': readme }).text).toMatch(expected);
});

test('prefers start lines that need no image, and then the default Compose file', () => {
  const compose = ['services:', ...three('  kv§: { build: ., command: "-j kv1", ports: ["800§:80"] }')].join('\n');
  const files = { 'compose.yml': compose, 'compose-more.yml': compose, kv: '' };
  const readme = fenced(
    nodes.map((line) => `${line} --seed :7001`),
    'curl h:8001/a -d b',
    'curl h:8001/a',
  );
  expect(drafted(files).compose).toBe('compose.yml');
  expect(drafted({ ...files, 'README.md': readme }).evidence.path).toBe('README.md');
});

test('derives the requests from a .proto file', () => {
  const proto =
    'syntax = "proto3"; message M { string key = 1; bytes value = 2; } service KV { rpc Set(M) returns (M); rpc Get(M) returns (M); }';
  expect(drafted({ 'README.md': fenced(nodes), 'kv.proto': proto })).toMatchObject({
    client: 'grpc 7001, 7002, 7003',
    proto: 'kv.proto',
    read: 'KV/Get {"key": "{key}"}',
  });
});

test('equal services are peers only if they name each other and share no database', () => {
  const draftWith = (flags, other = '') =>
    drafted({
      'compose.yml': [
        'services:',
        ...three(`  kv§: { build: ., command: "--id § ${flags}", ports: ["700§:80"] }`),
        other,
      ].join('\n'),
      'README.md': fenced('curl localhost:7002/a -d b', 'curl localhost:7002/a'),
    });
  expect(draftWith('--join kv1:90')).toMatchObject({
    services: three('kv§'),
    client: 'http 80',
    evidence: { hasPeers: true },
  });
  expect(draftWith('').evidence.hasPeers).toBe(false);
  expect(draftWith('--join kv1:90 --url db', '  db: { image: postgres }').evidence.hasPeers).toBe(false);
});

test('copies of a web application stay an application', async () => {
  const cwd = folderWith({
    'package.json': '{ "dependencies": { "express": "*", "ioredis": "*" } }',
    'server.js': '',
    'README.md': fenced(three('node server.js --port 300§ --redis :7001,:7002,:7003')),
  });
  expect(await ftestHere(['init'], { cwd })).toMatchObject({
    stdout: expect.stringContaining('my-app'),
    stderr: expect.stringContaining('--kind cluster'),
  });
});

test('asks for the empty keys, and again if a placeholder is missing', async () => {
  const [input, output] = [new PassThrough(), new PassThrough({ encoding: 'utf8' })];
  const answers = ['resp 7001', 'SET a b', 'SET {key} {value}', ''];
  output.on('data', (text) => text.endsWith('] ') && input.write(`${answers.shift()}\n`));
  const [{ entries }] = recognizeCluster(folderWith({ 'README.md': fenced(nodes) }));
  expect((await withAnswers(entries, { input, output })).map(({ value }) => value)).toEqual([
    nodes,
    'resp 7001',
    'SET {key} {value}',
    undefined,
  ]);
});
