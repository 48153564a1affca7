import { describe, expect, test } from 'vitest';
import { defaultSpec, nodeIdsOf } from '../../harness/spec.ts';
import { nodesOf, untestedWarnings } from '../../harness/systems/container-system.ts';
import { createRegistry } from '../../library/registry.ts';
import { ftestHere } from '../testing/here.ts';

const { targets, workloads } = createRegistry();

test('of one target only what is its own', async () => {
  const of2pc = async (kind: string) => JSON.parse((await ftestHere(['list', kind, '2pc', '--json'])).stdout)[kind];
  const { name, bugs, services } = targets.get('two-phase-commit')!;
  expect((await of2pc('bugs')).map((bug: { name: string }) => bug.name)).toEqual(bugs.map((bug) => bug.name));
  const offered = [...workloads.values()].filter(({ service }) => services.includes(service));
  expect(await of2pc('workloads')).toEqual(
    offered.map((workload) => expect.objectContaining({ name: workload.name, targets: [name] })),
  );
});

describe('what a target promises', () => {
  const offered = [...targets.values()].flatMap((target) =>
    [...workloads.values()]
      .filter(({ service }) => target.services.includes(service))
      .map((workload) => [target.name, workload.name] as const),
  );

  test.each(offered)('%s says of all checks of %s under which faults they hold', (targetName, workloadName) => {
    const target = targets.get(targetName)!;
    const spec = defaultSpec(targetName, workloadName, 1, nodesOf(target));
    const { checkers } = workloads.get(workloadName)!.create({ spec, nodeIds: nodeIdsOf(spec) });
    const promised = target.promises.map(({ property }) => property);
    for (const { name } of checkers) expect(promised).toContain(name);
    expect(promised).toContain('recovery');
    if (target.invariants.length > 0) expect(promised).toContain('invariants');
  });

  test('is shown by target and workload', async () => {
    const { stdout } = await ftestHere(['list', 'promises', '--json']);
    const { promises } = JSON.parse(stdout) as { readonly promises: readonly Readonly<Record<string, string>>[] };
    const row = (name: string) => promises.find((each) => each.name === name);
    expect(row('atomic-commit')).toMatchObject({
      'two-phase-commit': 'all',
      'three-phase-commit': 'kill, lose-unfsynced, torn-write, eio, enospc, failed-fsync, bump, duplicate, reorder',
      raft: '',
    });
    expect(row('register')).toMatchObject({ raft: 'all', etcd: 'all', echo: '' });
  });

  test('is less with some options, which are named with the reason', async () => {
    const { stdout } = await ftestHere(['list', 'promises', 'log-broker']);
    expect(stdout.replace(/\s+/g, ' ')).toContain('acks=1 kafka, processed-once under no fault: with acks=1 a leader');
    const [{ limits }] = JSON.parse((await ftestHere(['list', 'targets', 'dynamo', '--json'])).stdout).targets;
    expect(limits).toEqual([expect.stringMatching(/^with conflicts=last-write-wins siblings under no circumstances/)]);
  });
});

test('untested targets are listed apart, and carry a warning', async () => {
  const names = ['redpanda', 'cockroachdb', 'tidb', 'yugabyte'];
  const [tested, untested = ''] = (await ftestHere(['list', 'targets'])).stdout.split(/^Untested targets.*$/m);
  expect(untested.match(/(?<=^ {2})\S+$/gm)).toEqual(names);
  expect(tested).not.toContain('tidb');
  const rows = JSON.parse((await ftestHere(['list', 'targets', '--json'])).stdout).targets;
  expect(rows.filter((row) => row.untested).map((row) => row.name)).toEqual(names);
  expect([...targets.values()].flatMap(untestedWarnings)).toEqual(names.map((name) => expect.stringContaining(name)));
});
