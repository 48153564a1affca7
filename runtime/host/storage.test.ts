import { statSync } from 'node:fs';
import { appendFile, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Durable } from '../../node-contract/node.ts';
import { DiskFaults } from './disk-faults.ts';
import { DurableImage, type Write } from './durable.ts';
import { encodeRecord } from './records.ts';
import { Storage } from './storage.ts';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ftest-storage-'));
});
afterEach(() => rm(directory, { recursive: true }));

const path = (): string => join(directory, 'node', 'journal');
const open = (): Promise<Storage> => Storage.open(join(directory, 'node'));

/** Runs one incarnation that commits each write separately. Returns the state that it found at startup. */
async function live(...writes: Write[]): Promise<Durable> {
  const storage = await open();
  const found = storage.read();
  for (const write of writes) await storage.commit([write]);
  await storage.close();
  return found;
}

const entries = (durable: Durable): unknown => durable.logs.get('log');

describe('storage', () => {
  test('keeps nothing of a slow commit until it completes', async () => {
    const faults = new DiskFaults();
    const storage = await Storage.open(join(directory, 'node'), faults);
    const { size } = statSync(path());
    faults.inject({ f: 'slow-disk', nodes: ['n1'], factor: 100 });
    // Timers fire in order, so this one fires while the commit is in flight.
    const inFlight = sleep(50);
    const committed = storage.commit([{ type: 'put', key: 'a', value: 1 }]);
    await inFlight;
    expect(statSync(path()).size).toBe(size);
    await committed;
    expect(statSync(path()).size).toBeGreaterThan(size);
    await storage.close();
  });

  test('counts incarnations from 1', async () => {
    for (let life = 1; life <= 3; life++) {
      const storage = await open();
      expect(storage.incarnation).toBe(life);
      await storage.close();
    }
  });

  test('returns the commits of earlier incarnations', async () => {
    await live({ type: 'put', key: 'a', value: 1 }, { type: 'append', log: 'log', entries: ['x', 'y', 'z'] });
    await live({ type: 'put', key: 'a', value: [2] }, { type: 'truncate', log: 'log', from: 3 });
    await live({ type: 'compact', log: 'log', before: 2 });
    const found = await live();
    expect(found.values).toEqual(new Map([['a', [2]]]));
    expect(entries(found)).toEqual({ first: 2, entries: ['y'] });
  });

  test('discards a torn last record before it appends', async () => {
    await live({ type: 'append', log: 'log', entries: [1] });
    const torn = encodeRecord({ type: 'append', log: 'log', entries: [2] });
    await appendFile(path(), torn.subarray(0, torn.length - 1));
    expect(entries(await live({ type: 'append', log: 'log', entries: [3] }))).toEqual({ first: 1, entries: [1] });
    expect(entries(await live())).toEqual({ first: 1, entries: [1, 3] });
  });

  test('reports the length of a torn record', async () => {
    await live({ type: 'append', log: 'log', entries: [1] });
    await appendFile(path(), encodeRecord('torn').subarray(0, 5));
    const storage = await open();
    expect(storage.tornBytes).toBe(5);
    await storage.close();
    const again = await open();
    expect(again.tornBytes).toBe(0);
    await again.close();
  });

  test.each([
    ['in the middle', 0.5],
    ['in the last record', 1],
  ])('detects damage %s and leaves the journal unchanged', async (_where, part) => {
    await live({ type: 'append', log: 'log', entries: [1] }, { type: 'append', log: 'log', entries: [2] });
    const bytes = await readFile(path());
    const place = Math.floor(bytes.length * part) - 1;
    bytes[place] = (bytes[place] as number) ^ 4;
    await writeFile(path(), bytes);
    for (let attempt = 0; attempt < 2; attempt++) {
      const storage = await open();
      expect(storage.damage).toMatch(/node\/journal.* byte \d+ of \d+/);
      await storage.commit([{ type: 'append', log: 'log', entries: [3] }]);
      await storage.close();
    }
    expect(await readFile(path())).toEqual(bytes);
  });

  test('returns a snapshot that later writes do not change', async () => {
    await live({ type: 'append', log: 'log', entries: [1] });
    const storage = await open();
    const found = storage.read();
    await storage.commit([{ type: 'append', log: 'log', entries: [2] }]);
    expect(entries(found)).toEqual({ first: 1, entries: [1] });
    await storage.close();
  });

  test('rewrites an oversized journal without losing data', async () => {
    const storage = await open();
    const text = 'x'.repeat(100_000);
    await storage.commit([{ type: 'append', log: 'log', entries: [1, 2] }]);
    for (let i = 0; i < 40; i++) await storage.commit([{ type: 'put', key: 'snapshot', value: `${i} ${text}` }]);
    await storage.commit([{ type: 'append', log: 'log', entries: [3] }]);
    await storage.close();
    expect((await stat(path())).size).toBeLessThan(2_000_000);
    const again = await open();
    expect(again.incarnation).toBe(2);
    expect(again.read().values.get('snapshot')).toBe(`39 ${text}`);
    expect(entries(again.read())).toEqual({ first: 1, entries: [1, 2, 3] });
    await again.close();
  });

  test('uses the old journal after an interrupted rewrite', async () => {
    await live({ type: 'append', log: 'log', entries: [1] });
    await writeFile(`${path()}.new`, (await readFile(path())).subarray(0, 20));
    expect(entries(await live())).toEqual({ first: 1, entries: [1] });
  });

  test('rejects a directory that it cannot create', async () => {
    await writeFile(join(directory, 'file'), '');
    await expect(Storage.open(join(directory, 'file', 'node'))).rejects.toThrow('ENOTDIR');
  });
});

describe('an image', () => {
  test('is rebuilt by its writes, including the first index of an emptied log', () => {
    const image = new DurableImage();
    image.apply({ type: 'put', key: 'term', value: 4 });
    image.apply({ type: 'append', log: 'log', entries: ['a', 'b', 'c'] });
    image.apply({ type: 'compact', log: 'log', before: 3 });
    image.apply({ type: 'append', log: 'emptied', entries: ['a'] });
    image.apply({ type: 'compact', log: 'emptied', before: 9 });
    image.apply({ type: 'append', log: 'truncated', entries: ['a'] });
    image.apply({ type: 'truncate', log: 'truncated', from: 1 });
    const copy = new DurableImage();
    for (const write of image.writes()) copy.apply(write);
    expect(copy.read()).toEqual(image.read());
    expect(copy.read().logs.get('emptied')).toEqual({ first: 9, entries: [] });
  });
});
