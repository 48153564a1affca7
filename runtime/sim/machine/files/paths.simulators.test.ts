import { win32 } from 'node:path';
import { expect, test } from 'vitest';
import { diskPathOf, nativePathOf } from './paths.ts';

test.for([
  [win32.join('/data', 'x'), '/data/x', 'C:\\data\\x'],
  ['assets\\a.txt', '/app/assets/a.txt', 'C:\\app\\assets\\a.txt'],
  ['d:\\other\\b', '/D:/other/b', 'D:\\other\\b'],
])('the Windows path %s is %s on the disk', ([given, onDisk, native]) => {
  expect(diskPathOf('C:\\app', given, win32, 'C:\\home')).toBe(onDisk);
  expect(nativePathOf(onDisk, win32, 'C:\\home')).toBe(native);
});
