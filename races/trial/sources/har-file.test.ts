import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deflateRawSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { entry, harText } from '../../model/har/testing/entries.ts';
import { harBytesMax, loadHar } from './har-file.ts';

const attachment = `${'a'.repeat(40)}.json`;
const harWith = (_file) => harText([{ request: { method: 'PUT', url: 'http://a/', postData: { text: '', _file } } }]);

function fileWith(content) {
  const path = join(folderWith({ [attachment]: '{}', 'other.json': '{}' }), 'a.har');
  writeFileSync(path, content);
  return path;
}

/** Fills in only the fields that the reader uses. */
function zipOf(files) {
  const [parts, directory] = [[], []];
  for (const [name, content] of Object.entries(files)) {
    const [packed, record] = [deflateRawSync(content), Buffer.alloc(46)];
    record.writeUInt16LE(8, 10);
    record.writeUInt32LE(packed.length, 20);
    record.writeUInt32LE(content.length, 24);
    record.writeUInt16LE(name.length, 28);
    record.writeUInt32LE(Buffer.concat(parts).length, 42);
    directory.push(record, Buffer.from(name));
    parts.push(Buffer.from('PK\x03\x04'.padEnd(30, '\0')), packed);
  }
  const end = Buffer.from('PK\x05\x06'.padEnd(22, '\0'));
  end.writeUInt16LE(directory.length / 2, 10);
  end.writeUInt32LE(Buffer.concat(parts).length, 16);
  return Buffer.concat([...parts, ...directory, end]);
}

const archive = zipOf({ [attachment]: '{}', 'har.har': harWith(attachment) });

test.for([
  ['beside the file', harWith(attachment)],
  ['beside a file in UTF-16', Buffer.from(`\ufeff${harWith(attachment)}`, 'utf16le')],
  ['in an archive', archive],
])('an attached body is found %s', ([, content]) => {
  expect(loadHar(fileWith(content)).entries[0].request.body).toBe('{}');
});

test('a byte order mark is skipped, and entries are ordered by their start', () => {
  const at = (line, startedDateTime) => entry(line, {}, {}, { startedDateTime });
  const text = harText([at('GET /b', '2026-01-01T10:00:01Z'), at('GET /a', '2026-01-01T11:00:00+01:00')]);
  expect(loadHar(fileWith(`\ufeff${text}`)).entries.map(({ url }) => url.pathname)).toEqual(['/a', '/b']);
});

test('a recording cannot make ftest read other files', () => {
  for (const name of ['other.json', `./${attachment}`])
    expect(() => loadHar(fileWith(harWith(name)))).toThrow('not beside');
});

test('a damaged, changed, or large file is refused', () => {
  expect(() => loadHar(fileWith(archive.subarray(0, 60)))).toThrow('damaged');
  const path = fileWith(archive);
  expect(() => loadHar(path, 'another digest')).toThrow('differs');
  truncateSync(path, harBytesMax + 1);
  expect(() => loadHar(path)).toThrow('128 MiB');
});
