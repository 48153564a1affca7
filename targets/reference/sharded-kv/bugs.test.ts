/** For each bug, a minimal scenario in which it differs from the correct protocol. */
import { testBugScenarios } from '../../shared/machines/testing/bug-scenarios.ts';
import { bugs } from './bugs.ts';
import { Cluster } from './testing/cluster.ts';

interface Situation {
  readonly bug: string;
  /** Runs the scenario, and returns the observed outcome. */
  readonly happens: (cluster: Cluster) => unknown;
  readonly correct: unknown;
  readonly wrong: unknown;
}

function append(cluster: Cluster, node: string, key: number, value: number, cut: readonly string[] = []): unknown {
  const id = cluster.txn('c1', node, [['append', key, value]]);
  cluster.settle(cut);
  return cluster.results('c1', id);
}

/** Reads one key. Returns undefined if there is no reply. */
function read(cluster: Cluster, node: string, key: number, cut: readonly string[] = []): unknown {
  const id = cluster.txn('c2', node, [['r', key, null]]);
  cluster.settle(cut);
  const results = cluster.results('c2', id);
  return Array.isArray(results) ? results[0] : results;
}

/** Starts a transaction on keys 0 and 1 from n1. Group 1 prepares, and the request to group 2 stays in flight. */
function prepare(cluster: Cluster): number {
  cluster.elect('n2');
  const id = cluster.txn('c1', 'n1', [
    ['append', 0, 7],
    ['append', 1, 7],
  ]);
  cluster.settleExcept((text) => text.includes('"type":"forward","group":2'));
  return id;
}

/** Fires the scan timer twice, because a transaction counts as abandoned only on the second scan. */
function look(cluster: Cluster, node: string): void {
  for (let i = 0; i < 2; i++) {
    cluster.fire(node, 'look');
    cluster.settle();
  }
}

const situations: readonly Situation[] = [
  {
    bug: 'no-owner-check',
    happens(cluster) {
      cluster.elect('n1');
      append(cluster, 'n1', 0, 1);
      // n3 sends its request before it learns of the move.
      cluster.balance(['n3']);
      cluster.balance(['n3']);
      append(cluster, 'n3', 0, 2);
      cluster.beat();
      return read(cluster, 'n1', 0);
    },
    correct: [1, 2],
    wrong: [1],
  },
  {
    bug: 'reads-frozen-shard',
    happens(cluster) {
      cluster.elect('n1');
      append(cluster, 'n1', 0, 1);
      cluster.balance(['n3']);
      // The shard is installed in group 2, but not yet deleted from group 1.
      cluster.fire('n1', 'balance');
      cluster.settleExcept((text) => text.includes('"type":"delete"'));
      cluster.network.length = 0;
      const id = cluster.txn('c1', 'n1', [['append', 0, 2]]);
      cluster.settle();
      return [cluster.results('c1', id), read(cluster, 'n3', 0)];
    },
    correct: [[2], undefined],
    wrong: [[2], [1]],
  },
  {
    bug: 'moves-locked-shard',
    happens(cluster) {
      const id = prepare(cluster);
      const forwarded = cluster.network.splice(0);
      for (let i = 0; i < 2; i++) cluster.balance();
      cluster.network.push(...forwarded);
      cluster.settle();
      for (let i = 0; i < 2; i++) cluster.balance();
      return [cluster.results('c1', id), read(cluster, 'n2', 0)];
    },
    correct: [[7, 7], [7]],
    wrong: [[7, 7], null],
  },
  {
    bug: 'installs-again',
    happens(cluster) {
      cluster.elect('n1');
      append(cluster, 'n1', 0, 1);
      cluster.balance();
      const contents = [[0, [1]]] as const;
      cluster.balance();
      append(cluster, 'n1', 0, 2);
      // A deposed leader of the configuration service repeats the install.
      cluster.command('n1', 2, { type: 'install', shard: 0, number: 1, contents });
      return read(cluster, 'n1', 0);
    },
    correct: [1, 2],
    wrong: [1],
  },
  {
    bug: 'decision-not-in-log',
    happens(cluster) {
      const id = prepare(cluster);
      cluster.settleExcept((text) => text.includes('"type":"conclude"'));
      cluster.network.length = 0;
      cluster.crash('n1');
      cluster.start('n1');
      look(cluster, 'n2');
      return [cluster.results('c1', id), read(cluster, 'n2', 0)];
    },
    correct: [[7, 7], [7]],
    wrong: [[7, 7], null],
  },
  {
    bug: 'aborts-in-doubt',
    happens(cluster) {
      const id = prepare(cluster);
      const forwarded = cluster.network.splice(0);
      look(cluster, 'n2');
      cluster.network.push(...forwarded);
      cluster.settle();
      for (let i = 0; i < 3; i++) cluster.beat();
      return [cluster.results('c1', id), read(cluster, 'n2', 0)];
    },
    correct: [[7, 7], [7]],
    wrong: [[7, 7], null],
  },
  {
    bug: 'no-read-locks',
    happens(cluster) {
      cluster.elect('n2');
      // Write skew: each transaction reads the key that the other writes.
      const id = cluster.txn('c1', 'n1', [
        ['r', 0, null],
        ['append', 1, 1],
      ]);
      cluster.settleExcept((text) => text.includes('"type":"forward","group":2'));
      const kept = cluster.network.splice(0);
      const other = cluster.txn('c3', 'n2', [
        ['append', 0, 2],
        ['r', 1, null],
      ]);
      cluster.settle();
      cluster.network.push(...kept);
      cluster.settle();
      return [cluster.results('c1', id), cluster.results('c3', other)];
    },
    correct: [
      [null, 1],
      [2, [1]],
    ],
    wrong: [
      [null, 1],
      [2, null],
    ],
  },
  {
    bug: 'reads-past-locks',
    happens(cluster) {
      const id = prepare(cluster);
      cluster.settleExcept((text) => text.includes('"type":"conclude"'));
      cluster.network.length = 0;
      return [cluster.results('c1', id), read(cluster, 'n2', 0)];
    },
    correct: [[7, 7], undefined],
    wrong: [[7, 7], null],
  },
];

testBugScenarios({
  bugs,
  situations,
  open: (options) => new Cluster(options),
  source: /^MIT 6\.5840, lab |^[A-Z][\w, ]+ \d{4} \(/,
});
