/** Checks that testdata/bugs.json covers every named bug, and reproduces a sample of its findings. */
import { describe, expect, test } from 'vitest';
import { createRegistry } from '../../engine/registry.ts';
import { perform } from '../../engine/runs/perform.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { callsOf } from '../../history/calls.ts';
import type { History } from '../../history/history.ts';
import { readFaults } from '../../reports/explain/fault-windows.ts';
import { targets } from '../../targets/reference/index.ts';
import { sampled } from '../testing/cases.ts';
import { brokenInvariant, type Detection, visibleViolation } from './findings.ts';
import { measured } from './measured.ts';
import { medianText } from './median-runs.ts';

const { findings } = measured();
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

/** Alternates between the invariant and the client-visible violation if a finding has both. */
const sample = sampled(findings, 4).map(({ spec, invariant, violation }, i) => {
  const column = violation === null || (invariant !== null && i % 2 === 0) ? 'invariant' : 'violation';
  const conviction = (column === 'invariant' ? invariant : violation) as Detection;
  return { bug: spec.bug, column, conviction, spec: { ...spec, seed: conviction.seed } };
});

describe('the bug tables of the target pages', () => {
  test('have a finding for every named bug', () => {
    const named = [...targets.values()].flatMap(({ name, bugs }) => bugs.map((bug) => `${name} ${bug.name}`));
    expect(findings.map(({ spec }) => `${spec.target} ${spec.bug}`)).toEqual(named);
    for (const { spec, invariant, violation } of findings) expect(invariant ?? violation, `${spec.bug}`).not.toBeNull();
  });

  test('count an unfinished search in the median as a lower bound', () => {
    expect(medianText({ runs: [1, 9, 3, 2, 8], openRuns: 0 })).toBe('3');
    expect(medianText({ runs: [], openRuns: 40 })).toBe('> 40');
    expect(medianText({ runs: [10], openRuns: 30 })).toBe('> 30');
    expect(medianText({ runs: [10, 2], openRuns: 28 })).toBe('10');
  });
});

describe('the recorded seed', () => {
  test.each(sample)('reproduces the $column of $bug', async ({ column, conviction, spec }) => {
    const { results, history } = await performed(spec);
    expectOnlyEvidence(results, history);
    const seen = column === 'invariant' ? brokenInvariant(results) : visibleViolation(results);
    expect(seen).toBe(conviction.name);
    expect(results.expected).toBe('bug');
  });

  test.each(sample)('is valid without $bug', async ({ spec }) => {
    const { valid, checkers } = await run({ ...spec, bug: null });
    expect(valid, JSON.stringify(checkers)).toBe(true);
  });
});
