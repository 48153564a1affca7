/** Step-by-step tests of three-phase commit: the three phases, termination, recovery, and total failure. */
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { ThreePhaseMessage } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

const tx = 'n1.1.1';

const tell = (cluster: Cluster, src: string, dest: string, body: ThreePhaseMessage): void =>
  cluster.receive({ src, dest, body });

/** Returns a cluster in which every site has voted yes on n1's transaction, with the votes still in flight. */
function voted(nodes = 3, bug?: string): Cluster {
  const cluster = new Cluster({ nodes, ...(bug === undefined ? {} : { bug }) });
  cluster.transact('n1');
  cluster.pass('vote-request');
  return cluster;
}

/** Crashes n1 and drops all in-flight messages. */
function withoutCoordinator(cluster: Cluster): void {
  cluster.crash('n1');
  cluster.network.length = 0;
}

/** Advances every running node by `ticks` ticks, delivering all messages after each tick. */
function elapse(cluster: Cluster, ticks: number): void {
  for (let i = 0; i < ticks; i++) {
    for (const { id, state } of cluster.nodes) if (state !== undefined) cluster.wait(id, 1);
    cluster.settle();
  }
}

describe('the three phases', () => {
  test('votes and acknowledgements are sent only once durable', () => {
    const cluster = new Cluster();
    cluster.transact('n1');
    while (cluster.inFlight('vote-request').length > 0) cluster.deliver(0);
    expect(cluster.inFlight('vote')).toEqual([]);
    cluster.sync('n2');
    expect(cluster.inFlight('vote').map(({ src }) => src)).toEqual(['n2']);
    cluster.pass('vote');
    while (cluster.inFlight('precommit').length > 0) cluster.deliver(0);
    expect(cluster.inFlight('acknowledge')).toEqual([]);
    cluster.sync('n3');
    expect(cluster.inFlight('acknowledge').map(({ src }) => src)).toEqual(['n3']);
  });

  test('no site commits while another is in wait', () => {
    const cluster = voted();
    cluster.pass('vote');
    expect(cluster.states()).toEqual(['wait', 'wait', 'wait']);
    cluster.pass('precommit');
    expect([cluster.states(), cluster.replies]).toEqual([['precommit', 'precommit', 'precommit'], []]);
    cluster.settle();
    expect(cluster.states()).toEqual(['committed', 'committed', 'committed']);
    expect(cluster.reply('c1', 1)?.type).toBe('transact_ok');
    expect([...cluster.broken]).toEqual([]);
  });

  test('a single no vote aborts, and each site reports its vote and decision', () => {
    const cluster = new Cluster();
    cluster.transact('n1', ['n3']);
    cluster.settle();
    expect(cluster.states()).toEqual(['aborted', 'aborted', 'aborted']);
    expect(cluster.reply('c1', 1)).toMatchObject({ type: 'error', code: 14 });
    expect(cluster.inspect('n2')).toMatchObject({ vote: 'yes', decision: 'abort' });
    expect(cluster.inspect('n3')).toMatchObject({ vote: 'no', decision: 'abort' });
  });

  test('the coordinator itself can vote no', () => {
    const cluster = new Cluster();
    cluster.transact('n1', ['n1']);
    cluster.settle();
    expect(cluster.states()).toEqual(['aborted', 'aborted', 'aborted']);
    expect(cluster.reply('c1', 1)).toMatchObject({ code: 14 });
  });

  test('a missing vote aborts, but a missing acknowledgement does not prevent a commit', () => {
    const unvoted = new Cluster();
    unvoted.crash('n3');
    unvoted.transact('n1');
    elapse(unvoted, 8);
    expect(unvoted.states()).toEqual(['aborted', 'aborted', 'down']);
    expect(unvoted.reply('c1', 1)).toMatchObject({ code: 11 });

    const unacknowledged = voted();
    unacknowledged.crash('n3');
    elapse(unacknowledged, 10);
    expect(unacknowledged.states()).toEqual(['committed', 'committed', 'down']);
    expect([...unacknowledged.broken]).toEqual([]);
  });

  test('a single node commits on its own', () => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.transact('n1');
    cluster.settle();
    expect(cluster.states()).toEqual(['committed']);
  });
});

describe('termination', () => {
  test('aborts if all operational sites are in wait', () => {
    const cluster = voted();
    withoutCoordinator(cluster);
    elapse(cluster, 30);
    expect(cluster.states()).toEqual(['down', 'aborted', 'aborted']);
  });

  test('commits if any operational site is in precommit', () => {
    const cluster = voted();
    cluster.pass('vote');
    tell(cluster, 'n1', 'n3', { type: 'precommit', tx });
    withoutCoordinator(cluster);
    elapse(cluster, 40);
    expect(cluster.states()).toEqual(['down', 'committed', 'committed']);
    expect([...cluster.broken]).toEqual([]);
  });

  test('a site that has not voted aborts when polled, and later votes no', () => {
    const cluster = new Cluster();
    tell(cluster, 'n1', 'n2', { type: 'vote-request', tx, name: 't', against: [] });
    elapse(cluster, 16);
    expect(cluster.states()).toEqual(['aborted', 'aborted', 'aborted']);
    tell(cluster, 'n1', 'n3', { type: 'vote-request', tx, name: 't', against: [] });
    expect(cluster.inFlight('vote')).toMatchObject([{ src: 'n3', body: { vote: 'no' } }]);
  });

  test('if two sites take over, the later one in node order yields', () => {
    const cluster = voted();
    withoutCoordinator(cluster);
    cluster.wait('n3', 16);
    cluster.settle();
    expect([cluster.state('n2').role, cluster.state('n3').role]).toEqual(['terminating', 'site']);
    cluster.wait('n3', 16);
    expect(cluster.states()).toEqual(['down', 'wait', 'wait']);
    cluster.wait('n2', 8);
    cluster.settle();
    expect(cluster.states()).toEqual(['down', 'aborted', 'aborted']);
  });

  test('the next site takes over if the new coordinator also fails', () => {
    const cluster = voted(4);
    withoutCoordinator(cluster);
    for (const id of ['n2', 'n3', 'n4']) cluster.wait(id, 16);
    cluster.settle();
    expect(cluster.state('n2').role).toBe('terminating');
    cluster.crash('n2');
    elapse(cluster, 40);
    expect(cluster.states()).toEqual(['down', 'down', 'aborted', 'aborted']);
  });

  test('a sole surviving site decides on its own', () => {
    const cluster = voted();
    cluster.crash('n2');
    withoutCoordinator(cluster);
    elapse(cluster, 30);
    expect(cluster.states()).toEqual(['down', 'down', 'aborted']);
  });
});

describe('recovery', () => {
  test('a recovering site asks for the decision and adopts it', () => {
    const cluster = voted();
    withoutCoordinator(cluster);
    elapse(cluster, 30);
    cluster.start('n1');
    expect(cluster.state('n1').role).toBe('recovering');
    cluster.settle();
    expect(cluster.states()).toEqual(['aborted', 'aborted', 'aborted']);
    expect([...cluster.broken]).toEqual([]);
  });

  test('a recovering site ignores precommits and polls', () => {
    const cluster = voted();
    cluster.crash('n3');
    cluster.start('n3');
    cluster.network.length = 0;
    tell(cluster, 'n1', 'n3', { type: 'precommit', tx });
    tell(cluster, 'n2', 'n3', { type: 'poll', tx });
    expect([cluster.network, cluster.states()[2]]).toEqual([[], 'wait']);
    cluster.wait('n3', 40);
    expect(new Set(cluster.network.map(({ body }) => body.type))).toEqual(new Set(['inquire']));
  });

  test('a decision is durable before any other site learns of it', () => {
    const cluster = voted();
    cluster.pass('vote', 'precommit');
    while (cluster.inFlight('acknowledge').length > 0) cluster.deliver(0);
    expect([cluster.inFlight('decide'), cluster.replies]).toEqual([[], []]);
    cluster.crash('n1');
    cluster.start('n1');
    expect(cluster.states()).toEqual(['precommit', 'precommit', 'precommit']);
    elapse(cluster, 40);
    expect(cluster.states()).toEqual(['committed', 'committed', 'committed']);
    expect([...cluster.broken]).toEqual([]);
  });

  test.each([
    { phases: ['vote-request'], outcome: 'aborted' },
    { phases: ['vote-request', 'vote', 'precommit'], outcome: 'committed' },
  ])('after a total failure, no site decides until all have recovered: $outcome', ({ phases, outcome }) => {
    const cluster = new Cluster();
    cluster.transact('n1');
    cluster.pass(...phases);
    cluster.network.length = 0;
    for (const id of cluster.nodeIds) cluster.crash(id);
    cluster.start('n2');
    cluster.start('n3');
    elapse(cluster, 100);
    expect(cluster.states()).toEqual(['down', ...cluster.states().slice(1)]);
    expect(cluster.states()).not.toContain(outcome);
    cluster.start('n1');
    elapse(cluster, 10);
    expect(cluster.states()).toEqual([outcome, outcome, outcome]);
    expect([...cluster.broken]).toEqual([]);
  });

  test('recovers the same state from a checkpoint as from the log', () => {
    const cluster = new Cluster({ config: { checkpointRecords: 4 } });
    for (let i = 0; i < 5; i++) {
      cluster.request('c1', 'n1', { type: 'transact', key: `t${i}`, value: [] } as never);
      cluster.settle();
    }
    cluster.transact('n1');
    cluster.pass('vote-request', 'vote', 'precommit');
    expect(cluster.coveragePoints.get('checkpoint-taken')).toBeGreaterThan(3);
    for (const id of cluster.nodeIds) cluster.crash(id);
    cluster.network.length = 0;
    for (const id of cluster.nodeIds) cluster.start(id);
    expect([cluster.states('n1.1.1'), cluster.states('n1.1.6')]).toEqual([
      Array(3).fill('committed'),
      Array(3).fill('precommit'),
    ]);
    cluster.settle();
    expect(cluster.states('n1.1.6')).toEqual(Array(3).fill('committed'));
  });
});

describe('forgetting old decisions', () => {
  const config = { decidedMax: 3, forgetAtOnce: 2 };

  /** Runs `count` transactions through n1, one at a time. */
  function decideMany(cluster: Cluster, count: number): void {
    for (let i = 0; i < count; i++) {
      cluster.request('c1', 'n1', { type: 'transact', key: `later ${i}`, value: [] } as never);
      elapse(cluster, 10);
    }
  }

  /** Returns how many of n1's first `count` transactions each node remembers. */
  const known = (cluster: Cluster, count: number): readonly number[] =>
    cluster.nodeIds.map((_, node) => {
      const txs = Array.from({ length: count }, (_unused, i) => `n1.1.${i + 1}`);
      return txs.filter((each) => cluster.states(each)[node] !== 'initial').length;
    });

  test('a site that was down for many transactions still learns of its commit', () => {
    const cluster = new Cluster({ config: { ...config, checkpointRecords: 4 } });
    cluster.transact('n1');
    cluster.pass('vote-request', 'vote', 'precommit');
    cluster.crash('n3');
    decideMany(cluster, 12);
    expect(cluster.states()).toEqual(['committed', 'committed', 'down']);
    cluster.start('n3');
    cluster.settle();
    expect(cluster.states()).toEqual(['committed', 'committed', 'committed']);
    expect(cluster.inspect('n3')).toMatchObject({ vote: 'yes', decision: 'commit' });
    expect([...cluster.broken]).toEqual([]);
  });

  test('remembered decisions are bounded while all sites are up, and the backlog clears after an outage', () => {
    const cluster = new Cluster({ config });
    decideMany(cluster, 20);
    for (const count of known(cluster, 20)) expect(count).toBeLessThanOrEqual(5);
    cluster.crash('n3');
    decideMany(cluster, 20);
    expect(
      known(cluster, 40)
        .slice(0, 2)
        .every((count) => count >= 20),
    ).toBe(true);
    cluster.start('n3');
    decideMany(cluster, 6);
    for (const count of known(cluster, 46).slice(0, 2)) expect(count).toBeLessThanOrEqual(5);
    expect([...cluster.broken]).toEqual([]);
  });

  test('a site refuses while one of the transactions is still open', () => {
    const cluster = voted();
    tell(cluster, 'n1', 'n2', { type: 'may-forget', batch: '1.1', upTo: [['n1.1', 3]] });
    expect(cluster.inFlight('forgettable')).toEqual([]);
    cluster.pass('vote', 'precommit', 'acknowledge', 'decide');
    tell(cluster, 'n1', 'n2', { type: 'may-forget', batch: '1.1', upTo: [['n1.1', 3]] });
    expect(cluster.inFlight('forgettable')).toHaveLength(1);
  });

  test('a site agrees only once its decision is durable', () => {
    const cluster = voted();
    cluster.pass('vote', 'precommit', 'acknowledge');
    while (cluster.inFlight('decide').length > 0) cluster.deliver(0);
    tell(cluster, 'n1', 'n2', { type: 'may-forget', batch: '1.1', upTo: [['n1.1', 1]] });
    expect(cluster.inFlight('forgettable')).toEqual([]);
    cluster.sync('n2');
    expect(cluster.inFlight('forgettable')).toHaveLength(1);
  });

  test.each([false, true])(
    'a stale message about a forgotten transaction does not cause an abort (restarted: %s)',
    (restarts) => {
      const cluster = new Cluster({ config: { ...config, checkpointRecords: 3 } });
      decideMany(cluster, 20);
      expect(cluster.states()).toEqual(['initial', 'initial', 'initial']);
      if (restarts) {
        cluster.crash('n2');
        cluster.start('n2');
      }
      for (const type of ['poll', 'inquire'] as const) tell(cluster, 'n3', 'n2', { type, tx });
      tell(cluster, 'n1', 'n2', { type: 'decide', tx, decision: 'abort' });
      expect([cluster.network, cluster.states()[1]]).toEqual([[], 'initial']);
      tell(cluster, 'n1', 'n2', { type: 'vote-request', tx, name: 't', against: [] });
      cluster.sync('n2');
      expect(cluster.inFlight('vote')).toMatchObject([{ src: 'n2', body: { vote: 'no' } }]);
      expect([...cluster.broken]).toEqual([]);
    },
  );

  test('a single node forgets on its own', () => {
    const cluster = new Cluster({ nodes: 1, config });
    decideMany(cluster, 20);
    expect(known(cluster, 20)[0]).toBeLessThanOrEqual(5);
  });
});

describe('the no-commit-beside-wait invariant', () => {
  test('detects a coordinator that skips precommit', () => {
    const cluster = voted(3, 'no-precommit');
    cluster.pass('vote', 'decision-durable');
    expect([...cluster.broken.keys()]).toEqual(['no-commit-beside-wait']);
  });

  test('ignores a site in wait that has crashed since its vote', () => {
    const cluster = voted();
    cluster.crash('n3');
    cluster.start('n3');
    elapse(cluster, 20);
    expect([cluster.states(), [...cluster.broken]]).toEqual([['committed', 'committed', 'committed'], []]);
  });
});

describe('known limitations', () => {
  test('partitioning an operational site during precommit violates atomicity', () => {
    const cluster = voted();
    cluster.pass('vote');
    cluster.network.splice(
      cluster.network.findIndex(({ dest, body }) => dest === 'n3' && body.type === 'precommit'),
      1,
    );
    cluster.settle(['n3']);
    cluster.wait('n1', 8);
    cluster.settle(['n3']);
    cluster.wait('n3', 24);
    cluster.settle(['n3']);
    expect(cluster.states()).toEqual(['committed', 'committed', 'aborted']);
    expect(cluster.broken.get('atomicity')).toEqual(mentioning('n1 committed', tx, 'n3 aborted'));
  });
});
