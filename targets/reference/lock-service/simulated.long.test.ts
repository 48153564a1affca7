/** Checks the lock service's guarantees and known limitations in the simulator. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { readSchedule } from '../../../harness/schedule/schedule-file.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { lockService } from './system.ts';

const system = lockService as unknown as NodeSystem;

describe('is valid under partitions, kills, and pauses', () => {
  test.each(['fencing', 'register'])('%s', async (workload) => {
    for (const nodes of [1, 2, 3, 5]) {
      const nemesis = nodes === 1 ? ['kill', 'pause'] : ['partition', 'kill', 'pause'];
      const { results } = await runOnRaft({ system, workload, nodes, seed: nodes, nemesis, nemesisIntervalMs: 900 });
      expect([nodes, results.valid]).toEqual([nodes, true]);
    }
  });
});

test('requests retried across several masters do not delay recovery', async () => {
  const load = { nodes: 5, concurrency: 15, rate: 160, timeLimitMs: 16_000, opTimeoutMs: 200, nemesisIntervalMs: 4000 };
  const options = {
    'target-option': 'lease-ms=500,grace-ms=0,snapshot-every=1,snapshot-tail=2,sessions=10,slots-per-message=1',
  };
  const run = { system, workload: 'fencing', nemesis: ['any-order'], options, seed: 1166610301 };
  const { results } = await runOnRaft({ ...run, ...load });
  expect(results.checkers.recovery.valid).toBe(true);
});

describe('docs/examples/drifting-lease.yaml, in which clock rates differ by 10%', () => {
  const text = readFileSync(new URL('../../../docs/examples/drifting-lease.yaml', import.meta.url), 'utf8');
  const { faults, ops = [] } = readSchedule(text);
  const words = (parts: readonly { readonly text: string }[]) => parts.map((part) => part.text);
  const schedule = { file: 'drifting-lease.yaml', faults: words(faults), ops: words(ops), options: [] };
  const run = async (drift: number) => {
    const options = { 'target-option': `lease-ms=5000,clock-drift=${drift}` };
    const { results } = await runOnRaft({ system, workload: 'fencing', schedule, nemesis: [], nodes: 3, options });
    return results;
  };

  test('a former holder passes the lease check, but its write is fenced off', async () => {
    const { valid, expected, checkers } = await run(1);
    expect([valid, expected]).toEqual([false, 'limit']);
    expect(checkers['exclusion-by-lease']).toMatchObject({ valid: false, useCount: 1 });
    expect(checkers['exclusion-by-sequencer']).toMatchObject({ valid: true, refusedCount: 1 });
  });

  test.each([
    [1000, null],
    [4900, null],
    [5000, 'limit'],
  ])(
    'a violation caused by an overlong client lease at ±%i ppm of drift is classified as %s',
    async (ppm, expected) => {
      const configure = (service) => ({ ...system.configure(service), leaseMs: 5000, clockDriftPercent: -30 });
      const slight = { ...schedule, faults: schedule.faults.map((fault) => fault.replaceAll('50000', `${ppm}`)) };
      const later = slight.ops.map((op) => op.replace(/^at 6\./, 'at 6.6'));
      const settings = { workload: 'fencing', schedule: { ...slight, ops: later }, nemesis: [], nodes: 3 };
      const { results } = await runOnRaft({ system: { ...system, configure }, ...settings });
      expect([results.checkers['exclusion-by-lease'].valid, results.expected]).toEqual([false, expected]);
    },
  );

  test('a former holder fails the lease check if clock-drift covers the drift', async () => {
    expect((await run(11)).checkers).toMatchObject({
      'exclusion-by-lease': { valid: 'unknown', useCount: 0, findings: [] },
      'exclusion-by-sequencer': { valid: true },
    });
  });
});
