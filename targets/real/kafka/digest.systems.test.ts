import { afterEach, expect, test, vi } from 'vitest';
import { withDigests } from '../../../checkers/properties/convergence.ts';
import { Broker } from './broker.ts';
import { digests } from './digest.ts';
import { batchOf } from './records.ts';

afterEach(() => vi.restoreAllMocks());

/** A broker whose log has one segment for each letter. */
const brokerWith = (log, inSync) => ({
  metadata: async () => ({ partitions: [{ topic: 'log-0', inSync }] }),
  async fetchLocal(_, offset) {
    const batches = batchOf(Buffer.from(log[offset]));
    batches.writeBigInt64BE(BigInt(offset));
    return { highWatermark: log.length, batches };
  },
  close() {},
});

test.each([
  ['a lower high watermark', ['abc', 'abc', 'ab'], [1, 2, 3], { valid: true, comparedDigests: 3 }],
  ['another message in a later segment', ['abc', 'abc', 'abx'], [1, 2, 3], { valid: false }],
  ['another message, but out of sync', ['abc', 'abc', 'abx'], [1, 2], { valid: true, comparedDigests: 2 }],
])('a replica with %s', async (_, logs, inSync, verdict) => {
  vi.spyOn(Broker, 'open').mockImplementation(async ({ port }) => brokerWith(logs[port - 1], inSync));
  const endpoints = [1, 2, 3].map((id) => ({ node: `n${id}`, host: '127.0.0.1', ports: { 9092: id } }));
  expect(withDigests(undefined, await digests(endpoints, new AbortController().signal))).toMatchObject(verdict);
});
