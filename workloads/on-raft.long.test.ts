/** Runs every workload on Raft. Correct Raft must pass under faults, and injected bugs must be detected. */
import { describe, expect, test } from 'vitest';
import type { StatsVerdict } from '../checkers/properties/stats.ts';
import { sampled } from '../dev/testing/cases.ts';
import type { NodeSystem } from '../node-contract/system.ts';
import { correct } from '../targets/reference/raft/config.ts';
import { raft } from '../targets/reference/raft/system.ts';
import { bankMachine } from '../targets/shared/machines/bank.ts';
import type { StateMachine } from '../targets/shared/machines/machine.ts';
import { workloads } from './index.ts';
import { firstFailingSeed, runOnRaft } from './testing/on-raft.ts';

const replicated = [...workloads.values()]
  .filter(({ service }) => raft.services.includes(service))
  .map(({ name }) => name);

const clusters = [
  { nodes: 1, concurrency: 1 },
  { nodes: 2, concurrency: 3 },
  { nodes: 7, concurrency: 30 },
  { nodes: 3, concurrency: 1 },
];

describe.each(replicated)('%s', (workload) => {
  test('is valid under partitions and kills, with several successes of each kind of op', async () => {
    const { results } = await runOnRaft({ workload });
    expect(Object.entries(results.checkers).filter(([, { valid }]) => valid !== true)).toEqual([]);
    const { byF } = results.checkers.stats as StatsVerdict;
    for (const [f, { ok }] of Object.entries(byF)) expect([f, ok >= 3]).toEqual([f, true]);
    expect(results.stats.ok).toBeGreaterThan(100);
  });

  test.runIf(sampled(replicated, 4).includes(workload))(
    'gives the same history for the same seed, even with frozen messages',
    async () => {
      const sha256 = async (seed: number, options = {}) =>
        (await runOnRaft({ workload, seed, timeLimitMs: 3000, options })).results.history.sha256;
      const first = await sha256(1);
      expect(await sha256(1, { paranoid: 'true' })).toBe(first);
      expect(await sha256(2)).not.toBe(first);
    },
  );

  test.each(sampled(clusters, 2))(
    'is valid on $nodes nodes with $concurrency clients',
    async ({ nodes, concurrency }) => {
      const { results, history } = await runOnRaft({ workload, nodes, concurrency, timeLimitMs: 3000, nemesis: [] });
      expect([results.valid, results.checkers.stats]).toMatchObject([true, { info: 0 }]);
      const used = new Set(history.clientInvocations().map((line) => history.processes[line]!));
      expect(used.size).toBe(concurrency);
    },
  );
});

/** Raft bugs that each workload can detect. The search for a rare bug starts at a seed that exposes it quickly. */
const detections: readonly { workload: string; bug: string; checker: string; seed?: number }[] = [
  { workload: 'list-append', bug: 'stale-read', checker: 'list-append' },
  { workload: 'list-append', bug: 'minority-quorum', checker: 'list-append' },
  { workload: 'rw-register', bug: 'stale-read', checker: 'rw-register' },
  { workload: 'rw-register', bug: 'minority-quorum', checker: 'rw-register' },
  { workload: 'queue', bug: 'duplicate-apply', checker: 'total-queue' },
  { workload: 'queue', bug: 'no-truncate', checker: 'linearizable' },
  { workload: 'set', bug: 'snapshot-loses-tail', checker: 'set', seed: 3 },
  { workload: 'set-full', bug: 'stale-read', checker: 'set-full' },
  { workload: 'set-full', bug: 'stale-read', checker: 'linearizable' },
  { workload: 'counter', bug: 'duplicate-apply', checker: 'counter' },
  { workload: 'counter', bug: 'stale-read', checker: 'counter' },
  { workload: 'lock', bug: 'minority-quorum', checker: 'lock-ownership' },
  { workload: 'lock', bug: 'minority-quorum', checker: 'linearizable' },
  { workload: 'long-fork', bug: 'no-log-check', checker: 'long-fork', seed: 6 },
  { workload: 'unique-ids', bug: 'minority-quorum', checker: 'unique-ids' },
  { workload: 'write-skew', bug: 'minority-quorum', checker: 'write-skew' },
  { workload: 'monotonic', bug: 'reads-from-followers', checker: 'monotonic' },
  { workload: 'sequential', bug: 'minority-quorum', checker: 'sequential' },
  { workload: 'causal', bug: 'reads-from-followers', checker: 'causal' },
  { workload: 'causal-reverse', bug: 'no-truncate', checker: 'causal-reverse', seed: 32 },
  { workload: 'kafka', bug: 'no-log-check', checker: 'kafka', seed: 6 },
  { workload: 'consensus', bug: 'minority-quorum', checker: 'consensus', seed: 5 },
];

test.each(sampled(detections, 11))('$workload detects $bug with $checker', async ({ checker, ...run }) => {
  expect(await firstFailingSeed({ ...run, nodes: 3 }, checker, 40)).toBeDefined();
});

/** Returns Raft with a different replicated state machine. */
const replicating = (machine: StateMachine): NodeSystem =>
  ({ ...raft, configure: () => correct(machine), invariants: [] }) as unknown as NodeSystem;

/** A transfer is a single command, so no Raft bug can change the total. These state machines are broken instead. */
const brokenBanks: readonly (readonly [string, StateMachine])[] = [
  [
    'reads accounts non-atomically',
    (() => {
      // The balances at the previous read.
      let earlier: Record<string, number> = {};
      const machine = bankMachine as unknown as StateMachine;
      return {
        ...machine,
        query(state, query) {
          const reply = machine.query(state, query);
          const now = reply.value as unknown as Record<string, number>;
          const torn = { ...now, ...Object.fromEntries(Object.entries(earlier).filter(([account]) => account < '4')) };
          earlier = now;
          return { ...reply, value: torn };
        },
      } satisfies StateMachine;
    })(),
  ],
  [
    'allows overdrafts',
    {
      ...(bankMachine as unknown as StateMachine),
      apply(state, { from, to, amount }) {
        const balances = state as Map<string, number>;
        balances.set(String(from), balances.get(String(from))! - (amount as number));
        balances.set(String(to), balances.get(String(to))! + (amount as number));
        return { type: 'transfer_ok' };
      },
    },
  ],
];

test.each(brokenBanks)('bank detects a state machine that %s', async (_, machine) => {
  expect(await firstFailingSeed({ workload: 'bank', system: replicating(machine), nodes: 3 }, 'bank', 3)).toBeDefined();
});
