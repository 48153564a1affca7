/** Tests custom workloads, nemeses, and models through the CLI. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { expectExit, withEnoughTime } from '../../cli/testing/enough-time.ts';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';

const cwd = temporaryFolder();
writeFileSync(
  join(cwd, 'ftest.config.ts'),
  `import { defineConfig, defineModel, defineNemesis, defineWorkload, illegal, type NodeSystem } from 'ftest';

/** Each node knows only the coupons that were redeemed there. */
const shops: NodeSystem<Set<string>, object, any> = {
  name: 'shops',
  summary: 'Shops that redeem coupons without coordination.',
  sources: [],
  services: ['coupons'],
  defaultWorkload: 'coupons',
  configure: () => ({}),
  create: () => new Set(),
  describe: () => ({ role: 'shop', primary: false, term: 0 }),
  step(redeemed, event) {
    if (event.type !== 'message') return [];
    const { src, body } = event.message;
    const isNew = !redeemed.has(String(body.key));
    if (body.type === 'redeem') redeemed.add(String(body.key));
    return [{ type: 'send', to: src, body: { type: body.type + '_ok', in_reply_to: body.msg_id, value: isNew } }];
  },
  bugs: [],
  invariants: [],
  promises: [{ property: 'coupons', under: 'all' }],
  marks: {},
};

const coupons = defineWorkload({
  name: 'coupons',
  summary: 'Redeems single-use coupons.',
  reads: ['look'],
  op: ({ random, count }) => ({ f: random.chance(1, 4) ? 'look' : 'redeem', key: Math.floor(count / 5) }),
  probes: [{ f: 'look', key: 'recovery' }],
  finalReads: (count) => [{ f: 'look', key: Math.floor(count / 5) }],
  check(calls) {
    const redeemed = calls.filter(({ f, type, result }) => f === 'redeem' && type === 'ok' && result === true);
    const twice = redeemed.find(({ key }, i) => redeemed.findIndex((other) => other.key === key) < i);
    return twice === undefined ? { valid: true } : { valid: false, reason: 'coupon ' + twice.key + ' counted twice' };
  },
});

const rolling = defineNemesis({
  name: 'rolling',
  summary: 'Restarts the nodes in turn.',
  faults: ['kill'],
  next({ count, nodes }) {
    const node = nodes[Math.floor(count / 2) % nodes.length]!;
    return { f: count % 2 === 0 ? 'kill' : 'start', nodes: [node] };
  },
});

const latch = defineModel<boolean>({
  name: 'latch',
  summary: 'Stays closed once it is closed.',
  fs: ['close', 'look'],
  init: false,
  step: (closed, { f, output, fate }) => {
    if (f === 'close') return true;
    return fate === 'crashed' || output === closed ? closed : illegal;
  },
});

export default defineConfig({ targets: [shops], workloads: [coupons], nemeses: [rolling], models: [latch] });
`,
);
const lines = (ops: readonly object[]): string =>
  ops.map((op) => `${JSON.stringify({ process: 0, ...op })}\n`).join('');
writeFileSync(
  join(cwd, 'latch.jsonl'),
  lines([
    { type: 'invoke', f: 'close', value: null },
    { type: 'ok', f: 'close', value: null },
    { type: 'invoke', f: 'look', value: null },
    { type: 'ok', f: 'look', value: false },
  ]),
);

const run = (...args: readonly string[]) => ftestHere(args, { cwd, oneCore: true });

test('a custom workload and nemesis work with run, replay, check, and --runs', async () => {
  const first = await run(
    ...'shops --nemesis rolling --time-limit 6 --nemesis-interval 0.5 --seed 7 --json --no-report'.split(' '),
  );
  const results = JSON.parse(first.stdout);
  expect([first.code, results.checkers.coupons.valid], first.stderr).toEqual([1, false]);
  expect(results.checkers.coupons.reason).toMatch(/^coupon \d+ counted twice$/);
  expect(results.faults.kill).toBeGreaterThan(2);
  expect(results.checkers.recovery.valid).toBe(true);
  expect(results.reproduce).toContain('--config ftest.config.ts');
  expect((await run('replay', 'store/latest')).code).toBe(0);
  const again = await run('check', 'store/latest', '--json');
  expect([again.code, JSON.parse(again.stdout).workload]).toEqual([1, 'coupons']);
  const named = await run('check', `${results.store}/history.jsonl`, '--workload', 'coupons', '--json');
  expect([named.code, JSON.parse(named.stdout).reason]).toEqual([1, results.checkers.coupons.reason]);
  const many = await run('shops', '--runs', '2', '--keep-going', '--json', '--time-limit', '1', '--no-report');
  expect(JSON.parse(many.stdout)).toMatchObject({ runs: 2, failed: 2 });
});

test('a custom nemesis works on built-in targets, in the simulator and in processes', async () => {
  for (const runtime of ['sim', 'process']) {
    const line = `raft --nemesis rolling --runtime ${runtime} --nodes 3 --time-limit 2 --json --no-report`;
    const ended = await withEnoughTime(line.split(' '), (args) => run(...args));
    expectExit(ended, 0);
    expect(JSON.parse(ended.stdout).faults.kill).toBeGreaterThan(0);
  }
});

test('a custom model checks histories under the requested consistency model', async () => {
  const linearizable = await run('check', 'latch.jsonl', '--workload', 'latch', '--json');
  expect(JSON.parse(linearizable.stdout)).toMatchObject({ valid: false, workload: 'latch', model: 'linearizable' });
  const sequential = await run('check', 'latch.jsonl', '--workload', 'latch', '--model', 'sequential');
  expect(sequential.code).toBe(1);
  expect(await run('check', 'latch.jsonl', '--workload', 'latsh')).toMatchObject(
    rejection('unknown-name', '"latsh"', 'latch?'),
  );
});

test('ftest list includes the custom parts', async () => {
  const { stdout } = await run('list', '--json', '--config', 'ftest.config.ts');
  const listed = JSON.parse(stdout);
  const names = (kind: string): readonly string[] => listed[kind].map(({ name }: { name: string }) => name);
  expect(names('workloads')).toContain('coupons');
  expect(names('nemeses')).toContain('rolling');
  expect(names('models')).toEqual(expect.arrayContaining(['coupons', 'latch']));
});

describe('ftest explore', () => {
  test('finds a violation of a custom workload', async () => {
    const line = 'explore shops --rounds 1 --nodes 2 --time-limit 1 --rate 20 --seed 1 --json --no-report';
    const { code, stdout, stderr } = await run(...line.split(' '));
    expect([code, JSON.parse(stdout).valid], stderr).toEqual([1, false]);
  });
});
