/**
 * Tests the rules of Paxos, quoted by section from Lamport's "Paxos Made Simple" (2001), and the Multi-Paxos rules from
 * later papers.
 */
import { describe, expect, test } from 'vitest';
import type { Message } from '../../../node-contract/message.ts';
import { registerMachine } from '../../shared/machines/register.ts';
import { type Command, Sessions } from '../../shared/replicated-log/sessions.ts';
import { ballotAbove } from './ballot.ts';
import type { Messages, PaxosBody, PValue } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

const write = (key: string, value: number) => ({ type: 'write', key, value }) as const;
const read = (key: string) => ({ type: 'read', key }) as const;

const command = (id: number): Command => ({
  client: 'c9',
  id,
  origin: 'n1',
  bornAt: 0,
  request: { type: 'write', key: 'x', value: id, msg_id: id },
});

const proposal = (ballot: number, slot: number, id: number): PValue => ({ ballot, slot, command: command(id) });

const accept = (ballot: number, first: number, pvalues: readonly PValue[], chosen = 0): Messages['accept'] => ({
  type: 'accept',
  ballot,
  first,
  pvalues,
  chosen,
  last: first + pvalues.length - 1,
  round: 1,
});

/** Returns the messages of one type that are in flight or waiting for a sync. */
function sent<Type extends PaxosBody>(cluster: Cluster, type: Type['type'], from?: string): Message<Type>[] {
  const waiting = cluster.nodes.flatMap((node) => node.waiting.map(({ message }) => message));
  return [...cluster.network, ...waiting].filter(
    ({ src, body }) => body.type === type && (from === undefined || src === from),
  ) as Message<Type>[];
}

function receive(cluster: Cluster, src: string, dest: string, body: PaxosBody): void {
  cluster.receive({ src, dest, body });
}

/** Delivers one message in isolation, completes the receiver's syncs, and returns its reply. */
function replyTo<Reply extends PaxosBody>(cluster: Cluster, src: string, dest: string, body: PaxosBody): Reply {
  while (cluster.sync(dest));
  cluster.network.length = 0;
  receive(cluster, src, dest, body);
  while (cluster.sync(dest));
  const reply = cluster.network.find((message) => message.src === dest && message.dest === src);
  if (reply === undefined) throw new Error(`${dest} did not reply`);
  return reply.body as Reply;
}

/** Returns a leaderless cluster in which every node's minimum leader timeout has passed. */
function leaderlessCluster(nodes = 3): Cluster {
  const cluster = new Cluster({ nodes });
  for (const id of cluster.nodeIds) cluster.fire(id, 'leader');
  return cluster;
}

/** Starts phase 1 on a node, then delivers its own promise and one for each entry of `reports`. */
function proposerWith(cluster: Cluster, id: string, reports: Readonly<Record<string, readonly PValue[]>>): void {
  cluster.timeout(id);
  const ballot = cluster.state(id).promised;
  receive(cluster, id, id, { type: 'promise', ballot, accepted: [], snapshot: null });
  for (const [from, accepted] of Object.entries(reports)) {
    receive(cluster, from, id, { type: 'promise', ballot, accepted, snapshot: null });
  }
}

/** Returns a node's accepted proposals as [slot, command ID or null for a no-op, ballot]. */
const accepted = (cluster: Cluster, id: string): (readonly [number, number | null, number])[] =>
  cluster.state(id).accepted.map(({ slot, command, ballot }) => [slot, command?.id ?? null, ballot]);

describe('Paxos Made Simple, §2.2: phase 1', () => {
  test('"A proposer selects a proposal number n and sends a prepare request with number n to a majority of acceptors."', () => {
    const cluster = new Cluster({ nodes: 5 });
    cluster.timeout('n2');
    cluster.sync('n2');
    const ballot = cluster.ballot(1, 'n2');
    expect(cluster.state('n2')).toMatchObject({ role: 'proposer', promised: ballot });
    expect(sent<Messages['prepare']>(cluster, 'prepare').map(({ dest, body }) => [dest, body.ballot])).toEqual(
      ['n1', 'n3', 'n4', 'n5'].map((id) => [id, ballot]),
    );
  });

  test('"If an acceptor receives a prepare request with number n greater than that of any prepare request to which it has already responded, then it responds to the request with a promise not to accept any more proposals numbered less than n and with the highest-numbered proposal (if any) that it has accepted."', () => {
    const cluster = leaderlessCluster();
    const [lower, higher] = [cluster.ballot(1, 'n2'), cluster.ballot(1, 'n3')];
    receive(cluster, 'n2', 'n1', accept(lower, 1, [proposal(lower, 1, 7)]));
    cluster.sync('n1');
    cluster.fire('n1', 'leader');
    const reply = replyTo<Messages['promise']>(cluster, 'n3', 'n1', { type: 'prepare', ballot: higher, from: 1 });
    expect(reply).toEqual({
      type: 'promise',
      ballot: higher,
      accepted: [proposal(lower, 1, 7)],
      snapshot: null,
    });
    const refused = replyTo<Messages['preempted']>(cluster, 'n2', 'n1', accept(lower, 2, [proposal(lower, 2, 8)]));
    expect(refused).toEqual({ type: 'preempted', ballot: higher });
    expect(accepted(cluster, 'n1')).toEqual([[1, 7, lower]]);
  });

  test('a promise reports only the slots that the proposer asked for', () => {
    const cluster = leaderlessCluster();
    const ballot = cluster.ballot(1, 'n2');
    const pvalues = [1, 2, 3].map((slot) => proposal(ballot, slot, slot));
    receive(cluster, 'n2', 'n1', accept(ballot, 1, pvalues));
    cluster.fire('n1', 'leader');
    const prepare: Messages['prepare'] = { type: 'prepare', ballot: cluster.ballot(1, 'n3'), from: 3 };
    expect(replyTo<Messages['promise']>(cluster, 'n3', 'n1', prepare).accepted).toEqual([pvalues[2]]);
  });

  test('a duplicate prepare is answered again, and a lower one is preempted', () => {
    const cluster = leaderlessCluster();
    const ballot = cluster.ballot(2, 'n2');
    const prepare: Messages['prepare'] = { type: 'prepare', ballot, from: 1 };
    expect(replyTo(cluster, 'n2', 'n1', prepare)).toMatchObject({ type: 'promise', ballot });
    expect(replyTo(cluster, 'n2', 'n1', prepare)).toMatchObject({ type: 'promise', ballot });
    const late: Messages['prepare'] = { type: 'prepare', ballot: cluster.ballot(1, 'n3'), from: 1 };
    expect(replyTo(cluster, 'n3', 'n1', late)).toEqual({ type: 'preempted', ballot });
  });
});

describe('Paxos Made Simple, §2.2: phase 2', () => {
  test('"… where v is the value of the highest-numbered proposal among the responses, or is any value if the responses reported no proposals."', () => {
    const [lower, higher] = [[proposal(1, 1, 10)], [proposal(2, 1, 20)]];
    for (const reports of [
      { n2: lower, n3: higher },
      { n2: higher, n3: lower },
    ]) {
      const cluster = leaderlessCluster(5);
      proposerWith(cluster, 'n1', reports);
      expect(cluster.state('n1').role).toBe('leader');
      expect(accepted(cluster, 'n1')).toEqual([[1, 20, cluster.ballot(1, 'n1')]]);
    }
    const free = leaderlessCluster(5);
    proposerWith(free, 'n1', { n2: [], n3: [] });
    free.request('c1', 'n1', write('x', 1));
    expect(free.state('n1').at(1)?.command?.client).toBe('c1');
  });

  test("the proposer's own acceptances count among the responses", () => {
    const cluster = leaderlessCluster(3);
    const lower = cluster.ballot(1, 'n2');
    receive(cluster, 'n2', 'n1', accept(lower, 1, [proposal(lower, 1, 7)]));
    proposerWith(cluster, 'n1', { n3: [] });
    expect(accepted(cluster, 'n1')).toEqual([[1, 7, cluster.ballot(2, 'n1')]]);
  });

  test('phase 1 needs promises for the current ballot from a majority of distinct acceptors', () => {
    const cluster = leaderlessCluster(5);
    cluster.timeout('n1');
    const ballot = cluster.ballot(1, 'n1');
    const promise = (from: string, of: number): void =>
      receive(cluster, from, 'n1', { type: 'promise', ballot: of, accepted: [], snapshot: null });
    promise('n1', ballot);
    promise('n2', ballot);
    promise('n2', ballot);
    promise('n3', ballot - 5);
    expect(cluster.state('n1').role).toBe('proposer');
    promise('n3', ballot);
    expect(cluster.state('n1').role).toBe('leader');
  });

  test('"If an acceptor receives an accept request for a proposal numbered n, it accepts the proposal unless it has already responded to a prepare request having a number greater than n."', () => {
    const cluster = leaderlessCluster();
    const [low, high] = [cluster.ballot(1, 'n2'), cluster.ballot(1, 'n3')];
    const reply = replyTo<Messages['accepted']>(cluster, 'n2', 'n1', accept(low, 1, [proposal(low, 1, 1)]));
    expect(reply).toMatchObject({ type: 'accepted', ballot: low, first: 1, last: 1 });
    // Accepting a ballot also promises it, so P1a applies to accept requests too.
    replyTo<Messages['accepted']>(cluster, 'n3', 'n1', accept(high, 1, [proposal(high, 1, 2)]));
    const refused = replyTo<Messages['preempted']>(cluster, 'n2', 'n1', accept(low, 2, [proposal(low, 2, 3)]));
    expect(refused).toEqual({ type: 'preempted', ballot: high });
    expect(accepted(cluster, 'n1')).toEqual([[1, 2, high]]);
  });

  test('"It’s probably a good idea to abandon a proposal if some proposer has begun trying to issue a higher-numbered one."', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    receive(cluster, 'n2', 'n1', { type: 'preempted', ballot: cluster.ballot(1, 'n1') });
    expect(cluster.state('n1').role).toBe('leader');
    receive(cluster, 'n2', 'n1', { type: 'preempted', ballot: cluster.ballot(4, 'n3') });
    expect(cluster.state('n1').role).toBe('follower');
    cluster.fire('n1', 'leader');
    expect(cluster.state('n1')).toMatchObject({ role: 'proposer', promised: cluster.ballot(5, 'n1') });
  });
});

describe('Paxos Made Simple, §2.3: learning', () => {
  test('"To learn that a value has been chosen, a learner must find out that a proposal has been accepted by a majority of acceptors."', () => {
    const cluster = new Cluster({ nodes: 5 });
    cluster.elect('n1');
    const id = cluster.request('c1', 'n1', write('x', 1));
    const { promised: ballot } = cluster.state('n1');
    const say = (from: string, of = ballot): void =>
      receive(cluster, from, 'n1', {
        type: 'accepted',
        ballot: of,
        first: 1,
        last: 1,
        through: 0,
        lacks: false,
        round: 0,
      });
    say('n2');
    say('n2');
    say('n3', ballot - 1);
    say('n4', ballot + 1);
    expect(cluster.state('n1').chosen).toBe(0);
    say('n3');
    expect(cluster.state('n1').chosen).toBe(0);
    say('n4');
    expect(cluster.state('n1').chosen).toBe(1);
    while (cluster.sync('n1'));
    expect(cluster.reply('c1', id)).toMatchObject({ type: 'write_ok' });
  });

  test('the reply to the next heartbeat makes up for a lost acknowledgement', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    const id = cluster.request('c1', 'n1', write('x', 1));
    while (cluster.network.length > 0) cluster.deliver(0);
    // Every follower accepts, but all their replies are lost.
    for (const node of cluster.nodeIds) while (cluster.sync(node));
    cluster.network.splice(0, cluster.network.length, ...cluster.network.filter(({ src }) => src === 'n1'));
    cluster.settle();
    expect(cluster.state('n1').chosen).toBe(0);
    cluster.heartbeat('n1');
    expect(cluster.state('n1').chosen).toBe(1);
    expect(cluster.reply('c1', id)).toMatchObject({ type: 'write_ok' });
  });

  test("a follower learns only values that it accepted in the current leader's ballot", () => {
    const cluster = leaderlessCluster();
    const [low, high] = [cluster.ballot(1, 'n2'), cluster.ballot(1, 'n3')];
    receive(cluster, 'n2', 'n1', accept(low, 1, [proposal(low, 1, 1)]));
    const reply = replyTo<Messages['accepted']>(cluster, 'n3', 'n1', { ...accept(high, 2, [], 1), last: 1 });
    expect(cluster.state('n1').chosen).toBe(0);
    expect(reply).toMatchObject({ through: 0, lacks: true });
    receive(cluster, 'n3', 'n1', accept(high, 1, [proposal(high, 1, 2)], 1));
    expect(cluster.state('n1')).toMatchObject({ chosen: 1, applied: 1 });
    expect(accepted(cluster, 'n1')).toEqual([[1, 2, high]]);
  });
});

describe('Paxos Made Simple, §2.4: progress', () => {
  test('"To guarantee progress, a distinguished proposer must be selected as the only one to try issuing proposals."', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    const prepare: Messages['prepare'] = { type: 'prepare', ballot: cluster.ballot(9, 'n3'), from: 1 };
    receive(cluster, 'n3', 'n2', prepare);
    receive(cluster, 'n3', 'n1', prepare);
    expect(sent(cluster, 'promise')).toEqual([]);
    expect(cluster.coveragePoints.get('prepare-ignored')).toBe(2);
    // The current leader may always raise its ballot. After that, the node no longer has a leader to protect.
    const own: Messages['prepare'] = { type: 'prepare', ballot: cluster.ballot(2, 'n1'), from: 1 };
    expect(replyTo(cluster, 'n1', 'n2', own).type).toBe('promise');
    expect(replyTo(cluster, 'n3', 'n2', prepare).type).toBe('promise');
  });

  test('a proposer that times out retries with the same ballot', () => {
    const cluster = leaderlessCluster();
    cluster.timeout('n1');
    cluster.sync('n1');
    cluster.network.length = 0;
    cluster.fire('n1', 'leader');
    expect(sent<Messages['prepare']>(cluster, 'prepare').map(({ body }) => body.ballot)).toEqual([
      cluster.ballot(1, 'n1'),
      cluster.ballot(1, 'n1'),
    ]);
  });

  test('Paxos Made Moderately Complex, §3: a preempted proposer waits for a short random backoff', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    receive(cluster, 'n2', 'n1', { type: 'preempted', ballot: cluster.ballot(4, 'n3') });
    const { backoffMinMs: minMs, backoffMaxMs: maxMs } = cluster.config;
    expect(cluster.node('n1').timers.get('leader')).toMatchObject({ minMs, maxMs });
    expect(maxMs).toBeGreaterThan(minMs);
  });

  test('a leader steps down if no majority responds (not in the paper)', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.heartbeat('n1');
    cluster.fire('n1', 'check-quorum');
    expect(cluster.state('n1').role).toBe('leader');
    cluster.heartbeat('n1', ['n2', 'n3']);
    cluster.fire('n1', 'check-quorum');
    expect(cluster.state('n1').role).toBe('follower');
  });
});

describe('Paxos Made Simple, §2.5: the implementation', () => {
  test('"An acceptor records its intended response in stable storage before actually sending the response."', () => {
    const cluster = leaderlessCluster();
    const ballot = cluster.ballot(1, 'n2');
    receive(cluster, 'n2', 'n1', { type: 'prepare', ballot, from: 1 });
    expect(cluster.network).toEqual([]);
    cluster.sync('n1');
    expect(cluster.node('n1').disk.read().values.get('promise')).toBe(ballot);
    expect(cluster.network.map(({ body }) => body.type)).toEqual(['promise']);
    cluster.network.length = 0;
    receive(cluster, 'n2', 'n1', accept(ballot, 1, [proposal(ballot, 1, 1)]));
    expect(cluster.network).toEqual([]);
    cluster.sync('n1');
    expect(cluster.node('n1').disk.read().logs.get('accepted')?.entries).toEqual([proposal(ballot, 1, 1)]);
    expect(cluster.network.map(({ body }) => body.type)).toEqual(['accepted']);
  });

  test('promises and acceptances survive a crash', () => {
    const cluster = leaderlessCluster();
    const [low, high] = [cluster.ballot(1, 'n2'), cluster.ballot(3, 'n3')];
    receive(cluster, 'n2', 'n1', accept(low, 1, [proposal(low, 1, 1), proposal(low, 2, 2)]));
    cluster.fire('n1', 'leader');
    receive(cluster, 'n3', 'n1', { type: 'prepare', ballot: high, from: 1 });
    while (cluster.sync('n1'));
    cluster.crash('n1');
    cluster.start('n1');
    expect(cluster.state('n1').promised).toBe(high);
    expect(accepted(cluster, 'n1')).toEqual([
      [1, 1, low],
      [2, 2, low],
    ]);
  });

  test('an acceptance never survives a crash without its promise', () => {
    for (let kept = 0; kept <= 3; kept++) {
      const cluster = leaderlessCluster();
      const ballot = cluster.ballot(1, 'n2');
      receive(cluster, 'n2', 'n1', accept(ballot, 1, [proposal(ballot, 1, 1)]));
      cluster.crash('n1', kept);
      cluster.start('n1');
      expect(cluster.state('n1').promised).toBe(kept === 0 ? 0 : ballot);
      expect(accepted(cluster, 'n1')).toEqual(kept < 2 ? [] : [[1, 1, ballot]]);
      expect([...cluster.broken]).toEqual([]);
    }
  });

  test('a duplicate accept is written once and acknowledged twice', () => {
    const cluster = leaderlessCluster();
    const ballot = cluster.ballot(1, 'n2');
    const request = accept(ballot, 1, [proposal(ballot, 1, 1)]);
    const longer = accept(ballot, 1, [proposal(ballot, 1, 1), proposal(ballot, 2, 2)]);
    expect(replyTo(cluster, 'n2', 'n1', request)).toMatchObject({ first: 1, last: 1 });
    expect(replyTo(cluster, 'n2', 'n1', request)).toMatchObject({ first: 1, last: 1 });
    expect(replyTo(cluster, 'n2', 'n1', longer)).toMatchObject({ first: 1, last: 2 });
    expect(cluster.node('n1').disk.read().logs.get('accepted')?.entries).toEqual(longer.pvalues);
  });

  test('recovery keeps the latest acceptance for each slot', () => {
    const cluster = leaderlessCluster();
    const [low, high] = [cluster.ballot(1, 'n2'), cluster.ballot(1, 'n3')];
    receive(cluster, 'n2', 'n1', accept(low, 1, [proposal(low, 1, 1), proposal(low, 2, 2)]));
    receive(cluster, 'n3', 'n1', accept(high, 1, [proposal(high, 1, 9)]));
    while (cluster.sync('n1'));
    cluster.crash('n1');
    cluster.start('n1');
    expect(accepted(cluster, 'n1')).toEqual([
      [1, 9, high],
      [2, 2, low],
    ]);
  });

  test('a single node does not lead until its promise is durable, so it cannot reuse a ballot', () => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.timeout('n1');
    expect(cluster.state('n1').role).toBe('proposer');
    cluster.settle();
    expect(cluster.state('n1').role).toBe('leader');
  });

  test('"Different proposers choose their numbers from disjoint sets of numbers, so two different proposers never issue a proposal with the same number."', () => {
    const size = 5;
    const seen = new Set<number>();
    for (let node = 0; node < size; node++) {
      let ballot = 0;
      for (let i = 0; i < 20; i++) {
        const next = ballotAbove(ballot, node, size);
        expect(next).toBeGreaterThan(ballot);
        expect(seen.has(next)).toBe(false);
        seen.add(next);
        ballot = next;
      }
    }
    expect(ballotAbove(7, 3, size)).toBe(8);
    expect(ballotAbove(8, 3, size)).toBe(13);
    expect(ballotAbove(0, 0, 1)).toBe(1);
  });

  test('"Each proposer remembers (in stable storage) the highest-numbered proposal it has tried to issue, and begins phase 1 with a higher proposal number than any it has already used."', () => {
    const cluster = leaderlessCluster();
    cluster.timeout('n1');
    expect(sent(cluster, 'prepare', 'n1')).not.toEqual([]);
    expect(cluster.network).toEqual([]);
    cluster.sync('n1');
    const [first] = sent<Messages['prepare']>(cluster, 'prepare', 'n1');
    cluster.crash('n1');
    cluster.start('n1');
    cluster.timeout('n1');
    expect(cluster.state('n1').promised).toBeGreaterThan(first?.body.ballot as number);
  });
});

describe('Paxos Made Simple, §3: a state machine', () => {
  test('"Using the same proposal number for all instances, it can do this by sending a single reasonably short message to the other servers."', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    for (let i = 0; i < 5; i++) {
      cluster.request('c1', 'n1', write('x', i));
      cluster.settle();
    }
    cluster.elect('n2', ['n1']);
    cluster.crash('n1');
    for (let i = 0; i < 5; i++) {
      cluster.request('c2', 'n2', write('x', i));
      cluster.settle();
    }
    expect(cluster.state('n2').chosen).toBe(10);
    expect(cluster.coveragePoints.get('leader-elected')).toBe(2);
  });

  test('"… a special "no-op" command that leaves the state unchanged" fills gaps so that later commands can execute', () => {
    const cluster = leaderlessCluster(3);
    // As in the paper, commands 135 and 140 are reported and 136 to 139 are not.
    proposerWith(cluster, 'n1', { n2: [proposal(2, 1, 135), proposal(2, 6, 140)] });
    const ballot = cluster.ballot(1, 'n1');
    expect(accepted(cluster, 'n1')).toEqual([
      [1, 135, ballot],
      [2, null, ballot],
      [3, null, ballot],
      [4, null, ballot],
      [5, null, ballot],
      [6, 140, ballot],
    ]);
    expect(cluster.coveragePoints.get('gap-filled')).toBe(4);
    cluster.settle();
    expect(cluster.state('n1')).toMatchObject({ chosen: 6, applied: 6 });
  });

  test('"It’s possible for all the messages it sent in proposing command 141 to be lost, and for command 142 to be chosen before any other server has learned what the leader proposed as command 141."', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.request('c1', 'n1', write('x', 141));
    cluster.settle(['n2', 'n3']);
    const second = cluster.request('c2', 'n1', write('x', 142));
    const lost = sent<Messages['accept']>(cluster, 'accept', 'n1');
    expect(lost.map(({ body }) => body.pvalues.map(({ slot }) => slot))).toEqual([[2], [2]]);
    cluster.sync('n1');
    const position = cluster.network.findIndex(({ dest }) => dest === 'n2');
    cluster.deliver(position);
    cluster.sync('n2');
    expect(accepted(cluster, 'n2').map(([slot]) => slot)).toEqual([2]);
    cluster.deliver(cluster.network.findIndex(({ src, dest }) => src === 'n1' && dest === 'n1'));
    // A majority has accepted slot 2, but it cannot be applied until the missing slot 1 is resent and chosen.
    expect(cluster.state('n1').applied).toBe(0);
    cluster.settle();
    expect(cluster.reply('c2', second)).toMatchObject({ type: 'write_ok' });
    expect(cluster.state('n1').applied).toBe(2);
  });
});

describe('catching up', () => {
  test("a lagging node learns missed slots by accepting them in the current leader's ballot", () => {
    const cluster = new Cluster();
    cluster.elect('n1', ['n3']);
    for (let i = 0; i < 3; i++) {
      cluster.request('c1', 'n1', write('x', i));
      cluster.settle(['n3']);
    }
    cluster.heartbeat('n1', ['n3']);
    cluster.crash('n1');
    cluster.elect('n2');
    cluster.heartbeat('n2');
    const { promised: ballot } = cluster.state('n2');
    expect(accepted(cluster, 'n3').map(([slot, , of]) => [slot, of])).toEqual([1, 2, 3].map((slot) => [slot, ballot]));
    expect(cluster.state('n3')).toMatchObject({ chosen: 3, applied: 3 });
    // n2 keeps them in the ballot in which it learned them from n1.
    expect(accepted(cluster, 'n2').map(([, , of]) => of)).toEqual(Array(3).fill(cluster.ballot(1, 'n1')));
  });

  test('Paxos Made Live, §5.5: a replica that needs compacted slots gets a snapshot, then the remaining slots', () => {
    const cluster = new Cluster({ config: { snapshotThreshold: 4, snapshotTail: 0 } });
    cluster.elect('n1', ['n3']);
    for (let i = 1; i <= 6; i++) {
      cluster.request('c1', 'n1', write('x', i));
      cluster.settle(['n3']);
    }
    for (let i = 0; i < 2; i++) cluster.heartbeat('n1');
    expect(cluster.state('n3')).toMatchObject({ snapshotSlot: 4, chosen: 6, applied: 6 });
    expect(cluster.coveragePoints.get('snapshot-installed')).toBe(1);
  });

  test('a proposer that needs compacted slots gets a snapshot with the promise', () => {
    const cluster = new Cluster({ config: { snapshotThreshold: 4, snapshotTail: 0 } });
    cluster.elect('n1', ['n3']);
    for (let i = 1; i <= 6; i++) {
      cluster.request('c1', 'n1', write('x', i));
      cluster.settle(['n3']);
    }
    cluster.heartbeat('n1', ['n3']);
    cluster.crash('n1');
    cluster.elect('n3');
    expect(cluster.state('n3')).toMatchObject({ role: 'leader', snapshotSlot: 4, applied: 6 });
  });

  test('a snapshot compacts the journal on disk, including after a restart', () => {
    const cluster = new Cluster({ nodes: 1, config: { snapshotThreshold: 4, snapshotTail: 0 } });
    for (const snapshotSlot of [4, 8]) {
      cluster.elect('n1');
      for (let i = 1; i <= 5; i++) {
        cluster.request('c1', 'n1', write('x', i));
        cluster.settle();
      }
      expect(cluster.state('n1').snapshotSlot).toBe(snapshotSlot);
      const slots = cluster
        .node('n1')
        .disk.read()
        .logs.get('accepted')
        ?.entries.map((entry) => (entry as PValue).slot);
      expect(Math.min(...(slots ?? []))).toBe(snapshotSlot + 1);
      cluster.crash('n1');
      cluster.start('n1');
    }
  });

  test('installing a snapshot keeps the acceptances for later slots', () => {
    const cluster = leaderlessCluster();
    const ballot = cluster.ballot(1, 'n2');
    receive(cluster, 'n2', 'n1', accept(ballot, 5, [proposal(ballot, 5, 5), proposal(ballot, 6, 6)]));
    const snapshot = { slot: 5, state: new Sessions(registerMachine, 1).snapshot() };
    receive(cluster, 'n2', 'n1', { type: 'catch-up', ballot, snapshot, round: 1 });
    while (cluster.sync('n1'));
    expect(accepted(cluster, 'n1')).toEqual([[6, 6, ballot]]);
    cluster.crash('n1');
    cluster.start('n1');
    expect(cluster.state('n1')).toMatchObject({ snapshotSlot: 5, chosen: 5 });
    expect(accepted(cluster, 'n1')).toEqual([[6, 6, ballot]]);
  });
});

describe('reads', () => {
  const led = (): Cluster => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.request('c1', 'n1', write('x', 1));
    cluster.settle();
    return cluster;
  };

  test('a majority must acknowledge a message that the leader sent after the read arrived', () => {
    const cluster = led();
    cluster.fire('n1', 'heartbeat');
    const before = cluster.network.splice(0);
    const id = cluster.request('c2', 'n1', read('x'));
    const after = cluster.network.splice(0);
    for (const message of before) cluster.receive(message);
    for (const { src, body } of cluster.network.splice(0)) receive(cluster, src, 'n1', body);
    expect(cluster.reply('c2', id)).toBeUndefined();
    cluster.receive(after[0] as Message<PaxosBody>);
    for (const { src, body } of cluster.network.splice(0)) receive(cluster, src, 'n1', body);
    expect(cluster.reply('c2', id)).toMatchObject({ type: 'read_ok', value: 1 });
  });

  test('a node that has promised a higher ballot does not confirm a read', () => {
    const cluster = led();
    const id = cluster.request('c2', 'n1', read('x'));
    cluster.fire('n2', 'leader');
    cluster.fire('n3', 'leader');
    cluster.network.length = 0;
    for (const node of ['n2', 'n3']) {
      receive(cluster, 'n2', node, { type: 'prepare', ballot: cluster.ballot(2, 'n2'), from: 1 });
      while (cluster.sync(node));
    }
    cluster.network.length = 0;
    cluster.heartbeat('n1');
    expect(cluster.reply('c2', id)).toBeUndefined();
    expect(cluster.state('n1').role).toBe('follower');
  });

  test('a new leader serves no reads until the values recovered in phase 1 are chosen', () => {
    const cluster = leaderlessCluster(3);
    proposerWith(cluster, 'n1', { n2: [proposal(2, 1, 7)] });
    const id = cluster.request('c2', 'n1', read('x'));
    expect(cluster.coveragePoints.get('ballot-confirmed')).toBeUndefined();
    cluster.settle();
    expect(cluster.reply('c2', id)).toMatchObject({ type: 'read_ok', value: 7 });
  });

  test('reads that arrive during a round share the next round', () => {
    const cluster = led();
    const ids = ['c2', 'c3', 'c4'].map((client) => cluster.request(client, 'n1', read('x')));
    expect(cluster.coveragePoints.get('ballot-confirmed')).toBe(1);
    cluster.settle();
    expect(cluster.coveragePoints.get('ballot-confirmed')).toBe(2);
    expect(ids.map((id, i) => cluster.reply(`c${i + 2}`, id)?.type)).toEqual(Array(3).fill('read_ok'));
  });
});

describe('clients', () => {
  test('Paxos Made Moderately Complex, §2.1: a command that is chosen for two slots takes effect once', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    const forwarded = { client: 'c1', id: 1, origin: 'n2', bornAt: 0, request: { ...write('x', 1), msg_id: 1 } };
    const forward: PaxosBody = { type: 'forward', isQuery: false, command: forwarded };
    receive(cluster, 'n2', 'n1', forward);
    receive(cluster, 'n3', 'n1', forward);
    cluster.settle();
    cluster.request('c2', 'n1', write('x', 2));
    cluster.settle();
    receive(cluster, 'n2', 'n1', forward);
    cluster.settle();
    expect(cluster.state('n1').chosen).toBe(3);
    const id = cluster.request('c3', 'n1', read('x'));
    cluster.settle();
    expect(cluster.reply('c3', id)).toMatchObject({ value: 2 });
  });

  test('a node forwards a request again to a new leader and replies to its client', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.heartbeat('n1');
    const id = cluster.request('c1', 'n3', write('x', 1));
    cluster.network.length = 0;
    cluster.crash('n1');
    cluster.elect('n2');
    expect(cluster.reply('c1', id)).toMatchObject({ type: 'write_ok' });
  });

  test('a node forwards a request again when the same leader moves to a higher ballot', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.heartbeat('n1');
    receive(cluster, 'n2', 'n1', { type: 'preempted', ballot: cluster.ballot(4, 'n3') });
    const id = cluster.request('c1', 'n3', write('x', 1));
    cluster.settle();
    expect(cluster.reply('c1', id)).toBeUndefined();
    cluster.fire('n1', 'leader');
    cluster.sync('n1');
    cluster.network.splice(
      cluster.network.findIndex(({ dest }) => dest === 'n3'),
      1,
    );
    cluster.settle();
    expect(cluster.reply('c1', id)).toMatchObject({ type: 'write_ok' });
  });

  test('a leader that was preempted during its own sync makes progress when reelected', () => {
    const cluster = new Cluster();
    cluster.elect('n1');
    cluster.request('c1', 'n1', write('x', 1));
    while (cluster.state('n1').chosen === 0) {
      for (const id of ['n2', 'n3']) cluster.sync(id);
      cluster.deliver(0);
    }
    receive(cluster, 'n2', 'n1', { type: 'preempted', ballot: cluster.ballot(4, 'n3') });
    cluster.fire('n1', 'leader');
    cluster.settle();
    expect(cluster.state('n1').role).toBe('leader');
    const id = cluster.request('c2', 'n1', write('x', 2));
    cluster.settle();
    expect(cluster.reply('c2', id)).toMatchObject({ type: 'write_ok' });
  });

  test('without a leader, an unforwarded request fails and a forwarded one gets no reply', () => {
    const cluster = new Cluster();
    const early = cluster.request('c1', 'n1', write('x', 1));
    for (let i = 0; i < 4; i++) cluster.fire('n1', 'requests');
    expect(cluster.reply('c1', early)).toMatchObject({ type: 'error', code: 11 });
    cluster.elect('n2');
    cluster.heartbeat('n2');
    const late = cluster.request('c1', 'n1', write('x', 2));
    cluster.crash('n2');
    cluster.network.length = 0;
    for (let i = 0; i < 39; i++) cluster.fire('n1', 'requests');
    expect(cluster.reply('c1', late)).toBeUndefined();
  });
});
