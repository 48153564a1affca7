import { describe, expect, test } from 'vitest';
import { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import type { NodeSystem } from '../node-contract/system.ts';
import { paxos } from '../targets/reference/paxos/system.ts';
import { firstFailingSeed, runOnRaft } from './testing/on-raft.ts';
import { invocations, partsOf, probed, runScripted } from './testing/scripted.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** A fake service in which the first proposal wins. Proposals for lost keys get no reply. */
function decisions(isLost: (key: number) => boolean) {
  const decided = new Map<Value, Value>();
  return ({ f, key = null, value }: Op) => {
    if (f === 'propose' && !decided.has(key)) decided.set(key, value);
    if (f === 'propose' && isLost(key as number)) return { type: 'info', value } as const;
    const decision = decided.get(key) ?? null;
    return { type: 'ok', value: f === 'learn' ? decision : { proposed: value, decided: decision } } as const;
  };
}

describe('the workload', () => {
  const isLost = (key: number): boolean => key === 5 || key === 90;
  /** Lengthens the load until it ends with an in-flight proposal for an old key. */
  function runOfAtLeast(ops) {
    const { load, final } = runScripted('consensus', { ops, nodes: 3, concurrency: 6, respond: decisions(isLost) });
    const asked = invocations(load);
    const proposals = asked.filter(({ f }) => f === 'propose');
    const keys = Math.max(...proposals.map(({ key }) => key));
    const answers = load
      .slice(load.indexOf(asked.at(-1)))
      .filter(({ f, type }) => f === 'propose' && type !== 'invoke');
    const late = answers.map(({ key }) => key).filter((key) => key <= keys - 40 && !isLost(key));
    return late.length > 0 ? { load, final, asked, proposals, keys, late } : runOfAtLeast(ops + 5);
  }
  const { load, final, asked, proposals, keys, late } = runOfAtLeast(3000);
  const last = invocations(final);

  test('proposes each value once, with several proposals per key from several nodes', () => {
    expect(new Set(proposals.map(({ value }) => value)).size).toBe(proposals.length);
    const byKey = new Map<Value, Op[]>();
    for (const op of proposals) byKey.set(op.key!, [...(byKey.get(op.key!) ?? []), op]);
    const nodes = [...byKey.values()].map((ops) => new Set(ops.map(({ node }) => node)).size);
    expect(byKey.size).toBe(keys);
    // The last key is incomplete.
    expect([...byKey.values()].slice(0, -1).every(({ length }) => length >= 2)).toBe(true);
    expect(nodes.filter((count) => count === 3).length).toBeGreaterThan(keys / 3);
  });

  test('for half of the keys, one node mostly learns the key that the others propose for', () => {
    const ofLearners = asked.filter(({ key, node }) => nodeIds[key % 6] === node);
    expect(ofLearners.filter(({ f }) => f === 'propose').length).toBeLessThan(ofLearners.length / 4);
  });

  test('learns some keys before their first proposal', () => {
    const firstOps = new Map(asked.toReversed().map(({ key, f }) => [key, f]));
    expect(new Set(firstOps.values())).toEqual(new Set(['propose', 'learn']));
  });

  test('proposes for the current key in almost half of its ops, and otherwise learns or revisits earlier keys', () => {
    const { length } = asked;
    let newest = 0;
    let earlier = 0;
    for (const { key } of proposals) {
      const isEarlier = (key as number) < newest;
      newest = Math.max(newest, key as number);
      if (isEarlier) earlier++;
    }
    expect(proposals.length / length).toBeCloseTo(0.55, 1);
    expect(earlier / length).toBeCloseTo(1 / 8, 1);
  });

  test('revisits keys with an unanswered proposal', () => {
    const of = (key: number): number => asked.filter((op) => op.key === key).length;
    const usual = asked.length / keys;
    expect(of(5)).toBeGreaterThan(3 * usual);
    expect(of(90)).toBeGreaterThan(3 * usual);
  });

  test('finally learns the latest and the unanswered keys, with one client per node', () => {
    const of = (id: string) => last.filter(({ node }) => node === id).map(({ key }) => key);
    const latest = Array.from({ length: 40 }, (_, i) => keys - i);
    for (const id of nodeIds) expect(of(id).sort()).toEqual([5, 90, ...late, ...latest].sort());
    expect(last.every(({ f }) => f === 'learn')).toBe(true);
    expect(new Set(last.map(({ process }) => process)).size).toBe(3);
  });

  test('accepts a correct history', () => {
    const [checker] = partsOf('consensus').checkers;
    expect(checker!.check(History.from([...load, ...final]))).toMatchObject({
      valid: true,
      keys: new Set(asked.map(({ key }) => key)).size,
    });
  });

  test('gives each probe a unique key', () => {
    const [proposed, learned] = probed('consensus', 20);
    const names = [...proposed!, ...learned!].map(({ f, key }) => `${f} ${key}`);
    expect(new Set(names).size).toBe(40);
    expect(asked.some(({ key }) => typeof key === 'string')).toBe(false);
  });
});

describe('on Multi-Paxos, which decides the first applied proposal', () => {
  const run = { workload: 'consensus', system: paxos as unknown as NodeSystem };

  test('is valid under partitions, kills, and pauses', async () => {
    for (const seed of [1, 2, 3]) {
      const { results } = await runOnRaft({ ...run, seed, nemesis: ['partition', 'kill', 'pause'] });
      expect([seed, results.valid]).toEqual([seed, true]);
    }
  });

  test.each(['minority-quorum', 'ignores-accepted-value', 'quorum-read-without-confirm'])('detects %s', async (bug) => {
    expect(await firstFailingSeed({ ...run, bug }, 'consensus', 10)).toBeDefined();
  });
});
