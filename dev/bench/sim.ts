/**
 * Measures simulated seconds per second of wall time on one core. Each run is 60 simulated seconds of five Raft nodes
 * at 100 ops per second under partitions. The first variant only records the history in memory. The second also
 * hashes it and runs all checkers.
 */

import { createRegistry } from '../../engine/registry.ts';
import { Interpreter } from '../../harness/interpreter.ts';
import type { Journal } from '../../harness/ports.ts';
import { resolveTest } from '../../harness/resolved-test.ts';
import { runTest } from '../../harness/run.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import { simRuntime } from '../../runtime/sim/timed/runtime.ts';
import { median } from './cpu-time.ts';
import { raftUnderPartitions } from './raft-under-partitions.ts';

const warmUpRuns = 12;
const runs = 40;
const registry = createRegistry();

/** Simulates one seed and returns the simulated seconds. */
async function recordOnly(seed: number): Promise<number> {
  const builder = new HistoryBuilder();
  const test = resolveTest({ ...raftUnderPartitions, seed }, registry);
  const journal: Journal = { record: (op) => builder.push(op), log() {}, flush() {} };
  const execution = await simRuntime().execute({
    test,
    journal,
    begin: (view) =>
      new Interpreter({
        generator: test.generator,
        concurrency: test.spec.concurrency,
        nodeIds: test.nodeIds,
        opTimeoutMs: test.spec.opTimeoutMs,
        isRead: (f) => test.service.isRead(f),
        seed,
        view,
      }),
  });
  builder.build();
  return execution.duration / 1e9;
}

async function recordAndCheck(seed: number): Promise<number> {
  const journal: Journal = { record() {}, log() {}, flush() {} };
  const { results } = await runTest(resolveTest({ ...raftUnderPartitions, seed }, registry), simRuntime(), journal);
  return results.simulatedMs / 1000;
}

/** Prints the simulated seconds per second of wall time, after a warm-up. */
async function measure(name: string, run: (seed: number) => Promise<number>): Promise<void> {
  for (let seed = 0; seed < warmUpRuns; seed++) await run(seed);
  const rates: number[] = [];
  for (let seed = 0; seed < runs; seed++) {
    const startMs = performance.now();
    const simulatedS = await run(seed);
    rates.push((simulatedS * 1000) / (performance.now() - startMs));
  }
  const [lowest, middle, highest] = [Math.min(...rates), median(rates), Math.max(...rates)].map(Math.round);
  console.log(`${name.padEnd(34)} ${middle} simulated s per wall s (${lowest} to ${highest}, ${runs} runs)`);
}

export async function benchSimulator(): Promise<void> {
  await measure('recorded', recordOnly);
  await measure('recorded, hashed, and checked', recordAndCheck);
}
