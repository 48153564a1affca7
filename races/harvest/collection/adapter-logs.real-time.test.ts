import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { errorWith } from '../../../dev/testing/error-with.ts';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { AdapterLogs } from './adapter-logs.ts';

test('reads each event once, and only when its line is complete', () => {
  const folder = folderWith({ '7.jsonl': '{"version":1,"event":"end","id":1,"status":200}\r\n{"version":1,"event":' });
  const logs = new AdapterLogs(folder);
  expect([...logs.read()]).toMatchObject([[7, { event: 'end' }]]);
  appendFileSync(join(folder, '7.jsonl'), '"advice","text":"é"}\n');
  expect([[...logs.read()], [...logs.read()]]).toMatchObject([[[7, { text: 'é' }]], []]);
});

test.each([
  ['{"version":2,"event":"begin"}', 'unsupported'],
  ['{"version":1,"event":"begin","id":1,"method":"GET","path":"/","headers":{}}', 'invalid-value'],
  ['{"version":1,"event":"end","id":1,"status":200,"sqlite":[{"statements":[],"data":null}]}', 'invalid-value'],
  ['{"version":1,"event":"variables","values":{"A":1}}', 'invalid-value'],
  ['null', 'invalid-value'],
  ['Warning: text', 'invalid-value'],
])('refuses %s', (line, code) => {
  expect(() => [...new AdapterLogs(folderWith({ '7.jsonl': `${line}\n` })).read()]).toThrow(errorWith(code));
});
