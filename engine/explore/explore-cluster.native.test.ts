import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { hasSupervisor } from '../../runtime/sim/linux/testing/machines.ts';
import { etcdBinary } from '../../targets/real/etcd/testing/local-cluster.ts';

const cwd = temporaryFolder();
const canSimulate = hasSupervisor && etcdBinary !== undefined;

test.skipIf(!canSimulate)('three etcd members survive a search that crashes them in situations', async () => {
  const cluster = 'etcd --runtime sim --nodes 3 --workload set --concurrency 3 --nemesis kill';
  // The order of a seed's runs differs between machines, and the first crash in a situation often comes early in the third round.
  const command = `explore ${cluster} --rounds 3 --seed 1 --workers 1 --no-report --json`;
  const { stdout, stderr, code } = await ftestHere(command.split(' '), { cwd });
  expect(code, stdout + stderr).toBe(0);

  const { situations, ...results } = JSON.parse(stdout);
  expect(results).toMatchObject({ valid: true, runs: 37, unknown: 0, findings: [] });
  const reached = situations.filter(({ isReached }) => isReached);
  expect(reached.map(({ situation }) => situation)).toEqual(
    expect.arrayContaining([
      'catch-up that restores the majority',
      'catch-up after a crash',
      'recovery of all nodes',
      'election',
    ]),
  );
  // A site counts only if the crash that was aimed at it has fired.
  expect(reached.filter(({ crashedSites }) => crashedSites > 0)).not.toEqual([]);
});
