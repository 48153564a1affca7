/** An end-to-end test of a Raft cluster on real processes. */
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { expectValid } from '../../../dev/testing/verdicts.ts';
import { raft } from '../../../targets/reference/raft/system.ts';
import { type Bundle, bundle } from '../../testing/bundle.ts';
import { type RealRun, runUntil } from '../../testing/run-until.ts';
import { hostedBy, processRuntime } from './runtime.ts';

let nodeProgram: Bundle;
/** The temporary folder for the nodes' files. */
let folder: string;
beforeAll(async () => {
  nodeProgram = await bundle('cli/node.ts');
  folder = await mkdtemp(join(tmpdir(), 'ftest-raft-'));
  vi.stubEnv('TMPDIR', folder);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await nodeProgram.remove();
  await rm(folder, { recursive: true });
});

/** Runs Raft on three processes. */
const run = (nemesis: readonly string[], more: Partial<RealRun>) =>
  runUntil(raft, {
    runtime: () => processRuntime(hostedBy(nodeProgram.path)),
    spec: { runtime: 'process', nemesis, opTimeoutMs: 1000, nemesisIntervalMs: 600 },
    ...more,
  });

test('Raft is linearizable and recovers under partitions, kills, and pauses', async () => {
  const nemesis = ['partition', 'kill', 'pause'];
  const { checkers, valid, nodeChanges } = await run(nemesis, {
    until: (seen) => seen.served && seen.faults(...nemesis),
  });
  expectValid({ valid, checkers });
  expect(nodeChanges.map(({ role }) => role)).toEqual(expect.arrayContaining(['leader', 'down', 'paused']));
});

test('an interrupt heals the faults, stops every process, and still gives a verdict', async () => {
  const controller = new AbortController();
  const results = await run(['kill'], {
    until(seen) {
      if (seen.ok() >= 20) controller.abort();
      return false;
    },
    signal: controller.signal,
  });
  expect(results.valid).toBe('unknown');
  expect(results.interrupted).toBe(true);
  expect(results.stats.ok).toBeGreaterThan(0);
  expect(await readdir(folder)).toEqual([]);
});
