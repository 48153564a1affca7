import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { InvariantMonitor } from '../../../node-contract/system.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import { Acceptances } from './acceptances.ts';
import { invariants } from './invariants.ts';
import type { PValue } from './messages.ts';
import type { PaxosDescription, Role } from './paxos.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** A fake node whose state the test sets directly. */
class FakeNode implements PaxosDescription {
  role: Role = 'follower';
  leader = null;
  promised = 3;
  chosen = 0;
  applied = 0;
  snapshotSlot = 0;
  readonly promises = new Uint8Array(3);
  readonly #accepted = new Acceptances();

  get primary(): boolean {
    return this.role === 'leader';
  }
  get term(): number {
    return this.promised;
  }
  get acceptances(): number {
    return this.#accepted.count;
  }
  at(slot: number): PValue | undefined {
    return this.#accepted.at(slot);
  }
  acceptance(position: number): PValue | undefined {
    return this.#accepted.accepted(position);
  }
  accept(...pvalues: readonly PValue[]): void {
    for (const pvalue of pvalues) this.#accepted.add(pvalue);
  }
  learn(chosen: number): void {
    this.chosen = chosen;
    this.applied = chosen;
  }
  snapshot(slot: number): void {
    this.snapshotSlot = slot;
    this.#accepted.forgetBefore(slot + 1);
  }
}

function proposal(slot: number, id: number, ballot = 3): PValue {
  const command: Command = { client: 'c1', id, origin: 'n1', bornAt: 0, request: { type: 'write' } };
  return { ballot, slot, command };
}

class Watch {
  readonly nodes: (FakeNode | undefined)[] = nodeIds.map(() => new FakeNode());
  readonly #monitor: InvariantMonitor<PaxosDescription>;

  constructor(invariant: string) {
    const found = invariants.find(({ name }) => name === invariant);
    if (found === undefined) throw new Error(`there is no invariant ${invariant}`);
    this.#monitor = found.monitor(nodeIds);
  }

  /** Mutates a node and returns the violation that the monitor reports, if any. */
  step(index: number, change: (node: FakeNode) => void): string | undefined {
    change(this.nodes[index] as FakeNode);
    return this.#monitor.observe(index, this.nodes);
  }

  /** Replaces the node with a new incarnation. `change` sets its recovered state. */
  restart(index: number, change: (node: FakeNode) => void): string | undefined {
    this.nodes[index] = new FakeNode();
    return this.step(index, change);
  }
}

describe('agreement', () => {
  const learned = (): Watch => {
    const watch = new Watch('agreement');
    const first = watch.step(0, (node) => {
      node.accept(proposal(1, 1), proposal(2, 2));
      node.learn(2);
    });
    expect(first).toBeUndefined();
    return watch;
  };

  test('detects two values learned for one slot', () => {
    const reason = learned().step(1, (node) => {
      node.accept(proposal(1, 1), proposal(2, 7, 4));
      node.learn(2);
    });
    expect(reason).toEqual(mentioning('slot 2', 'n1', 'request 2 of c1', 'n2', 'request 7 of c1'));
  });

  test('detects a node that learns a different value after a restart', () => {
    const reason = learned().restart(0, (node) => {
      node.accept(proposal(1, 7));
      node.learn(1);
    });
    expect(reason).toEqual(mentioning('slot 1'));
  });

  test('allows unchosen values to differ, and a value to be learned in several ballots', () => {
    const watch = learned();
    const other = watch.step(1, (node) => {
      node.accept(proposal(1, 1, 4), proposal(2, 7, 4));
      node.learn(1);
    });
    expect(other).toBeUndefined();
  });

  test('still detects violations after pruning slots that every snapshot covers', () => {
    const watch = new Watch('agreement');
    const pvalues = Array.from({ length: 3000 }, (_, i) => proposal(i + 1, i));
    for (let node = 0; node < 3; node++) {
      expect(watch.step(node, (each) => each.accept(...pvalues))).toBeUndefined();
      expect(watch.step(node, (each) => each.learn(3000))).toBeUndefined();
    }
    for (let node = 0; node < 3; node++) {
      const next = watch.step(node, (each) => {
        each.snapshot(2900);
        each.accept(proposal(3001, node === 2 ? 7 : 3001));
        each.learn(3001);
      });
      if (node < 2) expect(next).toBeUndefined();
      else expect(next).toEqual(mentioning('slot 3001'));
    }
  });
});

describe('applied in order', () => {
  test('detects a skipped slot', () => {
    const reason = new Watch('applied-in-order').step(0, (node) => {
      node.accept(proposal(1, 1), proposal(3, 3));
      node.learn(3);
    });
    expect(reason).toEqual(mentioning('n1', 'slot 3', 'slot 2'));
  });

  test('detects applying an unchosen slot, and a regressing applied slot', () => {
    const watch = new Watch('applied-in-order');
    const ahead = watch.step(0, (node) => {
      node.accept(proposal(1, 1));
      node.applied = 1;
    });
    expect(ahead).toEqual(mentioning('slot 1', 'chosen', 0));
    const back = watch.step(0, (node) => node.learn(0));
    expect(back).toEqual(mentioning('n1', 'regressed', 'slot 1', 0));
  });

  test('allows slots covered by a snapshot, and starting over after a restart', () => {
    const watch = new Watch('applied-in-order');
    const installed = watch.step(0, (node) => {
      node.snapshot(5);
      node.accept(proposal(6, 6));
      node.learn(6);
    });
    expect(installed).toBeUndefined();
    expect(watch.restart(0, () => {})).toBeUndefined();
  });
});

describe('promises kept', () => {
  test('detects a promise that decreases', () => {
    const watch = new Watch('promises-kept');
    expect(watch.step(0, (node) => (node.promised = 7))).toBeUndefined();
    expect(watch.step(0, (node) => (node.promised = 6))).toEqual(mentioning('n1', '2.n2', '2.n1'));
  });

  for (const role of ['proposer', 'leader'] as const) {
    test(`detects a restart that loses a promise which a ${role} has received`, () => {
      const watch = new Watch('promises-kept');
      watch.step(0, (node) => (node.promised = 7));
      const counted = watch.step(1, (node) => {
        node.role = role;
        node.promised = 7;
        node.promises[0] = 1;
      });
      expect(counted).toBeUndefined();
      expect(watch.restart(0, (node) => (node.promised = 4))).toEqual(mentioning('n1', '2.n2', '1.n2'));
    });
  }

  test('allows a crash to lose a promise that no proposer has received', () => {
    const watch = new Watch('promises-kept');
    watch.step(0, (node) => (node.promised = 7));
    expect(watch.restart(0, (node) => (node.promised = 4))).toBeUndefined();
  });
});

describe('accepts what is promised', () => {
  test('detects an acceptance below the promise', () => {
    const watch = new Watch('accepts-what-is-promised');
    const reason = watch.step(0, (node) => {
      node.promised = 7;
      node.accept(proposal(1, 1, 4));
    });
    // The first observation counts as recovered state, which may predate the promise.
    expect(reason).toBeUndefined();
    expect(watch.step(0, (node) => node.accept(proposal(2, 2, 4)))).toEqual(
      mentioning('n1', 'request 2 of c1', 'slot 2', '1.n2', '2.n2'),
    );
  });

  test('detects an acceptance above the promise, even one recovered from disk', () => {
    const watch = new Watch('accepts-what-is-promised');
    expect(watch.step(0, () => {})).toBeUndefined();
    expect(watch.step(0, (node) => node.accept(proposal(1, 1, 4)))).toEqual(mentioning('1.n2', '1.n1'));
    expect(watch.restart(0, (node) => node.accept(proposal(1, 1, 4)))).toEqual(mentioning('1.n2', '1.n1'));
  });

  test('allows an acceptance in the promised ballot', () => {
    const watch = new Watch('accepts-what-is-promised');
    expect(watch.step(0, (node) => node.accept(proposal(1, 1)))).toBeUndefined();
    const raised = watch.step(0, (node) => {
      node.promised = 4;
      node.accept(proposal(1, 1, 4));
    });
    expect(raised).toBeUndefined();
  });
});

describe('one proposal per ballot', () => {
  test('detects two values for the same slot and ballot', () => {
    const watch = new Watch('one-proposal-per-ballot');
    expect(watch.step(0, (node) => node.accept(proposal(1, 1)))).toBeUndefined();
    expect(watch.step(1, (node) => node.accept(proposal(1, 2)))).toEqual(
      mentioning('slot 1', 'request 1 of c1', 'request 2 of c1', '1.n1'),
    );
  });

  test('allows different values in different ballots or slots', () => {
    const watch = new Watch('one-proposal-per-ballot');
    watch.step(0, (node) => node.accept(proposal(1, 1), proposal(2, 2)));
    expect(watch.step(1, (node) => node.accept(proposal(1, 2, 4)))).toBeUndefined();
    expect(watch.step(2, (node) => node.accept(proposal(1, 1), proposal(1, 2, 4)))).toBeUndefined();
  });
});

describe('chosen is stable', () => {
  const chosen = (): Watch => {
    const watch = new Watch('chosen-is-stable');
    const first = watch.step(0, (node) => {
      node.accept(proposal(1, 1));
      node.learn(1);
    });
    expect(first).toBeUndefined();
    return watch;
  };

  test('detects a different value in a higher ballot', () => {
    expect(chosen().step(1, (node) => node.accept(proposal(1, 2, 4)))).toEqual(
      mentioning('slot 1', 'request 1 of c1', '1.n1', 'request 2 of c1', '1.n2'),
    );
  });

  test('allows a different value in a lower ballot, and the same value in a higher one', () => {
    const watch = new Watch('chosen-is-stable');
    watch.step(0, (node) => {
      node.accept(proposal(1, 1, 7));
      node.learn(1);
    });
    expect(watch.step(1, (node) => node.accept(proposal(1, 2, 4)))).toBeUndefined();
    expect(watch.step(1, (node) => node.accept(proposal(1, 1, 8)))).toBeUndefined();
  });
});

test('every invariant has a name, a summary, and a source', () => {
  for (const { name, summary, source } of invariants) {
    expect(name).toMatch(/^[a-z-]+$/);
    expect(summary).toMatch(/\.$/);
    expect(source).toMatch(/§/);
  }
});
