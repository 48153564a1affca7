import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { FileContent, pageBytes } from '../../../disk/file-content.ts';
import { readUsedPart } from './file-access.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-'));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  { pages: 64, usedPages: [], readPages: 0 },
  { pages: 70, usedPages: [0], readPages: 6 },
  { pages: 64, usedPages: [0, 32], readPages: 48 },
  { pages: 64, usedPages: [63], readPages: 64 },
  { pages: 64.5, usedPages: [0], readPages: 64.5 },
])('the model gets all of a file with $pages pages and data in $usedPages', ({ pages, usedPages, readPages }) => {
  const [place, bytes] = [join(folder, 'log'), Buffer.alloc(pages * pageBytes)];
  for (const page of usedPages) bytes[page * pageBytes] = 1;
  writeFileSync(place, bytes);
  const used = readUsedPart(place, bytes.length);
  expect(used.length).toBe(readPages * pageBytes);
  const modelled = Buffer.alloc(bytes.length, 9);
  FileContent.durable(used, bytes.length).surviving().read(0, modelled);
  expect(modelled.equals(bytes)).toBe(true);
});
