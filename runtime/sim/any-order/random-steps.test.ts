import { expect, test } from 'vitest';
import { randomStream } from '../../../harness/support/random.ts';
import { raft } from '../../../targets/reference/raft/system.ts';
import { RandomSteps } from './random-steps.ts';
import { SteppedCluster } from './stepped-cluster.ts';

/** Runs random steps of Raft until `onAct` returns true. Returns whether it did. */
function happens(onAct) {
  let hasHappened = false;
  for (let seed = 1; seed <= 40 && !hasHappened; seed++) {
    const memory = new Map();
    let cluster: SteppedCluster | undefined;
    cluster = new SteppedCluster(raft, {
      onAct: (act) => {
        hasHappened ||= cluster !== undefined && onAct(act, cluster, memory);
      },
    });
    let requests = 0;
    const requestNextFrom = (node) => {
      if (cluster.node(node).state) cluster.request(`c${++requests}`, node, { type: 'write', key: 0, value: requests });
    };
    const steps = new RandomSteps(cluster, {
      random: randomStream(seed, 'steps'),
      clients: { requestNextFrom, crashed() {} },
    });
    for (let i = 0; i < 1000 && !hasHappened; i++) steps.step();
  }
  return hasHappened;
}

test('a re-elected leader again receives a reply that it got several terms ago', () => {
  const isRedelivered = ({ does, message }, cluster, delivered) => {
    if (does !== 'deliver' || message.body.success !== true || !cluster.isPrimary(message.dest)) return false;
    const isAgain = delivered.has(message);
    delivered.set(message, true);
    return isAgain && message.body.term + 2 < cluster.state(message.dest).term;
  };
  expect(happens(isRedelivered)).toBe(true);
});

test('a leader loses an entry in a crash after a follower has stored it', () => {
  const losesSentEntry = ({ does, node, kept }, cluster) => {
    if (does !== 'crash' || kept > 0 || !cluster.isPrimary(node)) return false;
    const { lastIndex, term } = cluster.state(node);
    const isStoredBy = ({ disk }) => disk.read().logs.get('log')?.entries[lastIndex - 1]?.term === term;
    return !isStoredBy(cluster.node(node)) && cluster.nodes.some(isStoredBy);
  };
  expect(happens(losesSentEntry)).toBe(true);
});

test('clocks jump in both directions, and are correct again at the end', () => {
  const offsets = new Set<number>();
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = new SteppedCluster(raft, {});
    const [{ nowMs }] = cluster.nodes;
    const clients = { requestNextFrom() {}, crashed() {} };
    const steps = new RandomSteps(cluster, { random: randomStream(seed, 'steps'), clients });
    for (let i = 0; i < 600; i++) {
      steps.step();
      offsets.add(Math.sign(cluster.nodes[0].nowMs - nowMs));
    }
    steps.end();
    expect(cluster.nodes.map((node) => node.nowMs)).toEqual([nowMs, nowMs, nowMs]);
  }
  expect(offsets).toEqual(new Set([-1, 0, 1]));
});
