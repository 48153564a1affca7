import { expect, test } from 'vitest';
import { anyInOrder, clients, nemesis, repeat, stagger, timeLimit } from '../harness/generators/combinators.ts';
import { beginsFault, inverses } from '../harness/spec/fault.ts';
import { defaultNemesisIntervalMs, defaultSpec, nodeIdsOf } from '../harness/spec/spec.ts';
import { simulate } from '../harness/testing/simulate.ts';
import { nemeses } from './index.ts';

const names = ['partition', 'kill', 'pause'];

/** Runs paced nemeses against a cluster that serves nothing during a fault and for `recoveryS` after it. */
function faultsOf(seed: number, recoveryS: number, timeLimitMs = 60_000, options = {}) {
  const nemesisIntervalMs = defaultNemesisIntervalMs(timeLimitMs);
  const spec = {
    ...defaultSpec('x', 'x', seed, 3),
    nemesis: names,
    timeLimitMs,
    nemesisIntervalMs,
    paced: true,
    options,
  };
  const asked = names.map((name) => nemeses.get(name));
  const generators = asked.map((each) => nemesis(each.create({ spec, nodeIds: nodeIdsOf(spec) }).generator));
  const faults = [];
  let [servesFrom, served] = [0, 0];
  const active = () => faults.filter(({ end }) => end === undefined);
  simulate(
    timeLimit(timeLimitMs, anyInOrder(clients(stagger(500, repeat({ f: 'read', value: null }))), ...generators)),
    {
      seed,
      nemeses: asked,
      respond({ process, f, time }) {
        const now = time / 1e9;
        if (process !== 'nemesis') {
          const serves = active().length === 0 && now >= servesFrom;
          if (serves) served++;
          return { type: serves ? 'ok' : 'fail' };
        }
        for (const fault of active()) if (inverses[f]?.includes(fault.f)) fault.end = now;
        if (beginsFault(f) && !active().some((each) => each.f === f))
          faults.push({ f, begin: now, servedBefore: served });
        [servesFrom, served] = [now + recoveryS, 0];
        return { type: 'info' };
      },
    },
  );
  return faults;
}

const runs = (count: number, ...settings) => Array.from({ length: count }, (_, seed) => faultsOf(seed, ...settings));
const recovering = runs(10, 3);

test('most faults wait until the cluster has served, and some strike in a burst', () => {
  const faults = recovering.flat();
  const share = faults.filter(({ servedBefore }) => servedBefore > 0).length / faults.length;
  expect(share).toBeGreaterThan(0.65);
  expect(share).toBeLessThan(0.9);
});

test('a minute has at least four faults, of every kind, that outlast an election', () => {
  for (const faults of recovering) {
    const long = faults.filter(({ begin, end = 60 }) => end - begin > 4.4);
    expect(long.length).toBeGreaterThanOrEqual(4);
    expect(new Set(long.map(({ f }) => f))).toEqual(new Set(names));
  }
});

test.each([60_000, 2000])('a cluster that never recovers still gets every kind of fault in %i ms', (timeLimitMs) => {
  for (const faults of runs(4, 1000, timeLimitMs)) expect(new Set(faults.map(({ f }) => f))).toEqual(new Set(names));
});

test('a nemesis gets its turn although it has no node to hit during the faults of another', () => {
  const spec = { ...defaultSpec('x', 'x', 1, 1), nemesis: ['kill', 'pause'], paced: true };
  const generators = spec.nemesis.map((name) => nemesis(nemeses.get(name).create({ spec, nodeIds: ['n1'] }).generator));
  const load = clients(stagger(500, repeat({ f: 'read', value: null })));
  let state = 'running';
  const history = simulate(timeLimit(60_000, anyInOrder(load, ...generators)), {
    nodeIds: ['n1'],
    view: { stateOf: () => state },
    respond({ f }) {
      state = { kill: 'down', pause: 'paused', start: 'running', resume: 'running' }[f] ?? state;
      return { type: 'ok' };
    },
  });
  expect(history.filter(({ f }) => f === 'pause').length).toBeGreaterThanOrEqual(4);
});

test('a short failover time gives more faults, which still wait for a slow recovery', () => {
  const options = { failover: '0.3' };
  expect(faultsOf(1, 0, 60_000, options).length).toBeGreaterThan(4 * faultsOf(1, 0).length);
  const faults = faultsOf(1, 3, 60_000, options);
  expect(faults.filter(({ servedBefore }) => servedBefore > 0).length).toBeGreaterThan(faults.length / 2);
});
