/** Tests `ftest --bin` with programs that follow or violate Maelstrom's protocol. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { expectExit, withEnoughTime } from '../../../cli/testing/enough-time.ts';
import { type Ended, temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../../cli/testing/here.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';

const cwd = temporaryFolder();
const program = fileURLToPath(new URL('../../../cli/testing/maelstrom-program.js', import.meta.url));

const here = (args: readonly string[]) => ftestHere(args, { cwd });

const argsFor = (way: string, options: readonly string[]) => [
  ...['--bin', process.execPath, '--time-limit', '0.6', '--rate', '100', '--settle', '0.5', '--no-report', '--json'],
  ...[...options, '--', program, way],
];

/** Runs the test program briefly with the given behaviour. */
const run = (way: string, ...options: readonly string[]) => here(argsFor(way, options));

function parsed({ code, stdout, stderr }: Ended) {
  expect(stdout, stderr).toMatch(/^\{/);
  return { code, ...JSON.parse(stdout) };
}

/** Runs the test program until it has had enough ops to show its behaviour, and expects an exit code. */
async function resultsOf(code: number, way: string, ...options: readonly string[]) {
  const ended = await withEnoughTime(argsFor(way, options), here, (each) => parsed(each).stats.invoke >= 40);
  expectExit(ended, code);
  return parsed(ended);
}

describe('a program', () => {
  test("runs with Maelstrom's options and defaults", async () => {
    const results = await resultsOf(0, 'echo', '-w', 'echo', '--log-stderr');
    expect(results).toMatchObject({
      valid: true,
      target: 'node',
      workload: 'echo',
      runtime: 'process',
      checkers: { echo: { valid: true }, nodes: { valid: true } },
    });
    const { spec } = JSON.parse(readFileSync(join(cwd, results.store, 'test.json'), 'utf8'));
    expect(spec).toMatchObject({ nodes: 5, concurrency: 5, opTimeoutMs: 5000, program: { args: [program, 'echo'] } });
    expect(results.reproduce).toMatch(/^ftest --bin \S+node --workload echo --rate 100 .* -- \S+ echo$/);
  });

  test('may call a service before it answers init', async () => {
    await resultsOf(0, 'asks-first', '-w', 'echo', '--node-count', '2');
  });

  test('is invalid if it replies incorrectly', async () => {
    const { checkers } = await resultsOf(1, 'other-echo', '--workload', 'echo', '--nodes', 'a,b');
    expect(checkers.echo.valid).toBe(false);
  });

  test('without replication is linearizable on one node but not on two', async () => {
    await resultsOf(0, 'store', '--node-count', '1', '--concurrency', '4n');
    const { checkers } = await resultsOf(1, 'store', '--node-count', '2', '--concurrency', '2n');
    expect(checkers.linearizable.valid).toBe(false);
  });

  test('receives its topology, and its messages are counted as in Maelstrom', async () => {
    const { tested, messages } = await resultsOf(0, 'gossip', '-w', 'broadcast', '--topology', 'line');
    // On a line, each message reaches the other four nodes once and is echoed back by all except the ends.
    expect(tested.messagesPerOp).toBeGreaterThan(1);
    expect(tested.messagesPerOp).toBeLessThan(5);
    expect(Object.keys(messages.byType)).toEqual(['broadcast']);
  });

  test('is invalid if it does not resend lost messages', async () => {
    const loss = ['-w', 'broadcast', '--p-loss', '0.5'];
    const { checkers } = await resultsOf(1, 'gossip', ...loss);
    expect(checkers['final-reads'].valid).toBe(false);
    expect(checkers['final-reads'].reason).toMatch(/final read .*n\d.* \d+ of \d+ elements/);
  });
});

describe('as in Maelstrom', () => {
  test('a program may use the envelope id, null, untyped bodies, and duplicates; an extra field is a warning', async () => {
    const { warnings, messages } = await resultsOf(0, 'lax', '-w', 'broadcast', '--node-count', '2');
    expect(Object.keys(messages.byType)).toEqual(['untyped']);
    expect(warnings).toContainEqual(mentioning('broadcast_ok', '"message"', 'Maelstrom'));
  });

  test('integers are exact through lin-kv and in offsets', async () => {
    const ids = await resultsOf(0, 'big-ids', '-w', 'unique-ids', '--node-count', '1');
    expect(readFileSync(join(cwd, ids.store, 'history.jsonl'), 'utf8')).toContain('"value":4611686018427387905');
    const log = await resultsOf(
      0,
      'big-offsets',
      '-w',
      'kafka',
      '--node-count',
      '1',
      '--rate',
      '500',
      '--settle',
      '0.01',
    );
    expect(log).toMatchObject({ checkers: { kafka: { hasFinalPolls: true, unseen: [] } } });
  });

  test('no op runs while the nodes settle, and messages per op counts only the workload and final reads', async () => {
    const { store, messages } = await resultsOf(0, 'gossip', '-w', 'broadcast', '--node-count', '2');
    const lines = readFileSync(join(cwd, store, 'history.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const settling = lines.findLastIndex(({ value }) => value === 'settling');
    expect(lines[settling + 1].value).toBe('final-reads');
    expect(lines[settling + 1].time - lines[settling].time).toBeGreaterThanOrEqual(0.49e9);
    expect(messages.ops).toBe(lines.filter(({ type }) => type === 'invoke').length);
  });

  test('a forwarded request counts as a client message and is unaffected by loss between nodes', async () => {
    const { messages } = await resultsOf(0, 'forwards', '-w', 'echo', '--node-count', '2', '--p-loss', '1');
    expect(messages.count).toBe(0);
  });

  test('an unanswered echo is a violation', async () => {
    const args = argsFor('drops-some', ['-w', 'echo', '--node-count', '1', '--op-timeout', '0.2']);
    const hasBothOutcomes = ({ stats }) => stats.ok > 0 && stats.ok < stats.invoke;
    const { code, checkers } = parsed(await withEnoughTime(args, here, (each) => hasBothOutcomes(parsed(each))));
    expect([code, checkers.echo.reason]).toEqual([1, mentioning('unanswered-echo', 'n0')]);
  });

  test('node options add up, and options without an effect are accepted', async () => {
    writeFileSync(join(cwd, 'nodes.txt'), 'a\n');
    const nodes = ['-n', 'd', '--nodes', 'b', '--nodes-file', 'nodes.txt', '--node', 'e'];
    const idle = ['--no-ssh', '--leave-db-running', '--username', 'root', '--key-count', '4', '--time-limit', '0.1'];
    const { store } = parsed(await run('store', ...nodes, ...idle));
    const { spec } = JSON.parse(readFileSync(join(cwd, store, 'test.json'), 'utf8'));
    expect(spec.nodeNames).toEqual(['a', 'b', 'd', 'e']);
  });
});

test('runNode runs a state machine as a program that keeps synced data and reports its role', async () => {
  const hosted = fileURLToPath(new URL('../../../cli/testing/hosted-node.js', import.meta.url));
  const load = ['--node-count', '2', '--concurrency', '2n', '--rate', '200', '--time-limit', '1.5'];
  const kills = ['--nemesis', 'kill', '--kill', 'primaries', '--nemesis-interval', '0.4', '--json', '--no-report'];
  const ended = await withEnoughTime(['--bin', process.execPath, ...load, ...kills, '--', hosted], here);
  expectExit(ended, 0);
  const { faults, nodeChanges } = parsed(ended);
  expect(faults.kill).toBeGreaterThan(0);
  expect(new Set(nodeChanges.map(({ role }: { role: string }) => role))).toEqual(
    new Set(['keeper of register', 'down']),
  );
});

describe('a misbehaving program is invalid', () => {
  test.each([
    ['exits', ['code 3', 'was started']],
    ['panics', ['code 2', 'panic: index out of range | goroutine 1']],
    ['garbage', ['stdout', 'JSON', 'Got it!']],
    ['long-line', ['stdout', 'JSON', ` ${'x'.repeat(200)}…`]],
    ['nobody', ['n77', 'lin-kv, seq-kv']],
    ['nonsense', ['echo_ok', '{"type":"okay"', 'was started']],
  ])('%s', async (way, values) => {
    const { code, checkers, headline, simulatedMs } = parsed(
      await run(way, '-w', 'echo', '--node-count', '2', '--op-timeout', '60'),
    );
    expect(checkers.nodes.reason).toEqual(mentioning(...values));
    expect([code, headline.line]).toEqual([1, expect.stringMatching(/node/i)]);
    // The run does not wait for the pending ops to time out.
    expect(simulatedMs).toBeLessThan(60_000);
  });

  test.each(['silent', 'wrong-id', 'floods'])('%s', async (way) => {
    const more = ['-w', 'echo', '--node-count', '2', '--op-timeout', '0.2'];
    const { code, checkers, warnings } = parsed(await run(way, ...more));
    expect(code).toBe(1);
    expect(checkers.stats.reason).toEqual(mentioning('no op succeeded', 'was started'));
    if (way === 'wrong-id') expect(warnings.join()).toMatch(/n\d .*in_reply_to/);
  });
});

describe('a run does not start', () => {
  test('if the program exits before init, and its stderr is shown', async () => {
    const { code, stderr } = await ftestHere(
      ['--bin', '/bin/sh', '-w', 'echo', '--', '-c', 'echo no licence >&2; exit 4'],
      { cwd },
    );
    expect(code).toBe(255);
    expect(stderr).toEqual(mentioning('code 4', '\nno licence'));
  });

  test('if --bin is not an executable file', async () => {
    writeFileSync(join(cwd, 'plain.py'), '');
    for (const [bin, hint] of [
      ['no-such', '--bin'],
      ['./plain.py', 'chmod +x ./plain.py'],
      ['store', 'folder'],
    ] as const) {
      expect(await ftestHere(['--bin', bin], { cwd })).toMatchObject(rejection('file-access', bin, hint));
    }
    expect(existsSync(join(cwd, 'store'))).toBe(true);
  });

  test.each([
    ['-w ecko', rejection('unknown-name', '"ecko"', 'echo?')],
    ['--topology ring -w broadcast', rejection('unknown-name', 'topology', 'grid, line')],
    ['--consistency-models strong -w txn-list-append', rejection('unknown-name', 'model "strong"')],
    ['--nemesis clock', rejection('unsupported', 'bump', 'clock')],
    ['--nodes c1', rejection('invalid-value', 'c1')],
    ['--nodes a -n a', rejection('conflict', ' a ', 'twice')],
    ['--nodes-file absent.txt', rejection('file-access', '--nodes-file', 'absent.txt')],
  ])('with %s', async (options, expected) => {
    expect(await run('echo', ...options.split(' '))).toMatchObject(expected);
  });
});
