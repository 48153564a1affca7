import { describe, expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { reachAmong } from './reach.ts';

const nodes = [
  { node: 'n1', host: '127.0.0.1', ports: { 80: 4001, 81: 4002 }, address: '127.0.0.1:4001', inside: '10.1.0.2' },
  { node: 'n2', host: '127.0.0.1', ports: { 80: 4003 }, address: '127.0.0.1:4003', inside: '10.1.0.3' },
];
const reach = reachAmong(nodes, (id) => (id === 'n2' ? ['db'] : []));

describe('reach', () => {
  test.each([
    ['10.1.0.2:81', 4002],
    ['n2:80', 4003],
    ['db:80', 4003],
  ])('maps %s to local port %i', (address, port) => {
    expect(reach(address)).toEqual({ host: '127.0.0.1', port });
  });

  test('selects the node by port if several share a host', () => {
    const ports = [7001, 7002].map((port) => ({ node: `n${port}`, host: '::1', ports: { [port]: port }, address: '' }));
    expect(reachAmong(ports)('[::1]:7002')).toEqual({ host: '::1', port: 7002 });
  });

  test('rejects an address of no node, because it could belong to an unrelated local server', () => {
    expect(() => reach('127.0.0.1:80')).toThrow(/127\.0\.0\.1:80.*n1.*10\.1\.0\.2.*n2.*10\.1\.0\.3.*db/);
    expect(() => reach('n1')).toThrow(/10\.0\.0\.1:80.*"n1"/);
    expect(() => reach('n2:81')).toThrow(SpecError);
    expect(() => reach('n2:81')).toThrow(errorWith('invalid-definition', 'n2:81', 80, 'clientPorts'));
  });
});
