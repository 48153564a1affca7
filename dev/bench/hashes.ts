/**
 * `node dist/dev/bench/hashes.js FIRST COUNT [antietcd]`: prints the SHA-256 of each seed's history, for Raft or for
 * antietcd. The output must be identical across processes and machines, and for Raft also across versions of Node. A
 * negative count goes downwards, which shows that a run does not depend on the runs before it.
 */

import { createRegistry } from '../../engine/registry.ts';
import { performUnwatched } from '../../engine/runs/perform.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import { defaultSpec } from '../../harness/spec.ts';
import { raftUnderPartitions } from './raft-under-partitions.ts';

const [first, count] = process.argv.slice(2).map(Number) as [number, number];
const registry = createRegistry();
const nemesis = ['partition', 'kill', 'pause', 'clock'];
const spec =
  process.argv[4] === 'antietcd'
    ? { ...defaultSpec('antietcd', 'register', 0, 3), rate: 10, timeLimitMs: 10_000, nemesisIntervalMs: 2500 }
    : { ...raftUnderPartitions, timeLimitMs: 5000, nemesisIntervalMs: 500 };

for (let i = 0; i < Math.abs(count); i++) {
  const seed = first + i * Math.sign(count);
  const { results } = await performUnwatched({ ...spec, nemesis, seed }, registry, unrecorded);
  console.log(`${seed} ${results.history.sha256}`);
}
