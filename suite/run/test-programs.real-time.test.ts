import { expect, test } from 'vitest';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { directProgramOf } from './test-programs.ts';

test.each([
  ['--gtest_filter=Locks.*', ['--gtest_filter=Locks.*']],
  [`"a|b" '$c' d\\;`, ['a|b', '$c', 'd;']],
  ['*.txt', undefined],
  ['"$HOME"', undefined],
  ['"a\\.b" && other "c"', undefined],
])('a test program with the arguments %s is started without a shell only if that changes nothing', (text, args) => {
  const folder = folderWith({ tests: '\x7fELF InitGoogleTest' });
  expect(directProgramOf(`${folder}/tests ${text}`)?.args).toEqual(args);
});
