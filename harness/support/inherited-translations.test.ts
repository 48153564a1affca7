import { getEnvironmentData } from 'node:worker_threads';
import { expect, test } from 'vitest';
import { InheritedTranslations } from './inherited-translations.ts';

test('a translation is used only for the same input, and replaces the earlier one of its file', () => {
  const [writer, reader] = [1, 2].map(() => new InheritedTranslations('ftest.testTranslations'));
  writer.add('a.ts', { source: 'old' }, 'first');
  expect(reader.get('a.ts', { source: 'old' })).toBe('first');
  expect(reader.get('a.ts', { source: 'new' })).toBeUndefined();
  writer.add('a.ts', { source: 'new' }, 'second');
  expect(reader.files).toEqual(['a.ts']);
  expect(structuredClone(getEnvironmentData('ftest.testTranslations')).get('a.ts').code).toBe('second');
});
