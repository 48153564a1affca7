import { expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { tlsFilesBeside } from '../../../harness/systems/tls.ts';
import type { JobState } from '../../../node-contract/services/jobs.ts';
import { jarsOf } from '../hadoop/program.ts';
import { canRun, planOf, runUnder } from '../hadoop/testing/cluster.ts';
import { committer } from './plan.ts';
import { spark } from './system.ts';

test('a wrong result is a known limitation only under faults, with random keys or without the marker', () => {
  const isExcused = (options: Record<string, string>, ...faults: string[]) =>
    isKnownLimitation(spark.guaranteesWith!(options, 'jobs'), 'exactly-once-result', faults);
  expect(isExcused({ [committer]: '2' }, 'partition', 'kill', 'pause', 'kill-process')).toBe(false);
  expect(isExcused({ spread: 'random' }, 'kill')).toBe(true);
  expect(isExcused({ marker: 'none' }, 'kill')).toBe(true);
  expect(isExcused({ marker: 'none' })).toBe(false);
});

test('options reach the driver, and TLS settings reach the workers', () => {
  const driver = planOf(spark, 'driver1', `${committer}=2`).processes?.driver?.command[0];
  expect(driver).toContain(`-Dspark.hadoop.${committer}=2`);
  expect(driver).not.toMatch(/undefined|ssl/);
  const { processes } = planOf(spark, 'worker2', undefined, { tls: tlsFilesBeside('/data') });
  expect(processes?.worker?.command[0]).toMatch(/spark\.ssl\.rpc\.enabled=true.*spark\.ssl\.rpc\.trustStore=/);
});

test.runIf(canRun('spark', Object.values(jarsOf)))(
  'jobs that lose an executor produce the same result as without faults',
  { timeout: 600_000 },
  async () => {
    const { broken, succeeded } = await runUnder('spark', 25, ['at 10 s kill worker1']);
    expect(broken).toEqual([]);
    const states = succeeded('result').map(({ key, value }) => ({ key, ...(value as JobState) }));
    const done = states.filter(({ state }) => state === 'done').map(({ key }) => key);
    const before = succeeded('submit', 0, 10).map(({ key }) => key);
    expect(before.length).toBeGreaterThan(0);
    expect(done).toEqual(expect.arrayContaining(before));
    expect(succeeded('submit', 12, 25).some(({ key }) => done.includes(key))).toBe(true);
  },
);
