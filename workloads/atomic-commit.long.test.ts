/** Tests the workload, and runs it against two-phase and three-phase commit with and without bugs. */
import { describe, expect, test } from 'vitest';
import type { Verdict } from '../checkers/checker.ts';
import type { AtomicCommitmentVerdict } from '../checkers/properties/atomic-commitment.ts';
import { sampled } from '../dev/testing/cases.ts';
import type { Results } from '../harness/results/results.ts';
import { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { NodeSystem } from '../node-contract/system.ts';
import { bugs as bugsOfThree } from '../targets/reference/three-phase-commit/bugs.ts';
import { threePhaseCommit } from '../targets/reference/three-phase-commit/system.ts';
import { noCommitBesideWait } from '../targets/reference/three-phase-commit/testing/no-commit-beside-wait.ts';
import { bugs as bugsOfTwo } from '../targets/reference/two-phase-commit/bugs.ts';
import { twoPhaseCommit } from '../targets/reference/two-phase-commit/system.ts';
import { firstFailingSeed, type RaftRun, runOnRaft } from './testing/on-raft.ts';
import { invocations, partsOf, runScripted } from './testing/scripted.ts';

const two = twoPhaseCommit as unknown as NodeSystem;
const three = threePhaseCommit as unknown as NodeSystem;
const workload = 'atomic-commit';

/** Returns the checkers whose verdict is not valid. */
const complaintsIn = ({ checkers }: Results): (readonly [string, Verdict])[] =>
  Object.entries(checkers).filter(([, { valid }]) => valid !== true);

const complaints = async (run: RaftRun) => complaintsIn((await runOnRaft(run)).results);

describe('the workload', () => {
  const isUnknown = (node: string | undefined, key: unknown): boolean =>
    node === 'n3' && [5, 6, 7, 8].includes(key as number);
  /** The outcome of transaction 2 is unknown, and n3 never learns the decisions for 5 to 8. */
  const { load, final } = runScripted(workload, {
    ops: 3000,
    nodes: 3,
    respond({ f, key, node, value }) {
      if (f === 'transact') return { type: key === 2 ? 'info' : 'ok', value };
      const decision = isUnknown(node, key) ? null : 'commit';
      return { type: 'ok', value: { vote: 'yes', decision } };
    },
  });
  const asked = invocations(load);
  const transactions = asked.filter(({ f }) => f === 'transact');
  const last = invocations(final);

  test('starts a unique transaction in a third of its ops, and a fifth of those get a no vote', () => {
    expect(transactions.length / asked.length).toBeCloseTo(1 / 3, 1);
    expect(new Set(transactions.map(({ key }) => key)).size).toBe(transactions.length);
    const against = transactions.flatMap(({ value }) => value as unknown as string[]);
    expect(against.length / transactions.length).toBeCloseTo(1 / 5, 1);
    expect([...new Set(against)].sort()).toEqual(['n1', 'n2', 'n3']);
  });

  test('inspects recent transactions and revisits undecided ones', () => {
    let count = 0;
    let again = 0;
    for (const { f, key, node } of asked) {
      if (f === 'transact') count = key as number;
      else if (isUnknown(node, key)) again++;
      else expect(count - (key as number)).toBeLessThan(12);
    }
    expect(again).toBeGreaterThan(100);
  });

  test('finally inspects, on each node, the latest transactions and those with unknown outcomes', () => {
    for (const id of ['n1', 'n2', 'n3']) {
      const keys = last.filter(({ node }) => node === id).map(({ key }) => key as number);
      expect(keys).toContain(2);
      for (let key = transactions.length; key > transactions.length - 300; key--) expect(keys).toContain(key);
      expect(new Set(keys).size).toBeLessThan(301 + 8 + 5);
    }
  });

  test('repeats only the final inspections that are undecided', () => {
    const times = new Map<string, number>();
    for (const { node, key } of last) times.set(`${node} ${key}`, (times.get(`${node} ${key}`) ?? 0) + 1);
    const again = [...times].filter(([, count]) => count > 1);
    expect(again.length).toBeGreaterThan(0);
    for (const [asked, count] of again) {
      expect(asked).toMatch(/^n3 [5-8]$/);
      expect(count).toBeGreaterThan(10);
    }
  });

  test('reports a node as blocked only on the basis of the final reads', () => {
    const [checker] = partsOf(workload).checkers;
    const recovery = {
      process: 'nemesis',
      type: 'info',
      f: 'phase',
      value: 'recovery',
      time: load.at(-1)!.time,
    } as const;
    const verdictOf = (ops: readonly Omit<Op, 'index'>[]) =>
      checker!.check(History.from(ops.map((op, index) => ({ ...op, index }))));
    expect(verdictOf([...load, recovery, recovery])).toMatchObject({ valid: true });
    expect(verdictOf([...load, recovery, recovery, ...final])).toMatchObject({
      valid: false,
      reason: expect.stringMatching(/blocked.*n3/),
    });
  });

  test('inspects again whatever completed after the load or never', () => {
    // The latency is so high that 300 more transactions start before a reply arrives.
    const slow = runScripted(workload, {
      ops: 1600,
      nodes: 3,
      concurrency: 1200,
      latencyMs: 990,
      respond: ({ f, value, index, time }) => {
        if (f === 'transact') return { type: 'ok', value };
        // Everything is decided by the final reads, so they need no retries.
        const decision = time < 2.2e9 ? null : 'commit';
        return index % 5 === 0 ? { type: 'info', value } : { type: 'ok', value: { vote: 'yes', decision } };
      },
    });
    const open = new Set(slow.load.filter(({ f, type }) => f === 'inspect' && type === 'ok').map(questionOf));
    const asked = new Set(invocations(slow.final).map(questionOf));
    expect(open.size).toBeGreaterThan(500);
    expect([...open].filter((question) => !asked.has(question))).toEqual([]);
  });
});

const questionOf = ({ node, key }: Op): string => `${node} ${key}`;

describe('two-phase commit', () => {
  test.each(['list-append', 'rw-register', 'bank', 'register', workload])(
    '%s is valid under partitions, kills, and pauses',
    async (name) => {
      const run = { workload: name, system: two, nemesis: ['partition', 'kill', 'pause'], nodes: 3 };
      expect(await complaints(run)).toEqual([]);
    },
  );

  test.each([1, 2, 7])('works on %i nodes, even with frozen messages', async (nodes) => {
    for (const name of ['bank', workload]) {
      const run = { workload: name, system: two, nodes, nemesis: ['kill'], timeLimitMs: 3000 };
      const { results } = await runOnRaft(run);
      expect(complaintsIn(results)).toEqual([]);
      const frozen = await runOnRaft({ ...run, options: { paranoid: 'true' } });
      expect(frozen.results.history.sha256).toBe(results.history.sha256);
    }
  });

  test('blocks nodes during faults and unblocks all of them afterwards', async () => {
    let longestNs = 0;
    for (const seed of [1, 2, 7]) {
      const { results } = await runOnRaft({ workload, system: two, nemesis: ['kill'], nemesisIntervalMs: 2000, seed });
      const verdict = results.checkers['atomic-commitment'] as AtomicCommitmentVerdict;
      expect(verdict).toMatchObject({ valid: true, stillBlockedCount: 0 });
      longestNs = Math.max(longestNs, verdict.blockedNs!.max);
    }
    expect(longestNs).toBeGreaterThan(5e8);
  });

  const detections = [
    ['unilateral-abort', workload, 'atomic-commitment'],
    ['unilateral-commit', workload, 'atomic-commitment'],
    ['prepare-not-durable', 'bank', 'bank'],
    ['prepare-not-durable', workload, 'atomic-commitment'],
    ['decision-not-logged', workload, 'atomic-commitment'],
    ['commit-before-all-votes', workload, 'atomic-commitment'],
    ['early-lock-release', 'bank', 'bank'],
    ['forgets-prepared-on-restart', 'list-append', 'list-append'],
    ['forgets-prepared-on-restart', workload, 'atomic-commitment'],
    ['lost-decision-presumed-commit', workload, 'atomic-commitment'],
    ['ends-before-acknowledged', workload, 'atomic-commitment'],
    ['votes-yes-when-unknown', 'list-append', 'list-append'],
    ['no-read-locks', 'list-append', 'list-append'],
  ] as const;

  test.each(sampled(detections, 6))('%s is found by %s', async (bug, name, checker) => {
    expect(bugsOfTwo.map((each) => each.name)).toContain(bug);
    expect(await firstFailingSeed({ workload: name, system: two, bug }, checker, 10)).toBeDefined();
  });
});

describe('three-phase commit', () => {
  test('is valid under kills, and no node commits while a live node could still abort', async () => {
    const invariants = [...three.invariants, noCommitBesideWait as unknown as NodeSystem['invariants'][number]];
    for (const seed of [1, 2]) {
      expect(await complaints({ workload, system: { ...three, invariants }, nemesis: ['kill'], seed })).toEqual([]);
    }
  });

  test.each([1, 2, 7])('works on %i nodes, even with frozen messages', async (nodes) => {
    const run = { workload, system: three, nodes, nemesis: ['kill'], timeLimitMs: 3000 };
    const { results } = await runOnRaft(run);
    expect(complaintsIn(results)).toEqual([]);
    const frozen = await runOnRaft({ ...run, options: { paranoid: 'true' } });
    expect(frozen.results.history.sha256).toBe(results.history.sha256);
  });

  test.each(sampled(['partition', 'pause'], 1))(
    'commits inconsistently under %s, which is a known limitation',
    async (nemesis) => {
      const run = { workload, system: three, nemesis: [nemesis], rate: 300 };
      const seed = await firstFailingSeed({ ...run, seed: 4 }, 'atomic-commitment', 100);
      expect(seed).toBeDefined();
      const { results } = await runOnRaft({ ...run, seed: seed! });
      expect(results).toMatchObject({ valid: false, expected: 'limit' });
    },
  );

  /** The search for a rare bug starts at a seed that exposes it quickly. */
  const firstSeeds: Readonly<Record<string, number>> = { 'no-precommit': 17, 'precommit-aborts': 21 };

  test.each(sampled(bugsOfThree, 3).map(({ name }) => name))('%s is found under kills', async (bug) => {
    const seed = firstSeeds[bug] ?? 1;
    const run = { seed, workload, system: three, bug, nemesis: ['kill'], nemesisIntervalMs: 500, rate: 300 };
    expect(await firstFailingSeed(run, 'atomic-commitment', 30)).toBeDefined();
  });
});
