import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { sampled } from '../../dev/testing/cases.ts';
import { hasSupervisor } from '../../runtime/sim/linux/testing/machines.ts';

const store = temporaryFolder();
const canSimulate = (program) => hasSupervisor && spawnSync(program, ['--version']).status === 0;

describe('a built-in server gives the same run from the cached scripts as from the library', () => {
  const servers = [
    { target: 'antietcd', nemesis: 'kill' },
    { target: 'etcd', nemesis: 'kill', program: 'etcd' },
    { target: 'nats', nemesis: 'none', program: 'nats-server' },
  ];

  test.for(sampled(servers, 1))('$target', async ({ target, nemesis, program }, { skip }) => {
    skip(program !== undefined && !canSimulate(program));
    const args = `${target} --runtime sim --nemesis ${nemesis} --nemesis-interval 0.5 --time-limit 1 --rate 10 --seed 1 --json`;
    const runWith = async (environment) => {
      const { stdout } = await ftest([...args.split(' '), '--store', store], { environment });
      const { valid, history, checkers } = JSON.parse(stdout);
      const folder = join(store, 'latest/nodes');
      const logs = readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));
      return { valid, history, checkers, logs };
    };
    const run = await runWith({});
    expect(run.checkers.recovery.valid).toBe(true);
    expect(run).toEqual(await runWith({ FTEST_DEBUG: '1' }));
    expect(readdirSync(new URL('../../dist/compiled', import.meta.url)).join()).toContain('simulator-');
  });
});

test('a built-in server that needs an image fails as in the library if there is no Docker', async () => {
  const errorWith = async (environment) => {
    const args = ['cockroachdb', '--runtime', 'sim', '--seed', '1', '--store', store];
    const { code, stderr } = await ftest(args, {
      environment: { DOCKER_HOST: `unix://${store}/none`, ...environment },
    });
    return { code, message: stderr.split('\n').find((line) => line.startsWith('ftest:')) };
  };
  const error = await errorWith({});
  expect(error.message).toContain('cockroachdb/cockroach');
  expect(error).toEqual(await errorWith({ FTEST_DEBUG: '1' }));
});

test.runIf(canSimulate('etcd'))(
  'etcd may wait for TCP keep-alive if the receiver of a snapshot loses power',
  async () => {
    const snapshots = '/var/lib/etcd/data/member/snap';
    // The peers forget their recent entries when they restart, so n1 needs a snapshot.
    const faults = [
      'at 0 s kill n1',
      'at 4 s kill n2 n3',
      'at 4.1 s start n2 n3',
      'at 8 s start n1 wait 0 ms',
      `at 8.001 s lose-unfsynced n1 on io:rename ${snapshots}/* to ${snapshots}/*.snap.db`,
    ];
    const schedule = join(store, 'interrupted-snapshot.yaml');
    writeFileSync(schedule, JSON.stringify({ 'ftest-schedule': 1, faults }));
    const load = '--workload set --rate 30 --time-limit 8.5 --op-timeout 0.2';
    const args = `etcd --runtime sim --nodes 3 ${load} --target-option snapshot-count=16 --seed 1 --no-report --json`;
    const { stdout } = await ftestHere([...args.split(' '), '--schedule', schedule, '--store', store]);
    const { valid, checkers } = JSON.parse(stdout);
    expect(valid).toBe(true);
    expect(checkers.recovery.recoveredAfterMs).toBeGreaterThan(30_000);
  },
);

test.runIf(canSimulate('nats-server'))('NATS is restarted after a full disk has disabled JetStream', async () => {
  const schedule = join(store, 'full-disk.yaml');
  writeFileSync(schedule, JSON.stringify({ 'ftest-schedule': 1, faults: ['at 0.2 s enospc n1'] }));
  const args = 'nats --runtime sim --nodes 3 --time-limit 2 --rate 40 --seed 1 --no-report --json';
  const { stdout } = await ftestHere([...args.split(' '), '--schedule', schedule, '--store', store]);
  expect(readFileSync(join(store, 'latest/nodes/n1.log'), 'utf8')).toContain('ftest restarts n1');
  expect(JSON.parse(stdout).valid).toBe(true);
});
