import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { durabilityFaults, inverses } from '../../harness/spec/fault.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { checkAvailability } from './availability.ts';
import { connectivityOf } from './majorities.ts';

const nodeIds = ['n1', 'n2', 'n3', 'n4', 'n5'];
const majority = { afterMs: 1000 };

type Event =
  | { readonly at: number; readonly fault: string; readonly value?: Value }
  /** A read that takes `for` seconds. */
  | {
      readonly at: number;
      readonly node: string;
      readonly for: number;
      readonly ends: 'ok' | 'fail' | 'info';
      readonly error?: string;
    };

/** Builds a history from events timed in seconds. Each op has its own process, and faults complete immediately. */
function run(...events: readonly Event[]): History {
  let process = 0;
  const lines = events.flatMap((event): Omit<Op, 'index'>[] => {
    const time = event.at * 1e9;
    if ('fault' in event) {
      const line = { time, process: 'nemesis', type: 'info', f: event.fault, value: event.value ?? null } as const;
      return [line, { ...line, time: time + 1 }];
    }
    const op = { process: process++, f: 'read', value: null, node: event.node };
    const error = event.error === undefined ? {} : { error: event.error };
    return [
      { ...op, time, type: 'invoke' },
      { ...op, time: time + event.for * 1e9, type: event.ends, ...error },
    ];
  });
  return History.from(lines.sort((a, b) => a.time - b.time).map((line, index) => ({ index, ...line })));
}

const cut = (isolated: readonly string[], others: readonly string[], direction = 'both'): Value => ({
  f: 'partition',
  cut: isolated.flatMap((one) =>
    others.flatMap((other) => [
      ...(direction === 'from' ? [] : [{ from: other, to: one }]),
      ...(direction === 'to' ? [] : [{ from: one, to: other }]),
    ]),
  ),
});

const served = (...events: readonly Event[]) => {
  const { valid, owed, denied, reason } = checkAvailability(run(...events), { nodeIds, majority });
  return { valid, owed, denied, reason };
};
const ok = { at: 0.1, node: 'n1', for: 0.01, ends: 'ok' } as const;
const late = { for: 5, ends: 'info', error: 'timeout' } as const;

describe('availability of a connected majority', () => {
  const isolated = { at: 1, fault: 'partition', value: cut(['n1'], ['n2', 'n3', 'n4', 'n5']) };

  test('requires an op invoked after the stated delay to succeed', () => {
    expect(served(ok, isolated, { at: 3, node: 'n2', ...late })).toEqual({
      valid: false,
      owed: 1,
      denied: 1,
      reason: mentioning('denied (1)', 'process 1', 'n2', '3.000 s', '(timeout)', 'n2, n3, n4, n5', '1.000 s'),
    });
    expect(served(ok, isolated, { at: 3, node: 'n2', for: 4, ends: 'ok' })).toMatchObject({ valid: true, owed: 1 });
  });

  test('counts a rejection as a response', () => {
    const refused = { at: 3, node: 'n2', for: 1, ends: 'fail' } as const;
    expect(served(ok, isolated, { ...refused, error: 'precondition-failed' })).toMatchObject({ owed: 1, denied: 0 });
    expect(served(ok, isolated, { ...refused, error: 'temporarily-unavailable' })).toMatchObject({ denied: 1 });
  });

  test('exempts earlier ops and ops at an isolated node', () => {
    expect(served(ok, isolated, { at: 1.9, node: 'n2', ...late })).toMatchObject({ valid: true, owed: 0 });
    expect(served(ok, isolated, { at: 3, node: 'n1', ...late })).toMatchObject({ valid: true, owed: 0 });
  });

  test('exempts an op if a node leaves the majority, but not if one joins', () => {
    const killed = { at: 4, fault: 'kill', value: { nodes: ['n5'] } };
    expect(served(ok, isolated, { at: 3, node: 'n2', ...late }, killed)).toMatchObject({ owed: 0 });
    const healed = { at: 4, fault: 'heal' };
    expect(served(ok, isolated, { at: 3, node: 'n2', ...late }, healed)).toMatchObject({ owed: 1, denied: 1 });
  });

  test.each(['to', 'from'])('treats a node as isolated if only the links %s it are blocked', (direction) => {
    const oneWay = { at: 1, fault: 'partition', value: cut(['n1'], ['n2', 'n3', 'n4', 'n5'], direction) };
    expect(served(ok, oneWay, { at: 3, node: 'n2', ...late })).toMatchObject({ owed: 1, denied: 1 });
    expect(served(ok, oneWay, { at: 3, node: 'n1', ...late })).toMatchObject({ owed: 0 });
  });

  test('excludes nodes that are down or paused', () => {
    const killed = { at: 1, fault: 'kill', value: { nodes: ['n1', 'n2'] } };
    const op = { at: 4, node: 'n3', ...late };
    expect(served(ok, killed, op)).toMatchObject({ denied: 1 });
    expect(served(ok, killed, { at: 2, fault: 'pause', value: { nodes: ['n5'] } }, op)).toMatchObject({ owed: 0 });
  });

  test('exempts ops from the removal of a node until all nodes are added back', () => {
    const removed = { at: 1, fault: 'remove', value: { node: 'n5' } };
    const op = { at: 5, node: 'n2', ...late };
    expect(served(ok, removed, op)).toMatchObject({ owed: 0 });
    expect(served(ok, removed, { at: 2, fault: 'add', value: { node: 'n5' } }, op)).toMatchObject({ owed: 0 });
    expect(served(ok, removed, { at: 2, fault: 'add', value: {} }, op)).toMatchObject({ owed: 1 });
  });

  test('exempts ops during a rolling restart and the following delay', () => {
    const upgrade = { at: 1, fault: 'upgrade', value: { nodes: ['n2'], to: 'version=2' } };
    expect(served(ok, upgrade, { at: 1.5, node: 'n3', ...late })).toMatchObject({ owed: 0 });
    expect(served(ok, upgrade, { at: 5, node: 'n3', ...late })).toMatchObject({ denied: 1 });
  });

  test('exempts ops during packet loss and disk faults, but not clock faults', () => {
    const op = { at: 3, node: 'n3', ...late };
    const loss = { at: 1, fault: 'loss', value: { links: [{ from: 'n2', to: 'n3' }], percent: 50 } };
    expect(served(ok, loss, op)).toMatchObject({ owed: 0 });
    expect(served(ok, { at: 1, fault: 'eio', value: { nodes: ['n2'] } }, op)).toMatchObject({ owed: 0 });
    expect(served(ok, { at: 1, fault: 'bump', value: { deltaMs: { n2: 5 } } }, op)).toMatchObject({ denied: 1 });
  });
});

test('the inverse of each fault restores the cluster, except after data loss', () => {
  const all = nodeIds.flatMap((from) => nodeIds.filter((to) => to !== from).map((to) => ({ from, to })));
  const value = { nodes: nodeIds, links: all, cut: all, deltaMs: {} };
  for (const [inverse, undone] of Object.entries(inverses)) {
    for (const fault of undone.filter((f) => !durabilityFaults.has(f))) {
      const during = connectivityOf(run({ at: 1, fault, value }), nodeIds).at(-1)!;
      const after = connectivityOf(run({ at: 1, fault, value }, { at: 2, fault: inverse, value }), nodeIds).at(-1)!;
      expect(after.groups[0], fault).toEqual({ members: [0, 1, 2, 3, 4], isFullyConnected: true, isFaultFree: true });
      // Nodes whose clocks or versions differ are connected.
      if (!['reset-clock', 'finish-upgrade'].includes(inverse))
        expect(during.groups[0], fault).not.toEqual(after.groups[0]);
    }
  }
});

describe('under a partial partition', () => {
  const bridge = { at: 1, fault: 'partition', value: cut(['n1', 'n2'], ['n4', 'n5']) };
  const history = run(ok, bridge, { at: 3, node: 'n1', ...late }, { at: 9, fault: 'phase', value: 'heal' });

  test('the outage is reported, but is a violation only if the guarantee covers it', () => {
    expect(checkAvailability(history, { nodeIds, majority })).toMatchObject({
      valid: true,
      owed: 0,
      quorumsLost: 0,
      partialCutOutageNs: 5e9,
    });
    const promised = { ...majority, underPartialCuts: true };
    expect(checkAvailability(history, { nodeIds, majority: promised })).toMatchObject({ valid: false, denied: 1 });
  });
});

test('reports the duration and number of quorum losses', () => {
  const history = run(
    ok,
    { at: 1, fault: 'partition', value: cut(['n1', 'n2'], ['n3', 'n4', 'n5']) },
    { at: 2, fault: 'kill', value: { nodes: ['n3'] } },
    { at: 4, fault: 'start', value: { nodes: ['n3'] } },
    { at: 5, fault: 'kill', value: { nodes: nodeIds } },
    { at: 6, fault: 'start', value: { nodes: nodeIds } },
    { at: 7, fault: 'phase', value: 'heal' },
  );
  const { quorumsLost, quorumLostNs = 0 } = checkAvailability(history, { nodeIds });
  expect(quorumsLost).toBe(2);
  expect(quorumLostNs / 1e9).toBeCloseTo(3);
});

test('enforces a maximum outage', () => {
  const history = run(ok, { at: 1, node: 'n1', for: 4, ends: 'ok' });
  expect(checkAvailability(history, { outageMsMax: 4000 }).valid).toBe(true);
  expect(checkAvailability(history, { outageMsMax: 3999 })).toMatchObject({
    valid: false,
    reason: mentioning('for 4 s', '1.0 s'),
  });
});

test('a start clears a pause only if the node was killed', () => {
  const nodes = ['n3', 'n4', 'n5'];
  const owedAfter = (...faults: readonly string[]) =>
    served(ok, ...faults.map((fault, i) => ({ at: 1 + i, fault, value: { nodes } })), { at: 9, node: 'n1', ...late })
      .owed;
  expect(owedAfter('pause', 'start')).toBe(0);
  expect(owedAfter('pause', 'kill', 'start')).toBe(1);
});
