import { expect, test } from 'vitest';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { LeaderWatch } from './leader-watch.ts';

const nodeIds = ['n1', 'n2', 'n3'];
const peersOf = (node) => nodeIds.filter((id) => id !== node);

function clusterOf(fields = {}) {
  const leaders = [];
  const parts = { system: { kind: 'server', ...fields }, service: { isRead: (f) => f === 'read' }, nodeIds };
  const watch = new LeaderWatch({ ...parts, spec: defaultSpec('kv', 'register', 1, 3) }, ({ id, description }) => {
    if (description.primary) leaders.push(id);
  });
  for (const id of nodeIds) watch.changed({ id, up: true });
  const random = randomStream(1, 'test');
  let index = 0;
  /** Sends writes to random nodes. `serve` returns the type of each completion. */
  function load(serve, nodes = nodeIds) {
    for (const end = index + 200; index < end; index++) {
      const op = { f: 'write', node: random.pick(nodes), index, time: index * 2e8 };
      const exchange = (from, peers, afterMs = 1) => {
        for (const to of peers.filter((id) => id !== from && nodes.includes(id))) {
          watch.sent(from, to, op.time + afterMs * 1e6);
          watch.sent(to, from, op.time + (afterMs + 1) * 1e6);
        }
      };
      watch.invoked(op);
      watch.requested(op.node, op.time);
      watch.completed(op, { type: serve(op.node, exchange) ?? 'ok' });
    }
  }
  return { watch, leaders, load };
}

const refusing = (leader, type) => (node) => (node === leader ? 'ok' : type);
const forwarding = (leader) => (node, exchange) => {
  exchange(node, [leader]);
  exchange(leader, nodeIds, 3);
  exchange(leader, nodeIds, 100);
};

test.for([
  ['refuse writes', (leader) => refusing(leader, 'fail'), 'replies'],
  ['leave writes unknown', (leader) => refusing(leader, 'info'), 'replies'],
  ['forward writes', forwarding, 'traffic'],
])('the leader and its successor are found if followers %s', ([, ledBy, leaderSource]) => {
  const { watch, leaders, load } = clusterOf();
  load(ledBy('n2'));
  watch.changed({ id: 'n2', up: false });
  expect(watch.behaviour.failoverMs).toBeUndefined();
  load(ledBy('n3'), ['n1', 'n3']);
  expect(leaders).toEqual(['n2', 'n3']);
  expect(watch.behaviour).toMatchObject({ leaderSource, failoverMs: expect.any(Number) });
});

test('a follower that polls is not the leader', () => {
  const { leaders, load } = clusterOf();
  load((_, exchange) => {
    for (const node of peersOf('n1')) exchange(node, ['n1'], 100);
  });
  load((_, exchange) => exchange('n2', ['n1'], 100));
  expect(leaders).toEqual(['n1']);
});

test('a store in which each node coordinates its own writes has no leader, even in a partition', () => {
  const { watch, leaders, load } = clusterOf();
  const coordinate = (node, exchange) => exchange(node, nodeIds);
  load(coordinate);
  watch.faultBegins({ f: 'partition', cut: [{ from: 'n1', to: 'n3' }] });
  load(coordinate);
  load(refusing('n2', 'info'));
  expect(leaders).toEqual([]);
});

test.for([{ status() {} }, { clientRouting: 'cluster' }])('replies prove nothing with %o', (fields) => {
  const { leaders, load } = clusterOf(fields);
  load(refusing('n2', 'fail'));
  expect(leaders).toEqual([]);
});
