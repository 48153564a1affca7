import { describe, expect, test } from 'vitest';
import { positionOf, Ring } from './ring.ts';

const nodeIds = ['n1', 'n2', 'n3', 'n4', 'n5'];
const keys = Array.from({ length: 5000 }, (_, key) => JSON.stringify(key));
const preferenceOf = (ring, key) => ring.preferences[ring.rangeAt(positionOf(key))];

describe('§4.2 and §4.3', () => {
  test('a preference list contains each node once, and is deterministic', () => {
    const ring = new Ring(nodeIds, 8);
    for (const key of keys) expect([...preferenceOf(ring, key)].sort()).toEqual(nodeIds);
    expect(preferenceOf(new Ring(nodeIds, 8), '"x"')).toEqual(preferenceOf(ring, '"x"'));
  });

  test('removing a node moves only its keys', () => {
    const [before, after] = [new Ring(nodeIds, 8), new Ring(nodeIds.slice(1), 8)];
    for (const key of keys) {
      expect(preferenceOf(after, key)).toEqual(preferenceOf(before, key).filter((node) => node !== 'n1'));
    }
  });

  test('many virtual nodes balance the keys', () => {
    const ring = new Ring(nodeIds, 256);
    const counts = nodeIds.map((node) => keys.filter((key) => preferenceOf(ring, key)[0] === node).length);
    for (const count of counts) expect(Math.abs(count - 1000)).toBeLessThan(250);
  });
});
