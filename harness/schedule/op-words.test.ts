import fc from 'fast-check';
import { expect, test } from 'vitest';
import '../../dev/testing/cases.ts';
import { WrongWords } from './fault-words.ts';
import { readTimedOp, writeTimedOp } from './op-words.ts';

const ops = fc.record(
  {
    at: fc.nat({ max: 1e12 }),
    thread: fc.nat({ max: 9 }),
    f: fc.constantFrom('read', 'write', 'txn'),
    value: fc.jsonValue({ noUnicodeString: false }).map((value) => JSON.parse(JSON.stringify(value))),
    key: fc.oneof(fc.nat(), fc.string(), fc.constant('a of b')),
  },
  { requiredKeys: ['at', 'thread', 'f', 'value'] },
);

test('what is written is read as the same op', () => {
  fc.assert(
    fc.property(ops, (op) => {
      expect(readTimedOp(writeTimedOp(op), 10)).toEqual(op);
    }),
  );
});

test.each([
  ['at 1 s', 0, /expected an op/],
  ['at 1 s client 12 read', 7, /expected a client from 0 to 9, got 12/],
  ['at 1 s client 1 write x', 22, /expected a value as JSON/],
  ['at 1 s client 1 write 1 of x', 22, /expected a value as JSON/],
])('"%s" is refused', (text, offset, message) => {
  try {
    readTimedOp(text, 10);
    expect.unreachable();
  } catch (error) {
    expect(error).toBeInstanceOf(WrongWords);
    expect([error.message, error.offset]).toEqual([expect.stringMatching(message), offset]);
  }
});
