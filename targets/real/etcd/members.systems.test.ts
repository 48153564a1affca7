import { expect, test } from 'vitest';
import { expectValid } from '../../../dev/testing/verdicts.ts';
import { namespaceRuntime } from '../../../runtime/real/namespace/runtime.ts';
import { whyNoNamespaces } from '../../../runtime/testing/namespaces.ts';
import { runUntil } from '../../../runtime/testing/run-until.ts';
import { etcd } from './system.ts';
import { etcdBinary } from './testing/local-cluster.ts';

test.skipIf(whyNoNamespaces !== undefined || etcdBinary === undefined)(
  'etcd stays linearizable while members are removed and rejoin as new members',
  async () => {
    const hasJoined = (line: string): boolean => line.includes('data1') && line.includes('existing');
    const { valid, checkers, seen } = await runUntil(etcd, {
      runtime: () => namespaceRuntime({ program: 'none' }),
      spec: { runtime: 'namespace', nodes: 3, nemesis: ['membership'] },
      until: ({ served, logs }) => served && logs.some(hasJoined),
    });
    expectValid({ valid, checkers });
    expect(seen.faults('remove')).toBe(true);
  },
);
