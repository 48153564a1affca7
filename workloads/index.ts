/** The built-in workloads. */
import type { Workload } from '../harness/parts/test-parts.ts';
import { atomicCommitWorkload } from './atomic-commit.ts';
import { bankWorkload } from './bank.ts';
import { cacheWorkload } from './cache.ts';
import { causalWorkload } from './causal.ts';
import { causalReverseWorkload } from './causal-reverse.ts';
import { consensusWorkload } from './consensus.ts';
import { counterWorkload } from './counter.ts';
import { echoWorkload } from './echo.ts';
import { fencingWorkload } from './fencing.ts';
import { fileWorkload } from './file.ts';
import { jobsWorkload } from './jobs.ts';
import { kafkaWorkload } from './kafka.ts';
import { durableWorkload, keyValueWorkload } from './key-value.ts';
import { leaseWorkload } from './lease.ts';
import { listAppendWorkload } from './list-append.ts';
import { lockWorkload } from './lock.ts';
import { longForkWorkload } from './long-fork.ts';
import { monotonicWorkload } from './monotonic.ts';
import { queueWorkload, workQueueWorkload } from './queue.ts';
import { registerWorkload } from './register.ts';
import { rwRegisterWorkload } from './rw-register.ts';
import { sequentialWorkload } from './sequential.ts';
import { setWorkload } from './set.ts';
import { setFullWorkload } from './set-full.ts';
import { siblingsWorkload } from './siblings.ts';
import { streamWorkload } from './stream.ts';
import { tasksWorkload } from './tasks.ts';
import { testCommandsWorkload } from './test-commands.ts';
import { uniqueIdsWorkload } from './unique-ids.ts';
import { watchWorkload } from './watch.ts';
import { writeSkewWorkload } from './write-skew.ts';

export const workloads: ReadonlyMap<string, Workload> = new Map(
  [
    registerWorkload,
    keyValueWorkload,
    durableWorkload,
    cacheWorkload,
    listAppendWorkload,
    rwRegisterWorkload,
    bankWorkload,
    queueWorkload,
    workQueueWorkload,
    setWorkload,
    setFullWorkload,
    tasksWorkload,
    counterWorkload,
    lockWorkload,
    fencingWorkload,
    longForkWorkload,
    uniqueIdsWorkload,
    writeSkewWorkload,
    monotonicWorkload,
    sequentialWorkload,
    causalWorkload,
    causalReverseWorkload,
    kafkaWorkload,
    streamWorkload,
    fileWorkload,
    jobsWorkload,
    atomicCommitWorkload,
    consensusWorkload,
    siblingsWorkload,
    watchWorkload,
    leaseWorkload,
    echoWorkload,
    testCommandsWorkload,
  ].map((workload) => [workload.name, workload]),
);
