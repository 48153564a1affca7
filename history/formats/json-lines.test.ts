import { Buffer } from 'node:buffer';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeHistory } from '../jsonl.ts';
import { HistoryReader, parseHistory } from '../read.ts';

const textOf = (text: string): string => [...encodeHistory(parseHistory(text))].join('');

describe('JSON lines', () => {
  const scalar = fc.oneof(
    fc.integer({ min: -20, max: 2_000_000 }),
    fc.constantFrom(null, true, 'a', 'é', ':k', '::k', 'with "quotes"', '', 2 ** 31, 1e15, 1e17, 0.5, 'x'.repeat(40)),
  );
  const op = fc.record(
    {
      process: fc.oneof(fc.nat({ max: 9 }), fc.constantFrom('nemesis', 3_000_000_000)),
      type: fc.constantFrom('invoke', 'ok', 'fail', 'info', 'OK'),
      f: fc.constantFrom('read', 'write', 'append'),
      key: scalar,
      value: fc.oneof(scalar, fc.constant([1, 2])),
      time: fc.oneof(fc.nat({ max: 1_000_000 }), fc.constant(1e15)),
      error: scalar,
      node: fc.oneof(fc.constantFrom('n1', 'n2'), scalar),
    },
    { requiredKeys: ['process', 'type', 'f'] },
  );

  test('are read like the elements of an array, wherever the input is split', () => {
    fc.assert(
      fc.property(fc.array(op, { minLength: 1, maxLength: 30 }), fc.nat(), (ops, split) => {
        const lines = [...ops, ...ops].map((each) => JSON.stringify(each));
        const expected = textOf(`[${lines.join(',\n')}]`);
        const text = Buffer.from(`${lines.join('\n')}\n`);
        expect(textOf(text.toString())).toBe(expected);
        const reader = new HistoryReader();
        reader.feed(text.subarray(0, split % text.length));
        reader.feed(text.subarray(split % text.length));
        expect([...encodeHistory(reader.finish())].join('')).toBe(expected);
      }),
    );
  });

  test('keep their line numbers', () => {
    const line = '{"process":0,"type":"invoke","f":"read"}';
    const history = parseHistory(`# today\n${line}\n${line}\n\n${line}\n${line}\n${line}\n`);
    expect(Array.from({ length: 5 }, (_, i) => history.line(i))).toEqual([2, 3, 5, 6, 7]);
  });

  test('keep nanoseconds since 1970 exact', () => {
    const at = (time: string): string => `{"process":0,"type":"invoke","f":"read","time":${time}}\n`;
    const history = parseHistory(at('1767225600000000001') + at('1767225600000000002') + at('1767225601000000001'));
    expect([...history.times]).toEqual([0, 1, 1_000_000_000]);
  });

  test.each([
    ['{"process":0,"type":"invoke","f":"read","value":01}', 'expected a number, found 01'],
    ['{"process":0,"type":"invoke","f":"read","value":1}}', 'expected an op: an object { … }, found }'],
    ['{"process":0,"type":"begin","f":"read","value":1}', 'expected one of "invoke"'],
    ['{"process":0,"type":"invoke","f":"read","value":1', 'found the end of the line'],
  ])('are rejected with their line number: %s', (line, message) => {
    const good = '{"process":0,"type":"invoke","f":"read","value":1}';
    expect(() => parseHistory(`${good}\n${good}\n${line}\n${good}\n`, { file: 'h' })).toThrow(/^h:3:/);
    expect(() => parseHistory(`${good}\n${good}\n${line}\n${good}\n`)).toThrow(message);
  });
});
