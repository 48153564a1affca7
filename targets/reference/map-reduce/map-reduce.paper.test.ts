/**
 * Checks statements in §3 and §4 of Dean and Ghemawat, MapReduce: Simplified Data Processing on Large Clusters (OSDI
 * 2004).
 */
import { describe, expect, test } from 'vitest';
import type { Messages } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

const assigned = (cluster: Cluster) =>
  cluster.inFlight('assign').map(({ dest, body }) => ({ worker: dest, ...(body as Messages['assign']) }));

/** Runs a job until its reduce tasks are assigned. Returns the worker that holds the map output. */
function mapped(cluster: Cluster): string {
  cluster.submit(['a', 'b', 'a']);
  cluster.pass('ask');
  const [{ worker }] = assigned(cluster) as [{ worker: string }];
  cluster.settle();
  cluster.work();
  cluster.pass('completed');
  return worker;
}

describe('worker failure (§3.3)', () => {
  test('"If no response is received from a worker in a certain amount of time, the master marks the worker as failed."', () => {
    const cluster = new Cluster({ nodes: 4, config: { backupTicks: 100 } });
    cluster.submit(['a']);
    cluster.pass('ask', 'assign');
    const [busy] = cluster.nodes.filter(({ timers }) => timers.has('work'));
    cluster.crash(busy!.id);
    cluster.elapse(6);
    expect(cluster.coveragePoints.get('worker-failed')).toBe(1);
    expect(cluster.result()).toBe('a=1');
  });

  test('"Completed map tasks are re-executed on a failure because their output is stored on the local disk(s)"', () => {
    const cluster = new Cluster();
    const worker = mapped(cluster);
    cluster.crash(worker);
    cluster.elapse(10);
    expect(cluster.result()).toBe('a=2 b=1');
  });

  test('"Completed reduce tasks do not need to be re-executed"', () => {
    const begun = new Set<string>();
    const cluster = new Cluster({
      onEffect(_, effect) {
        if (effect.type !== 'send' || effect.body.type !== 'assign') return;
        const { stage, task } = effect.body as Messages['assign'];
        begun.add(`task ${task} of stage ${stage}`);
      },
    });
    mapped(cluster);
    cluster.settle();
    cluster.work();
    const [first] = cluster.inFlight('completed');
    cluster.network.splice(0);
    cluster.receive(first!);
    begun.clear();
    for (const worker of ['n2', 'n3']) {
      cluster.crash(worker);
      cluster.start(worker);
    }
    cluster.elapse(10);
    const { task } = first!.body as Messages['completed'];
    expect([...begun].sort()).toEqual(['task 0 of stage 0', `task ${1 - task} of stage 1`]);
    expect(cluster.result()).toBe('a=2 b=1');
  });
});

describe('master failure (§3.3)', () => {
  test('"If the master task dies, a new copy can be started from the last checkpointed state."', () => {
    const cluster = new Cluster();
    mapped(cluster);
    cluster.crash('n1');
    cluster.start('n1');
    cluster.finish();
    expect(cluster.result()).toBe('a=2 b=1');
  });

  test('"our current implementation aborts the MapReduce computation if the master fails. Clients can check for this"', () => {
    const cluster = new Cluster({ config: { masterFailure: 'aborts' } });
    mapped(cluster);
    cluster.crash('n1');
    cluster.start('n1');
    cluster.finish();
    expect(cluster.result()).toBe('failed');
    cluster.crash('n1');
    cluster.start('n1');
    expect(cluster.result()).toBe('failed');
  });
});

test('"If the master receives a completion message for an already completed map task, it ignores the message." (§3.3)', () => {
  const cluster = new Cluster();
  cluster.submit(['a']);
  cluster.settle();
  cluster.work();
  const [completed] = cluster.inFlight('completed');
  cluster.settle();
  cluster.receive(completed!);
  expect(cluster.coveragePoints.get('copy-ignored')).toBe(1);
  cluster.finish();
  expect(cluster.result()).toBe('a=1');
});

test('"The task is marked as completed whenever either the primary or the backup execution completes." (§3.6)', () => {
  const cluster = new Cluster();
  cluster.submit(['a']);
  cluster.settle();
  cluster.wait('n1', 2);
  cluster.settle();
  expect(cluster.coveragePoints.get('backup-begun')).toBe(1);
  cluster.fire('n3', 'work');
  cluster.pass('completed');
  expect(assigned(cluster).map(({ stage }) => stage)).toEqual([1, 1]);
});

test('"within a given partition, the intermediate key/value pairs are processed in increasing key order" (§4.2)', () => {
  const cluster = new Cluster({ config: { partitions: 1 } });
  cluster.submit(['d', 'b'], ['c', 'a', 'b']);
  cluster.settle();
  cluster.work();
  cluster.settle();
  cluster.work();
  const [{ body }] = cluster.inFlight('completed') as [{ body: Messages['completed'] }];
  expect(body.output?.map(([word]) => word)).toEqual(['a', 'b', 'c', 'd']);
});

test('invalid requests are rejected', () => {
  const cluster = new Cluster();
  const answerTo = (request: object) =>
    cluster.reply('c1', cluster.request('c1', 'n2', request as Parameters<Cluster['request']>[2]));
  expect(answerTo({ type: 'read', key: 'x' })).toMatchObject({ type: 'error', code: 10 });
  expect(answerTo({ type: 'submit', key: 'x', function: 'sort', splits: [] })).toMatchObject({ code: 12 });
  expect(answerTo({ type: 'submit', key: 'x', function: 'word-count', splits: ['a'] })).toMatchObject({ code: 12 });
  expect(answerTo({ type: 'result' })).toMatchObject({ code: 12 });
});

test('a job without input completes with empty output', () => {
  const cluster = new Cluster();
  cluster.submit();
  cluster.finish();
  expect(cluster.result()).toBe('');
});
