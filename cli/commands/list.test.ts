import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { createRegistry } from '../../engine/registry.ts';
import { guaranteesOf } from '../../harness/parts/guarantees.ts';
import { defaultSpec, nodeIdsOf } from '../../harness/spec/spec.ts';
import { defaultNodeCountOf, untestedWarnings } from '../../harness/systems/server-definition.ts';
import { faultsOf, hosts } from '../../runtime/testing/fault-support.ts';
import { ftestHere } from '../testing/here.ts';

const { targets, workloads, nemeses } = createRegistry();

test('a target name filters the bugs and workloads', async () => {
  const of2pc = async (kind: string) => JSON.parse((await ftestHere(['list', kind, '2pc', '--json'])).stdout)[kind];
  const { name, bugs, services } = targets.get('two-phase-commit')!;
  expect((await of2pc('bugs')).map((bug: { name: string }) => bug.name)).toEqual(bugs.map((bug) => bug.name));
  const offered = [...workloads.values()].filter(({ service }) => services.includes(service));
  expect(await of2pc('workloads')).toEqual(
    offered.map((workload) => expect.objectContaining({ name: workload.name, targets: [name] })),
  );
});

describe('guarantees', () => {
  const offered = [...targets.values()].flatMap((target) =>
    [...workloads.values()]
      .filter(({ service }) => target.services.includes(service))
      .map((workload) => [target.name, workload.name] as const),
  );

  test.each(offered)('%s declares a guarantee for every checker of %s', (targetName, workloadName) => {
    const target = targets.get(targetName)!;
    const spec = defaultSpec(targetName, workloadName, 1, defaultNodeCountOf(target));
    const { checkers } = workloads.get(workloadName)!.create({ spec, nodeIds: nodeIdsOf(spec) });
    const promised = target.guarantees.map(({ property }) => property);
    for (const { name } of checkers) expect(guaranteesOf(target.guarantees, name), name).not.toEqual([]);
    expect(promised).toContain('recovery');
    if (target.invariants.length > 0) expect(promised).toContain('invariants');
  });

  test('are listed by target and workload', async () => {
    const { stdout } = await ftestHere(['list', 'promises', '--json']);
    const { guarantees } = JSON.parse(stdout) as { readonly guarantees: readonly Readonly<Record<string, string>>[] };
    const row = (name: string) => guarantees.find((each) => each.name === name);
    expect(row('atomic-commit')).toMatchObject({
      'two-phase-commit': 'all',
      'three-phase-commit': 'kill, lose-unfsynced, torn-write, eio, enospc, failed-fsync, bump, duplicate, reorder',
      raft: '',
    });
    expect(row('register')).toMatchObject({ raft: 'all', etcd: 'all', echo: '' });
  });

  test('are listed with the options that weaken them, and why', async () => {
    const { stdout } = await ftestHere(['list', 'promises', 'log-broker']);
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/acks=1: kafka, processed-once [^(]+\(with acks=1, a leader/);
    const [{ limits }] = JSON.parse((await ftestHere(['list', 'targets', 'dynamo', '--json'])).stdout).targets;
    expect(limits).toEqual([mentioning('conflicts=last-write-wins', 'siblings')]);
  });
});

test('untested targets are listed separately and carry a warning', async () => {
  const names = ['redpanda', 'cockroachdb', 'tidb', 'yugabyte'];
  const [tested, untested = ''] = (await ftestHere(['list', 'targets'])).stdout.split(/^Untested.*$/m);
  expect(untested.match(/(?<=^ {2})\S+(?= {2})/gm)).toEqual(names);
  expect(tested).not.toContain('tidb');
  const rows = JSON.parse((await ftestHere(['list', 'targets', '--json'])).stdout).targets;
  expect(rows.filter((row) => row.untested).map((row) => row.name)).toEqual(names);
  expect([...targets.values()].flatMap(untestedWarnings)).toEqual(names.map((name) => expect.stringContaining(name)));
});

test.each(['sim', 'process'])(
  'a nemesis lists %s if it can inject the faults into any kind of target',
  async (runtime) => {
    const possible = hosts.filter((host) => host.startsWith(runtime)).flatMap(faultsOf);
    const known = hosts.flatMap(faultsOf);
    for (const { name, runtimes } of JSON.parse((await ftestHere(['list', 'nemeses', '--json'])).stdout).nemeses) {
      const faults = nemeses.get(name).faults.filter((fault) => known.includes(fault));
      expect(runtimes.includes(runtime), name).toBe(faults.every((fault) => possible.includes(fault)));
    }
  },
);
