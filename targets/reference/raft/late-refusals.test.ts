import { expect, test } from 'vitest';
import type { Message } from '../../../node-contract/message.ts';
import type { RaftBody } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

/** Removes and returns the oldest in-flight message from `src` to `dest`. */
function held(cluster: Cluster, src: string, dest: string): Message<RaftBody> {
  const position = cluster.network.findIndex((message) => message.src === src && message.dest === dest);
  if (position < 0) throw new Error(`no message from ${src} to ${dest}`);
  return cluster.network.splice(position, 1)[0] as Message<RaftBody>;
}

/** Restarts and reelects n1, then delivers a message from its previous term. Returns the cluster and n2's rejection. */
function refusalOf(late: (cluster: Cluster) => Message<RaftBody>): [Cluster, Message<RaftBody>] {
  const cluster = new Cluster();
  cluster.elect('n1');
  for (let i = 0; i < 10; i++) cluster.heartbeat('n1');
  const message = late(cluster);
  cluster.settle();
  cluster.crash('n1');
  cluster.start('n1');
  cluster.elect('n1');
  cluster.receive(message);
  return [cluster, held(cluster, 'n2', 'n1')];
}

const heartbeat = (cluster: Cluster): Message<RaftBody> => {
  cluster.fire('n1', 'heartbeat');
  return held(cluster, 'n1', 'n2');
};

const snapshot = (cluster: Cluster): Message<RaftBody> => {
  const { term } = cluster.raft('n1');
  const body = {
    type: 'install-snapshot',
    term,
    snapshot: { index: 1, term, members: ['n1', 'n2', 'n3'], state: null },
    round: 11,
  } as const;
  return { src: 'n1', dest: 'n2', body };
};

for (const [name, late] of Object.entries({ heartbeat, snapshot })) {
  test(`the rejection of a ${name} from an earlier term does not confirm a read`, () => {
    const [cluster, refusal] = refusalOf(late);
    const asked = cluster.request('c1', 'n1', { type: 'read', key: 'x' } as RaftBody);
    cluster.receive(refusal);
    expect(cluster.reply('c1', asked)).toBeUndefined();
    cluster.settle();
    expect(cluster.reply('c1', asked)).toBeDefined();
  });

  test(`the rejection of a ${name} from an earlier term does not count toward check-quorum`, () => {
    const [cluster, refusal] = refusalOf(late);
    cluster.fire('n1', 'check-quorum');
    cluster.receive(refusal);
    cluster.fire('n1', 'check-quorum');
    expect(cluster.raft('n1').role).toBe('follower');
  });
}

test('the rejection of entries from an earlier term does not move nextIndex back', () => {
  const cluster = new Cluster();
  cluster.elect('n1');
  for (let i = 0; i < 5; i++) {
    cluster.request('c1', 'n1', { type: 'write', key: 'x', value: i } as RaftBody);
    cluster.settle();
  }
  const late = heartbeat(cluster);
  cluster.settle();
  cluster.crash('n1');
  cluster.start('n1');
  // Stop as soon as n1 wins, before n2 has acknowledged anything in the new term.
  while (cluster.raft('n1').role !== 'leader') {
    if (cluster.network.length === 0) for (const id of ['n2', 'n3', 'n1', 'n1']) cluster.fire(id, 'election');
    for (const id of cluster.nodeIds) cluster.sync(id);
    cluster.deliver(0);
  }
  cluster.network.length = 0;
  cluster.receive(late);
  cluster.receive(held(cluster, 'n2', 'n1'));
  expect(cluster.coveragePoints.get('backed-up')).toBeUndefined();
});
