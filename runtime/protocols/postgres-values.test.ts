import { expect, test } from 'vitest';
import { binaryText } from './postgres-values.ts';

// PostgreSQL produced these texts, and the bytes with functions such as numeric_send.
test.each([
  ['false', 16, '00'],
  ['-9007199254740993', 20, 'ffdfffffffffffff'],
  ['0.1', 700, '3dcccccd'],
  ['-2.5', 701, 'c004000000000000'],
  ['0', 1700, '0000000000000000'],
  ['-12345.670', 1700, '0003000140000003000109291a2c'],
  ['0.00000012', 1700, '0001fffe00000008000c'],
  ['100000000', 1700, '00010002000000000001'],
  ['NaN', 1700, '00000000c0000000'],
  ['1999-12-31', 1082, 'ffffffff'],
  ['infinity', 1082, '7fffffff'],
  ['10:20:30.5', 1083, '00000008ab1c58a0'],
  ['1969-07-20 20:17:40.00025', 1114, 'fffc96188bae61fa'],
  ['-infinity', 1114, '8000000000000000'],
  ['2026-01-01 00:00:00+00', 1184, '0002ea470ae86000'],
  ['12345678-9abc-def0-1234-56789abcdef0', 2950, '123456789abcdef0123456789abcdef0'],
  ['{"a": 1}', 3802, '017b2261223a20317d'],
  ['{1,NULL}', 1007, '00000001000000010000001700000002000000010000000400000001ffffffff'],
  ['{}', 1007, '000000000000000000000017'],
  ['{"a,b"}', 1009, '000000010000000000000019000000010000000100000003612c62'],
])('decodes %s of type %i', (text, type, hex) => {
  expect(binaryText(Buffer.from(hex, 'hex'), type)).toBe(text);
});

test.each([0, 1700])('shows the size of a value that it cannot read as type %i', (type) => {
  expect(binaryText(Buffer.from('ihce'), type)).toBe('(4 bytes)');
});
