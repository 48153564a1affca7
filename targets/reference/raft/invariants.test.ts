import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { InvariantMonitor } from '../../../node-contract/system.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import { invariants } from './invariants.ts';
import type { Entry } from './messages.ts';
import type { RaftDescription, Role } from './raft.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** A fake node whose state the test sets directly. */
class FakeNode implements RaftDescription {
  role: Role = 'follower';
  term = 1;
  leader = null;
  commitIndex = 0;
  lastApplied = 0;
  snapshotIndex = 0;
  revision = 0;
  firstIndex = 1;
  entries: Entry[] = [];

  get primary(): boolean {
    return this.role === 'leader';
  }
  get lastIndex(): number {
    return this.firstIndex + this.entries.length - 1;
  }
  termAt(index: number): number | undefined {
    return index === 0 ? 0 : this.entryAt(index)?.term;
  }
  entryAt(index: number): Entry | undefined {
    return this.entries[index - this.firstIndex];
  }
  /** Replaces the log from `index` onward. */
  rewrite(index: number, entries: readonly Entry[]): void {
    if (index <= this.lastIndex) this.revision++;
    this.entries.splice(index - this.firstIndex, Number.POSITIVE_INFINITY, ...entries);
  }
  lead(term: number): void {
    this.role = 'leader';
    this.term = term;
  }
  /** Commits and applies the entries up to `index`. */
  commit(index: number): void {
    this.commitIndex = index;
    this.lastApplied = index;
  }
}

function entry(term: number, id: number): Entry {
  const command: Command = { client: 'c1', id, origin: 'n1', bornAt: 0, request: { type: 'write' } };
  return { term, command };
}

class Watch {
  readonly nodes: (FakeNode | undefined)[] = nodeIds.map(() => new FakeNode());
  readonly #monitor: InvariantMonitor<RaftDescription>;

  constructor(invariant: string) {
    const found = invariants.find(({ name }) => name === invariant);
    if (found === undefined) throw new Error(`there is no invariant ${invariant}`);
    this.#monitor = found.monitor(nodeIds);
  }

  /** Mutates a node and returns the violation that the monitor reports, if any. */
  step(index: number, change: (node: FakeNode) => void): string | undefined {
    const node = this.nodes[index] as FakeNode;
    change(node);
    return this.#monitor.observe(index, this.nodes);
  }

  /** Replaces the node with a new incarnation. `change` sets its recovered state. */
  restart(index: number, change: (node: FakeNode) => void): string | undefined {
    this.nodes[index] = new FakeNode();
    return this.step(index, change);
  }
}

describe('election safety', () => {
  test('detects two leaders in one term, even if the first has crashed', () => {
    const watch = new Watch('election-safety');
    expect(watch.step(0, (node) => node.lead(2))).toBeUndefined();
    watch.nodes[0] = undefined;
    expect(watch.step(1, (node) => node.lead(2))).toEqual(mentioning('n1', 'n2', 'term 2'));
  });

  test('allows concurrent leaders in different terms', () => {
    const watch = new Watch('election-safety');
    expect(watch.step(0, (node) => node.lead(2))).toBeUndefined();
    expect(watch.step(1, (node) => node.lead(3))).toBeUndefined();
    expect(watch.step(0, () => {})).toBeUndefined();
  });
});

describe('log matching', () => {
  test('detects two commands with the same index and term', () => {
    const watch = new Watch('log-matching');
    expect(watch.step(0, (node) => node.rewrite(1, [entry(1, 1), entry(1, 2)]))).toBeUndefined();
    expect(watch.step(1, (node) => node.rewrite(1, [entry(1, 1)]))).toBeUndefined();
    expect(watch.step(1, (node) => node.rewrite(2, [entry(1, 9)]))).toEqual(
      mentioning('index 2', 'n1', 'request 2 of c1', 'n2', 'request 9 of c1', 'term 1'),
    );
  });

  test('detects a shared entry with different predecessors', () => {
    const watch = new Watch('log-matching');
    expect(watch.step(0, (node) => node.rewrite(1, [entry(1, 1), entry(3, 3)]))).toBeUndefined();
    expect(watch.step(1, (node) => node.rewrite(1, [entry(2, 2), entry(3, 3)]))).toEqual(
      mentioning('term 3', 'index 2', '1 and 2'),
    );
  });

  test('rechecks a rewritten suffix even if the log length is unchanged', () => {
    const watch = new Watch('log-matching');
    const last = entry(3, 3);
    watch.step(0, (node) => node.rewrite(1, [entry(1, 1), last]));
    expect(watch.step(1, (node) => node.rewrite(1, [entry(1, 1), last]))).toBeUndefined();
    expect(watch.step(1, (node) => node.rewrite(1, [entry(2, 2), last]))).toEqual(mentioning('1 and 2'));
  });

  test('remembers entries from before a restart', () => {
    const watch = new Watch('log-matching');
    watch.step(0, (node) => node.rewrite(1, [entry(1, 1)]));
    expect(watch.restart(0, (node) => node.rewrite(1, [entry(1, 2)]))).toMatch(/request 1 of c1.*request 2 of c1/);
  });

  test('allows conflicting entries with different terms', () => {
    const watch = new Watch('log-matching');
    expect(watch.step(0, (node) => node.rewrite(1, [entry(1, 1), entry(2, 2)]))).toBeUndefined();
    expect(watch.step(1, (node) => node.rewrite(1, [entry(1, 1), entry(3, 3)]))).toBeUndefined();
    expect(watch.step(0, (node) => node.rewrite(2, [entry(3, 3)]))).toBeUndefined();
  });

  test('still detects violations after pruning entries that every snapshot covers', () => {
    const watch = new Watch('log-matching');
    const entries = Array.from({ length: 3000 }, (_, i) => entry(1, i));
    for (let node = 0; node < 3; node++) watch.step(node, (each) => each.rewrite(1, entries));
    for (let node = 0; node < 3; node++) {
      const compacted = watch.step(node, (each) => {
        each.entries = entries.slice(2900);
        each.firstIndex = 2901;
        each.snapshotIndex = 2900;
        each.rewrite(3001, [entry(1, 3000)]);
      });
      expect(compacted).toBeUndefined();
    }
    expect(watch.step(0, (node) => node.rewrite(3001, [entry(1, 7)]))).toEqual(mentioning('index 3001'));
  });
});

describe('leader completeness', () => {
  const committed = (): Watch => {
    const watch = new Watch('leader-completeness');
    watch.step(0, (node) => {
      node.rewrite(1, [entry(1, 1), entry(1, 2)]);
      node.lead(1);
    });
    expect(watch.step(0, (node) => node.commit(2))).toBeUndefined();
    return watch;
  };

  test('detects a later leader that lacks a committed entry', () => {
    const reason = committed().step(1, (node) => {
      node.rewrite(1, [entry(1, 1)]);
      node.lead(2);
    });
    expect(reason).toEqual(mentioning('request 2 of c1', 'index 2', 'term 1', 'n2', 'term 2', 'no entry'));
  });

  test('detects a later leader that has a different entry', () => {
    const reason = committed().step(1, (node) => {
      node.rewrite(1, [entry(1, 1), entry(2, 3)]);
      node.lead(3);
    });
    expect(reason).toEqual(mentioning('index 2', 'n2', 'term 3', 'request 3 of c1'));
  });

  test('detects a leader that was elected before the entry was committed', () => {
    const watch = new Watch('leader-completeness');
    watch.step(1, (node) => node.lead(2));
    const reason = watch.step(0, (node) => {
      node.rewrite(1, [entry(1, 1)]);
      node.commit(1);
    });
    expect(reason).toEqual(mentioning('index 1', 'n2', 'term 2', 'no entry'));
  });

  test('allows leaders that have the entries in their log or snapshot, or are not of a later term', () => {
    const watch = committed();
    expect(watch.step(1, (node) => node.lead(1))).toBeUndefined();
    const whole = watch.step(1, (node) => {
      node.rewrite(1, [entry(1, 1), entry(1, 2)]);
      node.lead(2);
    });
    expect(whole).toBeUndefined();
    const compacted = watch.step(2, (node) => {
      node.snapshotIndex = 2;
      node.firstIndex = 3;
      node.lead(3);
    });
    expect(compacted).toBeUndefined();
  });
});

describe('state machine safety', () => {
  const applied = (): Watch => {
    const watch = new Watch('state-machine-safety');
    watch.step(0, (node) => {
      node.rewrite(1, [entry(1, 1), entry(1, 2)]);
      node.commit(2);
    });
    return watch;
  };

  test('detects two commands applied at one index', () => {
    const reason = applied().step(1, (node) => {
      node.rewrite(1, [entry(1, 1), entry(2, 3)]);
      node.commit(2);
    });
    expect(reason).toEqual(mentioning('index 2', 'n1', 'request 2 of c1', 'n2', 'request 3 of c1'));
  });

  test('detects a different command applied after a restart', () => {
    const reason = applied().restart(0, (node) => {
      node.rewrite(1, [entry(1, 7)]);
      node.commit(1);
    });
    expect(reason).toEqual(mentioning('index 1'));
  });

  test('allows unapplied entries to differ, and entries to be reapplied', () => {
    const watch = applied();
    const other = watch.step(1, (node) => {
      node.rewrite(1, [entry(1, 1), entry(2, 3)]);
      node.commit(1);
    });
    expect(other).toBeUndefined();
    const again = watch.restart(0, (node) => {
      node.rewrite(1, [entry(1, 1), entry(1, 2)]);
      node.commit(2);
    });
    expect(again).toBeUndefined();
  });
});

test('every invariant has a name, a summary, and a source', () => {
  for (const { name, summary, source } of invariants) {
    expect(name).toMatch(/^[a-z-]+$/);
    expect(summary).toMatch(/\.$/);
    expect(source).toMatch(/§/);
  }
});
