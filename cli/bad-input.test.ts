import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ftestHere } from './testing/here.ts';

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

const refused: readonly (readonly [line: string, message: RegExp])[] = [
  ['rafft', /unknown target or command "rafft": did you mean raft\?/],
  ['repaly', /unknown target or command "repaly": did you mean replay/],
  ['raft --workload regster', /unknown workload "regster": did you mean register\?/],
  ['raft --nemesis partitoin', /unknown nemesis "partitoin": did you mean partition\?/],
  ['raft --nemesis none,kill', /none stands alone/],
  ['raft --nemesis ,', /--nemesis expects names separated by commas/],
  ['raft --bug stale-reed', /unknown bug of raft "stale-reed": did you mean stale-read\?/],
  ['raft --runtime simm', /--runtime expects .* got "simm": did you mean sim\?/],
  ['raft --runtime podman', /--runtime expects sim, process, .* got "podman"/],
  ['raft --nemsis kill', /unknown option --nemsis: did you mean --nemesis\?/],
  ['raft --rate 0', /--rate expects ops per second: a number above 0 and up to 1000000, got "0"/],
  ['raft --rate abc', /--rate expects .*, got "abc"/],
  ['raft --rate -5', /--rate expects .*, got "-5"/],
  ['raft --rate NaN', /--rate expects .*, got "NaN"/],
  ['raft --nodes 0', /--nodes expects nodes: a whole number from 1 to 99, got "0"/],
  ['raft --nodes 2.5', /--nodes expects .*, got "2.5"/],
  ['raft --concurrency 0n', /--concurrency expects .*, got "0n"/],
  ['raft --time-limit 0', /--time-limit expects seconds: .*, got "0"/],
  ['raft --op-timeout never', /--op-timeout expects seconds: .*, got "never"/],
  ['raft --nemesis-interval -1', /--nemesis-interval expects seconds: .*, got "-1"/],
  ['raft --seed 4294967296', /--seed expects a seed: a whole number from 0 to 4294967295, got "4294967296"/],
  ['raft --seed -1', /--seed expects .*, got "-1"/],
  ['raft --runs 0', /--runs expects .*, got "0"/],
  ['raft --runs 2 --seed 4294967295', /passes the largest seed/],
  ['raft --for 0', /--for expects seconds: .*, got "0"/],
  ['raft --shard 5/4 --runs 8 --seed 1', /--shard expects a part from 1\/N to N\/N, such as 2\/4, got "5\/4"/],
  ['raft --shard 1/4 --runs 8', /--shard needs --seed and --runs, the same on each machine/],
  ['raft --shard 1/4 --runs 3 --seed 1', /--shard 1\/4 of --runs 3 has no run: there are more shards than runs/],
  ['raft --shard 1/4 --runs 8 --seed 1 --strict', /--strict is about all runs together: give it to ftest merge/],
  ['raft --keep-going', /--keep-going goes with --runs/],
  ['raft --key-dist zipf', /--key-dist is about transactions: add --workload list-append or rw-register/],
  ['raft --key-count 3', /key-count can only be 1, not 3/],
  ['raft --reads 100', /reads must be a percentage from 0 to 99, not 100/],
  ['raft --workload set --reads 90', /--reads is about registers: add --workload register/],
  ['raft --workload list-append --key-count 0', /key-count must be a whole number from 1 to 1000, not 0/],
  ['raft --workload rw-register --key-dist zip', /--key-dist expects .* got "zip": did you mean zipf\?/],
  ['raft --values tiny', /--values expects small or distinct, got "tiny"/],
  ['raft --nemesis partition --partition halfs', /"halfs"/],
  ['raft --nemesis kill --direction to', /--direction is about partitions: add --nemesis partition/],
  ['raft --direction up', /--direction expects to, from, both or random, got "up"/],
  ['raft --schedule nowhere', /--schedule expects a file, and nowhere is none/],
  ['raft --schedule bad.yaml', /bad\.yaml:5:12: unknown fault "kil": did you mean kill\?/],
  ['raft --schedule nodes.yaml', /nodes\.yaml:3:10: nodes expects nodes: a whole number from 1 to 99, got "three"/],
  ['raft --schedule late.yaml', /late\.yaml:2:10: expected a time before the time limit, 60 s, got 61 s/],
  ['raft --schedule bad.jsonl', /bad\.jsonl:2:1: expected YAML: /],
  ['raft --runtime process --paranoid', /--paranoid needs --runtime sim/],
  ['raft --store file', /[Tt]he store .*file.* must be a folder that can be written to/],
  ['raft --store /proc/ftest', /[Tt]he store .*\/proc\/ftest.* must be a folder that can be written to/],
  [
    'raft --junit no/such/folder/junit.xml --time-limit 1',
    /--junit expects a file in a folder that exists and can be written to, got "no\/such\/folder\/junit.xml"/,
  ],
  ['raft extra', /one word too many after raft: "extra": leave it out/],
  ['raft --nemesis partition kill', /"kill" is a nemesis: separate several by commas, as in --nemesis partition,kill/],
  ['raft list-append', /"list-append" is a workload: give it as --workload list-append/],
  ['raft stale-read', /"stale-read" is a bug: give it as --bug stale-read/],
  ['raft paxos', /"paxos" is another target: give one at a time/],
  ['run raft', /unknown command "run": .* raft runs a test/],
  ['chek bad.jsonl', /unknown target or command "chek": did you mean check\?/],
  ['help chek', /unknown command "chek": did you mean check\?/],
  ['-v', /unknown option -v: did you mean .*--version\?/],
  ['-n 3', /unknown option -n: did you mean --nodes, --nemesis, --nemesis-interval or --nemesis-budget\?/],
  ['raft -nodes 3', /unknown option -nodes: did you mean --nodes\?/],
  ['raft --nemsis=kill', /unknown option --nemsis: did you mean --nemesis\?/],
  ['raft --model serializable', /--model is an option of check, not of a run/],
  ['raft --nemesis none --nemesis kill', /none stands alone/],
  ['raft --junit --time-limit 2', /--junit needs a file, and --time-limit is an option/],
  ['raft --junit', /--junit needs a file\n/],
  ['check bad.jsonl --html --quiet', /--html needs a file, and --quiet is an option/],
  ['check bad.jsonl --seed 7', /--seed is an option of a run, explore or scorecard, not of check/],
  ['check bad.jsonl --timelimit 7', /unknown option --timelimit: did you mean --timeout\?/],
  ['replay a b', /replay takes one run, got 2/],
  ['', /Usage: npx ftest/],
  ['test', /a run needs a target: /],
  ['check', /check needs a history: files, folders, or -/],
  ['check missing.edn --workload register', /missing\.edn/],
  ['check bad.jsonl --workload register', /bad\.jsonl:2:\d+/],
  ['check bad.jsonl', /bad\.jsonl:2:\d+/],
  ['check bad.jsonl --workload regster', /unknown workload "regster": did you mean register\?/],
  ['check bad.jsonl --workload register --model linear', /unknown model "linear": did you mean linearizable\?/],
  ['replay nowhere', /nowhere/],
  ['report nowhere', /nowhere/],
  ['list bugz', /list expects targets, .* or models, got "bugz"/],
  ['list bugs rafft', /unknown target "rafft": did you mean raft\?/],
  ['list models raft', /models are the same for all targets: leave out "raft"/],
];

describe('bad input', () => {
  test.each(refused)('ftest %s is refused with 254 and a sentence on stderr', async (line, message) => {
    const { code, stdout, stderr } = await ftestHere(line === '' ? [] : line.split(' '), { cwd: folder });
    expect(stderr).toMatch(message);
    expect(stderr).not.toMatch(/^ +at |node:internal/m);
    if (line !== '') expect(stderr.trim().split('\n')).toHaveLength(1);
    expect(stdout).toBe('');
    expect(code).toBe(254);
  });
});
