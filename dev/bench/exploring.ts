/**
 * Measures the single-threaded CPU time of one run of `ftest explore`. Long runs use the default settings with kills,
 * which every reference target tolerates. Short runs have three nodes and 200 steps, about 12 of which may invoke an
 * op.
 */

import { answer } from '../../engine/explore/worker-requests.ts';
import { createRegistry } from '../../engine/registry.ts';
import type { JobReport } from '../../explore/search/job.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec.ts';
import { targets } from '../../targets/reference/index.ts';
import { cpuSeconds, median } from './cpu-time.ts';

const registry = createRegistry();
const warmUps = 4;
const rounds = 7;

/** Returns the median over all rounds after the warm-up. */
async function msPerRun(spec: TestSpec, runs: number): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < warmUps + rounds; round++) {
    const startCpuS = cpuSeconds();
    const job = { spec: { ...spec, seed: round * runs }, runs, before: 0 };
    const report = (await answer({ job }, registry)) as JobReport;
    if (round >= warmUps) times.push((1000 * (cpuSeconds() - startCpuS)) / report.runs);
  }
  return median(times);
}

/** Measures one target per process, because JIT-compiled code slows down once it has seen several. */
export async function benchExploring([name = 'raft', workloadName]: readonly string[]): Promise<void> {
  const system = targets.get(name);
  if (system === undefined) throw new Error(`expected one of ${[...targets.keys()].join(', ')}, got "${name}"`);
  const workload = workloadName ?? system.defaultWorkload;
  const longMs = await msPerRun({ ...defaultSpec(name, workload, 0), nemesis: ['kill'] }, 3);
  const short = { nemesis: ['any-order'], timeLimitMs: 200, nemesisIntervalMs: 50, rate: 60 };
  const shortMs = await msPerRun({ ...defaultSpec(name, workload, 0, 3), ...short }, 500);
  console.log(`${name}, ${workload}: ${longMs.toFixed(0)} ms per long run, ${shortMs.toFixed(2)} ms per short run`);
}
