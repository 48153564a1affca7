import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { Lock } from './cell.ts';
import { invariants } from './invariants.ts';
import type { LockServiceDescription } from './lock-service.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** The lock-related part of a node's description. */
interface Shown {
  readonly session: number;
  readonly held: readonly (readonly [string, number])[];
  readonly sessions?: readonly (readonly [string, number])[];
  readonly locks?: readonly (readonly [string, Lock])[];
}

/** Feeds the steps to an invariant, and returns its result for each. */
function watch(name: string, steps: readonly (readonly [node: number, Shown])[]): readonly (string | undefined)[] {
  const monitor = invariants.find((invariant) => invariant.name === name)!.monitor(nodeIds);
  return steps.map(([node, { session, held, sessions = [], locks = [] }], step) => {
    const description = {
      session,
      held: new Map(held),
      acquired: step,
      sessions: new Map(sessions),
      locks: new Map(locks),
      sessionChanges: step,
    } as Partial<LockServiceDescription> as LockServiceDescription;
    return monitor.observe(
      node,
      nodeIds.map((_, i) => (i === node ? description : undefined)),
    );
  });
}

describe('one-holder-per-sequencer', () => {
  const first = [0, { session: 7, held: [['a', 1]] }] as const;

  test('accepts a session that keeps its sequencer, and other sessions with other sequencers', () => {
    const next = [1, { session: 7, held: [['a', 2]] }] as const;
    expect(watch('one-holder-per-sequencer', [first, first, next])).toEqual([undefined, undefined, undefined]);
  });

  test('detects a sequencer reused by another node or by a later session', () => {
    const [, byAnother] = watch('one-holder-per-sequencer', [first, [1, { session: 7, held: [['b', 1]] }]]);
    expect(byAnother).toEqual(mentioning('n1', 'n2', 'sequencer 1', 'lock b'));
    const [, byLater] = watch('one-holder-per-sequencer', [first, [0, { session: 8, held: [['a', 1]] }]]);
    expect(byLater).toContain('sequencer 1');
  });
});

describe('caches-are-told', () => {
  /** Modifies a file on the master n1 while n2 has file `a` cached. */
  function change({ epoch = 3, hasClient = true, key = 'a' }): string | undefined {
    const monitor = invariants.find(({ name }) => name === 'caches-are-told')!.monitor(nodeIds);
    const node = { session: 7, epoch: 3, cached: new Map(), changed: undefined, hasClient: () => hasClient };
    const client = { ...node, cached: new Map([['a', 1]]) };
    const observe = (master: object): string | undefined =>
      monitor.observe(0, [master, client, undefined] as unknown as readonly LockServiceDescription[]);
    expect(observe(node)).toBeUndefined();
    return observe({ ...node, changed: { key, epoch } });
  }

  test('detects a write to a cached file', () => {
    expect(change({})).toEqual(mentioning('n1', 'file a', 'n2'));
  });

  test('ignores other files, ended sessions, and deposed masters', () => {
    expect([change({ key: 'b' }), change({ hasClient: false }), change({ epoch: 2 })]).toEqual(
      Array(3).fill(undefined),
    );
  });
});

describe('locks-have-sessions', () => {
  const lock = (session: number): Lock => ({ node: 'n2', session, client: 'c', sequencer: 1 });
  const shown = (session: number) =>
    ({ session: 1, held: [], sessions: [['n2', 4]], locks: [['a', lock(session)]] }) as const;

  test('detects a lock held by an ended session', () => {
    expect(watch('locks-have-sessions', [[0, shown(4)]])).toEqual([undefined]);
    expect(watch('locks-have-sessions', [[0, shown(3)]])).toEqual([mentioning('n1', 'lock a', 'session 3', 'n2')]);
  });
});
