import { systemOf } from '../../shared/disk-fault-handling.ts';
import { untoleratedDamage as except } from '../../shared/machines/guarantees.ts';
import { forService } from '../../shared/machines/index.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { invariants } from './invariants.ts';
import { SingleDecreePaxos } from './single-decree-paxos.ts';

export const singleDecreePaxos = systemOf(SingleDecreePaxos, {
  name: 'single-decree-paxos',
  summary: 'Single-decree Paxos: one leaderless decision per key.',
  sources: ['Leslie Lamport: Paxos Made Simple (ACM SIGACT News, 2001), section 2'],
  services: ['consensus'],
  defaultWorkload: 'consensus',
  configure: (service) => forService('single-decree-paxos', service, new Map([['consensus', correct]])),
  bugs,
  toleratesDiskDamage: true,
  invariants,
  servesMajority: { afterMs: 2000 },
  guarantees: [
    { property: 'consensus', under: 'all', except },
    { property: 'recovery', under: 'all', except },
    { property: 'invariants', under: 'all', except },
  ],
  countedCoveragePoints: { conflicts: ['preempted', 'value-adopted'] },
  coveragePoints: {
    'acceptor-restored': 'A restarted node recovered its promises and acceptances from disk (§2.2).',
    'prepare-repeated': 'A proposer timed out waiting for promises and resent its prepare request.',
    'accept-repeated': 'A proposer timed out waiting for acceptances and resent its accept request.',
    preempted: 'A proposer saw a higher ballot and abandoned its own (§2.2).',
    'value-adopted': 'A proposer adopted a reported value instead of its own (§2.2, P2c).',
    'learned-by-proposing': 'A node proposed a reported value in order to answer a learn request (§2.3).',
    'nothing-chosen': 'A learn request found that no value had been chosen.',
    unavailable: 'A request was rejected without effect because no quorum responded in time.',
  },
});
