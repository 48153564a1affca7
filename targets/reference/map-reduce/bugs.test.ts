/** For each bug, a minimal scenario in which it differs from the correct protocol. */
import { testBugScenarios } from '../../shared/machines/testing/bug-scenarios.ts';
import { bugs } from './bugs.ts';
import { Cluster } from './testing/cluster.ts';

interface Situation {
  readonly bug: string;
  /** Runs the scenario, and returns the job's result as a client sees it. */
  readonly happens: (cluster: Cluster) => string;
  readonly correct: string;
  readonly wrong: string;
}

/** Completes the only map task, then restarts its worker before any reducer has fetched the output. */
function losesOutput(cluster: Cluster): string {
  cluster.submit(['a', 'b', 'a']);
  cluster.pass('ask', 'assign');
  const [mapper] = cluster.nodes.filter(({ timers }) => timers.has('work'));
  cluster.work();
  cluster.pass('completed', 'assign');
  cluster.crash(mapper!.id);
  cluster.start(mapper!.id);
  cluster.finish();
  cluster.elapse(20);
  return cluster.result();
}

const situations: readonly Situation[] = [
  {
    bug: 'commits-each-attempt',
    happens(cluster) {
      cluster.submit(['a', 'b', 'a']);
      cluster.settle();
      cluster.work();
      cluster.settle();
      cluster.wait('n1', 2);
      cluster.finish();
      return cluster.result();
    },
    correct: 'a=2 b=1',
    wrong: 'a=2 a=2 b=1 b=1',
  },
  { bug: 'keeps-lost-output', happens: losesOutput, correct: 'a=2 b=1', wrong: 'running' },
  { bug: 'lost-is-empty', happens: losesOutput, correct: 'a=2 b=1', wrong: '' },
  {
    bug: 'counts-copies',
    happens(cluster) {
      cluster.submit(['a'], ['b']);
      cluster.settle();
      cluster.wait('n1', 2);
      cluster.settle();
      cluster.work();
      const ofFirst = cluster.inFlight('completed').filter(({ body }) => 'task' in body && body.task === 0);
      cluster.network.splice(0);
      for (const completed of ofFirst) cluster.receive(completed);
      cluster.finish();
      cluster.elapse(1);
      return cluster.result();
    },
    correct: 'a=1 b=1',
    wrong: 'a=1',
  },
  {
    bug: 'forgets-commits',
    happens(cluster) {
      cluster.submit(['a']);
      cluster.finish();
      cluster.crash('n1');
      cluster.start('n1');
      return cluster.result();
    },
    correct: 'a=1',
    wrong: 'running',
  },
  {
    bug: 'reuses-attempts',
    happens(cluster) {
      cluster.submit(['a', 'b'], ['b']);
      cluster.settle();
      cluster.work();
      cluster.settle();
      cluster.work();
      const [committed] = cluster.inFlight('completed');
      cluster.network.splice(0);
      cluster.receive(committed!);
      cluster.sync('n1');
      cluster.crash('n1');
      cluster.start('n1');
      cluster.finish();
      return cluster.result();
    },
    correct: 'a=1 b=2',
    wrong: 'running',
  },
  {
    bug: 'ends-at-last-part',
    happens(cluster) {
      cluster.submit(['a', 'b', 'c', 'd', 'e', 'f']);
      cluster.settle();
      cluster.work();
      cluster.pass('completed', 'assign', 'fetch');
      const parts = cluster.inFlight('part').reverse();
      cluster.network.splice(0);
      for (const part of parts) {
        cluster.receive(part);
        cluster.work();
      }
      cluster.finish();
      return cluster.result();
    },
    correct: 'a=1 b=1 c=1 d=1 e=1 f=1',
    wrong: 'e=1 f=1',
  },
  {
    bug: 'accepts-again',
    happens(cluster) {
      cluster.submit(['a']);
      cluster.finish();
      cluster.submit(['b']);
      cluster.finish();
      return cluster.result();
    },
    correct: 'a=1',
    wrong: 'b=1',
  },
];

testBugScenarios({ bugs, situations, open: (options) => new Cluster(options) });
