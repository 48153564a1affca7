/**
 * `node dist/dev/bench/hashes.js FIRST COUNT [TARGET]`: prints the SHA-256 of each seed's history, its failed checks,
 * and its faults, for one of the targets below. The output must be identical across processes, and for Raft also across
 * machines and versions of Node. A negative count goes downwards, which shows that a run does not depend on earlier ones.
 */

import { findConfig } from '../../engine/config/config.ts';
import { createRegistry } from '../../engine/registry.ts';
import { performUnwatched } from '../../engine/runs/perform.ts';
import { withOptions } from '../../harness/options/spec-options.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec/spec.ts';
import { withNodeNames } from '../../harness/systems/roles.ts';
import { raftUnderPartitions } from './raft-under-partitions.ts';

const nemesis = ['partition', 'kill', 'pause', 'clock'];

const nativeSpec = (target: string, workload: string, nodes: number): TestSpec => ({
  ...defaultSpec(target, workload, 0, nodes),
  nemesis: [...(nodes > 1 ? ['partition'] : []), 'kill', 'lose-unfsynced'],
  ...{ rate: 10, timeLimitMs: 4000, nemesisIntervalMs: 1500 },
});

/** The fixed versions of examples/10-shop. The first `postgres` on the PATH is their server. */
const serviceSpec = (target: string, workload: string): TestSpec => ({
  ...defaultSpec(target, workload, 0, 2),
  ...{ config: 'examples/10-shop/ftest.config.ts', nemesis, concurrency: 4 },
  ...{ rate: 25, timeLimitMs: 1000, nemesisIntervalMs: 400 },
});

/** The fixed versions of examples/12-native-bank, under the contention that exposes their races. */
const bankSpec = (target: string): TestSpec => ({
  ...defaultSpec(target, 'bank', 0, 1),
  ...{ config: 'examples/12-native-bank/ftest.config.ts', concurrency: 6, rate: 400, timeLimitMs: 150 },
});

const specs: Readonly<Record<string, TestSpec>> = {
  raft: { ...raftUnderPartitions, nemesis, timeLimitMs: 5000, nemesisIntervalMs: 500 },
  antietcd: {
    ...defaultSpec('antietcd', 'register', 0, 3),
    nemesis,
    rate: 10,
    timeLimitMs: 10_000,
    nemesisIntervalMs: 2500,
  },
  shop: serviceSpec('shop', 'bank'),
  tickets: serviceSpec('shop', 'unique-ids'),
  visits: serviceSpec('visits', 'counter'),
  'go-bank': bankSpec('go-bank'),
  'python-bank': bankSpec('python-bank'),
  etcd: nativeSpec('etcd', 'register', 3),
  redis: withOptions(nativeSpec('redis', 'set', 3), {
    targetOption: 'appendfsync=always,min-replicas-to-write=1,wait=1',
  }),
  postgres: nativeSpec('postgres', 'list-append', 1),
  // The first nats-server on the PATH must be 2.10 or later. Older ones cannot sync before they acknowledge.
  nats: withOptions(nativeSpec('nats', 'set', 3), { targetOption: 'sync_interval=always' }),
  zookeeper: nativeSpec('zookeeper', 'set', 3),
};

const [first, count] = process.argv.slice(2).map(Number) as [number, number];
const base = specs[process.argv[4] ?? 'raft'] as TestSpec;
const registry = createRegistry({ custom: (base.config && (await findConfig(base.config))) || {} });
const spec = base.config === undefined ? base : withNodeNames(base, registry.targets.get(base.target)!);

for (let i = 0; i < Math.abs(count); i++) {
  const seed = first + i * Math.sign(count);
  const { results } = await performUnwatched({ ...spec, seed }, registry, unrecorded);
  const failed = Object.entries(results.checkers).flatMap(([name, { valid }]) => (valid === true ? [] : [name]));
  console.log(seed, results.history.sha256, failed.join() || 'valid', JSON.stringify(results.faults));
}
