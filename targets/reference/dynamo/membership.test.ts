/** Step-by-step tests of ring membership changes (DeCandia et al. 2007, §4.8.1 and §4.9). */
import { expect, test } from 'vitest';
import { mergeChanges } from './placement.ts';
import { Cluster } from './testing/cluster.ts';

/** Returns the nodes that store `x`. */
const having = (cluster) => cluster.nodeIds.filter((id) => cluster.valuesOn(id).length > 0);
const membersOf = (cluster) => cluster.nodeIds.map((id) => cluster.state(id).members.join());

function change(cluster, does, node, by) {
  cluster.change(does, node, by);
  cluster.settle();
}

/** Returns a cluster with N = 1 in which n4 stores `x`. */
function oneCopy() {
  const cluster = new Cluster({ nodes: 4, config: { replicas: 1 } });
  cluster.write('n4', 7);
  cluster.settle();
  expect(having(cluster)).toEqual(['n4']);
  return cluster;
}

test('a leaving node keeps its keys until the new owners have them, and gets them back when it rejoins', () => {
  const cluster = oneCopy();
  change(cluster, 'remove', 'n4', 'n1');
  expect(membersOf(cluster)).toEqual(['n1,n2,n3', 'n1,n2,n3,n4', 'n1,n2,n3,n4', 'n1,n2,n3,n4']);
  cluster.fire('n1', 'repair');
  cluster.settle();
  expect(membersOf(cluster)).toEqual(Array(4).fill('n1,n2,n3'));
  expect(having(cluster)).toEqual(['n4']);
  cluster.repair();
  expect(having(cluster)).toEqual(['n3']);
  change(cluster, 'add', 'n4', 'n2');
  cluster.repair();
  expect(having(cluster)).toEqual(['n4']);
  expect(cluster.read('n1').values).toEqual([7]);
});

test('with N = 3, a copy moves to the next node when a replica leaves, and back when it rejoins', () => {
  const cluster = new Cluster({ nodes: 4 });
  const [first, , , last] = cluster.preference();
  cluster.write(first, 7);
  cluster.settle();
  expect(having(cluster)).not.toContain(last);
  change(cluster, 'remove', first, last);
  cluster.repair();
  expect(having(cluster)).toEqual(cluster.nodeIds.filter((id) => id !== first));
  change(cluster, 'add', first, last);
  cluster.repair();
  expect(having(cluster)).toEqual(cluster.nodeIds.filter((id) => id !== last));
});

test('a node rejects the handoff of a key that it does not own in its view of the ring', () => {
  const cluster = oneCopy();
  cluster.change('remove', 'n4', 'n4');
  cluster.settle();
  // n3 has not learned that it owns the key.
  const handOff = { type: 'hand-off', key: 'x', versions: cluster.state('n4').objects.get('x').versions, epoch: 1 };
  cluster.receive({ src: 'n4', dest: 'n3', body: handOff });
  cluster.settle();
  expect(having(cluster)).toEqual(['n4']);
});

test('a handoff acknowledgement from an earlier ring is ignored', () => {
  const cluster = oneCopy();
  const { digest } = cluster.state('n4').objects.get('x');
  for (const does of ['remove', 'add', 'remove']) cluster.change(does, 'n4', 'n4');
  const confirm = (epoch) =>
    cluster.receive({ src: 'n3', dest: 'n4', body: { type: 'handed-off', key: 'x', digest, epoch } });
  confirm(1);
  expect(having(cluster)).toEqual(['n4']);
  confirm(3);
  expect(having(cluster)).toEqual([]);
});

test('the ring and pending handoffs survive a crash', () => {
  const cluster = oneCopy();
  change(cluster, 'remove', 'n4', 'n4');
  cluster.crash('n4');
  cluster.start('n4');
  expect(cluster.state('n4').members).toEqual(['n1', 'n2', 'n3']);
  cluster.settle();
  cluster.repair();
  expect(having(cluster)).toEqual(['n3']);
});

test('concurrent changes merge to the latest for each node, and never leave the ring empty', () => {
  expect(mergeChanges([0, 1, 2], [0, 0, 3])).toEqual([0, 1, 3]);
  expect(mergeChanges([1, 1, 0], [0, 0, 1])).toEqual([2, 2, 2]);
  const cluster = new Cluster({ nodes: 2 });
  for (const node of ['n1', 'n2']) change(cluster, 'remove', node, 'n1');
  expect(cluster.state('n1').members).toEqual(['n2']);
});
