/** The reference targets, by name. */
import type { NodeSystem } from '../../node-contract/system.ts';
import { cache } from './cache/system.ts';
import { chunkStore } from './chunk-store/system.ts';
import { dynamo } from './dynamo/system.ts';
import { echo } from './echo/echo.ts';
import { lockService } from './lock-service/system.ts';
import { logBroker } from './log-broker/system.ts';
import { mapReduce } from './map-reduce/system.ts';
import { paxos } from './paxos/system.ts';
import { primaryBackup } from './primary-backup/system.ts';
import { raft } from './raft/system.ts';
import { shardedKv } from './sharded-kv/system.ts';
import { singleDecreePaxos } from './single-decree-paxos/system.ts';
import { threePhaseCommit } from './three-phase-commit/system.ts';
import { twoPhaseCommit } from './two-phase-commit/system.ts';

// The casts erase each system's state, configuration, and message types, which callers do not need.
export const targets: ReadonlyMap<string, NodeSystem> = new Map(
  [
    raft as unknown as NodeSystem,
    paxos as unknown as NodeSystem,
    primaryBackup as unknown as NodeSystem,
    singleDecreePaxos as unknown as NodeSystem,
    twoPhaseCommit as unknown as NodeSystem,
    threePhaseCommit as unknown as NodeSystem,
    lockService as unknown as NodeSystem,
    shardedKv as unknown as NodeSystem,
    dynamo as unknown as NodeSystem,
    logBroker as unknown as NodeSystem,
    cache as unknown as NodeSystem,
    chunkStore as unknown as NodeSystem,
    mapReduce as unknown as NodeSystem,
    echo as unknown as NodeSystem,
  ].map((system) => [system.name, system]),
);
