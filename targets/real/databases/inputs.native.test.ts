import { join } from 'node:path';
import { expect, test } from 'vitest';
import { inputsHashOf, projectHash } from './inputs.ts';
import { folderWith } from './testing/target.ts';

test.each([
  [['node', 'run.js', '../db'], {}],
  [['tool', '--source=file://../db'], {}],
  [['node', 'run.js'], { 'api/run.js': "readdirSync('../db')" }],
  [['npm', 'run', 'up'], { 'api/package.json': '{"scripts": {"up": "tool ../db"}}' }],
])('in real time, %j depends on a folder outside the project', (migrate, files) => {
  const [home, folder] = [process.cwd(), folderWith({ 'api/run.js': '', 'db/1.sql': '', ...files })];
  const hashAfter = (added) => folderWith(added, folder) && inputsHashOf({ kind: 'postgres', migrate }, {}, false);
  process.chdir(join(folder, 'api'));
  try {
    expect(hashAfter({})).toBe(hashAfter({ 'other/1.sql': '' }));
    expect(hashAfter({})).not.toBe(hashAfter({ 'db/2.sql': '' }));
  } finally {
    process.chdir(home);
  }
});

test("a suite's temporary files do not change the project's hash", () => {
  const [home, folder] = [process.cwd(), folderWith({ 'app.rb': '' })];
  const hashAfter = (added) => folderWith(added, folder) && projectHash();
  process.chdir(folder);
  try {
    expect(hashAfter({})).toBe(hashAfter({ 'tmp/uploads/1.txt': '' }));
    expect(hashAfter({})).not.toBe(hashAfter({ 'test/fixtures/1.txt': '' }));
  } finally {
    process.chdir(home);
  }
});
