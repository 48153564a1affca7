import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { RealRuns } from './real-runs.ts';

test('an explicit width admits that many runs at once, however busy the machine is', async () => {
  const pool = new RealRuns(2);
  let ended = 0;
  const job = { spec: defaultSpec('missing', 'set', 1), runs: 1, before: 0 };
  const start = () => pool.run({ job }).catch(() => ended++);
  await start();
  const second = start();
  await pool.ready();
  expect(ended).toBe(1);
  await second;
});
