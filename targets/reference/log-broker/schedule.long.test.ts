import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { firstFailingSeed, runOnRaft } from '../../../workloads/testing/on-raft.ts';
import { findsViolation, outcomesWith, sizes } from '../../shared/machines/testing/schedules.ts';
import { bugs } from './bugs.ts';
import { logBroker } from './system.ts';
import { Cluster } from './testing/cluster.ts';

const configs = [{}, { partitions: 1 }, { partitions: 1, recordsPerFetch: 1 }, { partitions: 2 }];

describe('with delayed, lost, and duplicated messages, and crashes', () => {
  const outcomesOf = outcomesWith(
    seeds(10),
    (nodes, seed) => new Cluster({ nodes, config: configs[seed % configs.length] }),
  );

  test.each(sizes)('%i nodes keep every invariant and give consistent replies', (nodes) => {
    for (const { seed, wrong } of outcomesOf(nodes)) expect([seed, wrong]).toEqual([seed, []]);
  });

  test('every coverage point is reached', () => {
    const outcomes = sizes.flatMap(outcomesOf);
    expect([...new Set(outcomes.flatMap(({ coveragePoints }) => coveragePoints))].sort()).toEqual([
      'became-leader',
      'broker-fenced',
      'log-truncated',
      'not-enough-replicas',
      'record-deduplicated',
      'request-retried',
      'unavailable',
    ]);
    expect(outcomes.reduce((sum, { replies }) => sum + replies, 0)).toBeGreaterThan(20 * outcomes.length);
  });
});

describe('a random schedule finds the bug', () => {
  const named = bugs.flatMap(({ name, workload }) => (workload === undefined ? [name] : []));
  test.each(named)('%s', (bug) => {
    expect(findsViolation(() => new Cluster({ bug, config: { partitions: 1 } }), 400)).toBe(true);
  });
});

describe('transactions of a consumer group', () => {
  const run = {
    system: logBroker as unknown as NodeSystem,
    nodes: 3,
    workload: 'stream',
    nemesis: ['any-order'],
    rate: 80,
    concurrency: 6,
    timeLimitMs: 3000,
  };

  test('process each message exactly once, in any order of events', async () => {
    const coveragePoints = new Set<string>();
    let processed = 0;
    for (const seed of seeds(3)) {
      const { results } = await runOnRaft({ ...run, seed });
      expect([seed, results.valid === false]).toEqual([seed, false]);
      if (results.checkers['processed-once']?.valid === true) processed++;
      for (const mark of Object.keys(results.coveragePoints)) coveragePoints.add(mark);
    }
    expect(processed).toBeGreaterThan(0);
    expect([...coveragePoints]).toEqual(expect.arrayContaining(['transaction-aborted', 'transaction-timed-out']));
  });

  test.each([
    ['ignores-generation', 'processed-once'],
    ['reads-open-transactions', 'kafka'],
    ['keeps-aborted-offsets', 'processed-once'],
  ])('a schedule finds %s', async (bug, checker) => {
    expect(await firstFailingSeed({ ...run, bug }, checker, 200)).toBeDefined();
  });
});
