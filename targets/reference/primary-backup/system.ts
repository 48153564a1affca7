import { systemOf } from '../../shared/disk-fault-handling.ts';
import { machineFor, machines } from '../../shared/machines/index.ts';
import { logParameters, snapshotTrigger } from '../../shared/replicated-log/tuning-parameters.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { guaranteesWith } from './guarantees.ts';
import { invariants } from './invariants.ts';
import { PrimaryBackup } from './primary-backup.ts';

export const primaryBackup = systemOf(PrimaryBackup, {
  name: 'primary-backup',
  summary: 'Primary-backup replication with a view service: synchronous, semi-synchronous, or async.',
  sources: [
    'Peter Alsberg, John Day: A Principle for Resilient Sharing of Distributed Resources (ICSE 1976)',
    'Wei Lin et al.: PacificA: Replication in Log-Based Distributed Storage Systems (Microsoft Research, 2008)',
    'https://pdos.csail.mit.edu/archive/6.824-2013/labs/lab-2.html',
  ],
  services: [...machines.keys()],
  defaultWorkload: 'register',
  configure: (service) => correct(machineFor('primary-backup', service)),
  bugs,
  options: [
    {
      name: 'replication',
      values: ['synchronous', 'semi-synchronous', 'asynchronous'],
      summary: 'How many backups must have a write before it is acknowledged: all, one, or none.',
      field: 'replication',
    },
  ],
  tuningParameters: logParameters,
  invariants,
  guarantees: guaranteesWith({}),
  guaranteesWith,
  countedCoveragePoints: { elections: 'took-over', conflicts: ['log-truncated'] },
  triggers: [
    {
      name: 'fail-over',
      summary: 'A node has just become primary, and may have notified some of the other nodes.',
      condition: { coveragePoint: 'took-over' },
    },
    {
      name: 'view-change',
      summary: 'A primary has just gained or lost a backup.',
      condition: { coveragePoint: 'backups-changed' },
    },
    {
      name: 'commit',
      summary: 'A primary has committed writes but has not yet announced it.',
      condition: { grows: 'commitIndex' },
      primary: true,
    },
    snapshotTrigger,
  ],
  coveragePoints: {
    'took-over': 'A node became the primary.',
    'not-in-view': 'A candidate did not take over because it was not in the latest view.',
    'backups-changed': 'A primary changed its set of backups.',
    'stepped-down': 'A primary stepped down because it reached neither all its backups nor a majority.',
    'backed-up': "A primary backed up in a node's log to find the last matching entry.",
    'log-truncated': "A node removed entries that conflicted with the primary's.",
    'acknowledged-lost': 'A node rolled back acknowledged writes that the new primary lacked.',
    'state-transferred': "A node installed the primary's snapshot.",
    'snapshot-taken': 'A node replaced a prefix of its log with a snapshot.',
    'request-retried': 'A node resent an unanswered request to the primary.',
    'command-deduplicated': 'A duplicate of an applied command was skipped.',
    unavailable: 'A request was rejected without effect because no primary was known or a read timed out.',
  },
});
