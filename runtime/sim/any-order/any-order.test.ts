import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { createRegistry } from '../../../engine/registry.ts';
import { ScheduleRecorder } from '../../../explore/shrink/recorded-schedule.ts';
import { unrecorded } from '../../../harness/run/memory-journal.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { runTest } from '../../../harness/run/run.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { indexTargets } from '../../../harness/systems/target-kind.ts';

const registry = createRegistry();

/** Returns a spec with three nodes, about a dozen ops, and 300 steps. */
function specOf(target, seed, bug = null) {
  const { defaultWorkload } = registry.targets.get(target);
  return {
    ...defaultSpec(target, defaultWorkload, seed, 3),
    concurrency: 3,
    nemesis: ['any-order'],
    rate: 40,
    timeLimitMs: 300,
    opTimeoutMs: 100,
    bug,
  };
}

const perform = async (spec, journal) =>
  runTest(resolveTest(spec, registry), await registry.runtimes.get('sim')(), journal);

const run = async (...what) => (await perform(specOf(...what), unrecorded)).results;

describe('the any-order simulator', () => {
  test.each(['raft', 'paxos', 'single-decree-paxos', 'two-phase-commit', 'echo'])(
    '%s keeps its guarantees and recovers afterwards',
    async (target) => {
      for (const seed of seeds(10)) {
        const { checkers } = await run(target, seed);
        const violated = Object.keys(checkers).filter((name) => checkers[name].valid === false);
        expect([seed, violated]).toEqual([seed, []]);
      }
    },
  );

  test.each(['cache', 'lock-service'])(
    'the clocks of %s stay synchronized, and timers fire on time',
    async (target) => {
      const system = registry.targets.get(target);
      let lastMs = 0;
      const timers = new Map();
      let fired = 0;
      const watched = {
        ...system,
        create: (boot) => ({ id: boot.id, state: system.create(boot) }),
        describe: ({ state }) => system.describe(state),
        step({ id, state }, event) {
          expect(event.nowMs).toBeGreaterThanOrEqual(lastMs);
          lastMs = event.nowMs;
          if (event.type === 'start') timers.set(id, new Map());
          if (event.type === 'timer') {
            const { setMs, minMs, maxMs } = timers.get(id).get(event.name);
            const passedMs = event.nowMs - setMs;
            expect([event.name, passedMs >= minMs - 1 && passedMs <= maxMs + 1]).toEqual([event.name, true]);
            fired++;
          }
          const effects = system.step(state, event);
          for (const { type, name, minMs, maxMs } of effects) {
            if (type === 'set-timer') timers.get(id).set(name, { setMs: event.nowMs, minMs, maxMs });
          }
          return effects;
        },
      };
      const targets = new Map([[target, watched]]);
      const spec = { ...specOf(target, 1), timeLimitMs: 4000 };
      await runTest(resolveTest(spec, { ...registry, targets }), await registry.runtimes.get('sim')(), unrecorded);
      expect(fired).toBeGreaterThan(10);
    },
  );

  test('a violation that the target does not rule out under any-order is a known limitation', async () => {
    const outcomes = [];
    for (let seed = 1; seed <= 400 && !outcomes.includes(false); seed++) {
      const spec = { ...specOf('three-phase-commit', seed), timeLimitMs: 1200 };
      const { valid, expected } = (await perform(spec, unrecorded)).results;
      outcomes.push(valid);
      if (valid === false) expect(expected).toBe('limit');
    }
    expect(outcomes).toContain(false);
  });

  test.each([
    ['raft', 'stale-read', 'linearizable'],
    ['two-phase-commit', 'early-lock-release', 'list-append'],
    ['single-decree-paxos', 'learns-from-one', 'consensus'],
  ])('clients of %s observe the bug %s', async (target, bug, checker) => {
    const verdicts = [];
    for (let seed = 1; seed <= 300 && !verdicts.includes(false); seed++) {
      verdicts.push((await run(target, seed, bug)).checkers[checker].valid);
    }
    expect(verdicts).toContain(false);
  });

  test('nodes leave the cluster and rejoin it', async () => {
    const coveragePoints = new Set();
    for (const seed of seeds(20)) {
      const { checkers, coveragePoints: set } = await run('raft', seed);
      expect(checkers.recovery.valid).toBe(true);
      for (const name of Object.keys(set)) coveragePoints.add(name);
      if (coveragePoints.has('server-removed') && coveragePoints.has('server-added')) return;
    }
    expect.fail(`expected a node to be removed and added, but reached only ${[...coveragePoints]}`);
  });

  test('the same seed gives the same history', async () => {
    const [first, second, other] = [await run('raft', 5), await run('raft', 5), await run('raft', 6)];
    expect(first.history).toEqual(second.history);
    expect(first.history).not.toEqual(other.history);
    expect(first.faults).toEqual({ 'any-order': 1 });
  });

  test.each(['raft', 'two-phase-commit', 'cache', 'lock-service'])(
    'the recorded schedule of %s reproduces its history',
    async (target) => {
      const told = (history) =>
        [...history.ops()]
          .filter(({ process, time }) => process !== 'nemesis' && time < 300e6)
          .map(({ index, time, ...op }) => JSON.stringify({ ...op, us: Math.floor(time / 1000) }));
      for (const seed of seeds(4)) {
        const spec = specOf(target, seed);
        const recorder = new ScheduleRecorder(spec);
        const { history } = await perform(spec, recorder);
        const { whole } = recorder.schedule();
        const again = await perform({ ...spec, nemesis: [], schedule: whole }, unrecorded);
        expect(told(again.history)).toEqual(told(history));
      }
    },
  );
});

test('a step with since skips older messages, and one without takes the oldest', async () => {
  const termOfN2 = async (since) => {
    const campaign = (at) => [`at ${at}1 s fire n1 leader`, `at ${at}2 s fire n1 leader`, `at ${at}3 s sync n1`];
    const steps = [
      ...campaign('0.01'),
      'at 0.02 s crash n1 keeping 0',
      'at 0.02 s start n1',
      ...campaign('0.03'),
      'at 0.04 s fire n2 leader',
      `at 0.05 s deliver n1>n2 prepare${since}`,
    ];
    const schedule = { file: '', options: [], faults: ['at 0 s any-order', 'at 0.1 s in-order'], ops: [], steps };
    const { results } = await perform({ ...specOf('paxos', 1), nemesis: [], schedule }, unrecorded);
    return results.nodeChanges.findLast(({ node, time }) => node === 'n2' && time < 0.1e9).term;
  };
  const [oldest, recent] = [await termOfN2(''), await termOfN2(' since 0.03 s')];
  expect(oldest).toBeGreaterThan(0);
  expect(recent).toBeGreaterThan(oldest);
});

describe('quiescence after the clients finish', () => {
  /**
   * Checks recovery for an echo system in which each request causes `width` messages, and each of those `answers` more.
   */
  async function recoveryWith(width, answers) {
    const echo = registry.targets.get('echo');
    const chats = (count) => Array.from({ length: count }, () => ({ type: 'send', to: 'n2', body: { type: 'chat' } }));
    const step = (state, event) => {
      const type = event.message?.body.type;
      return type === 'chat' ? chats(answers) : [...echo.step(state, event), ...chats(type === 'echo' ? width : 0)];
    };
    const targets = indexTargets([{ ...echo, step }]);
    const resolved = resolveTest({ ...specOf('echo', 1), timeLimitMs: 10 }, { ...registry, targets });
    return (await runTest(resolved, await registry.runtimes.get('sim')(), unrecorded)).results.checkers.recovery;
  }

  test('allows many messages in flight', async () => {
    expect(await recoveryWith(1500, 0)).toMatchObject({ valid: true });
  });

  test.each([1, 2])('fails if each message causes %i more', async (answers) => {
    expect((await recoveryWith(1, answers)).reason).toContain('indefinitely');
  });
});
