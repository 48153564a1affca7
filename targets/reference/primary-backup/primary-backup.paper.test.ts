/** Tests rules quoted from the MIT 6.824 primary/backup lab (2013, lab 2) and the MySQL 8.4 manual. */
import { describe, expect, test } from 'vitest';
import { Cluster } from './testing/cluster.ts';

const roles = (cluster: Cluster): readonly (string | undefined)[] => cluster.nodes.map(({ state }) => state?.role);

test('"If the primary fails, the viewservice will promote the backup to be primary."', () => {
  const cluster = new Cluster();
  cluster.elect('n1');
  cluster.write('n1', 1);
  cluster.crash('n1');
  cluster.elect('n3');
  expect(roles(cluster)).toEqual([undefined, 'backup', 'primary']);
  expect(cluster.state('n3').view).toMatchObject({ primary: 'n3', backups: ['n2'] });
  expect(cluster.read('n2')).toBe(1);
});

test('"If the backup fails […], and there is an idle server available, the viewservice will cause it to be the backup."', () => {
  const cluster = new Cluster();
  cluster.elect('n1');
  cluster.check('n1', ['n2']);
  expect(cluster.state('n1').view.backups).toEqual(['n3']);
  cluster.check('n1', ['n3']);
  expect(cluster.state('n1').view.backups).toEqual(['n2']);
});

describe('"The primary will send its complete database to the new backup, and then send subsequent Puts to the backup"', () => {
  test('as a snapshot, if the log has been compacted', () => {
    const cluster = new Cluster({ config: { snapshotThreshold: 5, snapshotTail: 1 } });
    cluster.elect('n1');
    cluster.check('n1', ['n3']);
    for (let value = 1; value <= 12; value++) cluster.write('n1', value, ['n3']);
    cluster.heartbeat('n1');
    expect(cluster.coveragePoints.get('state-transferred')).toBe(1);
    cluster.write('n1', 13);
    cluster.elect('n3');
    expect(cluster.read('n3')).toBe(13);
  });

  test('as log entries otherwise', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.check('n1', ['n3']);
    cluster.write('n1', 1, ['n3']);
    cluster.heartbeat('n1');
    expect(cluster.coveragePoints.has('state-transferred')).toBe(false);
    expect(cluster.state('n1').view.backups).toEqual(['n2', 'n3']);
  });
});

describe('"The servers cooperate with the viewservice to ensure that at most one primary is active at a time."', () => {
  test('a deposed primary acknowledges no writes and serves no reads', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.elect('n2', ['n1']);
    expect(roles(cluster)).toEqual(['primary', 'primary', 'backup']);
    expect(cluster.write('n1', 1, ['n1'])).toBe(false);
    expect(cluster.read('n1', ['n1'])).toBeUndefined();
    expect(cluster.write('n2', 2, ['n1'])).toBe(true);
    cluster.heartbeat('n1');
    expect(roles(cluster)).toEqual(['backup', 'primary', 'backup']);
  });
});

test('"the source only waits for one replica to acknowledge receipt", with semi-synchronous replication', () => {
  const cluster = new Cluster({ nodes: 5, config: { replication: 'semi-synchronous' } });
  cluster.elect('n1');
  expect(cluster.write('n1', 1, ['n2', 'n3', 'n4', 'n5'])).toBe(false);
  expect(cluster.write('n1', 2, ['n3', 'n4', 'n5'])).toBe(true);
});

test('with asynchronous replication the primary waits for no backup, and a failover can lose the write', () => {
  const cluster = new Cluster({ config: { replication: 'asynchronous' } });
  cluster.elect('n1');
  expect(cluster.write('n1', 1, ['n2', 'n3'])).toBe(true);
  cluster.elect('n2', ['n1']);
  cluster.write('n2', 2, ['n1']);
  cluster.heartbeat('n2');
  expect(cluster.coveragePoints.get('acknowledged-lost')).toBe(1);
  expect(cluster.read('n1')).toBe(2);
});

test('an ineligible candidate gets promises but does not delay an eligible one', () => {
  const waits: string[] = [];
  const cluster = new Cluster({
    onEffect(node, effect) {
      if (effect.type === 'set-timer' && effect.name === 'silence') waits.push(node);
    },
  });
  cluster.elect('n1');
  cluster.check('n1', ['n2']);
  cluster.crash('n1');
  // n3 makes no promises until its minimum timeout has passed.
  cluster.fire('n3', 'silence');
  waits.length = 0;
  while (!cluster.coveragePoints.has('not-in-view')) {
    cluster.fire('n2', 'silence');
    cluster.settle();
  }
  expect(waits).not.toContain('n3');
  while (cluster.state('n3').role !== 'primary') {
    cluster.fire('n3', 'silence');
    cluster.settle();
  }
});
