/** Tests the container options without starting any container. */
import { describe, expect, test } from 'vitest';
import { ftestHere, rejection } from '../../cli/testing/here.ts';
import { specOfCommand } from '../../cli/testing/spec-of.ts';
import { reproduceCommand } from '../../harness/results/results.ts';

const specOf = (target: string, ...args: readonly string[]) => specOfCommand(target, '--seed', '7', ...args);

describe('a container-only target', () => {
  test('defaults to the docker runtime and to its own node count', async () => {
    expect(await specOf('etcd')).toMatchObject({ target: 'etcd', runtime: 'docker', nodes: 5, concurrency: 10 });
    expect(await specOf('etcd', '--nodes', '3')).toMatchObject({ runtime: 'docker', nodes: 3, concurrency: 6 });
    expect(await specOf('raft')).toMatchObject({ runtime: 'sim', nodes: 5 });
  });

  test('is listed with its runtimes and options', async () => {
    const { targets } = JSON.parse((await ftestHere(['list', 'targets', '--json'])).stdout);
    const named = (name: string) => targets.find((target: { name: string }) => target.name === name);
    expect(named('etcd').runtimes).toEqual(['docker', 'namespace', 'sim']);
    expect(named('etcd').options).toContain('reads=linearizable|serializable');
    expect(named('raft').runtimes).toEqual(['sim', 'process', 'docker', 'namespace']);
    expect(named('raft').options).toContain('snapshot-every=200 (1 to 100000)');
  });
});

test.each(['sim', 'process'])('--nemesis all excludes file damage in the %s runtime', async (runtime) => {
  const { nemesis } = await specOf('raft', '--runtime', runtime, '--nemesis', 'all');
  expect(nemesis).toEqual(['partition', 'packet', 'kill', 'pause', 'clock']);
});

test('the reproduce command includes the image and the target options', async () => {
  const etcd = await specOf('etcd', '--target-option', 'reads=serializable', '--image', 'quay.io/coreos/etcd:v3.5.0');
  expect(etcd.options).toEqual({ image: 'quay.io/coreos/etcd:v3.5.0', 'target-option': 'reads=serializable' });
  expect(reproduceCommand(etcd)).toBe(
    'ftest etcd --workload register --runtime docker --nodes 5 --target-option reads=serializable --image quay.io/coreos/etcd:v3.5.0 --seed 7',
  );
  // RabbitMQ defaults to three nodes.
  expect(reproduceCommand(await specOf('rabbitmq', '--nodes', '5'))).toContain(' --nodes 5 ');
  const raft = await specOf('raft', '--runtime', 'docker', '--dockerfile', 'package.json');
  expect(reproduceCommand(raft)).toContain(' --runtime docker --nodes 5 --dockerfile package.json ');
});

test.each([
  ['raft --image node:20', rejection('conflict', '--image', '--runtime docker')],
  ['raft --dockerfile package.json --runtime process', rejection('conflict', '--dockerfile', '--runtime docker')],
  ['raft --target-option snapshot-evry=10', rejection('unknown-name', '"snapshot-evry"', 'snapshot-every?')],
  ['echo --target-option reads=no', rejection('unknown-name', 'echo', '--target-option reads=no')],
  ['raft --runtime docker --image a --dockerfile b', rejection('conflict', '--image', '--dockerfile')],
  ['raft --runtime docker --dockerfile no/Dockerfile', rejection('file-access', '--dockerfile', 'no/Dockerfile')],
  ['cockroachdb --runtime process', rejection('unsupported', 'cockroachdb', 'process', '--runtime docker or sim')],
  ['etcd --target-option raeds=serializable', rejection('unknown-name', '"raeds"', 'reads?')],
  ['etcd --target-option reads=serialisable', rejection('unknown-name', '"serialisable"', 'serializable?')],
])('rejects ftest %s', async (line, expected) => {
  expect(await ftestHere(line.split(' '))).toMatchObject({ ...expected, stdout: '' });
});
