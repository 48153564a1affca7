import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { InvariantMonitor } from '../../../node-contract/system.ts';
import { Instance } from './instance.ts';
import { invariants } from './invariants.ts';
import type { SingleDecreeDescription } from './single-decree-paxos.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** Runs an invariant against fake nodes whose state the test sets directly. */
class Watch {
  readonly #nodes: { instances: Map<string, Instance>; description: SingleDecreeDescription }[];
  readonly #monitor: InvariantMonitor<SingleDecreeDescription>;

  constructor(invariant: string) {
    const found = invariants.find(({ name }) => name === invariant);
    if (found === undefined) throw new Error(`there is no invariant ${invariant}`);
    this.#monitor = found.monitor(nodeIds);
    this.#nodes = nodeIds.map(() => life());
    for (const i of nodeIds.keys()) this.#observe(i);
  }

  /** Mutates an instance on a node and returns the violation that the monitor reports, if any. */
  step(node: number, change: (instance: Instance) => void, key = 'x'): string | undefined {
    const { instances, description } = this.#nodes[node]!;
    const instance = instances.get(key) ?? new Instance(key, nodeIds.length);
    instances.set(key, instance);
    change(instance);
    Object.assign(description, { touched: instance });
    return this.#observe(node);
  }

  /** Replaces the node with a new incarnation. `disk` sets its recovered state. */
  restart(node: number, disk: (instance: Instance) => void): string | undefined {
    this.#nodes[node] = life();
    const instance = new Instance('x', nodeIds.length);
    disk(instance);
    this.#nodes[node]!.instances.set('x', instance);
    return this.#observe(node);
  }

  #observe(node: number): string | undefined {
    return this.#monitor.observe(
      node,
      this.#nodes.map(({ description }) => description),
    );
  }
}

function life() {
  const instances = new Map<string, Instance>();
  const description: SingleDecreeDescription = {
    role: 'acceptor',
    primary: false,
    term: 0,
    instances,
    touched: null,
  };
  return { instances, description };
}

const accept =
  (ballot: number, value: number) =>
  (instance: Instance): void => {
    instance.promised = Math.max(instance.promised, ballot);
    instance.accepted = { ballot, value };
  };

const learn =
  (ballot: number, value: number) =>
  (instance: Instance): void => {
    instance.decided = { ballot, value };
  };

/** Makes the node a proposer that has responses from the `answered` nodes. */
const proposer =
  (phase: 'prepare' | 'accept', ballot: number, answered: readonly number[]) =>
  (instance: Instance): void => {
    instance.phase = phase;
    instance.ballot = ballot;
    instance.promised = ballot;
    for (const node of answered) (phase === 'prepare' ? instance.promises : instance.acceptors)[node] = 1;
  };

const asking =
  (value: number) =>
  (instance: Instance): void => {
    instance.waiting.push({ client: 'c1', id: 1, value, age: 0, isProposed: false, isAsked: false });
  };

test('agreement detects two learned values, even on one node across a restart', () => {
  const watch = new Watch('agreement');
  expect(watch.step(0, learn(3, 7))).toBeUndefined();
  expect(watch.step(1, learn(4, 7))).toBeUndefined();
  expect(watch.step(1, learn(4, 8), 'y')).toBeUndefined();
  expect(watch.step(2, learn(5, 8))).toEqual(mentioning('"x"', 'n1', 7, 'n3', 8));
  expect(watch.restart(0, learn(3, 9))).toEqual(mentioning('"x"', 'n1', 7, 9));
});

test('validity detects a value that no client proposed for that key', () => {
  const watch = new Watch('validity');
  expect(watch.step(0, asking(7))).toBeUndefined();
  expect(watch.step(1, accept(3, 7))).toBeUndefined();
  expect(watch.step(1, accept(4, 8))).toEqual(mentioning('"x"', 'n2', 8));
  expect(watch.step(2, learn(3, 7), 'y')).toEqual(mentioning('"y"', 'n3', 7));
});

describe('learned is chosen', () => {
  test('allows a value that a majority accepted in one ballot, even across restarts', () => {
    const watch = new Watch('learned-is-chosen');
    watch.step(0, accept(3, 7));
    watch.step(1, accept(3, 7));
    watch.restart(1, accept(5, 7));
    expect(watch.step(2, learn(3, 7))).toBeUndefined();
  });

  test('detects a value whose acceptances are split across ballots', () => {
    const watch = new Watch('learned-is-chosen');
    watch.step(0, accept(3, 7));
    watch.step(1, accept(4, 7));
    expect(watch.step(0, learn(3, 7))).toEqual(mentioning('"x"', 7, '1.n1', '1 of 3'));
  });
});

describe('promises kept', () => {
  test('detects a promise that decreases within an incarnation', () => {
    const watch = new Watch('promises-kept');
    expect(watch.step(0, proposer('prepare', 6, []))).toBeUndefined();
    expect(watch.step(0, proposer('prepare', 4, []))).toEqual(mentioning('"x"', '2.n1', '1.n2'));
  });

  test('allows a crash to lose a promise only if no proposer has received it', () => {
    const watch = new Watch('promises-kept');
    watch.step(1, proposer('prepare', 4, []));
    expect(watch.restart(1, () => {})).toBeUndefined();
    watch.step(0, proposer('prepare', 3, [0, 1]));
    expect(watch.restart(1, () => {})).toEqual(mentioning('"x"', 'n2', '1.n1', 'no ballot'));
    expect(watch.restart(0, proposer('prepare', 6, []))).toBeUndefined();
  });

  test('treats an acceptance as a promise', () => {
    const watch = new Watch('promises-kept');
    watch.step(0, proposer('accept', 3, [2]));
    expect(watch.restart(2, () => {})).toEqual(mentioning('n3', '1.n1'));
  });
});

test('acceptances-kept detects a restart that loses an acknowledged acceptance', () => {
  const watch = new Watch('acceptances-kept');
  watch.step(1, accept(3, 7));
  expect(watch.restart(1, () => {})).toBeUndefined();
  watch.step(0, proposer('accept', 3, [1]));
  expect(watch.restart(1, accept(4, 7))).toBeUndefined();
  expect(watch.restart(1, () => {})).toEqual(mentioning('"x"', 'n2', '1.n1', 'no ballot'));
});

describe('accepts what is promised', () => {
  test('detects an acceptance below or above the promise', () => {
    const watch = new Watch('accepts-what-is-promised');
    expect(watch.step(0, accept(3, 7))).toBeUndefined();
    watch.step(0, (instance) => {
      instance.promised = 6;
    });
    expect(watch.step(0, accept(4, 8))).toEqual(mentioning('"x"', 8, '1.n2', '2.n1'));
    const above = watch.step(1, (instance) => {
      instance.accepted = { ballot: 4, value: 8 };
    });
    expect(above).toEqual(mentioning('no ballot'));
  });

  test('allows a recovered acceptance to be older than the promise', () => {
    const watch = new Watch('accepts-what-is-promised');
    const restarted = watch.restart(0, (instance) => {
      instance.promised = 6;
      instance.accepted = { ballot: 3, value: 7 };
    });
    expect(restarted).toBeUndefined();
  });
});

test('one-proposal-per-ballot detects two values in the same ballot', () => {
  const watch = new Watch('one-proposal-per-ballot');
  expect(watch.step(0, accept(3, 7))).toBeUndefined();
  expect(watch.step(1, accept(4, 8))).toBeUndefined();
  expect(watch.step(2, accept(3, 8))).toEqual(mentioning('"x"', 7, 8, '1.n1'));
});

describe('chosen is stable', () => {
  const chosen = (): Watch => {
    const watch = new Watch('chosen-is-stable');
    expect(watch.step(1, accept(3, 9))).toBeUndefined();
    expect(watch.step(0, learn(4, 7))).toBeUndefined();
    return watch;
  };

  test('detects a different value that is accepted or merely proposed in a higher ballot', () => {
    const reason = mentioning('"x"', 7, '1.n2', 8, '1.n3');
    expect(chosen().step(2, accept(5, 8))).toEqual(reason);
    const proposed = chosen().step(2, (instance) => {
      instance.proposal = { ballot: 5, value: 8 };
    });
    expect(proposed).toEqual(reason);
    expect(chosen().step(2, accept(5, 7))).toBeUndefined();
  });

  test('detects a conflicting proposal made before any node learned the chosen value', () => {
    const watch = new Watch('chosen-is-stable');
    watch.step(2, accept(5, 8));
    expect(watch.step(0, learn(4, 7))).toEqual(mentioning(8, '1.n3'));
  });
});
