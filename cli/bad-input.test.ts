import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { mentioning } from '../dev/testing/error-with.ts';
import { ftestHere, rejection } from './testing/here.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-test-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
writeFileSync(join(folder, 'file'), '');
writeFileSync(
  join(folder, 'bad.jsonl'),
  '{"process":0,"type":"invoke","f":"read","value":null}\n{"process":0,"type":"okay"}\n',
);

writeFileSync(join(folder, 'bad.yaml'), 'ftest-schedule: 1\ntest:\n  nodes: 3\nfaults:\n  - at 2 s kil n1\n');
writeFileSync(join(folder, 'nodes.yaml'), 'ftest-schedule: 1\ntest:\n  nodes: three\n');
writeFileSync(join(folder, 'late.yaml'), 'ftest-schedule: 1\nfaults: [at 61 s kill n1]\n');

test.each([
  ['rafft', rejection('unknown-name', '"rafft"', 'raft?')],
  ['repaly', rejection('unknown-name', '"repaly"', 'replay')],
  ['raft --workload regster', rejection('unknown-name', 'workload "regster"', 'register?')],
  ['raft --nemesis partitoin', rejection('unknown-name', 'nemesis "partitoin"', 'partition?')],
  ['raft --nemesis none,kill', rejection('conflict', 'none,kill')],
  ['raft --nemesis ,', rejection('invalid-value', '--nemesis', 'commas')],
  ['raft --bug stale-reed', rejection('unknown-name', '"stale-reed"', 'stale-read?')],
  ['raft --runtime simm', rejection('invalid-value', '--runtime', '"simm"', 'sim?')],
  ['raft --runtime podman', rejection('invalid-value', '--runtime', 'sim, process', '"podman"')],
  ['raft --nemsis kill', rejection('unknown-name', '--nemsis', '--nemesis?')],
  ['raft --rate 0', rejection('invalid-value', '--rate', 1000000, '"0"')],
  ['raft --rate abc', rejection('invalid-value', '--rate', '"abc"')],
  ['raft --rate -5', rejection('invalid-value', '--rate', '"-5"')],
  ['raft --rate NaN', rejection('invalid-value', '--rate', '"NaN"')],
  ['raft --nodes 0', rejection('invalid-value', '--nodes', '1 to 99', '"0"')],
  ['raft --nodes 2.5', rejection('invalid-value', '--nodes', '"2.5"')],
  ['raft --concurrency 0n', rejection('invalid-value', '--concurrency', '"0n"')],
  ['raft --time-limit 0', rejection('invalid-value', '--time-limit', 'seconds', '"0"')],
  ['raft --op-timeout never', rejection('invalid-value', '--op-timeout', 'seconds', '"never"')],
  ['raft --nemesis-interval -1', rejection('invalid-value', '--nemesis-interval', 'seconds', '"-1"')],
  ['raft --seed 4294967296', rejection('invalid-value', '--seed', '0 to 4294967295', '"4294967296"')],
  ['raft --seed -1', rejection('invalid-value', '--seed', '"-1"')],
  ['raft --runs 0', rejection('invalid-value', '--runs', '"0"')],
  ['raft --runs 2 --seed 4294967295', rejection('invalid-value', '--runs 2', 4294967294)],
  ['raft --for 0', rejection('invalid-value', '--for', 'seconds', '"0"')],
  ['raft --shard 5/4 --runs 8 --seed 1', rejection('invalid-value', '--shard', '"5/4"')],
  ['raft --shard 1/4 --runs 8', rejection('missing-value', '--shard', '--seed', '--runs')],
  ['raft --shard 1/4 --runs 3 --seed 1', rejection('conflict', '--shard 1/4', '--runs 3')],
  ['raft --shard 1/4 --runs 8 --seed 1 --strict', rejection('conflict', '--strict', 'ftest merge')],
  ['raft --keep-going', rejection('conflict', '--keep-going', '--runs')],
  ['raft --key-dist zipf', rejection('conflict', '--key-dist', '--workload list-append or rw-register')],
  ['raft --key-count 3', rejection('invalid-value', '--key-count 1', 3)],
  ['raft --reads 100', rejection('invalid-value', 'reads', '0 to 99', 100)],
  ['raft --workload set --reads 90', rejection('conflict', '--reads', '--workload register')],
  ['raft --workload list-append --key-count 0', rejection('invalid-value', 'key-count', '1 to 1000')],
  ['raft --workload rw-register --key-dist zip', rejection('invalid-value', '--key-dist', '"zip"', 'zipf?')],
  ['raft --values tiny', rejection('invalid-value', '--values', 'small or distinct', '"tiny"')],
  ['raft --nemesis partition --partition halfs', rejection('unknown-name', '"halfs"')],
  ['raft --nemesis kill --direction to', rejection('conflict', '--direction', '--nemesis partition')],
  ['raft --direction up', rejection('invalid-value', '--direction', 'to, from, both or random', '"up"')],
  ['raft --schedule nowhere', rejection('file-access', '--schedule', 'nowhere')],
  ['raft --schedule bad.yaml', rejection('invalid-schedule', 'bad.yaml:5:12:', '"kil"', 'kill?')],
  ['raft --schedule nodes.yaml', rejection('invalid-schedule', 'nodes.yaml:3:10:', '1 to 99', '"three"')],
  ['raft --schedule late.yaml', rejection('invalid-schedule', 'late.yaml:2:10:', '60 s', '61 s')],
  ['raft --schedule bad.jsonl', rejection('invalid-schedule', 'bad.jsonl:2:1:', 'YAML')],
  ['raft --runtime process --paranoid', rejection('conflict', '--paranoid', '--runtime sim')],
  ['raft --store file', rejection('file-access', 'store file', 'EEXIST')],
  ['raft --store /proc/ftest', rejection('file-access', '/proc/ftest', '--store')],
  ['raft --junit no/such/junit.xml --time-limit 1', rejection('file-access', '--junit', '"no/such/junit.xml"')],
  ['raft extra', rejection('invalid-value', '"extra"')],
  ['raft --nemesis partition kill', rejection('invalid-value', '"kill"', '--nemesis partition,kill')],
  ['raft list-append', rejection('invalid-value', '--workload list-append')],
  ['raft stale-read', rejection('invalid-value', '--bug stale-read')],
  ['raft paxos', rejection('invalid-value', '"paxos"', 'one target')],
  ['run raft', rejection('unknown-name', '"run"', 'ftest raft')],
  ['chek bad.jsonl', rejection('unknown-name', '"chek"', 'check?')],
  ['help chek', rejection('unknown-name', '"chek"', 'check?')],
  ['-v', rejection('unknown-name', '-v:', '--version?')],
  ['-n 3', rejection('unknown-name', '-n:', '--nodes, --nemesis, --nemesis-interval or --nemesis-budget?')],
  ['raft -nodes 3', rejection('unknown-name', ' -nodes', '--nodes?')],
  ['raft --nemsis=kill', rejection('unknown-name', '--nemsis:', '--nemesis?')],
  ['raft --model serializable', rejection('unknown-name', '--model', 'check')],
  ['raft --nemesis none --nemesis kill', rejection('conflict', 'none,kill')],
  ['raft --junit --time-limit 2', rejection('missing-value', '--junit', 'file', '--time-limit')],
  ['raft --junit', rejection('missing-value', '--junit', 'file')],
  ['check bad.jsonl --html --quiet', rejection('missing-value', '--html', 'file', '--quiet')],
  ['check bad.jsonl --seed 7', rejection('unknown-name', '--seed', 'races, a run, explore or scorecard')],
  ['check bad.jsonl --timelimit 7', rejection('unknown-name', '--timelimit', '--timeout?')],
  ['replay a b', rejection('invalid-value', 'replay', 'one run', 2)],
  ['test', rejection('missing-value', 'target')],
  ['check', rejection('missing-value', 'history')],
  ['check missing.edn --workload register', rejection('file-access', 'missing.edn')],
  ['check bad.jsonl --workload register', rejection('invalid-history', 'bad.jsonl:2:')],
  ['check bad.jsonl', rejection('invalid-history', 'bad.jsonl:2:')],
  ['check bad.jsonl --workload regster', rejection('unknown-name', '"regster"', 'register?')],
  ['check bad.jsonl --workload register --model linear', rejection('unknown-name', '"linear"', 'linearizable?')],
  ['replay nowhere', rejection('not-a-run', 'nowhere')],
  ['report nowhere', rejection('not-a-run', 'nowhere')],
  ['list bugz', rejection('invalid-value', 'targets', '"bugz"')],
  ['list bugs rafft', rejection('unknown-name', '"rafft"', 'raft?')],
  ['list models raft', rejection('unknown-name', 'model "raft"')],
])('ftest %s exits with 254 and one line on stderr', async (line, expected) => {
  const ended = await ftestHere(line.split(' '), { cwd: folder });
  expect(ended).toMatchObject({ ...expected, stdout: '' });
  expect(ended.stderr.trim().split('\n')).toHaveLength(1);
});

test('ftest without arguments exits with 254 and prints its usage on stderr', async () => {
  expect(await ftestHere([])).toMatchObject({ code: 254, stdout: '', stderr: mentioning('Usage: npx ftest') });
});
