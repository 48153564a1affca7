import { expect, test } from 'vitest';
import { fieldsOf } from './fields.ts';
import { ReplyReader } from './reply-reader.ts';
import { wireValueOf } from './wire-values.ts';

const line = (text) => fieldsOf({ status: '', kind: 'success', text }, undefined);

test('a word is in the place of a value only if the other words are those of a reply with a value', () => {
  const reader = new ReplyReader();
  expect(reader.learnValue(line(`VALUE ${wireValueOf(7)}`), 7)).toBe(true);
  expect(reader.textInPlaceOfValue(line('VALUE undefined'))).toBe('undefined');
  expect(reader.textInPlaceOfValue(line('ERR unavailable'))).toBeUndefined();
});
