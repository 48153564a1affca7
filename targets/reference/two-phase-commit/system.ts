import { systemOf } from '../../shared/disk-fault-handling.ts';
import { forService } from '../../shared/machines/index.ts';
import { bugs } from './bugs.ts';
import { commitTriggers } from './commit-trace.ts';
import { correct } from './config.ts';
import { invariants } from './invariants.ts';
import { checkpointParameter } from './record-log.ts';
import { shardedServices } from './sharded-services.ts';
import { TwoPhaseCommit } from './two-phase-commit.ts';

const except = 'faults that lose or change what was synced to disk';

export const twoPhaseCommit = systemOf(TwoPhaseCommit, {
  name: 'two-phase-commit',
  summary: 'Two-phase commit over sharded data, with strict two-phase locking and presumed abort.',
  sources: [
    'C. Mohan, Bruce Lindsay, Ron Obermarck: Transaction Management in the R* Distributed Database Management System (ACM TODS, 1986)',
    'Philip Bernstein, Vassos Hadzilacos, Nathan Goodman: Concurrency Control and Recovery in Database Systems (1987), chapters 3 and 7',
    'Daniel Rosenkrantz, Richard Stearns, Philip Lewis: System Level Concurrency Control for Distributed Database Systems (ACM TODS, 1978)',
    'Jim Gray: Notes on Data Base Operating Systems (1978)',
  ],
  services: [...shardedServices.keys()],
  defaultWorkload: 'list-append',
  configure: (service) => correct(forService('two-phase-commit', service, shardedServices)),
  bugs,
  tuningParameters: [checkpointParameter],
  invariants,
  blocks: true,
  guarantees: [
    'atomic-commitment',
    'list-append',
    'rw-register',
    'long-fork',
    'linearizable',
    'causal',
    'bank',
    'recovery',
    'invariants',
  ].map((property) => ({ property, under: 'all', except })),
  countedCoveragePoints: { conflicts: ['waited-for-lock'] },
  triggers: [
    {
      name: 'prepared',
      summary: 'A participant has voted yes and does not yet know the decision.',
      condition: { during: 'uncertain' },
    },
    ...commitTriggers,
  ],
  coveragePoints: {
    'waited-for-lock': 'A transaction had to wait for a lock.',
    wounded: 'An older transaction took the locks of a younger one (wound-wait).',
    'voted-no': 'A participant voted no.',
    'read-only-vote': 'A participant without writes released its locks when it voted.',
    'coordinator-timed-out': 'A coordinator aborted because execution or voting timed out.',
    'participant-timed-out': 'A participant timed out and aborted a transaction that it had not voted on.',
    'decision-inquired': 'A prepared participant asked for the decision.',
    'abort-presumed': 'A coordinator answered abort for an unknown transaction.',
    'commit-repeated': 'A coordinator resent an unacknowledged commit.',
    'commit-resumed': 'A restarted coordinator found an unacknowledged commit in its log.',
    'prepared-restored': 'A restarted participant found a prepared transaction in its log.',
    'checkpoint-taken': 'A node replaced its log with a checkpoint.',
  },
});
