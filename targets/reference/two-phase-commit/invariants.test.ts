import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { CommitEvent } from './commit-trace.ts';
import { invariants } from './invariants.ts';
import { Cluster } from './testing/cluster.ts';
import type { CommitDescription } from './two-phase-commit.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** A fake node whose trace the test sets directly. */
class FakeNode implements CommitDescription {
  readonly role = 'participant';
  readonly primary = false;
  readonly term = 1;
  readonly uncertain = [];
  readonly coordinating = 0;
  readonly deeds: CommitEvent[] = [];
  readonly logged = new Set<string>();

  get trace() {
    return { count: this.deeds.length, at: (number: number) => this.deeds[number] };
  }
  isLogged(tx: string): boolean {
    return this.logged.has(tx);
  }
}

class Watch {
  readonly nodes = nodeIds.map(() => new FakeNode());
  readonly #monitor;

  constructor(invariant: string) {
    this.#monitor = invariants.find(({ name }) => name === invariant)!.monitor(nodeIds);
  }

  /** Appends an event to a node's trace and returns the violation, if any. */
  does(node: number, deed: Partial<CommitEvent>): string | undefined {
    this.nodes[node]!.deeds.push({ tx: 't', kind: 'followed', decision: null, participants: [], ...deed });
    return this.#monitor.observe(node, this.nodes);
  }

  restart(node: number): void {
    this.nodes[node] = new FakeNode();
  }
}

describe('each invariant detects its violation', () => {
  test('atomicity', () => {
    const watch = new Watch('atomicity');
    expect(watch.does(0, { decision: 'commit' })).toBeUndefined();
    expect(watch.does(1, { decision: 'commit' })).toBeUndefined();
    expect(watch.does(2, { tx: 'u', decision: 'abort' })).toBeUndefined();
    expect(watch.does(2, { decision: 'abort' })).toEqual(mentioning('n1 committed t', 'n3 aborted'));
  });

  test('atomicity allows a crash to undo an unannounced commit, but not an abort', () => {
    const watch = new Watch('atomicity');
    expect(watch.does(0, { kind: 'decided', decision: 'commit' })).toBeUndefined();
    expect(watch.does(1, { decision: 'abort' })).toBeUndefined();
    expect(watch.does(0, { tx: 'u', kind: 'decided', decision: 'abort' })).toBeUndefined();
    expect(watch.does(1, { tx: 'u', decision: 'commit' })).toEqual(mentioning('n1 aborted u', 'n2 committed'));
  });

  test('stability, including across a restart', () => {
    const watch = new Watch('stability');
    expect(watch.does(0, { decision: 'commit' })).toBeUndefined();
    watch.restart(0);
    expect(watch.does(0, { decision: 'commit' })).toBeUndefined();
    expect(watch.does(1, { decision: 'abort' })).toBeUndefined();
    expect(watch.does(0, { decision: 'abort' })).toEqual(mentioning('n1 committed t', 'aborted'));
  });

  test('unanimity', () => {
    const watch = new Watch('unanimity');
    expect(watch.does(1, { kind: 'voted-yes' })).toBeUndefined();
    const decision = { kind: 'decided', decision: 'commit' } as const;
    expect(watch.does(0, { ...decision, participants: ['n2'] })).toBeUndefined();
    expect(watch.does(0, { ...decision, participants: ['n2', 'n3'] })).toEqual(mentioning('n1', 'commit t', 'n3'));
  });

  test('prepared-is-logged', () => {
    const watch = new Watch('prepared-is-logged');
    watch.nodes[0]!.logged.add('t');
    expect(watch.does(0, { kind: 'voted-yes' })).toBeUndefined();
    expect(watch.does(1, { kind: 'voted-yes' })).toEqual(mentioning('n2', 'voted yes'));
  });

  test('commit-is-logged', () => {
    const watch = new Watch('commit-is-logged');
    watch.nodes[0]!.logged.add('t');
    const decision = { kind: 'decided', decision: 'commit' } as const;
    expect(watch.does(0, decision)).toBeUndefined();
    expect(watch.does(1, decision)).toEqual(mentioning('n2', 'commit t'));
  });
});

describe('a logging bug violates its invariant', () => {
  test.each([
    ['prepare-not-durable', 'prepared-is-logged'],
    ['decision-not-logged', 'commit-is-logged'],
  ])('%s: %s', (bug, invariant) => {
    const cluster = new Cluster({ bug });
    cluster.txn('c1', 'n1', [['append', 1, 7]]);
    cluster.settle();
    expect([...cluster.broken.keys()]).toEqual([invariant]);
  });
});
