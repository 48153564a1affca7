import { Buffer } from 'node:buffer';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Atoms } from '../atoms.ts';
import { HistoryBuilder } from '../history-builder.ts';
import { encodeHistory } from '../jsonl.ts';
import { HistoryReader, parseHistory } from '../read.ts';
import { PlainLines } from './plain-lines.ts';

const textOf = (text: string): string => [...encodeHistory(parseHistory(text))].join('');

/** The fast path leaves the last 4 KiB of its input to the JSON reader. */
const padding = ' '.repeat(5000);

describe('lines on the fast path', () => {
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

  test('are read exactly as by the JSON reader', () => {
    fc.assert(
      fc.property(fc.array(op, { minLength: 1, maxLength: 30 }), fc.nat(), (ops, split) => {
        // The first line of each shape is read by the JSON reader.
        const lines = [...ops, ...ops].map((each) => JSON.stringify(each));
        // The fast path is not used inside an array.
        const expected = textOf(`[${lines.join(',\n')}]`);
        const text = Buffer.from(`${lines.join('\n')}\n${padding}`);
        expect(textOf(text.toString())).toBe(expected);
        const reader = new HistoryReader();
        reader.feed(text.subarray(0, split % text.length));
        reader.feed(text.subarray(split % text.length));
        expect([...encodeHistory(reader.finish())].join('')).toBe(expected);
      }),
    );
  });

  test("include those of ftest's own runs", () => {
    const line = (index) =>
      `{"index":${index},"time":5,"process":0,"type":"fail","f":"read","key":1,"value":null,"error":"busy","node":"n1"}\n`;
    const builder = new HistoryBuilder();
    builder.push({ time: 0, process: 0, type: 'invoke', f: 'read', value: null });
    const lines = new PlainLines(builder, new Atoms());
    lines.learn(Buffer.from(line(0).trim()), 0n);
    const bytes = Buffer.from(line(1) + padding);
    expect(lines.read(bytes, 0, bytes.length, 10)).toBe(line(1).length);
    expect(builder.build().op(1)).toEqual(JSON.parse(line(1)));
  });

  test('keep their line numbers', () => {
    const line = '{"process":0,"type":"invoke","f":"read"}';
    const history = parseHistory(`# today\n${line}\n${line}\n\n${line}\n${line}\n${line}\n${padding}`);
    expect(Array.from({ length: 5 }, (_, i) => history.line(i))).toEqual([2, 3, 5, 6, 7]);
  });

  test('keep nanoseconds since 1970 exact', () => {
    const at = (time: string): string => `{"process":0,"type":"invoke","f":"read","time":${time}}\n`;
    const history = parseHistory(
      at('1767225600000000001') + at('1767225600000000002') + at('1767225601000000001') + padding,
    );
    expect([...history.times]).toEqual([0, 1, 1_000_000_000]);
  });

  test.each([
    ['{"process":0,"type":"invoke","f":"read","value":01}', 'expected a number, found 01'],
    ['{"process":0,"type":"invoke","f":"read","value":1}}', 'expected an op: an object { … }, found }'],
    ['{"process":0,"type":"begin","f":"read","value":1}', 'expected one of "invoke"'],
    ['{"process":0,"type":"invoke","f":"read","value":1', 'found the end of the line'],
  ])('are rejected like any other line: %s', (line, message) => {
    const good = '{"process":0,"type":"invoke","f":"read","value":1}';
    expect(() => parseHistory(`${good}\n${good}\n${line}\n${good}\n${padding}`, { file: 'h' })).toThrow(/^h:3:/);
    expect(() => parseHistory(`${good}\n${good}\n${line}\n${good}\n${padding}`)).toThrow(message);
  });
});
