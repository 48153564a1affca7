import { expect, test } from 'vitest';
import { faultsNeeding } from './fault.ts';

test('an inverse has a need only if all of its faults have it', () => {
  expect(faultsNeeding('messages')).toEqual(expect.arrayContaining(['hold', 'release']));
  expect(faultsNeeding('messages')).not.toContain('restore-packets');
  expect(faultsNeeding('files')).not.toContain('start');
});
