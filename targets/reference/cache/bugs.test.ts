/** The smallest scenario in which each bug behaves differently from the correct protocol. */
import { testBugScenarios } from '../../shared/machines/testing/bug-scenarios.ts';
import { bugs } from './bugs.ts';
import { Cluster } from './testing/cluster.ts';

interface Situation {
  readonly bug: string;
  /** Runs the scenario and returns the observed outcome. */
  readonly happens: (cluster: Cluster) => unknown;
  readonly correct: unknown;
  readonly wrong: unknown;
}

/** n2 reads 1 from the store, but its fill arrives after 2 has been written. */
function fillsLate(cluster: Cluster): unknown {
  cluster.write(1);
  cluster.sendRequest('n2', 'read');
  cluster.pass('get', 'miss', 'query', 'found');
  const [late] = cluster.inFlight('fill');
  cluster.network.splice(0);
  cluster.write(2);
  if (late !== undefined) cluster.receive(late);
  return cluster.read();
}

/** Writes while the store is partitioned from the cache server. */
function isCutOff(cluster: Cluster): void {
  cluster.write(1);
  cluster.read();
  cluster.write(2, ['n2']);
}

const situations: readonly Situation[] = [
  { bug: 'fills-without-lease', happens: fillsLate, correct: 2, wrong: 1 },
  { bug: 'lease-survives', happens: fillsLate, correct: 2, wrong: 1 },
  {
    bug: 'invalidates-first',
    happens(cluster) {
      cluster.write(1);
      cluster.sendRequest('n1', 'write', 2);
      cluster.pass('invalidate');
      const [write] = cluster.inFlight('store');
      cluster.network.splice(0);
      cluster.read();
      if (write !== undefined) cluster.receive(write);
      cluster.settle();
      return cluster.read();
    },
    correct: 2,
    wrong: 1,
  },
  {
    bug: 'invalidates-once',
    happens(cluster) {
      isCutOff(cluster);
      const before = cluster.read();
      cluster.elapse(1);
      return [before, cluster.read()];
    },
    correct: [1, 2],
    wrong: [1, 1],
  },
  {
    bug: 'renews-on-hit',
    happens(cluster) {
      isCutOff(cluster);
      return [0, 1000, 1000, 1000].map((ms) => {
        cluster.age(ms);
        return cluster.read();
      });
    },
    correct: [1, 1, 2, 2],
    wrong: [1, 1, 1, 1],
  },
  {
    bug: 'never-syncs',
    happens(cluster) {
      cluster.write(1);
      cluster.crash('n1');
      cluster.start('n1');
      return cluster.read();
    },
    correct: 1,
    wrong: undefined,
  },
];

testBugScenarios({ bugs, situations, open: (options) => new Cluster(options) });
