import { type FaultName, faultsWhere, needsServers } from '../../../node-contract/fault.ts';
import { systemOf } from '../../shared/disk-fault-handling.ts';
import { forService } from '../../shared/machines/index.ts';
import { commitTriggers } from '../two-phase-commit/commit-trace.ts';
import { agreement } from '../two-phase-commit/invariants.ts';
import { checkpointParameter } from '../two-phase-commit/record-log.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { ThreePhaseCommit } from './three-phase-commit.ts';

/** The faults that do not delay anything beyond the protocol's timeouts. */
const toleratedFaults: readonly FaultName[] = [
  ...faultsWhere((fault) => fault.stops && fault.loses !== 'nothing' && !needsServers(fault)),
  'bump',
  'duplicate',
  'reorder',
];

const except = 'delays that exceed its timeouts, and faults that lose or change what was synced to disk';

export const threePhaseCommit = systemOf(ThreePhaseCommit, {
  name: 'three-phase-commit',
  summary: 'Three-phase commit: nonblocking under crashes, but unsafe under partitions by design.',
  sources: [
    'Dale Skeen: Nonblocking Commit Protocols (SIGMOD, 1981)',
    'Philip Bernstein, Vassos Hadzilacos, Nathan Goodman: Concurrency Control and Recovery in Database Systems (1987), section 7.5',
  ],
  services: ['atomic-commit'],
  defaultWorkload: 'atomic-commit',
  configure: (service) => forService('three-phase-commit', service, new Map([['atomic-commit', correct]])),
  bugs,
  tuningParameters: [checkpointParameter],
  invariants: agreement,
  guarantees: [
    { property: 'atomic-commitment', under: toleratedFaults, except },
    { property: 'invariants', under: toleratedFaults, except },
    { property: 'recovery', under: 'all', except },
  ],
  triggers: [
    {
      name: 'prepared',
      summary: 'A site has voted yes and does not yet know the decision.',
      condition: { during: 'uncertain' },
    },
    ...commitTriggers,
  ],
  coveragePoints: {
    'voted-no': 'A site voted no.',
    'vote-missing': 'A coordinator aborted because a vote timed out.',
    'acknowledgement-missing': 'A coordinator committed without acknowledgements from sites that it presumed failed.',
    'took-over': 'A site took over from an unresponsive coordinator.',
    'terminated-by-commit': 'A new coordinator found a site in precommit and moved the others to precommit.',
    'aborted-before-vote': 'A site was asked about an unknown transaction and aborted it.',
    recovering: 'A restarted site found an undecided transaction in its log.',
    'decided-after-total-failure': 'After a total failure, the sites decided together once all had recovered.',
    forgotten: 'A site forgot old decisions after every other site confirmed that it did not need them.',
    'checkpoint-taken': 'A node replaced its log with a checkpoint.',
  },
});
