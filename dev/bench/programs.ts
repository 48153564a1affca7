/**
 * Measures the simulators. The CPU time is that of the whole process, including the checks and the garbage
 * collector, and of all native programs and their supervisors.
 *
 *     npm run bench -- programs [raft|antietcd|shop|scenario|etcd|go-start|python-start|java-start] [RUNS]
 *
 * python-start needs the virtual environment of examples/12-native-bank.
 */

import { statfsSync } from 'node:fs';
import { freemem, tmpdir, totalmem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { findConfig } from '../../engine/config/config.ts';
import { createRegistry } from '../../engine/registry.ts';
import { performUnwatched } from '../../engine/runs/perform.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec/spec.ts';
import { withNodeNames } from '../../harness/systems/roles.ts';
import { childCpuSeconds, cpuSeconds } from './cpu-time.ts';
import { raftUnderPartitions } from './raft-under-partitions.ts';

const warmUpRuns = 20;
const reportsMax = 5;

/** A run that does little more than start its nodes. */
const almostEmpty = { rate: 100, timeLimitMs: 100, concurrency: 1 };

const cases: Readonly<Record<string, TestSpec>> = {
  raft: raftUnderPartitions,
  antietcd: {
    ...defaultSpec('antietcd', 'register', 0, 3),
    ...{ nemesis: ['partition', 'kill', 'pause'], rate: 10, timeLimitMs: 20_000, nemesisIntervalMs: 5000 },
  },
  shop: {
    ...defaultSpec('shop', 'bank', 0, 2),
    rate: 100,
    timeLimitMs: 500,
    config: 'examples/10-shop/ftest.config.ts',
  },
  scenario: {
    ...defaultSpec('wallet', 'wallet', 0, 1),
    ...{ config: 'examples/11-ten-bugs/ftest.config.ts', options: { 'target-option': 'version=fixed' } },
    ...{ nemesis: ['kill', 'pause', 'partition', 'reset'], timeLimitMs: 2000, nemesisIntervalMs: 500, concurrency: 1 },
  },
  etcd: { ...defaultSpec('etcd', 'register', 0, 3), rate: 25, timeLimitMs: 60_000 },
  'go-start': { ...defaultSpec('etcd', 'register', 0, 1), ...almostEmpty },
  'python-start': {
    ...defaultSpec('python-bank', 'bank', 0, 1),
    ...almostEmpty,
    config: 'examples/12-native-bank/ftest.config.ts',
  },
  'java-start': { ...defaultSpec('zookeeper', 'register', 0, 3), ...almostEmpty },
};

export async function benchPrograms([name = 'antietcd', count = '1000']: readonly string[]): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc');
  const { config, ...base } = cases[name] as TestSpec;
  // The simulation stays on this thread, so that its heap can be measured.
  const registry = createRegistry({
    isLocal: true,
    custom: config === undefined ? {} : ((await findConfig(config)) ?? {}),
  });
  const spec = withNodeNames(base, registry.targets.get(base.target)!);
  // The time of a supervisor counts only once it has exited.
  const allCpuSeconds = (): Promise<number> => sleep(200).then(() => cpuSeconds() + childCpuSeconds());
  let seed = 0;
  const run = async (runs: number): Promise<string> => {
    let [simulatedS, startCpuS] = [0, await allCpuSeconds()];
    for (let i = 0; i < runs; i++) {
      const { results } = await performUnwatched({ ...spec, seed: seed++ }, registry, unrecorded);
      simulatedS += results.simulatedMs / 1000;
    }
    const cpuS = (await allCpuSeconds()) - startCpuS;
    return `${Math.round((60 * runs) / cpuS)} runs per CPU minute, ${(cpuS / runs).toFixed(2)} CPU s per run, ${(simulatedS / cpuS).toFixed(1)} simulated s per CPU s`;
  };
  const reports = Math.min(reportsMax, Number(count));
  const runsPerReport = Math.ceil(Number(count) / reports);
  await run(Math.min(warmUpRuns, runsPerReport));
  for (let report = 1; report <= reports; report++) {
    const speed = await run(runsPerReport);
    collectGarbage();
    const { blocks, bfree, bsize } = statfsSync(tmpdir());
    const bytes = [
      getHeapStatistics().used_heap_size,
      process.memoryUsage.rss(),
      totalmem() - freemem(),
      (blocks - bfree) * bsize,
    ];
    const [heap, rss, memory, disk] = bytes.map((each) => Math.round(each / 2 ** 20));
    console.log(
      `${report * runsPerReport} runs: ${speed}; MiB: heap ${heap}, RSS ${rss}, machine ${memory}, disk ${disk}`,
    );
  }
}
