/** Checks that testdata/named-bugs.tsv covers every named bug, and reproduces a sample of its findings. */
import { expect, test } from 'vitest';
import { createRegistry } from '../../engine/registry.ts';
import { perform } from '../../engine/runs/perform.ts';
import type { Results } from '../../harness/results/results.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { callsOf } from '../../history/calls.ts';
import type { History } from '../../history/history.ts';
import { readFaults } from '../../reports/explain/fault-windows.ts';
import { targets } from '../../targets/reference/index.ts';
import { sampled } from '../testing/cases.ts';
import { revealingTests, seedsMax } from './named-bugs.ts';

const tests = revealingTests();
const registry = createRegistry();

const performed = (spec: TestSpec) =>
  perform(spec, registry, { ...unrecorded, digest: () => ({ lines: 0, sha256: '' }) });
const run = async (spec: TestSpec) => (await performed(spec)).results;

/** Checks that every node, op, and fault in the headline belongs to the evidence. */
function expectOnlyEvidence({ headline, brokenInvariants }: Results, history: History): void {
  const { line, evidence, context = '', nodes, ops, window } = headline;
  const calls = callsOf(history).filter(({ index }) => ops.includes(index));
  expect(calls).toHaveLength(ops.length);
  // The ops that a violation of linearizability builds on, and the read that confirms a loss, may lie outside the window.
  const within = calls.filter(({ begunNs, endedNs }) => begunNs <= window.toNs && endedNs >= window.fromNs);
  if (['linearizable', 'set-full'].includes(headline.checker)) expect(within.length).toBeGreaterThan(0);
  else expect(within).toEqual(calls);
  const involved = [
    ...calls.map(({ node }) => node),
    brokenInvariants[0]?.node,
    ...(evidence.match(/\bn\d+\b/g) ?? []),
  ];
  expect(involved).toEqual(expect.arrayContaining([...nodes, ...(line.match(/\bn\d+\b/g) ?? [])]));
  expect(line).not.toMatch(/partition|kill|paus|clock/);
  const { windows } = readFaults(history, []);
  const active = windows.filter(({ startNs, endNs }) => startNs <= window?.toNs && endNs >= window?.fromNs);
  const listed = Number(/^\d+/.exec(context)?.[0] ?? context.match(/ from [\d.]+ m?s/g)?.length ?? 0);
  expect(listed, context).toBeLessThanOrEqual(active.length);
}

test('every named bug has a test that reveals it', () => {
  const named = [...targets.values()].flatMap(({ name, bugs }) => bugs.map((bug) => `${name} ${bug.name}`));
  expect(tests.map(({ spec }) => `${spec.target} ${spec.bug}`)).toEqual(named);
  expect(tests.filter(({ checker, invariant }) => checker === 'none' && invariant === 'none')).toEqual([]);
});

test.each(sampled(tests, 4))(
  'a seed reveals $spec.bug, and is valid without it',
  async ({ spec, checker, invariant }) => {
    let missing = [checker, invariant].filter((name) => name !== 'none');
    let seed = 0;
    while (missing.length > 0 && ++seed <= seedsMax) {
      const { results, history } = await performed({ ...spec, seed });
      const isDetected = (name) =>
        results.checkers[name]?.valid === false || results.brokenInvariants[0]?.name === name;
      if (!missing.some(isDetected)) continue;
      missing = missing.filter((name) => !isDetected(name));
      expectOnlyEvidence(results, history);
      expect(results.expected).toBe('bug');
    }
    expect(missing).toEqual([]);
    const { valid, checkers } = await run({ ...spec, seed, bug: null });
    expect(valid, JSON.stringify(checkers)).toBe(true);
  },
);
