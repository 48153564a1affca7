import { afterEach, expect, test, vi } from 'vitest';
import { Broker } from './broker.ts';
import { committedOffset } from './group.ts';

afterEach(() => vi.restoreAllMocks());

const current = { commitOffset: async () => {}, committedOffset: async () => 7, close() {} };
const deposed = {
  commitOffset: () => Promise.reject(new Error('not replicated')),
  committedOffset: async () => 3,
  close() {},
};

test('the committed offset comes only from a coordinator that can write', async () => {
  const setting = { endpoints: [{ node: 'n1' }, { node: 'n2' }], reach: () => ({}) };
  vi.spyOn(Broker, 'open').mockResolvedValueOnce(deposed).mockResolvedValueOnce(current).mockResolvedValue(deposed);
  expect(await committedOffset(setting, 'topic')).toBe(7);
  await expect(committedOffset(setting, 'topic')).rejects.toThrow('not replicated');
});
