import { expect, test } from 'vitest';
import { mainPortOf } from './server-definition.ts';
import { completeTarget, type TargetDefinition } from './validate-target.ts';

const definition: TargetDefinition = {
  name: 'toy',
  defaultWorkload: 'register',
  clientPorts: [80, 81],
  plan: () => ({ image: { image: 'toy:1' } }),
  clients: { register: () => ({ invoke: async ({ value }) => ({ type: 'ok', value }), close() {} }) },
};

test.each<[what: string, ports: Readonly<Record<string, readonly number[]>> | undefined, expected: number]>([
  ['the first client port by default', undefined, 80],
  ['the first of its ports', { n2: [81, 80] }, 81],
  ['the first of its ports that is a client port', { n2: [7, 81] }, 81],
  ['the first client port if it lists none', { n2: [] }, 80],
])("a node's main port is %s", (_, ports, expected) => {
  const clientPortsOf = ports === undefined ? {} : { clientPortsOf: (id: string) => ports[id] ?? [] };
  expect(mainPortOf(completeTarget({ ...definition, ...clientPortsOf }), 'n2')).toBe(expected);
});
