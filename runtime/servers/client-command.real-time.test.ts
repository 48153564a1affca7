import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { expectExit, withEnoughTime } from '../../cli/testing/enough-time.ts';
import { ftest, temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';

const cwd = temporaryFolder();
const server = createServer((socket) => socket.resume());
await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
afterAll(() => server.close());
const address = `127.0.0.1:${server.address().port}`;

writeFileSync(
  join(cwd, 'ftest.config.js'),
  `import { defineCluster, defineConfig } from 'ftest';
  const clients = { register() { throw new Error('unused'); } };
  const common = {
    defaultWorkload: 'register', nodes: ['${address}'], disposable: true, faults: {}, clients,
    removeData() {}, ready: async () => true,
  };
  export default defineConfig({ targets: [
    defineCluster({ ...common, name: 'mine', settled: async () => true }),
    defineCluster({ ...common, name: 'unsettled', recoveryMs: 7_200_000 }),
  ] });`,
);

const argsFor = (client, ...more) => [
  ...['mine', '--client', client, '--workload', 'unique-ids', '--concurrency', '2', '--time-limit', '0.3'],
  ...['--seed', '1', '--no-report', '--json', ...more],
];
const runWith = (client, ...more) => withEnoughTime(argsFor(client, ...more), (args) => ftestHere(args, { cwd }));
const stored = (name) => readFileSync(join(cwd, 'store/latest', name), 'utf8');
const completions = () =>
  stored('history.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter(({ process, type }) => process !== 'nemesis' && type !== 'invoke');

/** Answers with ids that differ only beyond the precision of a double. */
const ids = (ending = '\\n') =>
  `i=100; while read -r op; do i=$((i+1)); printf '{"type":"ok","value":9%04d000000000000000%d}${ending}' $FTEST_PROCESS $i; done`;

/** A zombie counts as ended, because an orphan may not be reaped in a container. */
function isRunning(pid) {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}
const children = (name) => readdirSync(cwd).flatMap((file) => (file.startsWith(`${name}-`) ? file.split('-')[1] : []));

describe('--client', () => {
  test('runs a workload that the target lacks, with exact integers, CRLF, and blank lines', async () => {
    const client = `echo "$FTEST_NODE $FTEST_ENDPOINT $FTEST_ENDPOINTS $FTEST_PREFIX" >&2; ${ids('\\r\\n\\r\\n')}`;
    expectExit(await runWith(client), 0);
    expect(stored('nodes/ftest-client.log')).toMatch(new RegExp(`n1 ${address} ${address} ftest-\\w+-\n`));
  });

  test('the checkers see its outcomes', async () => {
    expectExit(await runWith(`while read -r op; do echo '{"type":"ok","value":7}'; done`), 1);
  });

  test.each([
    ['exits', 'exit 3'],
    ['times out', 'sleep 600'],
    ['reports info', `echo '{"type":"info"}'; sleep 600`],
  ])('a client that %s gives info, is replaced, and leaves no children', async (name, deed) => {
    const mark = name.replace(' ', '_');
    const client = `sleep 600 >/dev/null 2>&1 & : > ${mark}-$!; if [ $FTEST_PROCESS = 0 ]; then read -r op; ${deed}; fi; ${ids()}`;
    expectExit(await runWith(client, '--op-timeout', name === 'times out' ? '2' : '60'), 0);
    expect(completions().filter(({ process }) => process === 0)).toMatchObject([{ type: 'info' }]);
    expect(completions()).toContainEqual(expect.objectContaining({ process: 2, type: 'ok' }));
    expect(children(mark).length).toBeGreaterThan(2);
    await expect.poll(() => children(mark).filter(isRunning)).toEqual([]);
  });

  test.each(['SIGINT', 'SIGKILL'])('no client outlives %s', async (signal) => {
    const client = `read -r op; sleep 600 & : > ${signal}-$!; echo '{"type":"fail"}'; kill -s ${signal.slice(3)} $PPID; ${ids()}`;
    await ftest(argsFor(client, '--concurrency', '1', '--time-limit', '60'), { cwd });
    expect(children(signal)).toHaveLength(1);
    await expect.poll(() => children(signal).filter(isRunning)).toEqual([]);
  });

  const answering = (text) => `while read -r op; do ${text}; done`;
  test.each([
    ['a missing command', './missing', 'file-access', ['not found']],
    ['a file that is not executable', './ftest.config.js', 'file-access', ['chmod']],
    ['garbage', answering('echo listening on $((40+2))'), 'invalid-value', ['listening on 42', '"f":"generate"']],
    ['ok without a result', answering(`echo '{"type":"ok"}'`), 'invalid-value', ['"value"']],
    ['two outcomes', answering(`printf '{"type":"fail"}\\n{"type":"fail","n":%d}\\n' 2`), 'invalid-value', ['"n":2']],
    ['a client that always exits', 'echo no module $((40+2)) >&2; exit 1', 'invalid-definition', ['no module 42']],
    ['unflushed output', `${ids()} | sort`, 'invalid-definition', ['flush']],
  ])('%s ends the run', async (_, client, code, values) => {
    const timeout = values.includes('flush') ? '0.2' : '60';
    const ended = await runWith(client, '--time-limit', '30', '--op-timeout', timeout, '--concurrency', '1');
    expect(ended).toMatchObject(rejection(code, ...values));
  });

  test('a huge line is quoted in part', async () => {
    const ended = await runWith(answering(`head -c 3000000 /dev/zero | tr '\\0' x; echo`), '--op-timeout', '60');
    expect(ended).toMatchObject(rejection('invalid-value', 'xxxx'));
    expect(ended.stderr.length).toBeLessThan(2000);
  });

  test.each(['sim', 'process'])('is refused for a state machine in %s', async (runtime) => {
    const ended = await ftestHere(['raft', '--runtime', runtime, '--client', 'cat'], { cwd });
    expect(ended).toMatchObject(rejection('unsupported', '--client'));
  });

  test('is never run from a stored run', async () => {
    await runWith(`: > started-$$; ${ids()}`);
    const before = children('started');
    const schedule = 'ftest-schedule: 1\ntest: { target: mine, client: ": > started-$$" }\n';
    writeFileSync(join(cwd, 'finding.yaml'), schedule);
    const codes = [];
    for (const command of ['check', 'report', 'replay', 'shrink'])
      codes.push((await ftestHere([command, 'store/latest'], { cwd })).code);
    codes.push((await ftestHere(['replay', 'finding.yaml'], { cwd })).code);
    expect(codes).toEqual([0, 0, 254, 254, 254]);
    expect(children('started')).toEqual(before);
  });
});

describe('--settle', () => {
  const empty = `while read -r op; do echo '{"type":"ok","value":[]}'; done`;

  test('sets the pause between rounds of final reads', async () => {
    const args = argsFor(empty, '--workload', 'set', '--settle', '0.5').with(0, 'unsettled');
    await ftestHere(args, { cwd });
    const [first, second] = completions()
      .filter(({ f, process }) => f === 'read' && process === 0)
      .slice(-2);
    // The default pause is an hour.
    expect(second.time - first.time).toBeGreaterThanOrEqual(0.5e9);
  });

  test.each(['mine', 'raft'])('is refused for %s, which reports convergence', async (target) => {
    expect(await ftestHere([target, '--settle', '1'], { cwd })).toMatchObject(rejection('conflict', '--settle'));
  });
});
