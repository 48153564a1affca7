import { describe, expect, test } from 'vitest';
import { randomStream } from '../../../harness/support/random.ts';
import { Disk } from './disk.ts';

const log = (disk: Disk) => disk.read().logs.get('log');

describe("a node's disk", () => {
  test('keeps synced writes in any crash', () => {
    for (let seed = 0; seed < 50; seed++) {
      const disk = new Disk();
      disk.write({ type: 'put', key: 'term', value: 3 });
      disk.write({ type: 'append', log: 'log', entries: ['a', 'b', 'c'] });
      disk.sync(2);
      disk.crash(randomStream(seed, 'disk'));
      expect(disk.read().values.get('term')).toBe(3);
      expect(log(disk)).toEqual({ first: 1, entries: ['a', 'b', 'c'] });
    }
  });

  test('keeps a prefix of the unsynced writes in a crash, and every prefix occurs, including torn appends', () => {
    const survivors = new Set<string>();
    for (let seed = 0; seed < 300; seed++) {
      const disk = new Disk();
      disk.write({ type: 'append', log: 'log', entries: ['a', 'b'] });
      disk.write({ type: 'put', key: 'term', value: 1 });
      disk.write({ type: 'append', log: 'log', entries: ['c', 'd'] });
      disk.crash(randomStream(seed, 'disk'));
      const { values } = disk.read();
      survivors.add(`${(log(disk)?.entries ?? []).join('')}${values.get('term') ?? ''}`);
    }
    expect([...survivors].sort()).toEqual(['', 'a', 'ab', 'ab1', 'abc1', 'abcd1']);
  });

  test('has no unsynced writes after a crash', () => {
    const disk = new Disk();
    disk.write({ type: 'put', key: 'k', value: 1 });
    expect(disk.unsyncedWrites).toBe(1);
    disk.crash(randomStream(0, 'disk'));
    expect(disk.unsyncedWrites).toBe(0);
  });

  test('truncates and compacts a log, and an emptied log continues at the given index', () => {
    const disk = new Disk();
    disk.write({ type: 'append', log: 'log', entries: ['a', 'b', 'c', 'd'] });
    disk.write({ type: 'truncate', log: 'log', from: 4 });
    disk.write({ type: 'compact', log: 'log', before: 2 });
    disk.sync(3);
    expect(log(disk)).toEqual({ first: 2, entries: ['b', 'c'] });
    disk.write({ type: 'compact', log: 'log', before: 10 });
    disk.write({ type: 'append', log: 'log', entries: ['x'] });
    disk.sync(2);
    expect(log(disk)).toEqual({ first: 10, entries: ['x'] });
  });

  test('returns a snapshot that later writes do not change', () => {
    const disk = new Disk();
    disk.write({ type: 'append', log: 'log', entries: ['a'] });
    disk.sync(1);
    const read = disk.read();
    disk.write({ type: 'append', log: 'log', entries: ['b'] });
    disk.sync(1);
    expect(read.logs.get('log')?.entries).toEqual(['a']);
  });
});

describe('disk faults', () => {
  const random = () => randomStream(1, 'disk');
  const append = (...entries: number[]) => ({ type: 'append', log: 'log', entries }) as const;
  const entries = (disk: Disk) => log(disk)?.entries ?? [];
  const written = (...all: number[]) => {
    const disk = new Disk();
    for (const entry of all) disk.write(append(entry));
    disk.sync(all.length);
    return disk;
  };

  test('lose-unfsynced loses all unsynced writes', () => {
    for (let seed = 0; seed < 20; seed++) {
      const disk = written(1);
      disk.write(append(2));
      disk.crash(randomStream(seed, 'disk'), 'lose-unfsynced');
      expect(entries(disk)).toEqual([1]);
    }
  });

  test('a torn write survives in part, and all earlier writes in full', () => {
    const found = new Set();
    for (let seed = 0; seed < 50; seed++) {
      const disk = written(1);
      disk.write(append(2));
      disk.write(append(3, 4, 5));
      disk.crash(randomStream(seed, 'disk'), 'torn-write');
      found.add(entries(disk).join(' '));
    }
    expect([...found].sort()).toEqual(['1 2', '1 2 3', '1 2 3 4']);
  });

  test('syncs fail always when the disk is full, at a given rate, or once', () => {
    const disk = written();
    disk.inject({ f: 'enospc', nodes: [] });
    expect(disk.failure(random())).toBe('ENOSPC');
    disk.restore();
    expect(disk.failure(random())).toBeUndefined();
    disk.inject({ f: 'eio', percent: 50, nodes: [] });
    const draws = random();
    const failures = Array.from({ length: 200 }, () => disk.failure(draws)).filter((error) => error === 'EIO');
    expect(failures.length).toBeGreaterThan(60);
    expect(failures.length).toBeLessThan(140);
    disk.restore();
    disk.inject({ f: 'failed-fsync', nodes: [] });
    expect([disk.failure(random()), disk.failure(random())]).toEqual(['EIO', undefined]);
  });

  test('a failed sync loses its writes, which is detectable only after a later write', () => {
    const disk = written(1);
    disk.write(append(2));
    disk.dropFailedWrites(1);
    expect(disk.isDamaged).toBe(false);
    disk.write(append(3));
    disk.sync(1);
    expect(disk.isDamaged).toBe(true);
    expect(entries(disk)).toEqual([1]);
  });

  test('a misdirected write is lost detectably, unless the disk was restored first', () => {
    const disk = written(1);
    disk.inject({ f: 'misdirect', nodes: [] });
    disk.restore();
    disk.write(append(2));
    disk.sync(1);
    expect([disk.isDamaged, entries(disk)]).toEqual([false, [1, 2]]);
    disk.inject({ f: 'misdirect', nodes: [] });
    disk.write(append(3));
    disk.sync(1);
    disk.crash(random());
    expect([disk.isDamaged, entries(disk)]).toEqual([true, [1, 2]]);
  });

  test('ignored syncs are lost undetectably in a crash, unless the disk was restored first', () => {
    for (const restores of [false, true]) {
      const disk = written(1);
      disk.inject({ f: 'ignored-fsync', nodes: [] });
      disk.write(append(2));
      disk.sync(1);
      if (restores) disk.restore();
      disk.crash(random());
      expect([disk.isDamaged, entries(disk)]).toEqual([false, restores ? [1, 2] : [1]]);
    }
  });
});
