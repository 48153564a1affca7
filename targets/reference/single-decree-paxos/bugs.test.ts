/** The smallest scenario in which each bug behaves differently from the correct protocol. */

import { describe, expect, test } from 'vitest';
import { bugs } from './bugs.ts';

import type { Proposal } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

const proposal = (ballot: number, value: number): Proposal => ({ ballot, value });

/** n1 handles a prepare or accept request from n3, then restarts. */
function restarted(cluster: Cluster, what: 'prepare' | 'accept', ballot: number, value = 0): void {
  cluster.inject('n3', 'n1', what === 'prepare' ? { type: what, ballot } : { type: what, ballot, value });
  cluster.crash('n1');
  cluster.start('n1');
}

/** n1 starts proposing 7 and receives its own promise and one for each entry of `reports`. */
function proposerOf7(cluster: Cluster, reports: Readonly<Record<string, Proposal | null>>): void {
  cluster.propose('n1', 7);
  cluster.sync('n1');
  cluster.pass('n1', 'n1');
  const { ballot } = cluster.instance('n1');
  for (const [from, accepted] of Object.entries(reports)) cluster.promise(from, 'n1', ballot, accepted);
}

const typeFrom = (cluster: Cluster, src: string, dest: string): string | undefined => cluster.lastFrom(src, dest)?.type;

interface Situation {
  readonly bug: BugName;
  readonly nodes?: number;
  /** Runs the scenario and returns the observed outcome. */
  readonly happens: (cluster: Cluster) => unknown;
  readonly correct: unknown;
  readonly wrong: unknown;
}

const situations: readonly Situation[] = [
  {
    bug: 'forgets-promise',
    happens(cluster) {
      restarted(cluster, 'prepare', cluster.ballot(2, 'n3'));
      cluster.inject('n2', 'n1', { type: 'accept', ballot: cluster.ballot(1, 'n2'), value: 8 });
      return [typeFrom(cluster, 'n1', 'n3'), typeFrom(cluster, 'n1', 'n2')];
    },
    correct: ['promise', 'preempted'],
    wrong: ['promise', 'accepted'],
  },
  {
    bug: 'forgets-acceptance',
    happens(cluster) {
      restarted(cluster, 'accept', cluster.ballot(1, 'n3'), 9);
      cluster.inject('n2', 'n1', { type: 'prepare', ballot: cluster.ballot(2, 'n2') });
      return cluster.lastFrom<{ type: 'promise'; accepted: Proposal | null }>('n1', 'n2')?.accepted;
    },
    correct: proposal(5, 9),
    wrong: null,
  },
  {
    bug: 'forgets-ballot',
    happens(cluster) {
      const ballotOf = (value: number): number => {
        cluster.propose('n1', value);
        while (cluster.sync('n1'));
        return cluster.instance('n1').ballot;
      };
      const first = ballotOf(7);
      cluster.crash('n1');
      cluster.start('n1');
      return ballotOf(8) > first;
    },
    correct: true,
    wrong: false,
  },
  {
    bug: 'replies-before-sync',
    happens(cluster) {
      const { network } = cluster;
      cluster.receive({ src: 'n3', dest: 'n1', body: { type: 'prepare', instance: 'x', ballot: 5 } as never });
      return network.some(({ src }) => src === 'n1');
    },
    correct: false,
    wrong: true,
  },
  {
    bug: 'ignores-accepted-value',
    nodes: 5,
    happens(cluster) {
      proposerOf7(cluster, { n2: proposal(1, 8), n3: null });
      return cluster.instance('n1').proposal?.value;
    },
    correct: 8,
    wrong: 7,
  },
  {
    bug: 'highest-by-arrival',
    nodes: 5,
    happens(cluster) {
      proposerOf7(cluster, { n2: proposal(2, 8), n3: proposal(1, 9) });
      return cluster.instance('n1').proposal?.value;
    },
    correct: 8,
    wrong: 9,
  },
  {
    bug: 'accepts-below-promise',
    happens(cluster) {
      cluster.inject('n3', 'n1', { type: 'prepare', ballot: cluster.ballot(2, 'n3') });
      cluster.inject('n2', 'n1', { type: 'accept', ballot: cluster.ballot(1, 'n2'), value: 8 });
      return [typeFrom(cluster, 'n1', 'n2'), cluster.instance('n1').accepted];
    },
    correct: ['preempted', null],
    wrong: ['accepted', proposal(4, 8)],
  },
  {
    bug: 'reused-ballot',
    happens(cluster) {
      cluster.propose('n1', 7);
      cluster.propose('n2', 8);
      return cluster.instance('n1').ballot === cluster.instance('n2').ballot;
    },
    correct: false,
    wrong: true,
  },
  {
    bug: 'minority-quorum',
    nodes: 5,
    happens(cluster) {
      proposerOf7(cluster, { n2: null });
      return cluster.instance('n1').phase;
    },
    correct: 'prepare',
    wrong: 'accept',
  },
  {
    bug: 'skips-phase-1',
    happens(cluster) {
      proposerOf7(cluster, { n2: null });
      cluster.inject('n3', 'n1', { type: 'preempted', ballot: cluster.ballot(2, 'n3') });
      cluster.timeout('n1');
      return cluster.instance('n1').phase;
    },
    correct: 'prepare',
    wrong: 'accept',
  },
  {
    bug: 'learns-from-one',
    nodes: 5,
    happens(cluster) {
      proposerOf7(cluster, { n2: null, n3: null });
      cluster.inject('n2', 'n1', { type: 'accepted', ballot: cluster.instance('n1').ballot });
      return cluster.instance('n1').decided?.value;
    },
    correct: undefined,
    wrong: 7,
  },
  {
    bug: 'learns-from-report',
    nodes: 5,
    happens(cluster) {
      proposerOf7(cluster, { n2: proposal(1, 8), n3: null });
      return cluster.instance('n1').decided?.value;
    },
    correct: undefined,
    wrong: 8,
  },
  {
    bug: 'learns-alone',
    happens(cluster) {
      return cluster.replyValue('n1', cluster.learn('n1'));
    },
    correct: undefined,
    wrong: null,
  },
];

describe('each bug changes the outcome of its scenario', () => {
  for (const { bug, nodes = 3, happens, correct, wrong } of situations) {
    test(bug, () => {
      expect(happens(new Cluster({ nodes }))).toEqual(correct);
      expect(happens(new Cluster({ nodes, bug }))).toEqual(wrong);
    });
  }
});

test('every bug has a scenario, a summary, and a section citation', () => {
  expect(situations.map(({ bug }) => bug).sort()).toEqual(bugs.map(({ name }) => name).sort());
  for (const { name, summary, source, config } of bugs) {
    expect(config).toEqual({ bug: name });
    expect(summary).toMatch(/^[A-Z].*\.$/s);
    expect(source).toMatch(/§2\.\d/);
  }
});
