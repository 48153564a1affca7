import { symlinkSync } from 'node:fs';
import { relative } from 'node:path';
import { expect, test } from 'vitest';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { StoreEntries } from './store-entries.ts';

const run = 'app-starts-none/20260101T000000.000Z-1';

test.each([
  ['store', ['store/schedules/app-lost-1.yaml', 'store/shards/app-1-of-2.shard'], ['store']],
  ['store', ['store/models.py', 'store/schedules/daily.yaml'], ['store/app-starts-none', 'store/latest']],
  ['build/ftest', [], ['build', 'store']],
  ['build/ftest', ['build/app.js', 'store/models.py', 'schedules/app-lost-1.yaml'], ['build/ftest']],
])('with runs in %s and the files %j, hides %j', (store, files, hidden) => {
  const project = folderWith(Object.fromEntries([`${store}/${run}/test.json`, ...files].map((name) => [name, ''])));
  symlinkSync(run, `${project}/${store}/latest`);
  expect(new StoreEntries(project).all.map((path) => relative(project, path)).sort()).toEqual(hidden);
});
