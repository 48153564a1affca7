/**
 * Checks the broker against rules quoted from Jack Vanlightly's description of Kafka replication with KIP-966
 * (github.com/Vanlightly/kafka-tlaplus, 2023).
 */
import { describe, expect, test } from 'vitest';
import { Outbox } from '../../../node-contract/outbox.ts';
import { correct, neverFlushed } from './config.ts';
import { Metadata } from './metadata.ts';
import { PartitionLeader } from './partition-leader.ts';
import { Replica } from './replica.ts';
import { Cluster } from './testing/cluster.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** Returns the metadata of one partition with three live replicas. */
function metadataOf(config = {}) {
  const metadata = new Metadata(nodeIds, { ...correct(), partitions: 1, ...config });
  for (const broker of nodeIds) metadata.changeBroker({ broker, epoch: 1, isFenced: false });
  return metadata;
}

const fence = (metadata, broker, epoch = 1) => metadata.changeBroker({ broker, epoch, isFenced: true });
const unfence = (metadata, broker, epoch = 1) => metadata.changeBroker({ broker, epoch, isFenced: false });

/** Proposes an ISR. `epochs` overrides the broker epochs, which default to 1. */
function propose(metadata, isr, epochs = {}) {
  const { leaderEpoch, partitionEpoch } = metadata.partition(0);
  const known = isr.map((id) => [id, epochs[id] ?? 1]);
  metadata.alterPartition({ partition: 0, leaderEpoch, partitionEpoch, isr: known });
}

/** Returns a cluster with one partition, led by n1, whose replicas are all in sync. */
function grown(config = {}) {
  const cluster = new Cluster({ nodes: 3, config: { partitions: 1, ...config } });
  cluster.elapse(4);
  expect(cluster.partition('n1')).toMatchObject({ leader: 'n1', isr: nodeIds });
  return cluster;
}

const answered = (cluster, id) => cluster.replies.find(({ body }) => body.in_reply_to === id)?.body;

describe('§2.5: with `all`, the leader acknowledges only "when all replicas in the ISR have confirmed"', () => {
  test.each([
    ['all', undefined],
    ['1', 'send_ok'],
  ])('%s', (acks, type) => {
    const cluster = grown({ acks });
    const id = cluster.send('c1', 'n1', 'a', 7);
    cluster.settle(['n3']);
    expect(answered(cluster, id)?.type).toBe(type);
    cluster.elapse(4);
    expect(answered(cluster, id)).toMatchObject({ type: 'send_ok', offset: 0 });
  });
});

test('§2.6: "when the ISR size shrinks below MinISR" requests are not accepted, and "the HWM cannot advance"', () => {
  const cluster = grown();
  const pending = cluster.send('c1', 'n1', 'a', 7);
  cluster.elapse(20, ['n2', 'n3']);
  expect(cluster.log('n1')).toEqual([7]);
  cluster.crash('n2');
  cluster.crash('n3');
  const refused = cluster.send('c2', 'n1', 'a', 8);
  cluster.settle();
  expect(cluster.replies).toEqual([]);
  cluster.start('n2');
  cluster.elapse(20);
  expect(answered(cluster, pending)).toMatchObject({ type: 'send_ok', offset: 0 });
  expect(answered(cluster, refused)).toMatchObject({ type: 'send_ok', offset: 1 });
});

test('§2.7: "Only the stable portion of the log is visible to consumers"', () => {
  const cluster = grown();
  const poll = () => {
    const id = cluster.request('c2', 'n1', { type: 'poll', offsets: { a: 0 } });
    cluster.settle(['n3']);
    return answered(cluster, id).msgs;
  };
  cluster.send('c1', 'n1', 'a', 7);
  cluster.settle(['n3']);
  expect([cluster.log('n1'), poll()]).toEqual([[7], {}]);
  cluster.elapse(5);
  expect(poll()).toEqual({ a: [[0, 7]] });
});

describe('§2.8: the controller elects "one replica in the ISR", or failing that "one replica in the ELR which is unfenced"', () => {
  test('and elects no leader if neither exists', () => {
    const metadata = metadataOf();
    expect(metadata.partition(0)).toMatchObject({ leader: 'n1', leaderEpoch: 1, isr: nodeIds, elr: [] });
    fence(metadata, 'n1');
    expect(metadata.partition(0)).toMatchObject({ leader: 'n2', leaderEpoch: 2, isr: ['n2', 'n3'], elr: [] });
    fence(metadata, 'n3');
    expect(metadata.partition(0)).toMatchObject({ leader: 'n2', leaderEpoch: 2, isr: ['n2'], elr: ['n3'] });
    unfence(metadata, 'n1');
    fence(metadata, 'n2');
    expect(metadata.partition(0)).toMatchObject({ leader: null, isr: [], elr: ['n3', 'n2'] });
    unfence(metadata, 'n3');
    expect(metadata.partition(0)).toMatchObject({ leader: 'n3', leaderEpoch: 3, isr: ['n3'], elr: ['n2'] });
    unfence(metadata, 'n2');
    propose(metadata, ['n2', 'n3']);
    expect(metadata.partition(0)).toMatchObject({ leader: 'n3', isr: ['n2', 'n3'], elr: [] });
  });

  test('unless unclean elections are enabled', () => {
    const metadata = metadataOf({ uncleanLeaderElection: 'true' });
    fence(metadata, 'n1');
    propose(metadata, ['n2', 'n3']);
    unfence(metadata, 'n1');
    fence(metadata, 'n3');
    fence(metadata, 'n2');
    expect(metadata.partition(0)).toMatchObject({ leader: 'n1', isr: ['n1'], elr: [] });
  });
});

describe('§3: after a fetch whose last record is not in the leader\'s log, a follower "must truncate"', () => {
  test('uncommitted records are removed, and committed ones are kept', () => {
    const cluster = grown();
    cluster.send('c1', 'n1', 'a', 1);
    cluster.elapse(1);
    cluster.send('c2', 'n1', 'a', 2);
    cluster.settle(['n2', 'n3']);
    cluster.elapse(12, ['n1']);
    cluster.send('c3', 'n2', 'a', 3);
    cluster.settle(['n1']);
    expect([cluster.log('n1'), cluster.log('n2')]).toEqual([
      [1, 2],
      [1, 3],
    ]);
    cluster.crash('n1', 99);
    cluster.start('n1');
    cluster.elapse(12);
    expect(cluster.log('n1')).toEqual([1, 3]);
    expect(cluster.coveragePoints.get('log-truncated')).toBe(1);
  });
});

test('§6.5.1: the controller rejects a replica whose broker epoch "is lower than the new broker epoch"', () => {
  const metadata = metadataOf({ flushIntervalMessages: neverFlushed });
  fence(metadata, 'n3');
  propose(metadata, ['n1', 'n2']);
  unfence(metadata, 'n3', 2);
  propose(metadata, nodeIds);
  expect(metadata.partition(0).isr).toEqual(['n1', 'n2']);
  propose(metadata, nodeIds, { n3: 2 });
  expect(metadata.partition(0).isr).toEqual(nodeIds);
});

test('§6.5.1: an unclean shutdown removes a replica from the ELR, and the last leader is elected if the ELR is empty', () => {
  const metadata = metadataOf({ flushIntervalMessages: neverFlushed });
  fence(metadata, 'n3');
  fence(metadata, 'n2');
  fence(metadata, 'n1');
  expect(metadata.partition(0)).toMatchObject({ leader: null, elr: ['n2', 'n1'] });
  unfence(metadata, 'n2', 2);
  expect(metadata.partition(0)).toMatchObject({ leader: null, elr: ['n1'] });
  unfence(metadata, 'n1', 2);
  expect(metadata.partition(0)).toMatchObject({ leader: 'n1', isr: ['n1'], elr: [] });
});

/** Makes n1 a new leader with these records and a high watermark of 0. n3 is out of the ISR. */
function leading(values, bug = null) {
  const config = { ...correct(), partitions: 1, bug };
  const metadata = metadataOf(config);
  fence(metadata, 'n3');
  unfence(metadata, 'n3');
  const life = { id: 'n1', epoch: 1, tick: 0, config, out: new Outbox(), metadata };
  const replica = new Replica(0, life);
  replica.leaderEpoch = 1;
  replica.append(values.map((value, sequence) => ({ epoch: 1, producer: 'p', sequence, key: 'a', value })));
  const leader = new PartitionLeader(life, replica);
  const fetch = (from, offset) => {
    const position = { partition: 0, leaderEpoch: 1, offset, lastEpoch: Math.min(offset, 1), highWatermark: 0 };
    leader.onFetch(from, position, 1);
  };
  return { leader, replica, fetch };
}

test('§6.5.2: "the leader bases its HWM advancement on" the ISR plus the proposed additions', () => {
  const committed = (bug) => {
    const { leader, replica, fetch } = leading([], bug);
    fetch('n3', 0);
    expect(leader.proposal().isr.map(([id]) => id)).toEqual(nodeIds);
    const record = { producer: 'q', sequence: 0, key: 'a', value: 1 };
    leader.onProduce('n1', { type: 'produce', client: 'c1', id: 1, partition: 0, record });
    leader.onFlushed(1);
    fetch('n2', 1);
    return replica.highWatermark;
  };
  expect([committed(null), committed('forgets-joining')]).toEqual([0, 1]);
});

test('§6.5.3: to be in sync, "the follower must have reached the Leader Epoch Start Offset"', () => {
  const isProposed = (offset, bug) => {
    const { leader, fetch } = leading([1, 2], bug);
    fetch('n3', offset);
    return leader.proposal() !== undefined;
  };
  expect([isProposed(1, null), isProposed(2, null)]).toEqual([false, true]);
  expect(isProposed(1, 'joins-before-epoch-start')).toBe(true);
});

test('a retried record is deduplicated, even in the next epoch, and an out-of-order record is rejected', () => {
  const cluster = grown();
  const produce = (leader, sequence, value) => {
    const record = { producer: 'p', sequence, key: 'a', value };
    cluster.receive({ src: 'n3', dest: leader, body: { type: 'produce', client: 'c9', id: 1, partition: 0, record } });
    cluster.elapse(1);
  };
  produce('n1', 0, 'x');
  produce('n1', 0, 'x');
  produce('n1', 1, 'y');
  produce('n1', 0, 'x');
  produce('n1', 3, 'z');
  expect(cluster.log('n1')).toEqual(['x', 'y']);
  cluster.crash('n1');
  cluster.elapse(12);
  expect(cluster.partition('n2').leader).toBe('n2');
  produce('n2', 1, 'y');
  produce('n2', 2, 'z');
  expect(cluster.log('n2')).toEqual(['x', 'y', 'z']);
});
