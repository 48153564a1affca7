import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, describe, expect, test } from 'vitest';
import { archiveOf, filesOfArchive, firstFileOf, tarOf } from './tar.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-archive-'));
afterAll(() => rmSync(folder, { recursive: true }));

const longName = `${'deep/'.repeat(30)}${'x'.repeat(90)} ü`;
mkdirSync(join(folder, 'deep/'.repeat(30)), { recursive: true });
writeFileSync(join(folder, longName), 'abc\0\0');
writeFileSync(join(folder, 'journal'), Buffer.concat([Buffer.alloc(700, 1), Buffer.alloc(70_000)]));
writeFileSync(join(folder, 'empty'), '');

const tar = (...args: string[]): Buffer => execFileSync('tar', ['-c', '--format=pax', ...args], { cwd: folder });

/** Splits an archive into chunks, since Docker may send chunks of any size. */
function* piecesOf(archive: Buffer, bytes: number): Generator<Buffer> {
  for (let at = 0; at < archive.length; at += bytes) yield archive.subarray(at, at + bytes);
}

describe('an archive', () => {
  test.each([1, 511, 512, 4096, 1_000_000])('is listed correctly from chunks of %i bytes', async (bytes) => {
    const files = await filesOfArchive(Readable.from(piecesOf(tar('journal', 'empty', 'deep'), bytes)));
    expect(files).toEqual([
      { path: 'journal', sizeBytes: 70_700, dataBytes: 700 },
      { path: 'empty', sizeBytes: 0, dataBytes: 0 },
      { path: longName, sizeBytes: 5, dataBytes: 3 },
    ]);
  });

  test('is rejected if it is truncated', async () => {
    const pieces = Readable.from([tar('journal').subarray(0, 2000)]);
    await expect(filesOfArchive(pieces)).rejects.toThrow('Unexpected end of data');
  });

  test.each([['journal'], [longName]])('of one file keeps its metadata when the content changes: %s', async (name) => {
    const given = tar('--owner=1234', '--group=5678', '--mode=640', name);
    const { header, content } = await firstFileOf(Readable.from([given]));
    expect(content.subarray(0, 3).toString()).toBe(name === 'journal' ? '\x01\x01\x01' : 'abc');
    const archive = await archiveOf([{ header, content: Buffer.from('other') }]);
    const listing = execFileSync('tar', ['-tv', '--numeric-owner'], { input: archive, encoding: 'utf8' });
    expect(listing).toMatch(/^-rw-r----- 1234\/5678 +5 /);
    expect(execFileSync('tar', ['-xO'], { input: archive, encoding: 'utf8' })).toBe('other');
  });

  test('is rejected if it lacks the expected file', async () => {
    const archive = Readable.from([tar('--no-recursion', 'deep')]);
    await expect(firstFileOf(archive)).rejects.toThrow('expected an archive');
  });
});

test("tar can read an archive's files and folders", async () => {
  const archive = await tarOf([
    { path: 'lib64/deep/ld.so', content: Buffer.from('loader'), executable: true },
    { path: 'Dockerfile', content: Buffer.from('x'.repeat(513)) },
    { path: 'empty', content: Buffer.alloc(0) },
  ]);
  const listing = execFileSync('tar', ['-tv'], { input: archive, encoding: 'utf8' });
  expect(listing.split('\n').map((line) => line.replace(/ \d{4}-.* /, ' ').replaceAll(/ +/g, ' '))).toEqual([
    'drwxr-xr-x 0/0 0 lib64/',
    'drwxr-xr-x 0/0 0 lib64/deep/',
    '-rw-r--r-- 0/0 513 Dockerfile',
    '-rw-r--r-- 0/0 0 empty',
    '-rwxr-xr-x 0/0 6 lib64/deep/ld.so',
    '',
  ]);
  expect(execFileSync('tar', ['-xO', 'Dockerfile'], { input: archive, encoding: 'utf8' })).toBe('x'.repeat(513));
});

test("an archive's bytes do not depend on the order of the files", async () => {
  const one = { path: 'a', content: Buffer.from('1') };
  const other = { path: 'b', content: Buffer.from('2') };
  expect(await tarOf([one, other])).toEqual(await tarOf([other, one]));
});
