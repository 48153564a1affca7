/**
 * Measures the simulator for Node.js programs with antietcd: three nodes, 20 s of load at 10 ops per second, and faults.
 * The CPU time is that of the whole process, including the checks and the garbage collector.
 *
 *     npm run bench -- programs [RUNS]
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createRegistry } from '../../engine/registry.ts';
import { performUnwatched } from '../../engine/runs/perform.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec.ts';
import { cpuSeconds } from './cpu-time.ts';

const warmUpRuns = 20;
const reports = 5;

const spec: TestSpec = {
  ...defaultSpec('antietcd', 'register', 0, 3),
  ...{ nemesis: ['partition', 'kill', 'pause'], rate: 10, timeLimitMs: 20_000, nemesisIntervalMs: 5000 },
};

export async function benchPrograms([count = '1000']: readonly string[]): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc');
  // The simulation stays on this thread, so that its heap can be measured.
  const registry = createRegistry({ isLocal: true });
  let seed = 0;
  const run = async (runs: number): Promise<number> => {
    let [simulatedS, startCpuS] = [0, cpuSeconds()];
    for (let i = 0; i < runs; i++) {
      const { results } = await performUnwatched({ ...spec, seed: seed++ }, registry, unrecorded);
      simulatedS += results.simulatedMs / 1000;
    }
    return simulatedS / (cpuSeconds() - startCpuS);
  };
  await run(warmUpRuns);
  for (let report = 0; report < reports; report++) {
    const rate = await run(Math.ceil(Number(count) / reports));
    collectGarbage();
    const [heap, rss] = [getHeapStatistics().used_heap_size, process.memoryUsage.rss()].map((bytes) => bytes >>> 20);
    console.log(
      `${seed - warmUpRuns} runs: ${Math.round(rate)} simulated s per CPU s, heap ${heap} MiB, RSS ${rss} MiB`,
    );
  }
}
