import { expect, test } from 'vitest';
import { long } from '../framed/big-endian.ts';
import { batchOf, recordsIn } from './records.ts';

test('records round-trip at any base offset, and a truncated last batch is dropped', () => {
  const values = ['1', '"ü"', 'x'.repeat(200)].map((text) => Buffer.from(text));
  const batches = values.map((value, i) => {
    const batch = batchOf(value);
    // Assign the base offset, as the leader does.
    long(BigInt(i * 300)).copy(batch);
    return batch;
  });
  const all = Buffer.concat(batches);
  const expected = values.map((value, i) => ({ offset: i * 300, value }));
  expect(recordsIn(all)).toEqual(expected);
  expect(recordsIn(all.subarray(0, all.length - 1))).toEqual(expected.slice(0, 2));
  expect(recordsIn(Buffer.alloc(0))).toEqual([]);
});

test('markers and the records of aborted transactions are dropped', () => {
  // Producer 7 commits 0, aborts 2 and 5, and commits 7; producer 8 commits 3 in between.
  const producers = [7n, 7n, 7n, 8n, 8n, 7n, 7n, 7n];
  const markers = [1, 4, 6];
  const batches = producers.map((producer, offset) => {
    const batch = batchOf(Buffer.from('1'));
    batch.writeBigInt64BE(BigInt(offset));
    batch.writeInt16BE(markers.includes(offset) ? 0x30 : 0x10, 21);
    batch.writeBigInt64BE(producer, 43);
    return batch;
  });
  const offsetsFrom = (from: number, aborted = [{ producer: 7n, first: 2 }]) =>
    recordsIn(Buffer.concat(batches.slice(from)), aborted).map(({ offset }) => offset);
  expect(offsetsFrom(0)).toEqual([0, 3, 7]);
  expect(offsetsFrom(5)).toEqual([7]);
  expect(offsetsFrom(0, [])).toEqual([0, 2, 3, 5, 7]);
});
