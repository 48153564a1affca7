import fc from 'fast-check';
import { expect, test } from 'vitest';
import { exactInteger, valuesEqual } from '../../history/value.ts';
import { stringifyExact } from '../../node-contract/exact-json.ts';
import { envelopeSchemaError, replySchemaError } from './maelstrom-schemas.ts';
import { parseProgramMessage, plainLine, typeOf, withId } from './program-messages.ts';

const lineOf = (value: string): string => `{"src":"n1","dest":"n2","body":{"value":${value}}}`;
const valueIn = (text: string) => parseProgramMessage(lineOf(text)).body.value;

test('integers of any size survive parsing and writing, next to any other JSON', () => {
  const integer = fc.bigInt({ min: -(2n ** 130n), max: 2n ** 130n });
  fc.assert(
    fc.property(integer, fc.string(), fc.jsonValue(), (big, name, other) => {
      const text = `[${JSON.stringify(other)},{${JSON.stringify(name)}:${big}},"${big}"]`;
      const value = valueIn(text);
      expect([value[1][name], value[2]]).toEqual([exactInteger(big), `${big}`]);
      expect(stringifyExact(value)).toBe(text);
    }),
  );
});

test('a float is not an integer, and stays a float', () => {
  expect(stringifyExact(valueIn('[1.0, 2.50, 1e2, 1e30, 1e999, -3.00]'))).toBe('[1.0,2.5,100.0,1e+30,1e999,-3.0]');
  expect([valuesEqual(valueIn('1.0'), 1), valuesEqual(valueIn('1.0'), valueIn('1e0'))]).toEqual([false, true]);
});

test('a message needs src and dest, and its body may be any object or absent', () => {
  for (const body of ['', ',"body":null', ',"body":{"type":3}']) {
    expect(typeOf(parseProgramMessage(`{"src":"n1","dest":"n2"${body}}`))).toBe('untyped');
  }
  for (const line of ['', 'null', '[]', '{"src":"n1","body":{}}', '{"src":"n1","dest":"n2","body":"hello"}']) {
    expect(parseProgramMessage(line), line).toBeUndefined();
  }
});

test('a delivered message has one id and no other envelope field', () => {
  for (const extra of ['', '"id":7,', '"via":"n3",']) {
    const line = ` {${extra}"src":"n1","dest":"n2","body":{"n":18446744073709551617}}`;
    expect(withId(plainLine(parseProgramMessage(line), line), 9)).toBe(
      '{"id":9,"src":"n1","dest":"n2","body":{"n":18446744073709551617}}',
    );
  }
});

test.each([
  ['g-counter', { type: 'read_ok', value: 1, msg_id: 2, in_reply_to: 1 }, undefined],
  ['g-counter', { type: 'error', code: 11, detail: 1 }, undefined],
  ['g-counter', { type: 'add_ok', delta: 1, key: 2 }, 'add_ok with the extra fields "delta", "key"'],
  ['broadcast', { type: 'topology_ok', topology: {} }, 'topology_ok with the extra field "topology"'],
  ['echo', { type: 'echo_ok', echo: 1, msg_id: null }, 'echo_ok with a msg_id that is not an integer'],
  ['kafka', { type: 'poll_ok', msgs: { a: null } }, undefined],
  ['kafka', { type: 'poll_ok', msgs: null }, 'poll_ok with null in "msgs"'],
  ['counter', { type: 'read_ok', value: 1, key: 2 }, undefined],
])("Maelstrom's schema for %s and %j", (workload, body, flaw) => {
  expect(replySchemaError(workload, body)).toBe(flaw);
});

test("Maelstrom's envelope allows only id besides src, dest, and body", () => {
  const message = { src: 'n1', dest: 'n2', body: { type: 'a' } };
  expect(envelopeSchemaError({ ...message, id: 1 })).toBeUndefined();
  expect(envelopeSchemaError({ ...message, via: 1 })).toBe('a message with the extra field "via" outside its body');
});
