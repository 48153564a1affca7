import { systemOf } from '../../shared/disk-fault-handling.ts';
import { replicatedGuarantees } from '../../shared/machines/guarantees.ts';
import { machineFor, machines } from '../../shared/machines/index.ts';
import { logParameters, snapshotTrigger } from '../../shared/replicated-log/tuning-parameters.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { invariants } from './invariants.ts';
import { Paxos } from './paxos.ts';

export const paxos = systemOf(Paxos, {
  name: 'paxos',
  summary: 'Multi-Paxos: a replicated log with snapshots, client sessions, and linearizable reads.',
  sources: [
    'Leslie Lamport: Paxos Made Simple (ACM SIGACT News, 2001)',
    'Tushar Chandra, Robert Griesemer, Joshua Redstone: Paxos Made Live (PODC 2007)',
    'Robbert van Renesse, Deniz Altinbuken: Paxos Made Moderately Complex (ACM Computing Surveys, 2015)',
  ],
  services: [...machines.keys()],
  defaultWorkload: 'register',
  configure: (service) => correct(machineFor('paxos', service)),
  bugs,
  toleratesDiskDamage: true,
  tuningParameters: [
    ...logParameters,
    {
      name: 'slots-per-message',
      summary: 'maximum slots per accept request',
      field: 'maxPValuesPerMessage',
      default: 64,
      min: 1,
      max: 100_000,
    },
  ],
  invariants,
  servesMajority: { afterMs: 2000 },
  guarantees: replicatedGuarantees,
  countedCoveragePoints: { elections: 'leader-elected', conflicts: ['preempted', 'value-adopted'] },
  triggers: [
    {
      name: 'election',
      summary: 'A quorum has promised, and the new leader may have sent its first proposals.',
      condition: { coveragePoint: 'leader-elected' },
    },
    {
      name: 'commit',
      summary: 'A leader has learned that slots are chosen but has not yet announced it.',
      condition: { grows: 'chosen' },
      primary: true,
    },
    snapshotTrigger,
  ],
  coveragePoints: {
    'leader-elected': 'A proposer received a quorum of promises and started phase 2 (Paxos Made Simple, §3).',
    'prepare-repeated': 'A proposer timed out waiting for promises and resent its prepare request.',
    'prepare-ignored': 'A node ignored a prepare request because it had an active leader (Paxos Made Live, §5.2).',
    preempted: 'A proposer or leader saw a higher ballot and stepped down (Paxos Made Moderately Complex, §3).',
    'stepped-down': 'A leader stepped down because no quorum responded.',
    'value-adopted': 'A new leader adopted a value that an acceptor reported (Paxos Made Simple, §2.2, phase 2a).',
    'gap-filled': 'A new leader filled an empty slot with a no-op (Paxos Made Simple, §3).',
    'slots-resent': 'A leader resent slots that a follower had missed.',
    'snapshot-taken': 'A node took a snapshot of its applied state (Paxos Made Live, §5.5).',
    'snapshot-installed': 'A node installed a snapshot from another node.',
    'ballot-confirmed': 'A leader started a round to confirm its ballot before serving reads.',
    'request-retried': 'A node resent an unanswered request to the leader.',
    'command-deduplicated': 'A duplicate of an applied command was skipped.',
    unavailable: 'A request was rejected without effect because no leader was known or a read timed out.',
  },
});
