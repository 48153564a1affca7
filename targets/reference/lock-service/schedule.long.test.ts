/**
 * Tests under random message order, loss, duplication, and crashes. When timers also fire in any order, leases are
 * meaningless and clients ignore them. When time advances uniformly, clients trust them.
 */
import { describe, expect, test } from 'vitest';
import { checkLinearizable } from '../../../checkers/linearizable/linearizable.ts';
import { register as registerModel } from '../../../checkers/models/register.ts';
import { exclusionBySequencer } from '../../../checkers/properties/lock-exclusion.ts';
import { seeds } from '../../../dev/testing/cases.ts';
import type { Random } from '../../../harness/support/random.ts';
import type { History } from '../../../history/history.ts';
import type { Value } from '../../../history/value.ts';
import type { Body } from '../../../node-contract/message.ts';
import type { Service } from '../../../node-contract/service.ts';
import { fencing } from '../../../node-contract/services/fencing.ts';
import { register } from '../../../node-contract/services/register.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { firstFailingSeed, runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { historyOf, type RequestedOp } from '../../shared/machines/testing/call-history.ts';
import { type Call, runSchedule } from '../../shared/machines/testing/schedule.ts';
import { lockService } from './system.ts';
import { Cluster } from './testing/cluster.ts';

const steps = 800;
const small = { snapshotThreshold: 8, snapshotTail: 2 };

/** Returns a random op. */
function randomOp(random: Random, ordinal: number): { readonly f: string; readonly value: Value } {
  const client = `${random.below(3)}`;
  switch (random.below(6)) {
    case 0:
      return { f: 'acquire', value: { client } };
    case 1:
      return { f: 'release', value: { client, sequencer: random.between(1, 5) } };
    case 2:
      return { f: 'store', value: { client, sequencer: random.between(1, 5) } };
    case 3:
      return { f: 'write', value: ordinal };
    default:
      return { f: 'read', value: null };
  }
}

const serviceOf = (f: string): Service => (f === 'read' || f === 'write' ? register : fencing);

/** Runs a random schedule, makes each node the master once, and returns the violations. */
function run(seed: number, nodes: number, bug?: string): readonly string[] {
  const cluster = new Cluster({
    nodes,
    config: { ...small, leases: 'ignored' },
    ...(bug === undefined ? {} : { bug }),
  });
  const drafts = new Map<Body, RequestedOp>();
  const noted = (f: string, value: Value): Body => {
    const request = serviceOf(f).request({ f, key: 'k', value }, 0);
    drafts.set(request, { f, key: 'k', value });
    return request;
  };
  const calls = runSchedule(
    cluster,
    {
      fates: {},
      request(random, ordinal) {
        const { f, value } = randomOp(random, ordinal);
        return noted(f, value);
      },
      end(ask) {
        cluster.catchUp();
        for (const id of cluster.nodeIds) {
          cluster.begin(id);
          for (const [f, value] of [
            ['read', null],
            ['store', { client: 'last', sequencer: 9 }],
          ] as const) {
            ask(id, noted(f, value));
            cluster.heartbeat(id);
          }
        }
      },
    },
    seed,
    steps,
  );
  const seenOf = (service: Service): History => {
    const asked = calls.map((call): [Call, RequestedOp] => [call, drafts.get(call.request)!]);
    return historyOf(service, new Map(asked.filter(([, { f }]) => serviceOf(f) === service)));
  };
  const verdicts = [
    exclusionBySequencer.check(seenOf(fencing)),
    checkLinearizable(seenOf(register), { model: registerModel() }),
  ];
  return [
    ...cluster.broken.values(),
    ...verdicts.flatMap(({ valid, reason, untested }) => (valid === true || untested ? [] : [`${reason}`])),
  ];
}

describe('with delayed, lost, and duplicated messages, and crashes', () => {
  test.each([1, 2, 3, 5])('%i nodes keep every invariant and give consistent replies', (nodes) => {
    for (const seed of seeds(9)) expect([seed, run(seed, nodes)]).toEqual([seed, []]);
  });

  test.each(['sequencer-ignored', 'sequencer-by-master', 'unconfirmed-master'])('%s is found', (bug) => {
    expect(Array.from({ length: 100 }, (_, seed) => seed).some((seed) => run(seed, 3, bug).length > 0)).toBe(true);
  });
});

describe('when time advances uniformly', () => {
  const timed = {
    system: lockService as unknown as NodeSystem,
    nodes: 3,
    nemesis: ['any-order'],
    rate: 80,
    concurrency: 8,
    timeLimitMs: 8000,
    options: { 'target-option': 'lease-ms=500,grace-ms=500' },
  };

  test.each(['fencing', 'register'])('clients of %s can trust leases', async (workload) => {
    const coveragePoints = new Set<string>();
    for (const seed of seeds(3)) {
      const { results } = await runOnRaft({ ...timed, workload, seed });
      expect([seed, results.valid === false]).toEqual([seed, false]);
      for (const mark of Object.keys(results.coveragePoints)) coveragePoints.add(mark);
    }
    expect([...coveragePoints]).toEqual(
      expect.arrayContaining(['jeopardy', 'safe', 'session-expired', 'session-lost']),
    );
  });

  // The search for a rare bug starts at a seed that is known to show it.
  test.each([
    ['impatient-master', 'fencing', 'exclusion-by-lease', 46],
    ['impatient-change', 'register', 'linearizable', 16],
    ['cachable-while-changing', 'register', 'linearizable', 1],
    ['caches-overtaken-read', 'register', 'linearizable', 1],
    ['cache-outlives-master', 'register', 'linearizable', 1],
  ])('%s is found', async (bug, workload, checker, seed) => {
    expect(await firstFailingSeed({ ...timed, workload, bug, seed }, checker, 100)).toBeDefined();
  });
});
