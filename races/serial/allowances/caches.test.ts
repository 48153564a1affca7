import { expect, test } from 'vitest';
import { keptKeysOf } from './caches.ts';

const table = 'redis item:*';
const [get, set, script] = [
  { reads: [table], writes: [] },
  { reads: [], writes: [table] },
  { reads: [], writes: ['redis *'] },
];
const select = { reads: ['items'], writes: [] };
const created = { table, after: { value: '{"name":"fig"}' }, expires: true };
const updated = { ...created, before: { value: '{}' } };
const row = (name) => ({ table: 'items', after: { id: 1, name } });
const post = (statements, ...changes) => ({ position: [1, 0], statements, changes });
const read = (statements, ...changes) => ({ position: [1, 1], statements, changes });

test.for([
  ['a script stores it', [post([script], created)]],
  ['a request reads it and changes it', [post([get, select, set], created), post([get, select, set], updated)]],
  ['a read creates it from nothing, and a request changes it', [read([get, set], created), post([get, set], updated)]],
  ['it has a value that the rows lack', [post([set], created, row('plum'))]],
  ['only some requests write through', [post([set], created, row('fig')), post([set], updated)]],
])('an expiring key must be kept if %s', ([, requests]) => {
  expect(keptKeysOf(requests)).toEqual([table]);
});

test.for([
  ['a read refills it', [read([get, select, set], created), post([get, set], updated)]],
  ['a writing request refills it', [post([get, select, set], created)]],
  ['it repeats a row', [post([set], created, row('fig'))]],
  ['the test only deletes it', [post([set], { table, before: created.after, expires: true })]],
])('an expiring key may be missing if %s', ([, requests]) => {
  expect(keptKeysOf(requests)).toEqual([]);
});
