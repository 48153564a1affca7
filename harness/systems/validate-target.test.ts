import { describe, expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import type { NodePlan, Placement } from './server-definition.ts';
import { checkPlan, completeTarget, type TargetDefinition } from './validate-target.ts';

const plan: NodePlan = { image: { image: 'toy:1' }, volumes: ['/data'], logFiles: ['/data/logs/node.log'] };

const definition: TargetDefinition = {
  name: 'toy',
  defaultWorkload: 'register',
  clientPorts: [80],
  plan: () => plan,
  clients: { register: () => ({ invoke: async ({ value }) => ({ type: 'ok', value }), close() {} }) },
};

describe('a definition', () => {
  test('gets defaults for its optional fields', () => {
    expect(completeTarget(definition)).toMatchObject({
      ...definition,
      summary: '',
      sources: [],
      services: ['register'],
      bugs: [],
      invariants: [],
      guarantees: [],
      options: [],
      peerPorts: [],
    });
  });

  test('is validated with the plan of its first node and the default options', () => {
    let asked: Placement | undefined;
    const options = [{ name: 'reads', values: ['slow', 'fast'], summary: '' }];
    completeTarget({
      ...definition,
      sizes: [3, 5],
      options,
      plan(placement) {
        asked = placement;
        return plan;
      },
    });
    expect(asked).toMatchObject({ id: 'n1', options: { reads: 'slow' } });
    expect(asked?.members.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3']);
  });

  const option = (name: string, values: readonly string[]) => ({ options: [{ name, values, summary: '' }] });

  test.each<[object, ...(string | number)[]]>([
    [{ name: 'My Toy' }, 'name', '"My Toy"'],
    [{ clients: undefined }, 'toy', 'have clients'],
    [{ clients: {} }, 'toy', 'one service'],
    [{ services: ['register', 'lock'] }, 'toy', 'lock', 'no client'],
    [{ plan: undefined }, 'toy', 'a plan'],
    [{ clientPorts: [] }, 'toy', 'clientPorts'],
    [{ clientPorts: [0] }, 'toy', 65_535, 0],
    [{ peerPorts: [65_536] }, 'toy', 65_535, 65_536],
    [{ clientPorts: ['80'] }, 'toy', 65_535, '"80"'],
    [{ clientPorts: [80, 81, 80] }, 'toy', 80, 'twice'],
    [{ sizes: [0] }, 'toy', 'sizes', 99, 0],
    [{ size: [3] }, 'toy', '"size"', 'sizes'],
    [{ recoveryMs: 0 }, 'toy', 'recoveryMs', 0],
    [option('a=b', ['x']), 'toy', '"a=b"'],
    [option('reads', []), 'toy', 'reads', 'values'],
    [option('reads', ['x,y']), 'toy', 'reads', '"x,y"'],
    [{ roles: { db: { nodes: 0 } } }, 'toy', 'db', 99, 0],
    [{ roles: { db2: { nodes: 1 } } }, 'toy', '"db2"'],
    [{ roles: { db: { nodes: 1, clients: false } } }, 'toy', 'role', 'clients'],
    [{ roles: { db: { nodes: 1, client: true } } }, 'db', '"client"', 'clients'],
    [{ plan: () => ({}) }, 'toy', 'image', 'command'],
  ])('is rejected with %o', (changes, ...values) => {
    expect(() => completeTarget({ ...definition, ...changes })).toThrow(errorWith('invalid-definition', ...values));
  });
});

describe('a plan', () => {
  test.each<NodePlan>([
    plan,
    { ...plan, files: { '/etc/x': 'a', '/data/x': { text: 'b', once: true } } },
    { image: { dockerfile: 'Dockerfile' } },
    { image: { programs: [{ name: 'etcd', debianPackage: 'etcd-server' }] }, volumes: ['/a', '/a-b/c'] },
    { image: { image: 'toy' }, environment: { EMPTY: '' }, volumes: ['/data/.hidden', '/data/..more'] },
  ])('is accepted: %j', (each) => {
    expect(() => checkPlan('toy', each)).not.toThrow();
  });

  test.each<[object, ...(string | number)[]]>([
    [{ image: { image: 'a', dockerfile: 'b' } }, 'image, dockerfile, programs'],
    [{ image: { programs: [] } }, 'image.programs'],
    [{ command: 'node -e 1' }, 'command', '"node -e 1"'],
    [{ entrypoint: ['node', 1] }, 'entrypoint', '["node",1]'],
    [{ volumes: '/data' }, 'volumes', '"/data"'],
    [{ readyInLog: 'up' }, 'readyInLog', '"up"'],
    [{ logFiles: {} }, 'logFiles', '{}'],
    [{ user: 1000 }, 'user', 1000],
    [{ environment: ['A=b'] }, 'environment', '["A=b"]'],
    [{ volumes: ['data'] }, 'volume', '"data"'],
    [{ volumes: ['/'] }, 'volume', '"/"'],
    [{ volumes: ['/data/'] }, 'volume', '"/data/"'],
    [{ volumes: ['/data/../etc'] }, 'volume', '"/data/../etc"'],
    [{ volumes: ['/data', '/data/wal'], logFiles: [] }, '/data/wal', 'inside'],
    [{ volumes: ['/data', '/data'] }, '/data', 'twice'],
    [{ restart: 'no' }, 'restart', 'always', '"no"'],
    [{ command: ['db'], processes: { db: { command: ['db'] } } }, 'command', 'processes'],
    [{ processes: { db: { command: 'db' } } }, 'command', '"db"'],
    [{ files: { 'x.conf': '' } }, 'absolute', '"x.conf"'],
    [{ files: { '/data': '' } }, '/data', 'file', 'volume'],
    [{ files: { '/etc/x': 5 } }, '/etc/x', 5],
    [{ files: { '/etc/x': { text: '', once: true } } }, '/etc/x', 'volume', 'once'],
    [{ image: { programs: [{ name: 'node', debianPackage: 'nodejs' }], files: 'x' } }, 'image.files', '"x"'],
    [{ logFiles: ['/var/log/x'] }, 'log file', '"/var/log/x"'],
    [{ logFiles: ['/data'] }, 'log file', '"/data"'],
    [{ logFiles: ['/database/x'] }, 'log file', '"/database/x"'],
    [{ clock: 'fake' }, 'libfaketime', '"fake"'],
    [{ environment: { PORT: 80 } }, '"PORT"', 80],
  ])('is rejected with %j', (changes, ...values) => {
    expect(() => checkPlan('toy', { ...plan, ...changes })).toThrow(errorWith('invalid-definition', 'toy', ...values));
  });
});
