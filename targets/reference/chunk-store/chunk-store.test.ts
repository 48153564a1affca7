import { describe, expect, test } from 'vitest';
import { bugs } from './bugs.ts';
import { Cluster } from './testing/cluster.ts';

const ok = (count) => Array(count).fill('append_ok');
const dataNodes = ['n2', 'n3', 'n4'];

describe('acknowledged records', () => {
  const written = (config = {}) => {
    const cluster = new Cluster({ config: { blockSize: 2, ...config } });
    expect(cluster.append([1, 2, 3])).toEqual(ok(3));
    return cluster;
  };

  test.each(dataNodes)('survive if only %s keeps its disk', (survivor) => {
    const cluster = written();
    for (const node of dataNodes) cluster.crash(node);
    cluster.start(survivor);
    expect(cluster.read()).toEqual([1, 2, 3]);
  });

  test('survive with hflush only if some node of the pipeline stays up', () => {
    const killed = (...nodes) => {
      const cluster = written({ flush: 'hflush', blockSize: 10 });
      for (const node of nodes) cluster.crash(node);
      for (const node of nodes) cluster.start(node);
      return cluster.read();
    };
    expect(killed('n2', 'n3')).toEqual([1, 2, 3]);
    expect(killed('n3', 'n4')).toEqual([1, 2, 3]);
    expect(killed(...dataNodes)).not.toContain(3);
  });

  test('are lost with hflush in one crash if the pipeline has shrunk to one node', () => {
    const lastOf = (flush) => {
      const cluster = new Cluster({ config: { flush } });
      cluster.crash('n2');
      cluster.crash('n3');
      cluster.elapse(15);
      expect(cluster.append([1, 2])).toEqual(ok(2));
      cluster.crash('n4');
      for (const node of dataNodes) cluster.start(node);
      return cluster.read();
    };
    expect([lastOf('hsync'), lastOf('hflush')]).toEqual([[1, 2], [1]]);
  });
});

test('re-replication lets a block survive the loss of one node after another', () => {
  const cluster = new Cluster({ nodes: 5, config: { blockSize: 1, replication: 2 } });
  expect(cluster.append([1])).toEqual(ok(1));
  for (const node of ['n2', 'n3', 'n4']) {
    cluster.crash(node);
    cluster.elapse(30);
  }
  expect(cluster.read()).toEqual([1]);
});

describe('a primary that is partitioned from the name node', () => {
  /** The head of the first block's pipeline. */
  const primary = 'n3';

  test('loses its lease, and the file continues in a new block', () => {
    const cluster = new Cluster();
    cluster.append([1]);
    expect(cluster.append([2], [primary])).toEqual(ok(1));
    expect(cluster.coveragePoints.get('lease-lapsed')).toBe(1);
    expect(cluster.read()).toEqual([1, 2]);
  });

  test('does not acknowledge a record that arrives after the seal', () => {
    const cluster = new Cluster();
    cluster.append([1]);
    const id = cluster.submit('n2', 'append', 2);
    cluster.pass('open', 'opened', 'append-record');
    const packets = cluster.inFlight('packet');
    expect(packets).toHaveLength(1);
    cluster.network.splice(0);
    cluster.elapse(15, [primary]);
    cluster.receive(packets[0]);
    cluster.settle();
    cluster.elapse(15);
    expect(cluster.answerTo(id)?.type).toBe('append_ok');
    expect(cluster.read()).toEqual([1, 2]);
  });
});

test('a retried append is not duplicated', () => {
  const cluster = new Cluster();
  const id = cluster.submit('n2', 'append', 1);
  cluster.pass('open', 'opened', 'append-record', 'packet', 'ack');
  expect(cluster.inFlight('appended')).toHaveLength(1);
  cluster.network.splice(0);
  cluster.crash('n3');
  cluster.elapse(40);
  expect(cluster.answerTo(id)?.type).toBe('append_ok');
  expect(cluster.coveragePoints.get('append-found')).toBe(1);
  expect(cluster.read()).toEqual([1]);
});

test('a restarted name node recovers all files from its checkpoint and log', () => {
  const cluster = new Cluster({ config: { blockSize: 2, editsPerCheckpoint: 3 } });
  cluster.append([1, 2, 3, 4, 5]);
  expect(cluster.coveragePoints.get('checkpoint')).toBe(1);
  cluster.crash('n1');
  cluster.start('n1');
  expect(cluster.read()).toEqual([1, 2, 3, 4, 5]);
  expect(cluster.append([6])).toEqual(ok(1));
  expect(cluster.read()).toEqual([1, 2, 3, 4, 5, 6]);
});

test('a read uses only the first block list that it receives', () => {
  const cluster = new Cluster({ config: { blockSize: 2 } });
  cluster.append([1, 2]);
  const opened = cluster.submit('n2', 'append', 3);
  cluster.pass('open', 'opened');
  const [append] = cluster.inFlight('append-record');
  cluster.network.splice(0);
  const id = cluster.submit('n1', 'read');
  const [locate] = cluster.inFlight('locate');
  cluster.pass('locate', 'located');
  // The reply for the open block, which is empty, arrives. The read of the first block is delayed.
  const late = cluster.inFlight('read-blocks').find(({ body }) => body.blocks[0][0] === 1);
  cluster.network.splice(cluster.network.indexOf(late), 1);
  cluster.pass('read-blocks', 'content');
  cluster.receive(append);
  cluster.settle();
  expect(cluster.answerTo(opened)?.type).toBe('append_ok');
  cluster.append([4, 5]);
  cluster.receive(locate);
  cluster.settle();
  cluster.receive(late);
  cluster.settle();
  expect(cluster.answerTo(id)).toMatchObject({ values: [1, 2] });
});

test('a read sends one message per data node, regardless of the number of blocks', () => {
  const cluster = new Cluster({ config: { blockSize: 1 } });
  const values = Array.from({ length: 20 }, (_, i) => i);
  cluster.append(values);
  const id = cluster.submit('n1', 'read');
  cluster.pass('locate', 'located');
  expect(cluster.inFlight('read-blocks').length).toBeLessThan(cluster.nodeIds.length);
  cluster.settle();
  expect(cluster.answerTo(id)).toMatchObject({ values });
});

test('an unwritten file is empty, and invalid requests are rejected', () => {
  const cluster = new Cluster();
  expect(cluster.read()).toEqual([]);
  cluster.request('c1', 'n2', { type: 'append', key: 'x' });
  expect(cluster.replies.at(-1)?.body).toMatchObject({ type: 'error', code: 12 });
  cluster.request('c1', 'n2', { type: 'cas', key: 'x' });
  expect(cluster.replies.at(-1)?.body).toMatchObject({ type: 'error', code: 10 });
});

test('every bug has a summary and a source', () => {
  for (const { summary, source } of bugs) {
    expect(summary).toMatch(/^[A-Z].*\.$/s);
    expect(source).toMatch(/\d{3}/);
  }
});
