/** Tests commands that were written for a person's own machine: their order, addresses, data, and command-line clients. */
import { exec, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../../dev/testing/error-with.ts';
import { expectValid } from '../../../../dev/testing/verdicts.ts';
import { isSupervisorPlatform } from '../../../../harness/systems/native-platform.ts';
import { defineTarget, run } from '../../../../index.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';

const prelude = `const [fs, net] = [require('fs'), require('net')];
  const [, , id, mode] = process.argv;
  const quit = (text) => { console.log(text); process.exit(1); };
  const serve = (answer = () => '', ...at) =>
    require('http').createServer(async (request, reply) => reply.end(String(await answer(request)))).listen(...(at.length ? at : [80]));
  const join = (then) => net.connect(80, 'n1', function () { this.destroy(); then(); }).on('error', () => quit('cannot join'));`;

/** Runs two nodes, and returns the results with each node's successive distinct answers. */
async function runCluster(source, { plan = () => ({}), faults = [], files = {}, ...fields } = {}) {
  const workingFolder = folderWith({
    'server.cjs': `${prelude}\n${source}`,
    'faults.yaml': `ftest-schedule: 1\nfaults: ${JSON.stringify(faults)}`,
    ...files,
  });
  const answers = { n1: [], n2: [] };
  let count = 0;
  const openClient = ({ endpoint: { address, node } }) => ({
    async invoke(_, signal) {
      const answer = await (await fetch(`http://${address}`, { signal })).text();
      if (answer !== answers[node].at(-1)) answers[node].push(answer);
      return { type: 'ok', value: count++ };
    },
    close() {},
  });
  const target = defineTarget({
    name: 'cluster',
    defaultWorkload: 'unique-ids',
    sizes: [2],
    clientPorts: [80],
    recoveryMs: 4000,
    plan: ({ id }) => ({ command: ['node', 'server.cjs', id], workingFolder, ...plan(id) }),
    clients: { 'unique-ids': openClient },
    ...fields,
  });
  const load =
    faults.length === 0 ? { timeLimitMs: 500 } : { timeLimitMs: 4000, schedule: `${workingFolder}/faults.yaml` };
  return { ...(await run({ target, runtime: 'sim', seed: 1, rate: 10, ...load })).results, answers, workingFolder };
}

const joiner = "id === 'n1' ? setTimeout(serve, 1000) : join(serve)";
const afterFirst = (id) => ({ startsAfter: id === 'n1' ? [] : ['n1'] });
const python = (id) => ({ command: ['python3', '-S', 'server.py', id] });
const nativeTest = test.skipIf(!isSupervisorPlatform());

describe('starts', () => {
  test('a joiner is retried without the data of its failed attempt', async () => {
    const results = await runCluster(`fs.mkdirSync('data'); ${joiner}`);
    expectValid(results);
    expect(results.warnings).toContainEqual(mentioning('n2', 'cannot join'));
  });

  test('startsAfter orders the first starts, and restartCommand replaces the later ones', async () => {
    const { answers, warnings } = await runCluster(`mode ? serve(() => mode) : ${joiner}`, {
      plan: (id) => ({ ...afterFirst(id), restartCommand: ['node', 'server.cjs', id, 'again'] }),
      faults: ['at 1 s kill n2', 'at 2 s start n2'],
    });
    expect(answers).toEqual({ n1: [''], n2: ['', 'again'] });
    expect(warnings ?? []).not.toContainEqual(mentioning('cannot join'));
  });

  test.each([
    ['a broken first node', "id === 'n1' ? quit('bad flag') : join(serve)", {}, /^n1 .*ready\..*bad flag/s],
    ['a broken dependency', "quit('bad flag')", { plan: afterFirst }, /^n1 .*ready\..*bad flag/s],
    ['a broken joiner', "id === 'n1' ? serve() : quit('bad flag')", {}, /^n2 .*attempts.*bad flag/s],
    ['a cycle', '', { plan: () => ({ startsAfter: ['n1'] }) }, /cycle/],
    ['a wrong port', 'serve(undefined, 81)', { fixedPorts: true }, /81 for 20 s/],
  ])('reports %s', async (_, source, options, message) => {
    await expect(runCluster(source, options)).rejects.toThrow(message);
  });

  test.each([
    ['needs its peer', true, true, 'join(serve)'],
    ['needs its peer', false, false, 'join(serve)'],
    ['always exits', true, false, "join(() => quit('corrupt'))"],
    ['always exits soon after it listens', true, false, "serve(), setTimeout(quit, 1500, 'corrupt')"],
    [
      'panics once after it has served',
      true,
      false,
      "serve(), fs.existsSync('x') || setTimeout(() => fs.mkdirSync('x').y, 1500)",
    ],
  ])('a restart that %s, with retriesStarts: %s, has the verdict %s', async (_, retriesStarts, valid, restart) => {
    const { checkers, warnings } = await runCluster(`mode ? (${restart}) : serve()`, {
      retriesStarts,
      plan: (id) => (id === 'n2' ? { restartCommand: ['node', 'server.cjs', id, 'again'] } : {}),
      faults: ['at 0.5 s kill n1 n2', 'at 1 s start n2', 'at 3 s start n1'],
    });
    expect(checkers.nodes.valid).toBe(valid);
    if (valid) expect(warnings).toContainEqual(mentioning('n2', 'cannot join'));
    else if (retriesStarts) expect(checkers.nodes.reason).not.toContain('cannot join');
  });
});

describe('localhost', () => {
  const distinctPorts = { clientPorts: [7001, 7002], clientPortsOf: (id) => [7000 + Number(id[1])] };
  const faults = ['at 0.7 s isolate n1', 'at 1.5 s heal', 'at 2.3 s kill n1', 'at 3 s start n1'];
  const relay = (url) =>
    `fetch('${url}', { signal: AbortSignal.timeout(50) }).then((reply) => reply.text(), () => 'lost')`;
  const interrupted = (answer) => [answer, 'lost', answer, 'lost', answer];

  test.each(['localhost', '0.0.0.0'])('%s leads to the owner of a port, through faults', async (host) => {
    const source = `serve(({ socket }) => id === 'n1' ? socket.remoteAddress : ${relay(`http://${host}:7001`)}, 7000 + +id[1], '127.0.0.1')`;
    const { answers } = await runCluster(source, { ...distinctPorts, faults });
    expect(answers).toEqual({ n1: ['127.0.0.1'], n2: interrupted('127.0.0.1') });
  });

  test('a node without client ports reaches that of another', async () => {
    const source = "id === 'n1' ? serve() : net.connect(80, 'localhost')";
    const roles = { n: { nodes: 1 }, agent: { nodes: 1, clients: false } };
    const clientPortsOf = (id) => (id === 'n1' ? [80] : []);
    expectValid(
      await runCluster(source, { sharedLocalhost: true, sizes: [1], roles, clientPortsOf, plan: afterFirst }),
    );
  });

  test('nodes may differ only in their loopback addresses', async () => {
    const source = `serve(() => id === 'n1' ? id : ${relay('http://127.0.0.1')}, 80, '127.0.0.' + id[1])`;
    expect((await runCluster(source, { sharedLocalhost: true })).answers.n2).toEqual(['n1']);
  });

  test('a port that each node binds stays private, even before it is bound', async () => {
    const own = relay('http://localhost:9000');
    const source = `${own}.then((early) => { serve(() => id, 9000); serve(async () => [early, await ${own}]); })`;
    const { answers } = await runCluster(source, { sharedLocalhost: true, plan: afterFirst });
    expect(answers.n2).toEqual(['lost,n2']);
  });

  nativeTest('native programs exchange datagrams and connect from dual-stack sockets', async () => {
    const server = `from socket import *
listener = create_server(('::1', 7002), family=AF_INET6)
setdefaulttimeout(0.05)
while True:
    client, _ = listener.accept()
    client.settimeout(None)
    client.recv(999)
    try:
        udp = socket(type=SOCK_DGRAM)
        udp.sendto(b'x', ('localhost', 7946))
        answer = udp.recvfrom(9)[1][0]
        socket(AF_INET6).connect(('::ffff:127.0.0.1', 7001))
    except OSError:
        answer = 'lost'
    client.send(b'HTTP/1.0 200 OK\\r\\n\\r\\n' + answer.encode())
    client.close()`;
    const source = `serve(undefined, 7001);
      const udp = require('dgram').createSocket('udp4', (text, from) => udp.send(text, from.port, from.address)).bind(7946)`;
    const plan = (id) => (id === 'n2' ? python(id) : {});
    const { answers } = await runCluster(source, { ...distinctPorts, faults, plan, files: { 'server.py': server } });
    expect(answers.n2).toEqual(interrupted('127.0.0.1'));
  });
});

describe('keepsAllFiles', () => {
  test('files outside volumes can be damaged, and old data is reported', async () => {
    const source = `fs.statSync('old').size || fs.writeFileSync('old', 'x'.repeat(9999)); serve(() => fs.readFileSync('old'))`;
    const { answers, warnings } = await runCluster(source, {
      plan: () => ({ keepsAllFiles: true }),
      files: { old: '' },
      faults: ['at 1 s kill n2', 'at 1.5 s bitflip n2 probability 0.01 seed 1', 'at 2 s start n2'],
    });
    expect([answers.n1.length, answers.n2.length]).toEqual([1, 2]);
    expect(warnings).toContainEqual(mentioning('n1', '/old'));
  });

  nativeTest('a native node may write wherever its command says, and a retry starts without that data', async () => {
    const real = folderWith({});
    const folders = `data ~/ftest-node /var/tmp/ftest-node ${real}/node`;
    const script = `mkdir ${folders} && exec python3 -S server.py`;
    const server = `from socket import *
create_connection(('n1', 80))
listener = create_server(('', 80))
while True:
    with listener.accept()[0] as client:
        client.recv(999) and client.send(b'HTTP/1.0 200 OK\\r\\n\\r\\n')`;
    const plan = (id) => (id === 'n2' ? { command: ['sh', '-c', script], keepsAllFiles: true } : {});
    const results = await runCluster(joiner, { plan, files: { 'server.py': server } });
    expectValid(results);
    expect(readdirSync(real)).toEqual([]);
    expect(readdirSync(results.workingFolder)).not.toContain('data');
  });
});

nativeTest('client code runs programs', async () => {
  const cwd = folderWith({
    'get.cjs': 'fetch(process.argv[2]).then((reply) => reply.text()).then(console.log)',
    'cat.cjs': 'process.stdin.pipe(process.stdout)',
  });
  const outcomeOf = (promise) => promise.catch((error) => error);
  const seen = {};
  async function setUp() {
    seen.script = await promisify(exec)('node get.cjs http://n2', { cwd });
    seen.failed = await outcomeOf(promisify(exec)('echo $A >&2; exit 3', { env: { ...process.env, A: 'a' } }));
    seen.missing = await outcomeOf(promisify(execFile)('ftest-none'));
    for (const [file, ...args] of [['cat'], ['node', 'cat.cjs']]) {
      const piped = promisify(execFile)(file, args, { cwd });
      piped.child.stdin.end('x'.repeat(300_000));
      const { stdout } = await piped;
      const aborted = await outcomeOf(promisify(execFile)(file, args, { cwd, signal: AbortSignal.timeout(100) }));
      const child = spawn(file, args, { cwd });
      await sleep(100);
      child.kill();
      seen[file] = [stdout.length, aborted.name, ...(await once(child, 'close'))];
    }
  }
  await runCluster('serve(() => id)', { setUp });
  const ofCat = [300_000, 'AbortError', null, 'SIGTERM'];
  expect(seen).toMatchObject({
    script: { stdout: 'n2\n' },
    failed: { code: 3, stderr: 'a\n' },
    missing: { code: 'ENOENT' },
    cat: ofCat,
    node: ofCat,
  });
});

test('a target without clients may name a workload for --client', async () => {
  const plan = () => ({ command: ['node', 'server.cjs'] });
  const target = defineTarget({ name: 'ids', defaultWorkload: 'unique-ids', clientPorts: [80], plan });
  await expect(run({ target, runtime: 'sim' })).rejects.toThrow(/--client/);
});
