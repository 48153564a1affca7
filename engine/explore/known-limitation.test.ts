import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { createRegistry } from '../registry.ts';
import { limitationOf } from './known-limitation.ts';

const registry = createRegistry();

test.each([
  ['limit', 1, {}, 'writes are acknowledged before they are on disk'],
  ['limit', 3, {}, 'replication is asynchronous, so a failover loses acknowledged writes'],
  ['limit', 1, { 'target-option': 'appendfsync=always' }, 'faults that lose or change what was synced to disk'],
  ['limit', 1, { 'upgrade-to': 'appendfsync=no' }, undefined],
  ['unknown', 1, {}, undefined],
])('a %s run of Redis with %i nodes and %j has its own limitation', (kind, nodes, options, limitation) => {
  const spec = { ...defaultSpec('redis', 'set', 1, nodes), options };
  expect(limitationOf({ kind, checker: 'set', spec }, registry.targets.get('redis'), registry)).toBe(limitation);
});
