import { expect, test } from 'vitest';
import { cpuLimitOf } from './sandbox.ts';

const quota = (CpuQuota, CpuPeriod = 100_000) => ({ CpuQuota, CpuPeriod });

test.each([
  [{ NanoCpus: 0, ...quota(0, 0) }, quota(10_000), quota(-1)],
  [{ NanoCpus: 5e8 }, { NanoCpus: 1e8 }, { NanoCpus: 5e8 }],
  [{ NanoCpus: 5e7 }, { NanoCpus: 5e7 }, { NanoCpus: 5e7 }],
  [quota(100_000, 50_000), quota(10_000), quota(100_000, 50_000)],
  [quota(5000, 0), quota(5000), quota(5000)],
])('a container with %j is slowed to %j and healed to %j', (own, slow, healed) => {
  expect([cpuLimitOf(own, 10), cpuLimitOf(own, 100)]).toEqual([slow, healed]);
});
