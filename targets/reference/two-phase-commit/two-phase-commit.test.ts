/** Step-by-step tests of two-phase commit: strict two-phase locking, voting, presumed abort, and recovery. */
import { describe, expect, test } from 'vitest';
import type { Body } from '../../../node-contract/message.ts';
import type { CommitMessage } from './messages.ts';
import type { Step } from './steps.ts';
import { Cluster } from './testing/cluster.ts';

/** A transaction that writes on n2 and n3. Its coordinator, n1, owns none of the keys. */
const steps: readonly Step[] = [
  ['append', 1, 7],
  ['append', 2, 7],
];
const tx = 'n1.1.1';

/** Returns a cluster in which the steps have executed and n1 has requested votes. */
function executed(options: ConstructorParameters<typeof Cluster>[0] = {}): Cluster {
  const cluster = new Cluster(options);
  cluster.txn('c1', 'n1', steps);
  cluster.pass('execute', 'executed');
  return cluster;
}

/** Returns a cluster in which n2 and n3 have voted yes, with the votes still in flight. */
function prepared(options: ConstructorParameters<typeof Cluster>[0] = {}): Cluster {
  const cluster = executed(options);
  cluster.pass('prepare');
  return cluster;
}

/** Returns a cluster in which n1 has durably decided to commit, with the decision still in flight. */
function decided(options: ConstructorParameters<typeof Cluster>[0] = {}): Cluster {
  const cluster = prepared(options);
  cluster.pass('vote');
  return cluster;
}

const tell = (cluster: Cluster, src: string, dest: string, body: CommitMessage): void =>
  cluster.receive({ src, dest, body });

const answerTo = (cluster: Cluster, client: string): Body | undefined =>
  cluster.replies.findLast(({ dest }) => dest === client)?.body;

describe('locks', () => {
  test('a read of a prepared key waits for the decision', () => {
    const cluster = prepared();
    cluster.txn('c2', 'n2', [['r', 1, null]]);
    cluster.pass('execute', 'executed');
    expect(answerTo(cluster, 'c2')).toBeUndefined();
    cluster.settle();
    expect(answerTo(cluster, 'c2')).toMatchObject({ type: 'txn_ok', txn: [['r', 1, [7]]] });
  });

  test('readers share a key, and a writer waits for them', () => {
    const cluster = new Cluster();
    const read: readonly Step[] = [
      ['r', 1, null],
      ['w', 2, 1],
    ];
    cluster.txn('c1', 'n1', read);
    cluster.pass('execute', 'executed');
    cluster.txn('c2', 'n2', [
      ['r', 1, null],
      ['w', 0, 1],
    ]);
    cluster.pass('execute');
    expect(cluster.inFlight('executed')).toHaveLength(2);
    cluster.txn('c3', 'n3', [['w', 1, 9]]);
    cluster.pass('execute');
    expect(cluster.inFlight('executed')).toHaveLength(2);
    cluster.settle();
    expect(cluster.held('n2', 1)).toBe(9);
  });

  test('a younger transaction does not overtake an older waiter', () => {
    const cluster = prepared();
    cluster.txn('c2', 'n2', [['w', 1, [8]]]);
    cluster.pass('execute');
    cluster.txn('c3', 'n2', [['r', 1, null]]);
    cluster.settle();
    expect(answerTo(cluster, 'c3')).toMatchObject({ txn: [['r', 1, [8]]] });
  });

  test('an older transaction waits for a prepared one instead of wounding it', () => {
    const cluster = prepared();
    tell(cluster, 'n3', 'n2', {
      type: 'execute',
      tx: 'n3.1.9',
      age: { clock: 0, id: 'n3.1.9' },
      name: null,
      steps: [['w', 1, 0]],
      isWhole: false,
    });
    expect(cluster.inFlight('wounded')).toEqual([]);
    expect(cluster.coveragePoints.get('waited-for-lock')).toBe(1);
  });

  test('transactions that lock the same keys in different orders do not deadlock', () => {
    const cluster = new Cluster();
    const orders = [
      [0, 1, 2],
      [2, 1, 0],
      [1, 2, 0],
      [0, 2, 1],
      [2, 0, 1],
    ];
    orders.forEach((keys, i) => {
      cluster.txn(
        `c${i}`,
        cluster.nodeIds[i % 3]!,
        keys.map((key): Step => ['append', key, i]),
      );
    });
    cluster.settle();
    expect(orders.map((_, i) => answerTo(cluster, `c${i}`)?.type)).toEqual(Array(5).fill('txn_ok'));
    const held = [0, 1, 2].map((key) => JSON.stringify(cluster.held(`n${key + 1}`, key)));
    expect(new Set(held).size).toBe(1);
    expect([...cluster.broken]).toEqual([]);
  });

  test('an abort that overtakes its steps leaves no locks behind', () => {
    const cluster = new Cluster();
    tell(cluster, 'n1', 'n2', { type: 'decide', tx, decision: 'abort' });
    const age = { clock: 1, id: tx };
    tell(cluster, 'n1', 'n2', { type: 'execute', tx, age, name: null, steps: [['w', 1, 1]], isWhole: false });
    expect(cluster.inFlight('executed')).toEqual([]);
    cluster.txn('c1', 'n3', [['w', 1, 2]]);
    cluster.settle();
    expect(cluster.held('n2', 1)).toBe(2);
  });
});

describe('a late duplicate of the steps', () => {
  const older: readonly Step[] = [['append', 1, 'older']];
  const younger: readonly Step[] = [
    ['r', 1, null],
    ['append', 1, 'younger'],
    ['w', 2, 5],
  ];

  /** Delivers the first message to `dest` with this type and transaction. With `again`, a copy stays in flight. */
  function deliver(cluster: Cluster, type: string, dest: string, of: string, again = false): void {
    const isIt = ({ dest: to, body }: (typeof cluster.network)[number]): boolean =>
      to === dest && body.type === type && (body as CommitMessage).tx === of;
    cluster.deliver(cluster.network.findIndex(isIt), again);
  }

  function lose(cluster: Cluster, type: string): void {
    const place = cluster.network.findIndex(({ body }) => body.type === type);
    expect(place).toBeGreaterThanOrEqual(0);
    cluster.network.splice(place, 1);
  }

  test('gets a no vote if the coordinator holds results from before the transaction was wounded', () => {
    const cluster = new Cluster();
    cluster.txn('c1', 'n1', older);
    cluster.txn('c2', 'n1', younger);
    deliver(cluster, 'execute', 'n2', 'n1.1.2', true);
    deliver(cluster, 'executed', 'n1', 'n1.1.2');
    deliver(cluster, 'execute', 'n2', 'n1.1.1');
    lose(cluster, 'wounded');
    deliver(cluster, 'executed', 'n1', 'n1.1.1');
    cluster.pass('prepare', 'vote', 'decide', 'acknowledge');
    expect(answerTo(cluster, 'c1')).toMatchObject({ type: 'txn_ok' });
    deliver(cluster, 'execute', 'n2', 'n1.1.2');
    lose(cluster, 'executed');
    cluster.settle();
    // A commit would report key 1 as empty, although this transaction ran second.
    expect(answerTo(cluster, 'c2')).toMatchObject({ type: 'error', code: 14 });
    expect([cluster.held('n2', 1), cluster.held('n3', 2)]).toEqual([['older'], undefined]);
  });

  test('gets a no vote if the coordinator holds results from before the participant crashed', () => {
    const cluster = new Cluster();
    cluster.txn('c2', 'n1', younger);
    deliver(cluster, 'execute', 'n2', 'n1.1.1', true);
    deliver(cluster, 'executed', 'n1', 'n1.1.1');
    cluster.crash('n2');
    cluster.start('n2');
    cluster.txn('c1', 'n2', older);
    cluster.pass('executed', 'prepare', 'vote', 'decide', 'acknowledge');
    deliver(cluster, 'execute', 'n2', 'n2.2.1');
    cluster.pass('executed', 'prepare', 'vote', 'decide', 'acknowledge');
    expect(cluster.held('n2', 1)).toEqual(['older']);
    deliver(cluster, 'execute', 'n2', 'n1.1.1');
    lose(cluster, 'executed');
    cluster.settle();
    expect(answerTo(cluster, 'c2')).toMatchObject({ type: 'error', code: 14 });
    expect([cluster.held('n2', 1), cluster.held('n3', 2)]).toEqual([['older'], undefined]);
  });

  test("commits if the coordinator holds the duplicate's results", () => {
    const cluster = new Cluster();
    cluster.txn('c1', 'n1', younger);
    deliver(cluster, 'execute', 'n2', 'n1.1.1', true);
    lose(cluster, 'executed');
    cluster.crash('n2');
    cluster.start('n2');
    cluster.settle();
    expect(answerTo(cluster, 'c1')).toMatchObject({ type: 'txn_ok', txn: [['r', 1, null], {}, {}] });
    expect([cluster.held('n2', 1), cluster.held('n3', 2)]).toEqual([['younger'], 5]);
  });
});

describe('voting and deciding', () => {
  test('votes and commits are sent only once their records are durable', () => {
    const cluster = executed();
    cluster.deliver(cluster.network.findIndex(({ dest }) => dest === 'n2'));
    expect(cluster.inFlight('vote')).toEqual([]);
    cluster.sync('n2');
    expect(cluster.inFlight('vote')).toHaveLength(1);
    cluster.pass('prepare');
    while (cluster.inFlight('vote').length > 0) cluster.deliver(0);
    expect([cluster.inFlight('decide'), cluster.replies]).toEqual([[], []]);
    cluster.sync('n1');
    expect([cluster.inFlight('decide').length, cluster.replies.length]).toEqual([2, 1]);
  });

  test('a single no vote aborts', () => {
    const cluster = executed();
    tell(cluster, 'n3', 'n1', { type: 'vote', tx, vote: 'no' });
    cluster.settle();
    expect(answerTo(cluster, 'c1')).toMatchObject({ type: 'error', code: 14 });
    expect([cluster.held('n2', 1), cluster.held('n3', 2)]).toEqual([undefined, undefined]);
    expect([...cluster.broken]).toEqual([]);
  });

  test('a participant that lost the transaction in a crash votes no', () => {
    const cluster = executed();
    cluster.crash('n2');
    cluster.start('n2');
    cluster.settle();
    expect(answerTo(cluster, 'c1')).toMatchObject({ code: 14 });
  });

  test('a failed step aborts the transaction and returns its error', () => {
    const cluster = new Cluster({}, 'bank');
    cluster.request('c1', 'n1', { type: 'transfer', from: 0, to: 1, amount: 99 } as Body);
    cluster.settle();
    expect(answerTo(cluster, 'c1')).toMatchObject({ type: 'error', code: 22 });
    cluster.request('c1', 'n1', { type: 'transfer', from: 0, to: 1, amount: 5 } as Body);
    cluster.settle();
    expect(answerTo(cluster, 'c1')).toEqual({ type: 'transfer_ok', in_reply_to: 2 });
    cluster.request('c1', 'n2', { type: 'read' } as Body);
    cluster.settle();
    const { value } = answerTo(cluster, 'c1') as unknown as { value: Record<string, number> };
    expect(Object.values(value).reduce((sum, balance) => sum + balance)).toBe(100);
    expect([value['0'], value['1']]).toEqual([8, 18]);
  });

  test('a coordinator aborts if votes time out, and an unprepared participant aborts unilaterally', () => {
    const cluster = executed();
    cluster.wait('n1', 5);
    expect(answerTo(cluster, 'c1')).toMatchObject({ code: 11 });
    cluster.network.length = 0;
    cluster.wait('n2', 20);
    expect(cluster.coveragePoints.get('participant-timed-out')).toBe(1);
    tell(cluster, 'n1', 'n2', { type: 'prepare', tx, execution: '1.1' });
    expect(cluster.inFlight('vote')).toMatchObject([{ body: { vote: 'no' } }]);
  });

  test('a read-only participant skips the second phase', () => {
    const cluster = new Cluster();
    cluster.txn('c1', 'n1', [
      ['r', 1, null],
      ['w', 2, 1],
    ]);
    cluster.pass('execute', 'executed', 'prepare', 'vote');
    expect(cluster.inFlight('decide').map(({ dest }) => dest)).toEqual(['n3']);
  });
});

describe('a prepared participant waits', () => {
  test('for as long as the coordinator is down', () => {
    const cluster = prepared();
    cluster.crash('n1');
    cluster.network.length = 0;
    for (let i = 0; i < 100; i++) cluster.wait('n2', 10);
    expect([cluster.state('n2').role, cluster.state('n2').uncertain]).toEqual(['blocked', [tx]]);
    expect(cluster.inFlight('inquire')).toHaveLength(200);
    cluster.start('n1');
    cluster.settle();
    expect([cluster.state('n2').role, cluster.state('n2').uncertain]).toEqual(['participant', []]);
    expect(cluster.held('n2', 1)).toBeUndefined();
  });

  test('without a reply while the coordinator is undecided', () => {
    const cluster = prepared();
    cluster.network.length = 0;
    tell(cluster, 'n2', 'n1', { type: 'inquire', tx });
    expect(cluster.network).toEqual([]);
  });

  test('across its own crash, and keeps its locks', () => {
    const cluster = prepared();
    cluster.crash('n2');
    cluster.start('n2');
    expect(cluster.state('n2').uncertain).toEqual([tx]);
    cluster.txn('c2', 'n2', [['r', 1, null]]);
    cluster.pass('execute');
    expect(answerTo(cluster, 'c2')).toBeUndefined();
    cluster.settle();
    expect([answerTo(cluster, 'c1')?.type, cluster.held('n2', 1)]).toEqual(['txn_ok', [7]]);
    expect(answerTo(cluster, 'c2')).toMatchObject({ txn: [['r', 1, [7]]] });
  });
});

describe('coordinator recovery', () => {
  test('a logged commit is resent until every participant acknowledges it', () => {
    const cluster = decided();
    cluster.network.length = 0;
    cluster.crash('n1');
    cluster.start('n1');
    expect(cluster.inFlight('decide')).toHaveLength(2);
    cluster.pass('decide');
    // One acknowledgement is lost.
    cluster.network.splice(
      cluster.network.findIndex(({ src }) => src === 'n2'),
      1,
    );
    cluster.settle();
    expect(cluster.state('n1').coordinating).toBe(1);
    cluster.wait('n1', 5);
    expect(cluster.inFlight('decide').map(({ dest }) => dest)).toEqual(['n2']);
    cluster.settle();
    expect([cluster.state('n1').coordinating, cluster.held('n2', 1), cluster.held('n3', 2)]).toEqual([0, [7], [7]]);
    expect([...cluster.broken]).toEqual([]);
  });

  test('a commit that was not durable is presumed aborted', () => {
    const cluster = prepared();
    while (cluster.inFlight('vote').length > 0) cluster.deliver(0);
    cluster.crash('n1');
    cluster.start('n1');
    cluster.wait('n2', 5);
    cluster.wait('n3', 5);
    cluster.settle();
    expect([cluster.state('n2').uncertain, cluster.held('n2', 1), cluster.replies]).toEqual([[], undefined, []]);
    expect([...cluster.broken]).toEqual([]);
  });

  test('a participant acknowledges a commit only once it is durable', () => {
    const cluster = decided();
    while (cluster.inFlight('decide').length > 0) cluster.deliver(0);
    expect(cluster.inFlight('acknowledge')).toEqual([]);
    cluster.sync('n2');
    expect(cluster.inFlight('acknowledge')).toHaveLength(1);
  });
});

test('recovers the same state from a checkpoint as from the log', () => {
  const cluster = new Cluster({ config: { checkpointRecords: 3 } });
  for (let i = 0; i < 10; i++) {
    cluster.txn('c1', 'n1', [
      ['append', 1, i],
      ['append', 2, i],
    ]);
    cluster.settle();
  }
  cluster.txn('c1', 'n1', steps);
  cluster.pass('execute', 'executed', 'prepare');
  expect(cluster.coveragePoints.get('checkpoint-taken')).toBeGreaterThan(5);
  for (const id of cluster.nodeIds) {
    cluster.crash(id);
    cluster.start(id);
  }
  expect(cluster.held('n2', 1)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(cluster.state('n2').uncertain).toEqual(['n1.1.11']);
  cluster.settle();
  expect(cluster.state('n2').uncertain).toEqual([]);
});

describe('the atomic-commit service', () => {
  const inspect = (cluster: Cluster, id: string): Body | undefined => {
    cluster.request('c9', id, { type: 'inspect', txn: 't' } as Body);
    cluster.pass();
    return answerTo(cluster, 'c9');
  };
  const known = (vote: string | null, decision: string | null) => ({ type: 'inspect_ok', vote, decision });

  test('each node reports its vote and decision', () => {
    const cluster = new Cluster({}, 'atomic-commit');
    cluster.request('c1', 'n1', { type: 'transact', txn: 't', against: [] } as Body);
    expect(inspect(cluster, 'n2')).toMatchObject(known(null, null));
    cluster.pass('execute', 'executed', 'prepare');
    expect(inspect(cluster, 'n2')).toMatchObject(known('yes', null));
    cluster.settle();
    for (const id of cluster.nodeIds) expect(inspect(cluster, id)).toMatchObject(known('yes', 'commit'));
    expect(answerTo(cluster, 'c1')).toMatchObject({ type: 'transact_ok' });
  });

  test('the nodes listed in against vote no', () => {
    const cluster = new Cluster({}, 'atomic-commit');
    cluster.request('c1', 'n1', { type: 'transact', txn: 't', against: ['n3'] } as Body);
    cluster.settle();
    expect(answerTo(cluster, 'c1')).toMatchObject({ type: 'error', code: 14 });
    expect(['n2', 'n3'].map((id) => inspect(cluster, id))).toMatchObject([known('yes', 'abort'), known('no', 'abort')]);
  });

  test('a malformed request is rejected', () => {
    const cluster = new Cluster({}, 'atomic-commit');
    cluster.request('c1', 'n1', { type: 'transact', txn: 't' } as Body);
    expect(answerTo(cluster, 'c1')).toMatchObject({ type: 'error', code: 12 });
  });
});

describe('registers', () => {
  test('read, write, and compare and set', () => {
    const cluster = new Cluster({}, 'register');
    const ask = (body: object): Body | undefined => {
      cluster.request('c1', 'n1', body as Body);
      cluster.settle();
      return answerTo(cluster, 'c1');
    };
    expect(ask({ type: 'read', key: 'x' })).toMatchObject({ type: 'error', code: 20 });
    expect(ask({ type: 'cas', key: 'x', from: 1, to: 2 })).toMatchObject({ type: 'error', code: 20 });
    expect(ask({ type: 'write', key: 'x', value: 1 })).toMatchObject({ type: 'write_ok' });
    expect(ask({ type: 'cas', key: 'x', from: 2, to: 3 })).toMatchObject({ type: 'error', code: 22 });
    expect(ask({ type: 'cas', key: 'x', from: 1, to: 3 })).toMatchObject({ type: 'cas_ok' });
    expect(ask({ type: 'read', key: 'x' })).toMatchObject({ type: 'read_ok', value: 3 });
  });
});
