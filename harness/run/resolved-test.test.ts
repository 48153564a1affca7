import { describe, expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import type { Op } from '../../history/op.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { toyRegistry, toySpec } from '../testing/fixture.ts';
import { type Simulation, simulate, timetable } from '../testing/simulate.ts';
import { resolveTest } from './resolved-test.ts';

const resolve = (settings: Parameters<typeof toySpec>[0] = {}) => resolveTest(toySpec(settings), toyRegistry());

describe('names', () => {
  test.each([
    [{ target: 'toi' }, errorWith('unknown-name', 'target', 'toi', 'toy')],
    [{ workload: 'write' }, errorWith('unknown-name', 'workload', '"write"', 'writes')],
    [{ nemesis: ['partition', 'puase'] }, errorWith('unknown-name', 'nemesis', 'puase', 'pause')],
    [{ runtime: 'process' as const }, errorWith('unknown-name', 'runtime', 'process', 'sim')],
    [{ bug: 'careles' }, errorWith('unknown-name', 'toy', '"careles"', 'careless')],
    [{ options: { image: 'debian' } }, errorWith('conflict', 'image', 'sim', 'docker')],
    [{ workload: 'echoes' }, errorWith('unsupported', 'echoes', 'toy', 'register', 'writes')],
  ])('rejects %j', (settings, error) => {
    expect(() => resolve(settings)).toThrow(SpecError);
    expect(() => resolve(settings)).toThrow(error);
  });

  test('a bug changes only its own fields of the configuration', () => {
    expect(resolve().config).toEqual({ service: 'register', careless: false });
    expect(resolve({ bug: 'careless' }).config).toEqual({ service: 'register', careless: true });
  });
});

describe('numbers', () => {
  test.each([
    [{ nodes: 0 }, ['nodes', 99, 0]],
    [{ nodes: 2.5 }, ['nodes', 99, 2.5]],
    [{ concurrency: 0 }, ['concurrency', 10_000]],
    [{ seed: -1 }, ['seed', 2 ** 32 - 1, -1]],
    [{ seed: 2 ** 32 }, ['seed', 2 ** 32]],
    [{ rate: 0 }, ['rate', 0.0005, 1_000_000]],
    [{ rate: Number.NaN }, ['rate', 'NaN']],
    [{ timeLimitMs: 0 }, ['time limit', 86_400_000]],
    [{ opTimeoutMs: Number.POSITIVE_INFINITY }, ['op timeout', 'Infinity']],
    [{ nemesisIntervalMs: -5 }, ['nemesis interval', -5]],
  ])('rejects %j', (settings, values) => {
    expect(() => resolve(settings)).toThrow(SpecError);
    expect(() => resolve(settings)).toThrow(errorWith('invalid-value', ...values));
  });

  test('accepts the lowest rate and the largest sizes', () => {
    expect(() => resolve({ rate: 0.0005, nodes: 99, seed: 2 ** 32 - 1, concurrency: 10_000 })).not.toThrow();
  });
});

describe('the whole run', () => {
  const run = (settings: Parameters<typeof toySpec>[0], simulation: Simulation = {}): Op[] => {
    const { generator, spec, nodeIds } = resolve(settings);
    return simulate(generator, {
      concurrency: spec.concurrency,
      nodeIds,
      opTimeoutMs: spec.opTimeoutMs,
      ...simulation,
    });
  };
  const phasesOf = (history: readonly Op[]) => {
    const begins = history.filter((op, i) => op.f === 'phase' && i % 2 === history.indexOf(op) % 2);
    return [...new Set(begins.map((op) => op.value))];
  };
  const during = (history: readonly Op[], phase: string): Op[] => {
    const from = history.findIndex((op) => op.f === 'phase' && op.value === phase) + 2;
    const to = history.findIndex((op, i) => i >= from && op.f === 'phase');
    return history.slice(from, to < 0 ? undefined : to);
  };

  test('has the phases faults, heal, recovery, and final reads', () => {
    const history = run({ nemesis: ['partition', 'pause'] });
    expect(phasesOf(history)).toEqual(['faults', 'heal', 'recovery', 'final-reads']);
    const nemesisOps = (phase: string) => [
      ...new Set(
        during(history, phase)
          .filter((op) => op.process === 'nemesis')
          .map((op) => op.f),
      ),
    ];
    expect(nemesisOps('faults').sort()).toEqual(['heal', 'partition', 'pause']);
    expect(nemesisOps('heal')).toEqual(['heal', 'resume']);
    expect(nemesisOps('recovery')).toEqual([]);
  });

  test('has the same phases without a nemesis', () => {
    expect(phasesOf(run({}))).toEqual(['faults', 'heal', 'recovery', 'final-reads']);
  });

  test('respects the rate and the time limit', () => {
    const history = run({ rate: 50, timeLimitMs: 20_000 });
    const writes = history.filter((op) => op.f === 'write' && op.type === 'invoke');
    expect(Math.abs(writes.length - 1000)).toBeLessThan(100);
    expect(writes.at(-1)?.time).toBeLessThan(20_000e6 + 40e6);
    expect(writes.at(-1)?.time).toBeGreaterThan(19_900e6);
  });

  test('probes from every client thread until the first success', () => {
    let tries = 0;
    const respond = (op: Op) => ({
      type: op.f === 'read' && op.process === 3 && ++tries < 4 ? ('fail' as const) : ('ok' as const),
    });
    const probes = timetable(during(run({}, { respond }), 'recovery'));
    const byProcess = new Map<unknown, number>();
    for (const [, process] of probes) byProcess.set(process, (byProcess.get(process) ?? 0) + 1);
    expect(Object.fromEntries(byProcess)).toEqual({ 0: 1, 1: 1, 2: 1, 3: 4, 4: 1, 5: 1, 6: 1, 7: 1, 8: 1, 9: 1 });
    const times = probes.filter(([, process]) => process === 3).map(([ms]) => ms);
    expect(times.map((ms) => ms - (times[0] as number))).toEqual([0, 200, 400, 600]);
  });

  test('gives up on a cluster that never recovers', () => {
    const respond = (op: Op) => (op.f === 'write' ? { type: 'ok' as const } : { type: 'fail' as const });
    const recovery = during(run({}, { respond }), 'recovery');
    const last = (recovery.at(-1)?.time ?? 0) - (recovery[0]?.time ?? 0);
    expect(last / 1e6).toBeGreaterThan(10_000);
    expect(last / 1e6).toBeLessThan(10_000 + 5000 + 100);
  });

  test('ends even if the final reads get no reply', () => {
    const respond = (op: Op) => (op.f === 'final-read' ? undefined : { type: 'ok' as const });
    expect(during(run({}, { respond }), 'final-reads').filter((op) => op.type === 'info')).toHaveLength(3);
  });

  test("has the workload's checkers and the general ones, plus a fault check if there is a nemesis", () => {
    expect(resolve().checkers.map(({ name }) => name)).toEqual(['agreeable', 'recovery', 'stats', 'availability']);
    const { checkers, faults } = resolve({ nemesis: ['pause', 'partition'] });
    expect(checkers.map(({ name }) => name)).toEqual(['agreeable', 'recovery', 'stats', 'availability', 'faults']);
    expect(faults).toEqual(['pause', 'resume', 'partition', 'heal']);
  });
});
