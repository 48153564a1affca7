/** The smallest scenario in which each bug behaves differently from the correct protocol. */
import { testBugScenarios } from '../../shared/machines/testing/bug-scenarios.ts';
import { bugs } from './bugs.ts';
import type { ThreePhaseMessage } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

const tx = 'n1.1.1';

const tell = (cluster: Cluster, src: string, dest: string, body: ThreePhaseMessage): void =>
  cluster.receive({ src, dest, body });

function vote(cluster: Cluster): void {
  cluster.transact('n1');
  cluster.pass('vote-request');
}

function restart(cluster: Cluster, id: string): void {
  cluster.crash(id);
  cluster.start(id);
}

/** Crashes the coordinator permanently and lets the other sites time out. */
function terminate(cluster: Cluster): readonly string[] {
  cluster.crash('n1');
  cluster.network.length = 0;
  for (let i = 0; i < 40; i++) {
    for (const id of ['n2', 'n3']) cluster.wait(id, 1);
    cluster.settle();
  }
  return cluster.states();
}

interface Situation {
  readonly bug: string;
  /** Runs the scenario and returns the observed outcome. */
  readonly happens: (cluster: Cluster) => unknown;
  readonly correct: unknown;
  readonly wrong: unknown;
}

const situations: readonly Situation[] = [
  {
    bug: 'no-precommit',
    happens(cluster) {
      vote(cluster);
      cluster.pass('vote');
      return cluster.states();
    },
    correct: ['wait', 'wait', 'wait'],
    wrong: ['committed', 'wait', 'wait'],
  },
  {
    bug: 'recovers-by-abort',
    happens(cluster) {
      vote(cluster);
      restart(cluster, 'n3');
      return cluster.states();
    },
    correct: ['wait', 'wait', 'wait'],
    wrong: ['wait', 'wait', 'aborted'],
  },
  {
    bug: 'wait-not-durable',
    happens(cluster) {
      vote(cluster);
      restart(cluster, 'n3');
      return cluster.states();
    },
    correct: ['wait', 'wait', 'wait'],
    wrong: ['wait', 'wait', 'initial'],
  },
  {
    bug: 'precommit-aborts',
    happens(cluster) {
      vote(cluster);
      tell(cluster, 'n1', 'n2', { type: 'precommit', tx });
      return terminate(cluster);
    },
    correct: ['down', 'committed', 'committed'],
    wrong: ['down', 'aborted', 'aborted'],
  },
  {
    bug: 'commits-from-wait',
    happens(cluster) {
      vote(cluster);
      return terminate(cluster);
    },
    correct: ['down', 'aborted', 'aborted'],
    wrong: ['down', 'committed', 'committed'],
  },
  {
    bug: 'impatient',
    happens(cluster) {
      vote(cluster);
      cluster.wait('n1', 1);
      return cluster.states();
    },
    correct: ['wait', 'wait', 'wait'],
    wrong: ['aborted', 'wait', 'wait'],
  },
];

testBugScenarios({ bugs, situations, open: (options) => new Cluster(options), source: /^Skeen 1981, |§\d/ });
