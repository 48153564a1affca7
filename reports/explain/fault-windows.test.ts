import { describe, expect, test } from 'vitest';
import type { Fault } from '../../harness/spec/fault.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { linesOf } from '../testing/sample.ts';
import { describePartition, readFaults } from './fault-windows.ts';

const nodeIds = ['n1', 'n2', 'n3', 'n4', 'n5'];

/** Builds a history with two entries per fault, one nanosecond apart. */
function history(faults: readonly { at: number; fault: Fault; error?: string }[], end = 100): Op[] {
  const ops: Op[] = faults.flatMap(({ at, fault, error }) =>
    [at, at + 1].map((time, i) => ({
      index: 0,
      time,
      process: 'nemesis' as const,
      type: 'info' as const,
      f: fault.f,
      value: fault as unknown as Value,
      ...(i === 1 && error !== undefined ? { error } : {}),
    })),
  );
  return [...ops, { index: 0, time: end, process: 0, type: 'invoke', f: 'read', value: null }];
}

const windows = (...faults: Parameters<typeof history>[0]) =>
  readFaults(linesOf(history(faults)), nodeIds).windows.map(({ label, startNs, endNs, healed }) => ({
    label,
    startNs,
    endNs,
    healed,
  }));

const cut = [
  { from: 'n1', to: 'n2' },
  { from: 'n2', to: 'n1' },
];

describe('a fault window', () => {
  test('runs from the invocation to the completion of the inverse', () => {
    expect(
      windows(
        { at: 10, fault: { f: 'partition', shape: 'one', direction: 'both', cut } },
        { at: 30, fault: { f: 'heal' } },
      ),
    ).toEqual([{ label: 'partition one', startNs: 10, endNs: 31, healed: true }]);
  });

  test('of a partition ends when another partition replaces it', () => {
    expect(
      windows(
        { at: 10, fault: { f: 'partition', shape: 'one', direction: 'both', cut } },
        { at: 30, fault: { f: 'partition', shape: 'halves', direction: 'both', cut } },
        { at: 50, fault: { f: 'heal' } },
      ),
    ).toEqual([
      { label: 'partition one', startNs: 10, endNs: 30, healed: true },
      { label: 'partition halves', startNs: 30, endNs: 51, healed: true },
    ]);
  });

  test('of an upgrade ends at the next step and lists the versions', () => {
    const upgrade = (at: number, node: string, to: string) => ({
      at,
      fault: { f: 'upgrade', nodes: [node], to } as const,
    });
    const upgrades = [upgrade(10, 'n1', 'version=2'), upgrade(20, 'n3', 'version=2'), upgrade(30, 'n1', 'version=1')];
    const ops = history([...upgrades, { at: 40, fault: { f: 'finish-upgrade' } }]);
    const told = readFaults(linesOf(ops), nodeIds).windows;
    expect(told.map(({ detail, startNs, endNs }) => [detail, startNs, endNs])).toEqual([
      ['n1 with version=2', 10, 20],
      ['n1 n3 with version=2', 20, 30],
      ['n1 with version=1, n3 with version=2', 30, 41],
    ]);
  });

  test('includes the trigger in its label', () => {
    const fault = { f: 'kill', nodes: ['n1'], moments: ['election'] } as Fault;
    expect(windows({ at: 10, fault })).toMatchObject([{ label: 'kill n1 at election' }]);
  });

  test('lasts to the end of the history if it is never healed', () => {
    expect(windows({ at: 10, fault: { f: 'pause', nodes: ['n1'] } })).toEqual([
      { label: 'pause n1', startNs: 10, endNs: 100, healed: false },
    ]);
  });

  test('lasts until all of its nodes have recovered', () => {
    expect(
      windows(
        { at: 10, fault: { f: 'kill', nodes: ['n1', 'n2'] } },
        { at: 20, fault: { f: 'start', nodes: ['n1'] } },
        { at: 30, fault: { f: 'start', nodes: ['n2'] } },
      ),
    ).toEqual([{ label: 'kill n1 n2', startNs: 10, endNs: 31, healed: true }]);
  });

  test('is omitted if the injection failed', () => {
    expect(windows({ at: 10, fault: { f: 'kill', nodes: ['n1'] }, error: 'no such process' })).toEqual([]);
  });

  test('supports the start- and stop- names of other tools', () => {
    const fault = (f: string) => ({ f, nodes: [] }) as unknown as Fault;
    expect(windows({ at: 10, fault: fault('start-partition') }, { at: 20, fault: fault('stop-partition') })).toEqual([
      { label: 'start-partition', startNs: 10, endNs: 21, healed: true },
    ]);
    expect(windows({ at: 20, fault: fault('stop-partition') })).toEqual([]);
  });

  test('records its history indexes', () => {
    const ops = history([
      { at: 10, fault: { f: 'partition', shape: 'one', direction: 'both', cut } },
      { at: 30, fault: { f: 'heal' } },
    ]).map((op, index) => ({ ...op, index }));
    expect(readFaults(linesOf(ops), nodeIds).windows).toMatchObject([{ from: 0, to: 3 }]);
  });

  test('is not ended by the inverse of another fault', () => {
    expect(windows({ at: 10, fault: { f: 'kill', nodes: ['n1'] } }, { at: 30, fault: { f: 'heal' } })).toEqual([
      { label: 'kill n1', startNs: 10, endNs: 100, healed: false },
    ]);
  });
});

test('a phase ends when the next one begins', () => {
  const phase = (time: number, value: string): Op => ({
    index: 0,
    time,
    process: 'nemesis',
    type: 'info',
    f: 'phase',
    value,
  });
  const { phases } = readFaults(
    linesOf([phase(0, 'faults'), phase(1, 'faults'), phase(60, 'heal'), phase(70, 'recovery')]),
    nodeIds,
  );
  expect(phases).toEqual([
    { name: 'faults', startNs: 0, endNs: 60 },
    { name: 'heal', startNs: 60, endNs: 70 },
    { name: 'recovery', startNs: 70, endNs: 70 },
  ]);
});

describe('describePartition', () => {
  const between = (side: string[], other: string[]) =>
    side.flatMap((a) =>
      other.flatMap((b) => [
        { from: a, to: b },
        { from: b, to: a },
      ]),
    );

  test('lists the sides of a clean partition', () => {
    expect(describePartition(between(['n1', 'n4'], ['n2', 'n3', 'n5']), nodeIds)).toBe('n1 n4 | n2 n3 n5');
  });

  test('lists the blocked senders of a one-way partition', () => {
    expect(
      describePartition(
        [
          { from: 'n1', to: 'n2' },
          { from: 'n3', to: 'n2' },
        ],
        nodeIds,
      ),
    ).toBe('n2 cannot hear from n1 and n3');
  });

  test('lists the blocked senders of a bridge partition', () => {
    expect(describePartition(between(['n1'], ['n2']), ['n1', 'n2', 'n3'])).toBe(
      'n1 cannot hear from n2; n2 cannot hear from n1',
    );
  });
});
