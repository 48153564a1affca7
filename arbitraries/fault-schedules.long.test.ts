import fc from 'fast-check';
import { expect, test } from 'vitest';
import { numRuns } from '../dev/testing/cases.ts';
import { type Fault, inverses } from '../harness/spec/fault.ts';
import { beginningFaults, faultSchedules, type ScheduledFault } from './fault-schedules.ts';

const nodesOf = (fault: Fault): readonly string[] =>
  'nodes' in fault ? fault.nodes : 'node' in fault ? [fault.node] : [];

/** Returns the faults that are still active at the end. Asserts that every inverse undoes something. */
function lastingAfter(schedule: readonly ScheduledFault[]): Fault[] {
  let lasting: Fault[] = [];
  for (const { fault } of schedule) {
    const undone = inverses[fault.f];
    if (undone === undefined) {
      lasting.push(fault);
      continue;
    }
    const isUndone = (other: Fault): boolean =>
      (undone as readonly string[]).includes(other.f) &&
      (!['start', 'resume', 'add'].includes(fault.f) || nodesOf(other).every((node) => nodesOf(fault).includes(node)));
    expect(lasting.some(isUndone)).toBe(true);
    lasting = lasting.filter((other) => !isUndone(other));
  }
  return lasting;
}

const nodes = ['a', 'b', 'c'];

test.each([[undefined], [nodes], [['a', 'b']]])('every fault is healed by a matching inverse (nodes: %o)', (some) => {
  const schedules = faultSchedules({ durationMs: 1000, ...(some && { nodes: some }) });
  fc.assert(
    fc.property(schedules, (schedule) => {
      expect(schedule.length).toBeGreaterThan(1);
      expect(lastingAfter(schedule)).toEqual([]);
      const times = schedule.map(({ atMs }) => atMs);
      expect(times).toEqual([...times].sort((a, b) => a - b));
      expect(Math.max(...times)).toBeLessThanOrEqual(1000);
    }),
    { numRuns },
  );
});

test('never hits a node twice with the same fault, and never removes the last node', () => {
  fc.assert(
    fc.property(faultSchedules({ nodes, faults: ['kill', 'pause', 'remove'], faultsMax: 12 }), (schedule) => {
      const down = { kill: new Set<string>(), pause: new Set<string>(), remove: new Set<string>() };
      for (const { fault } of schedule) {
        for (const node of nodesOf(fault)) {
          if (fault.f === 'start') down.kill.delete(node);
          else if (fault.f === 'resume') down.pause.delete(node);
          else if (fault.f === 'add') down.remove.delete(node);
          else {
            const of = down[fault.f as keyof typeof down];
            expect(of).not.toContain(node);
            of.add(node);
          }
        }
        expect(down.remove.size).toBeLessThan(nodes.length);
      }
    }),
    { numRuns },
  );
});

test.each(beginningFaults)('generates schedules that use only %s', (f) => {
  for (const schedule of fc.sample(faultSchedules({ faults: [f] }), { numRuns: 20, seed: 1 })) {
    const begun = schedule.map(({ fault }) => fault).filter((fault) => inverses[fault.f] === undefined);
    expect(new Set(begun.map((fault) => fault.f))).toEqual(new Set([f]));
    expect(begun.length).toBeLessThan(schedule.length);
  }
});

test('beginningFaults lists every schedulable fault that has an inverse', () => {
  const undone = Object.values(inverses)
    .flat()
    .filter(
      (f) =>
        ![
          'any-order',
          'lose-response',
          'reset-connection',
          'kill-process',
          'pause-process',
          'upgrade',
          'operate',
          'delay-connection',
          'stall',
          'fail-call',
          'stop',
        ].includes(f),
    );
  expect([...beginningFaults].sort()).toEqual([...new Set(undone)].sort());
});

test('rejects a single node', () => {
  expect(() => faultSchedules({ nodes: ['alone'] })).toThrow(RangeError);
});

test('shrinks to the relevant fault and prints it readably', () => {
  const result = fc.check(
    fc.property(faultSchedules(), (schedule) => !schedule.some(({ fault }) => fault.f === 'kill')),
    { numRuns: 200, seed: 3 },
  );
  expect(fc.defaultReportMessage(result)).toMatch(/\n0 ms kill nodes n\d\n0 ms start nodes n\d\n\]/);
});

test('prints links compactly', () => {
  const shown = (direction: 'both' | 'to'): RegExp =>
    direction === 'both' ? /cut( n\d-n\d)+\n/ : /direction to cut( n\d>n\d)+\n/;
  for (const direction of ['both', 'to'] as const) {
    const result = fc.check(
      fc.property(
        faultSchedules({ faults: ['partition'] }),
        (schedule) => !schedule.some(({ fault }) => fault.f === 'partition' && fault.direction === direction),
      ),
      { numRuns: 200, seed: 3 },
    );
    expect(fc.defaultReportMessage(result)).toMatch(shown(direction));
  }
});
