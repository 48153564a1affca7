import { expect, test } from 'vitest';
import { freeRange } from './range.ts';

test('the start value selects the range', () => {
  expect(freeRange([], 0)).toBe('10.64.0.0');
  expect(freeRange([], 257)).toBe('10.65.1.0');
  expect(freeRange([], 0xffffffff)).toBe('10.127.255.0');
});

test('a range avoids taken networks and addresses', () => {
  expect(freeRange(['10.64.0.0/24', '10.64.1.0/30', '10.64.2.255'], 0)).toBe('10.64.3.0');
  expect(freeRange(['10.0.0.0/8'], 5)).toBe('172.16.5.0');
  expect(freeRange(['10.0.0.0/8', '172.0.0.0/8', '192.168.0.0/17'], 0)).toBe('192.168.128.0');
});

test('a default route is ignored, even if it is split in two', () => {
  expect(freeRange(['0.0.0.0/1', '128.0.0.0/1'], 0)).toBe('10.64.0.0');
});

test('there is no range if all private networks are taken', () => {
  expect(freeRange(['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'], 0)).toBeUndefined();
});
