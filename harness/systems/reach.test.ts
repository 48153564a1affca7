import { describe, expect, test } from 'vitest';
import { SpecError } from '../spec.ts';
import { reachAmong } from './reach.ts';

const nodes = [
  { node: 'n1', host: '127.0.0.1', ports: { 80: 4001, 81: 4002 }, address: '127.0.0.1:4001', inside: '10.1.0.2' },
  { node: 'n2', host: '127.0.0.1', ports: { 80: 4003 }, address: '127.0.0.1:4003', inside: '10.1.0.3' },
];
const reach = reachAmong(nodes, (id) => (id === 'n2' ? ['db'] : []));

describe('an address that a system names leads', () => {
  test.each([
    ['10.1.0.2:81', 4002],
    ['n2:80', 4003],
    ['db:80', 4003],
  ])('from %s to port %i of this machine', (address, port) => {
    expect(reach(address)).toEqual({ host: '127.0.0.1', port });
  });

  test('to the node that has the port, where several share a host', () => {
    const ports = [7001, 7002].map((port) => ({ node: `n${port}`, host: '::1', ports: { [port]: port }, address: '' }));
    expect(reachAmong(ports)('[::1]:7002')).toEqual({ host: '::1', port: 7002 });
  });

  test('nowhere where nobody has it: this machine may have servers of its own', () => {
    expect(() => reach('127.0.0.1:80')).toThrow(
      'no node has the address 127.0.0.1:80: they are n1 or 10.1.0.2, n2 or 10.1.0.3 or db',
    );
    expect(() => reach('n1')).toThrow('expected an address such as 10.0.0.1:80, not "n1"');
    expect(() => reach('n2:81')).toThrow(SpecError);
    expect(() => reach('n2:81')).toThrow('clients cannot reach n2:81: of n2 they have the ports 80; name all that');
  });
});
