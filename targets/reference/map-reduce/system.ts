import { systemOf } from '../../shared/disk-fault-handling.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { invariants } from './invariants.ts';
import { MapReduce } from './map-reduce.ts';

const durable = 'faults that lose or change synced data, because the master has the only copy of the output';

export const mapReduce = systemOf(MapReduce, {
  name: 'map-reduce',
  summary: 'MapReduce: a master schedules tasks on workers, re-executes lost ones, and commits once.',
  sources: [
    'Jeffrey Dean, Sanjay Ghemawat: MapReduce: Simplified Data Processing on Large Clusters (OSDI 2004)',
    'Matei Zaharia et al.: Resilient Distributed Datasets (NSDI 2012)',
  ],
  services: ['jobs'],
  defaultWorkload: 'jobs',
  configure: () => correct,
  bugs,
  options: [
    {
      name: 'master-failure',
      values: ['recovers', 'aborts'],
      summary: 'Whether a restarted master resumes running jobs, or fails them as in the paper.',
      field: 'masterFailure',
    },
  ],
  tuningParameters: [
    {
      name: 'reduce-tasks',
      summary: 'reduce tasks and output files per job',
      field: 'partitions',
      default: correct.partitions,
      min: 1,
      max: 100,
    },
    {
      name: 'pairs-per-part',
      summary: 'maximum pairs per shuffle message',
      field: 'pairsPerPart',
      default: correct.pairsPerPart,
      min: 1,
      max: 100_000,
    },
    {
      name: 'task-ms',
      summary: 'maximum milliseconds per task, once its input has arrived',
      field: 'taskMsMax',
      default: correct.taskMsMax,
      min: 1,
      max: 1000,
    },
  ],
  invariants,
  guarantees: ['exactly-once-result', 'recovery', 'invariants'].map((property) => ({
    property,
    under: 'all',
    except: durable,
  })),
  triggers: [
    {
      name: 'commit',
      summary: "The master has committed a task's output, but it is not yet durable.",
      condition: { grows: 'commits' },
    },
  ],
  coveragePoints: {
    recovered: 'A restarted master resumed unfinished jobs (§3.3).',
    'worker-failed': 'The master marked a silent worker as failed and reset its tasks (§3.3).',
    'input-lost': 'A worker could not fetch the output of an earlier task.',
    'backup-begun': 'The master started a backup for a slow task (§3.6).',
    'copy-ignored': 'The master ignored a duplicate completion of a task (§3.3).',
    unavailable: 'A read failed because the master did not respond.',
  },
});
