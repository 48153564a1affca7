import { Db, MongoClient } from 'mongodb';
import { afterEach, expect, test, vi } from 'vitest';
import { connectPrimary, mongodPort } from './connection.ts';
import { register } from './documents.ts';

afterEach(() => vi.restoreAllMocks());

test.each([
  { f: 'write', value: 1 },
  { f: 'cas', value: [1, 1] },
])('a $f always modifies the document', async (op) => {
  const updateOne = vi.fn().mockResolvedValue({ matchedCount: 1 });
  await register(op, { collection: { updateOne } });
  expect(updateOne.mock.calls[0][1].$inc).toEqual({ version: 1 });
});

test('the connection is closed if a member does not answer hello in time', async () => {
  vi.spyOn(MongoClient.prototype, 'connect').mockReturnThis();
  const close = vi.spyOn(MongoClient.prototype, 'close').mockResolvedValue();
  const command = vi.spyOn(Db.prototype, 'command').mockRejectedValue(new Error('timed out'));
  const endpoint = { host: 'n1', ports: { [mongodPort]: mongodPort } };
  await expect(connectPrimary({ endpoint, endpoints: [endpoint] })).rejects.toThrow('timed out');
  expect(command.mock.calls[0][1].timeoutMS).toBeGreaterThan(0);
  expect(close).toHaveBeenCalledOnce();
});
