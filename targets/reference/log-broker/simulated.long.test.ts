/** Checks the broker's guarantees and its consumer group bugs in the simulator. */
import { describe, expect, test } from 'vitest';
import { createRegistry } from '../../../engine/registry.ts';
import { unrecorded } from '../../../harness/run/memory-journal.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { runTest } from '../../../harness/run/run.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { simRuntime } from '../../../runtime/sim/timed/runtime.ts';
import { bugs } from './bugs.ts';
import { neverFlushed } from './config.ts';
import { Cluster } from './testing/cluster.ts';

const registry = createRegistry();

const run = async ({ workload = 'kafka', nodes = 3, seed = 1, ...spec }) => {
  const defaults = { nemesis: ['partition', 'kill'], nemesisIntervalMs: 700, timeLimitMs: 10_000 };
  const given = { ...defaultSpec('log-broker', workload, seed, nodes), ...defaults, ...spec };
  return (await runTest(resolveTest(given, registry), simRuntime(), unrecorded)).results;
};

describe('the correct protocol is valid under partitions, kills, and pauses', () => {
  test.each([
    ['kafka', 2],
    ['kafka', 4],
    ['kafka', 7],
    ['stream', 3],
    ['stream', 5],
  ])('%s, %i nodes', async (workload, nodes) => {
    const nemesis = ['partition', 'kill', 'pause'];
    const { valid, checkers } = await run({ workload, nodes, seed: nodes, nemesis });
    expect([valid, checkers.kafka.valid]).toEqual([true, true]);
    if (workload === 'stream') expect(checkers['processed-once'].processedCount).toBeGreaterThan(20);
  });
});

const ofGroup = bugs.filter(({ workload }) => workload === 'stream').map(({ name }) => name);

test.each(ofGroup)('clients observe %s', async (bug) => {
  for (let seed = 1; seed <= 10; seed++) {
    const { checkers } = await run({ workload: 'stream', seed, bug });
    if (checkers.kafka.valid === false || checkers['processed-once'].valid === false) return;
  }
  expect.fail('10 seeds were valid');
});

test('a reply to an earlier incarnation does not begin a transaction', () => {
  const cluster = new Cluster({ nodes: 3, service: 'stream', config: { partitions: 1 } });
  const begin = () => {
    cluster.elapse(20);
    cluster.request('c1', 'n1', { type: 'process', sends: [['a', 7]] });
    return cluster.inFlight('produce')[0].body.id;
  };
  const id = begin();
  cluster.crash('n1');
  cluster.start('n1');
  expect(begin()).not.toBe(id);
  const result = { generation: 1, offsets: {} };
  cluster.receive({ src: 'n2', dest: 'n1', body: { type: 'produce-reply', client: '', id, offset: 0, result } });
  expect(cluster.inFlight('produce').map(({ body }) => body.record.transaction)).toEqual([null]);
});

describe('a record that is acknowledged before it is synced', () => {
  const unsynced = { partitions: 1, flushIntervalMessages: neverFlushed };

  test('survives as long as another in-sync replica stays up', () => {
    const cluster = new Cluster({ nodes: 3, config: unsynced });
    cluster.elapse(4);
    for (let message = 0; message < 9; message++) {
      const { leader } = cluster.partition('n1');
      const id = cluster.send('c1', leader, 'a', message);
      cluster.elapse(1);
      expect(cluster.reply('c1', id)).toMatchObject({ type: 'send_ok', offset: message });
      const killed = message % 3 === 0 ? cluster.nodeIds.find((other) => other !== leader) : leader;
      cluster.crash(killed);
      cluster.elapse(8);
      cluster.start(killed);
      cluster.elapse(25);
    }
    expect(cluster.log(cluster.partition('n1').leader)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
  });

  /**
   * Produces to a leader that is the only in-sync replica, then crashes it. Returns the reply and the recovered log.
   */
  const alone = (minInsyncReplicas) => {
    const cluster = new Cluster({ nodes: 5, config: { ...unsynced, minInsyncReplicas } });
    cluster.elapse(6);
    cluster.crash('n2');
    cluster.crash('n3');
    cluster.elapse(12);
    const id = cluster.send('c1', 'n1', 'a', 7);
    cluster.elapse(1);
    const answer = cluster.reply('c1', id)?.type;
    cluster.crash('n1');
    for (const node of ['n1', 'n2', 'n3']) cluster.start(node);
    cluster.elapse(30);
    return [answer, cluster.log(cluster.partition('n1').leader)];
  };

  test('is lost with min.insync.replicas=1, but is never acknowledged with 2', () => {
    expect([alone('1'), alone('2')]).toEqual([
      ['send_ok', []],
      [undefined, []],
    ]);
  });
});
