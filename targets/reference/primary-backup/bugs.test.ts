/** The smallest scenario in which each bug behaves differently from the correct protocol. */
import { describe, expect, test } from 'vitest';
import type { Message } from '../../../node-contract/message.ts';
import { testBugScenarios } from '../../shared/machines/testing/bug-scenarios.ts';
import { findsViolation } from '../../shared/machines/testing/schedules.ts';
import { bugs } from './bugs.ts';
import type { PrimaryBackupBody } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

interface Situation {
  readonly bug: string;
  readonly nodes?: number;
  /** Runs the scenario and returns the observed outcome. */
  readonly happens: (cluster: Cluster) => unknown;
  readonly correct: unknown;
  readonly wrong: unknown;
}

const write = { type: 'write', key: 'x', value: 1 } as PrimaryBackupBody;

const situations: readonly Situation[] = [
  {
    bug: 'stale-primary',
    happens(cluster) {
      cluster.elect('n1');
      cluster.write('n1', 1);
      cluster.elect('n2', ['n1']);
      cluster.write('n2', 2, ['n1']);
      return [cluster.read('n2', ['n1']), cluster.read('n1', ['n1'])];
    },
    correct: [2, undefined],
    wrong: [2, 1],
  },
  {
    bug: 'takes-over-unasked',
    happens(cluster) {
      cluster.elect('n1');
      cluster.timeout('n3');
      return ['n1', 'n3'].map((id) => cluster.state(id).role);
    },
    correct: ['primary', 'candidate'],
    wrong: ['primary', 'primary'],
  },
  {
    bug: 'drops-silent-first',
    nodes: 5,
    happens(cluster) {
      cluster.elect('n1');
      cluster.heartbeat('n1');
      cluster.fire('n1', 'check-quorum');
      cluster.heartbeat('n1', ['n5']);
      cluster.fire('n1', 'check-quorum');
      // Drop the primary's view change before it reaches the view service.
      while (cluster.sync('n1'));
      cluster.network.splice(0);
      const id = cluster.request('c1', 'n1', write);
      const toOthers = cluster.network.filter(({ dest }) => dest !== 'n5');
      cluster.network.splice(0, cluster.network.length, ...toOthers);
      cluster.pass('update', 'update-reply', 'log-durable');
      return cluster.reply('c1', id)?.type;
    },
    correct: undefined,
    wrong: 'write_ok',
  },
  {
    bug: 'joins-early',
    happens(cluster) {
      cluster.elect('n1');
      cluster.check('n1', ['n3']);
      for (let value = 0; value < 200; value++) cluster.write('n1', value, ['n3']);
      // Only the first 64 entries reach n3.
      cluster.fire('n1', 'heartbeat');
      while (cluster.state('n3').lastIndex < 64) cluster.deliver(0);
      while (cluster.sync('n3'));
      const reply = cluster.network.find(({ src, body }) => src === 'n3' && body.type === 'update-reply');
      cluster.network.splice(0);
      cluster.receive(reply as Message<PrimaryBackupBody>);
      cluster.pass('prepare-view', 'promise-view', 'accept-view', 'view-accepted');
      return cluster.state('n1').view.backups;
    },
    correct: ['n2'],
    wrong: ['n2', 'n3'],
  },
  {
    bug: 'majority-is-enough',
    happens(cluster) {
      cluster.elect('n1');
      return cluster.write('n1', 1, ['n3']);
    },
    correct: false,
    wrong: true,
  },
  {
    bug: 'follows-deposed',
    happens(cluster) {
      cluster.elect('n1');
      cluster.elect('n2', ['n1']);
      cluster.fire('n1', 'heartbeat');
      cluster.deliver(cluster.network.findIndex(({ dest }) => dest === 'n3'));
      return cluster.network.findLast(({ src }) => src === 'n3')?.body.type;
    },
    correct: 'deposed',
    wrong: 'update-reply',
  },
  {
    bug: 'old-view',
    happens(cluster) {
      cluster.elect('n1');
      cluster.check('n1', ['n3']);
      cluster.write('n1', 1, ['n3']);
      cluster.crash('n1');
      cluster.fire('n2', 'silence');
      for (let tries = 0; tries < 3 && !cluster.isPrimary('n3'); tries++) {
        cluster.timeout('n3');
        cluster.settle();
      }
      return cluster.state('n3').role;
    },
    correct: 'candidate',
    wrong: 'primary',
  },
  {
    bug: 'forgets-view',
    happens(cluster) {
      cluster.elect('n1');
      cluster.check('n1', ['n3']);
      cluster.crash('n2');
      cluster.start('n2');
      return cluster.state('n2').view.backups;
    },
    correct: ['n2'],
    wrong: ['n1', 'n2', 'n3'],
  },
  {
    bug: 'keeps-tail',
    happens(cluster) {
      cluster.elect('n1');
      cluster.write('n1', 1);
      cluster.write('n1', 2, ['n1']);
      cluster.elect('n2', ['n1']);
      cluster.heartbeat('n2');
      return cluster.state('n1').termAt(3) === cluster.state('n2').termAt(3);
    },
    correct: true,
    wrong: false,
  },
  {
    bug: 'ack-before-sync',
    happens(cluster) {
      cluster.elect('n1');
      cluster.request('c1', 'n1', write);
      cluster.deliver(cluster.network.findIndex(({ dest }) => dest === 'n2'));
      return cluster.network.some(({ src, body }) => src === 'n2' && body.type === 'update-reply');
    },
    correct: false,
    wrong: true,
  },
  {
    bug: 'duplicate-apply',
    happens(cluster) {
      cluster.elect('n1');
      cluster.request('c1', 'n2', write);
      const forward = cluster.network.find(({ body }) => body.type === 'forward') as Message<PrimaryBackupBody>;
      cluster.settle();
      cluster.write('n1', 2);
      cluster.receive(forward);
      cluster.settle();
      return cluster.read('n1');
    },
    correct: 2,
    wrong: 1,
  },
];

testBugScenarios({ bugs, situations, open: (options) => new Cluster(options), right: { readMode: 'confirm' } });

describe('random schedules detect each bug', () => {
  const often = ['stale-primary', 'takes-over-unasked', 'joins-early', 'majority-is-enough', 'keeps-tail'];
  test.each([...often, 'duplicate-apply', 'follows-deposed'])('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ service: 'txn', bug }), 100)).toBe(true);
  });
});
