/** Tests the rules of Paxos, quoted by section from Lamport's "Paxos Made Simple" (2001). */
import { describe, expect, test } from 'vitest';
import type { Messages, Proposal } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

const proposal = (ballot: number, value: number): Proposal => ({ ballot, value });

/** n1 starts proposing 7 in ballot 1.n1 and receives its own promise. */
function preparing(nodes = 3): { readonly cluster: Cluster; readonly ballot: number; readonly msgId: number } {
  const cluster = new Cluster({ nodes });
  const msgId = cluster.propose('n1', 7);
  cluster.sync('n1');
  cluster.pass('n1', 'n1');
  return { cluster, msgId, ballot: cluster.instance('n1').ballot };
}

/** Returns a cluster for tests that send requests to n1 as an acceptor. */
const acceptor = (): Cluster => new Cluster();
const prepare = (cluster: Cluster, src: string, ballot: number): void =>
  cluster.inject(src, 'n1', { type: 'prepare', ballot });
const accept = (cluster: Cluster, src: string, ballot: number, value: number): void =>
  cluster.inject(src, 'n1', { type: 'accept', ballot, value });

describe('§2.1', () => {
  test('only a value that has been proposed may be chosen', () => {
    const cluster = new Cluster();
    const msgId = cluster.learn('n1');
    cluster.settle();
    expect(cluster.replyValue('n1', msgId)).toBe(null);
    expect(cluster.nodes.map(({ state }) => state?.instances.get('x')?.accepted)).toEqual([null, null, null]);
  });

  test('only a single value is chosen', () => {
    const cluster = new Cluster({ nodes: 5 });
    const asked = cluster.nodeIds.map((id, i) => [id, cluster.propose(id, i)] as const);
    for (let round = 0; round < 30; round++) {
      cluster.settle();
      for (const id of cluster.nodeIds) if (cluster.node(id).timers.has('"x"')) cluster.timeout(id);
    }
    cluster.settle();
    const told = asked.map(([id, msgId]) => cluster.replyValue(id, msgId));
    expect(new Set(told).size).toBe(1);
    expect([0, 1, 2, 3, 4]).toContain(told[0]);
    expect([...cluster.broken]).toEqual([]);
  });
});

describe('§2.2, P1: an acceptor must accept the first proposal that it receives', () => {
  test("even if it missed that proposal's phase 1", () => {
    const cluster = acceptor();
    accept(cluster, 'n2', 4, 8);
    expect(cluster.instance('n1')).toMatchObject({ accepted: proposal(4, 8), promised: 4 });
    expect(cluster.lastFrom('n1', 'n2')).toEqual({ type: 'accepted', instance: 'x', ballot: 4 });
  });

  test('an acceptor must be allowed to accept more than one proposal', () => {
    const cluster = acceptor();
    accept(cluster, 'n2', 4, 8);
    accept(cluster, 'n3', 5, 9);
    expect(cluster.instance('n1').accepted).toEqual(proposal(5, 9));
  });
});

describe('§2.2, P1a: an acceptor can accept a proposal numbered n iff it has not responded to a prepare request having a number greater than n', () => {
  test.each([
    [4, 'accepted'],
    [5, 'accepted'],
    [7, 'accepted'],
    [1, 'preempted'],
  ])('after promising 4, a proposal in ballot %i is %s', (ballot, answer) => {
    const cluster = acceptor();
    prepare(cluster, 'n2', 4);
    accept(cluster, 'n2', ballot, 8);
    expect(cluster.lastFrom('n1', 'n2')?.type).toBe(answer);
    expect(cluster.instance('n1').accepted?.value).toBe(answer === 'accepted' ? 8 : undefined);
  });

  test('after accepting a ballot, it rejects lower ones', () => {
    const cluster = acceptor();
    accept(cluster, 'n3', 5, 9);
    accept(cluster, 'n2', 4, 8);
    expect(cluster.instance('n1').accepted).toEqual(proposal(5, 9));
    expect(cluster.lastFrom('n1', 'n2')).toEqual({ type: 'preempted', instance: 'x', ballot: 5 });
  });
});

describe('§2.2, phase 1', () => {
  test('a proposer sends prepare requests only once its ballot is durable', () => {
    const cluster = new Cluster();
    cluster.propose('n1', 7);
    expect(cluster.network).toEqual([]);
    cluster.sync('n1');
    const request: Messages['prepare'] = { type: 'prepare', instance: 'x', ballot: 3 };
    expect(cluster.network.filter(({ dest }) => dest !== 'n1').map(({ body }) => body)).toEqual([request, request]);
  });

  test('a promise includes the highest-numbered accepted proposal, if any', () => {
    const cluster = acceptor();
    const response = (ballot: number): Messages['promise'] | undefined => {
      prepare(cluster, 'n2', ballot);
      return cluster.lastFrom<Messages['promise']>('n1', 'n2');
    };
    expect(response(4)).toEqual({ type: 'promise', instance: 'x', ballot: 4, accepted: null });
    accept(cluster, 'n2', 4, 8);
    accept(cluster, 'n3', 5, 9);
    expect(response(7)).toEqual({ type: 'promise', instance: 'x', ballot: 7, accepted: proposal(5, 9) });
  });

  test('a prepare request below the current promise is preempted', () => {
    const cluster = acceptor();
    prepare(cluster, 'n3', 5);
    prepare(cluster, 'n2', 4);
    expect(cluster.lastFrom('n1', 'n2')).toEqual({ type: 'preempted', instance: 'x', ballot: 5 });
    // A retry of the promised ballot is answered again, because the first response may have been lost.
    prepare(cluster, 'n3', 5);
    expect(cluster.network.filter(({ dest }) => dest === 'n3')).toHaveLength(2);
  });

  test('instances are independent', () => {
    const cluster = acceptor();
    prepare(cluster, 'n3', 5);
    cluster.inject('n2', 'n1', { type: 'prepare', instance: 'y', ballot: 4 });
    cluster.inject('n2', 'n1', { type: 'prepare', instance: 1, ballot: 1 });
    cluster.inject('n2', 'n1', { type: 'prepare', instance: '1', ballot: 4 });
    expect([...cluster.state('n1').instances.values()].map(({ key, promised }) => [key, promised])).toEqual([
      ['x', 5],
      ['y', 4],
      [1, 1],
      ['1', 4],
    ]);
    cluster.crash('n1');
    cluster.start('n1');
    expect([...cluster.state('n1').instances.keys()]).toEqual(['x', 'y', 1, '1']);
  });
});

describe('§2.2, phase 2', () => {
  test('the proposer waits for a response from a majority of acceptors', () => {
    const { cluster, ballot } = preparing(5);
    cluster.promise('n2', 'n1', ballot);
    cluster.promise('n2', 'n1', ballot);
    expect(cluster.instance('n1').phase).toBe('prepare');
    cluster.promise('n3', 'n1', ballot);
    expect(cluster.proposals('n1', 'n4')).toEqual([proposal(ballot, 7)]);
  });

  test('a promise for another ballot does not count', () => {
    const { cluster, ballot } = preparing();
    cluster.promise('n2', 'n1', ballot - 3);
    expect(cluster.instance('n1').phase).toBe('prepare');
  });

  test('P2c: v is the value of the highest-numbered proposal among the responses', () => {
    for (const order of [
      ['n2', 'n3'],
      ['n3', 'n2'],
    ]) {
      const { cluster, ballot } = preparing(5);
      for (const from of order) cluster.promise(from, 'n1', ballot, from === 'n2' ? proposal(1, 8) : proposal(2, 9));
      expect(cluster.proposals('n1', 'n2')).toEqual([proposal(ballot, 9)]);
    }
  });

  test("the proposer's own acceptance counts among the responses", () => {
    const cluster = new Cluster();
    accept(cluster, 'n2', 4, 8);
    cluster.propose('n1', 7);
    cluster.sync('n1');
    cluster.pass('n1', 'n1');
    cluster.promise('n3', 'n1', 6);
    expect(cluster.proposals('n1', 'n3')).toEqual([proposal(6, 8)]);
  });

  test('proposals reported in an earlier phase 1 are ignored', () => {
    const { cluster, ballot } = preparing(5);
    cluster.promise('n2', 'n1', ballot, proposal(1, 8));
    cluster.inject('n3', 'n1', { type: 'preempted', ballot: ballot + 1 });
    cluster.timeout('n1');
    while (cluster.sync('n1'));
    cluster.pass('n1', 'n1');
    for (const from of ['n3', 'n4']) cluster.promise(from, 'n1', 2 * ballot);
    expect(cluster.instance('n1').proposal).toEqual(proposal(2 * ballot, 7));
  });

  test('v is any value if the responses reported no proposals', () => {
    const { cluster, ballot } = preparing();
    cluster.promise('n2', 'n1', ballot);
    expect(cluster.proposals('n1', 'n2')).toEqual([proposal(ballot, 7)]);
  });

  test('a proposer keeps one value per ballot, even if more clients arrive', () => {
    const { cluster, ballot } = preparing();
    cluster.promise('n2', 'n1', ballot);
    cluster.propose('n1', 70);
    cluster.sync('n1');
    cluster.timeout('n1');
    expect(cluster.proposals('n1', 'n2')).toEqual([proposal(ballot, 7), proposal(ballot, 7)]);
  });
});

describe('§2.2: because P2c must be kept invariant regardless of failures, an acceptor must remember this information', () => {
  test('even if it fails and then restarts', () => {
    const cluster = acceptor();
    accept(cluster, 'n2', 4, 8);
    prepare(cluster, 'n3', 5);
    cluster.crash('n1');
    cluster.start('n1');
    expect(cluster.instance('n1')).toMatchObject({ promised: 5, accepted: proposal(4, 8) });
  });

  test('§2.5: it records its intended response in stable storage before actually sending the response', () => {
    const cluster = acceptor();
    for (const body of [
      { type: 'prepare', instance: 'x', ballot: 4 },
      { type: 'accept', instance: 'x', ballot: 4, value: 8 },
    ] as const) {
      cluster.receive({ src: 'n2', dest: 'n1', body });
      expect(cluster.network).toEqual([]);
      cluster.sync('n1');
      expect(cluster.network.splice(0)).toHaveLength(1);
    }
  });
});

describe('§2.2: it is probably a good idea to abandon a proposal if some proposer has begun trying to issue a higher-numbered one', () => {
  test('a preempted proposer backs off, then picks a higher ballot', () => {
    const { cluster } = preparing();
    cluster.inject('n2', 'n1', { type: 'preempted', ballot: 13 });
    expect(cluster.instance('n1').phase).toBe('backoff');
    cluster.timeout('n1');
    expect(cluster.instance('n1')).toMatchObject({ phase: 'prepare', ballot: 15 });
  });

  test('a proposer backs off when its own acceptor promises a higher ballot', () => {
    const { cluster } = preparing();
    prepare(cluster, 'n3', 5);
    expect(cluster.instance('n1').phase).toBe('backoff');
  });

  test('a proposer backs off when its own acceptor accepts a higher ballot', () => {
    const { cluster, ballot } = preparing();
    accept(cluster, 'n3', 5, 9);
    expect(cluster.instance('n1').phase).toBe('backoff');
    cluster.promise('n2', 'n1', ballot);
    expect(cluster.instance('n1').accepted).toEqual(proposal(5, 9));
    expect([...cluster.broken.keys()]).not.toContain('accepts-what-is-promised');
  });

  test('a stale rejection is ignored', () => {
    const { cluster, ballot } = preparing();
    cluster.inject('n2', 'n1', { type: 'preempted', ballot });
    expect(cluster.instance('n1').phase).toBe('prepare');
  });
});

describe('§2.3', () => {
  test('a learner must find out that a proposal has been accepted by a majority of acceptors', () => {
    const { cluster, ballot, msgId } = preparing(5);
    for (const from of ['n2', 'n3']) cluster.promise(from, 'n1', ballot);
    for (const from of ['n2', 'n2', 'n3']) {
      expect(cluster.replyValue('n1', msgId)).toBe(undefined);
      cluster.inject(from, 'n1', { type: 'accepted', ballot });
    }
    // The proposer's own acceptance counts only once it is durable.
    expect(cluster.replyValue('n1', msgId)).toBe(undefined);
    while (cluster.sync('n1'));
    cluster.loseAll(({ dest }) => dest !== 'n1');
    cluster.settle();
    expect(cluster.replyValue('n1', msgId)).toBe(7);
  });

  test('a distinguished learner informs the other learners when a value has been chosen', () => {
    const cluster = new Cluster();
    cluster.propose('n1', 7);
    cluster.settle();
    expect(cluster.nodeIds.map((id) => cluster.instance(id).decided)).toEqual([1, 2, 3].map(() => proposal(3, 7)));
    const told: Messages['decided'] = { type: 'decided', instance: 'x', ballot: 8, value: 9 };
    const msgId = cluster.learn('n2', 'y');
    cluster.inject('n3', 'n2', { ...told, instance: 'y' });
    expect(cluster.replyValue('n2', msgId)).toBe(9);
  });

  test('a learner that needs to know whether a value has been chosen has a proposer issue a proposal', () => {
    const cluster = new Cluster();
    cluster.propose('n1', 7);
    while (cluster.sync('n1'));
    cluster.settle(['n3']);
    // n3 has received nothing, and n1 crashes.
    cluster.crash('n1');
    const msgId = cluster.learn('n3');
    cluster.settle();
    expect(cluster.replyValue('n3', msgId)).toBe(7);
    expect(cluster.instance('n2').accepted).toEqual(proposal(cluster.ballot(1, 'n3'), 7));
  });

  test('a value accepted by a minority is not chosen, but a later learn request may choose it', () => {
    const cluster = new Cluster({ nodes: 5 });
    cluster.inject('n4', 'n5', { type: 'accept', ballot: 9, value: 8 });
    const nothing = cluster.learn('n1');
    cluster.settle(['n5']);
    expect(cluster.replyValue('n1', nothing)).toBe(null);
    const something = cluster.learn('n2');
    cluster.settle(['n1', 'n3']);
    cluster.timeout('n2');
    cluster.settle(['n1', 'n3']);
    expect(cluster.replyValue('n2', something)).toBe(8);
  });

  test('a learn request that arrives during phase 1 waits for the next phase 1', () => {
    const cluster = new Cluster();
    const first = cluster.learn('n1');
    cluster.sync('n1');
    cluster.pass('n1', 'n1');
    const second = cluster.request('c9', 'n1', { type: 'learn', key: 'x' } as never);
    cluster.promise('n2', 'n1', 3);
    expect(cluster.replyValue('n1', first)).toBe(null);
    expect(cluster.reply('c9', second)).toBe(undefined);
    cluster.settle();
    expect(cluster.reply('c9', second)).toMatchObject({ type: 'learn_ok', value: null });
  });
});

describe('§2.4: two proposers each keep issuing proposals with increasing numbers, none of which are ever chosen', () => {
  test('the backoff doubles with each preemption, up to a limit', () => {
    const { cluster } = preparing();
    const longest: (number | undefined)[] = [];
    for (let round = 2; round < 9; round++) {
      cluster.inject('n3', 'n1', { type: 'prepare', ballot: cluster.ballot(round, 'n3') });
      longest.push(cluster.node('n1').timers.get('"x"')?.maxMs);
      cluster.timeout('n1');
    }
    expect(longest).toEqual([60, 120, 240, 480, 960, 960, 960]);
  });

  test('the backoff resets once the proposer is idle', () => {
    const { cluster } = preparing();
    const preempt = (round: number): number | undefined => {
      cluster.inject('n3', 'n1', { type: 'prepare', ballot: cluster.ballot(round, 'n3') });
      return cluster.node('n1').timers.get('"x"')?.maxMs;
    };
    expect(preempt(2)).toBe(60);
    for (let look = 0; look < 4; look++) cluster.fire('n1', 'look');
    cluster.propose('n1', 70);
    expect(preempt(9)).toBe(60);
  });
});

describe('§2.5', () => {
  test('different proposers choose their numbers from disjoint sets of numbers', () => {
    const cluster = new Cluster({ nodes: 5 });
    for (const id of cluster.nodeIds) cluster.propose(id, 1);
    expect(cluster.nodeIds.map((id) => cluster.instance(id).ballot)).toEqual([5, 6, 7, 8, 9]);
  });

  test('a proposer begins phase 1 with a higher number than any it has already used', () => {
    const { cluster, ballot } = preparing();
    cluster.crash('n1');
    cluster.start('n1');
    cluster.propose('n1', 70);
    expect(cluster.instance('n1').ballot).toBeGreaterThan(ballot);
  });
});

describe('lost and duplicated messages', () => {
  test('a proposer resends in the same ballot to the acceptors that have not responded', () => {
    const { cluster, ballot } = preparing(5);
    cluster.network.length = 0;
    cluster.promise('n2', 'n1', ballot);
    cluster.timeout('n1');
    expect(cluster.network.map(({ dest, body }) => [dest, body.type])).toEqual([
      ['n3', 'prepare'],
      ['n4', 'prepare'],
      ['n5', 'prepare'],
    ]);
    cluster.promise('n3', 'n1', ballot);
    while (cluster.sync('n1'));
    cluster.inject('n4', 'n1', { type: 'accepted', ballot });
    cluster.network.length = 0;
    cluster.timeout('n1');
    expect(cluster.network.map(({ dest, body }) => [dest, body.type, (body as Messages['accept']).ballot])).toEqual([
      ['n2', 'accept', ballot],
      ['n3', 'accept', ballot],
      ['n5', 'accept', ballot],
    ]);
  });

  test('a duplicate proposal is accepted once and acknowledged twice', () => {
    const cluster = acceptor();
    accept(cluster, 'n2', 4, 8);
    const { accepted } = cluster.instance('n1');
    accept(cluster, 'n2', 4, 8);
    expect(cluster.instance('n1').accepted).toBe(accepted);
    expect(cluster.network).toHaveLength(2);
  });
});

describe('client replies', () => {
  const looks = (cluster: Cluster, times: number): void => {
    for (let i = 0; i < times; i++) cluster.fire('n1', 'look');
  };

  test('a value that was never proposed fails definitely and is not proposed later', () => {
    const { cluster, ballot, msgId } = preparing();
    looks(cluster, 3);
    expect(cluster.reply('cn1', msgId)).toBe(undefined);
    looks(cluster, 1);
    expect(cluster.reply('cn1', msgId)).toMatchObject({ type: 'error', code: 11 });
    cluster.promise('n2', 'n1', ballot);
    expect(cluster.proposals('n1', 'n2')).toEqual([]);
    expect(cluster.node('n1').timers.has('"x"')).toBe(false);
  });

  test('a value that was proposed is retried for a while, then dropped without a reply', () => {
    const { cluster, ballot, msgId } = preparing();
    cluster.promise('n2', 'n1', ballot);
    looks(cluster, 39);
    expect(cluster.instance('n1').phase).toBe('accept');
    looks(cluster, 1);
    expect(cluster.instance('n1').phase).toBe('idle');
    expect(cluster.reply('cn1', msgId)).toBe(undefined);
    expect(cluster.node('n1').timers.size).toBe(0);
  });

  test('an invalid request is rejected', () => {
    const cluster = new Cluster();
    const ask = (body: object): unknown => cluster.reply('c9', cluster.request('c9', 'n1', body as never));
    expect(ask({ type: 'propose', key: 'x', value: null })).toMatchObject({ code: 12 });
    expect(ask({ type: 'learn', key: {} })).toMatchObject({ code: 12 });
    expect(ask({ type: 'read', key: 'x' })).toMatchObject({ code: 10 });
  });
});
