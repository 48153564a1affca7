/** Tests what remains of a file after disk faults and a power failure. */
import { describe, expect, test } from 'vitest';
import { File, Folder } from './disk.ts';
import { type DiskFault, FaultyDisk } from './faulty-disk.ts';

const attributes = () => ({ mode: 0, uid: 0, gid: 0, readMs: 0, changedMs: 0 });
const nodes = ['n1'];
const pageBytes = 4096;

/** A disk with one file, which is looked up by name because a power failure replaces its inode. */
class OneFile {
  readonly disk = new FaultyDisk(attributes());
  readonly #folder = new Folder(attributes());

  constructor(pages = '') {
    this.disk.root.set('1', this.#folder);
    this.disk.link(this.#folder, 'log', new File(attributes()));
    this.write(0, pages);
    this.disk.syncAll();
  }

  get file(): File {
    return this.#folder.get('log') as File;
  }

  inject(fault: DiskFault): void {
    this.disk.inject(fault);
  }

  /** Writes one page for each letter, starting at `page`. */
  write(page: number, pages: string): void {
    const letters = [...pages].map((letter) => Buffer.alloc(pageBytes, letter));
    this.disk.write(this.file, page * pageBytes, Buffer.concat(letters));
  }

  resize(pages: number): void {
    this.disk.resize(this.file, pages * pageBytes);
  }

  sync(): void {
    this.disk.sync(this.file);
  }

  /** The content as one character per page: its letter, `.` for zeros, or `*` for a partial or mixed page. */
  get pages(): string {
    const { content } = this.file;
    const bytes = Buffer.alloc(content.size);
    content.read(0, bytes);
    return Array.from({ length: Math.ceil(bytes.length / pageBytes) }, (_, i) => {
      const page = bytes.subarray(i * pageBytes, (i + 1) * pageBytes);
      const letter = page[0] === 0 ? '.' : String.fromCharCode(page[0] as number);
      return page.length === pageBytes && page.every((byte) => byte === page[0]) ? letter : '*';
    }).join('');
  }
}

test('later syncs do not persist the data of a failed sync', () => {
  for (const fault of [
    { f: 'failed-fsync', nodes },
    { f: 'eio', nodes, percent: 100 },
  ] as const) {
    const log = new OneFile('ab');
    log.inject(fault);
    log.write(1, 'XY');
    expect(() => log.sync()).toThrow('EIO');
    log.inject({ f: 'restore-disks' });
    log.write(3, 'z');
    log.sync();
    expect(log.pages).toBe('aXYz');
    log.disk.restart();
    expect(log.pages).toBe('ab.z');
  }
});

test('truncating a file to the size that a failed sync lost is durable', () => {
  const log = new OneFile();
  log.inject({ f: 'failed-fsync', nodes });
  log.write(0, 'ab');
  expect(() => log.sync()).toThrow('EIO');
  log.write(2, 'c');
  log.sync();
  log.resize(2);
  log.sync();
  log.disk.restart();
  expect(log.pages).toBe('..');
});

test('old data does not reappear in a file that was rewritten after a failed sync', () => {
  const log = new OneFile('abcd');
  log.inject({ f: 'failed-fsync', nodes });
  log.resize(2);
  expect(() => log.sync()).toThrow('EIO');
  log.resize(0);
  log.write(0, 'XY');
  log.sync();
  log.disk.restart();
  expect(log.pages).toBe('XY');
});

test('a restarted node loses the data of failed syncs but keeps other unsynced data', () => {
  const log = new OneFile('ab');
  log.inject({ f: 'failed-fsync', nodes });
  log.write(1, 'XY');
  expect(() => log.sync()).toThrow('EIO');
  log.sync();
  log.write(0, 'A');
  log.disk.reread();
  expect(log.pages).toBe('Ab');
  // The other write was never synced.
  log.disk.restart();
  expect(log.pages).toBe('ab');
});

test('eio fails the requested percentage of the syncs that have data to write', () => {
  const log = new OneFile();
  log.inject({ f: 'eio', nodes, percent: 30 });
  let failed = 0;
  for (let i = 0; i < 100; i++) {
    log.write(0, 'a');
    try {
      log.sync();
    } catch {
      failed++;
    }
    log.sync();
  }
  expect(failed).toBe(30);
});

test('a full disk accepts writes to allocated pages', () => {
  const { disk, file } = new OneFile('ab');
  disk.inject({ f: 'enospc', nodes });
  expect(() => disk.requireSpace(file.content.bytesToAllocate(pageBytes, 2 * pageBytes))).toThrow('ENOSPC');
  disk.requireSpace(file.content.bytesToAllocate(0, 2 * pageBytes));
  file.content.reserve(0, 9 * pageBytes);
  disk.requireSpace(file.content.bytesToAllocate(pageBytes, 8 * pageBytes));
  disk.inject({ f: 'restore-disks' });
  disk.requireSpace(file.content.bytesToAllocate(0, 10 * pageBytes));
});

test('ignored syncs persist nothing until the disk is restored', () => {
  const log = new OneFile('a');
  log.inject({ f: 'ignored-fsync', nodes });
  log.write(0, 'xy');
  log.sync();
  log.disk.restart();
  expect(log.pages).toBe('a');
  log.inject({ f: 'restore-disks' });
  log.write(1, 'b');
  log.sync();
  log.disk.restart();
  expect(log.pages).toBe('ab');
});

test('a misdirected page appears after a power failure, until it is overwritten', () => {
  const log = new OneFile('abcde');
  log.inject({ f: 'misdirect', nodes });
  log.write(4, 'X');
  log.sync();
  expect(log.pages).toBe('abcdX');
  log.disk.restart();
  expect(log.pages).toBe('abXde');
  log.write(2, 'c');
  log.write(4, 'X');
  log.sync();
  log.disk.restart();
  expect(log.pages).toBe('abcdX');
});

test('a page can be misdirected in a file that was truncated and rewritten', () => {
  const log = new OneFile('abcde');
  log.resize(2);
  log.write(2, 'XYZ');
  log.inject({ f: 'misdirect', nodes });
  log.sync();
  log.disk.restart();
  expect(log.pages).toBe('aX.YZ');
});

describe('a power failure during a write', () => {
  test('leaves part of a truncated and rewritten file, and none of its old content', () => {
    for (const isSynced of [true, false]) {
      const log = new OneFile('abcd');
      log.resize(0);
      log.write(0, 'WXYZ');
      log.inject({ f: 'torn-write', nodes });
      if (isSynced) log.sync();
      log.disk.restart();
      expect(log.pages).toBe('WX');
    }
  });

  test('leaves part of that write and all earlier ones', () => {
    const log = new OneFile('ab');
    log.inject({ f: 'torn-write', nodes });
    log.write(1, 'X');
    log.write(2, 'cdef');
    expect(log.disk.powerFailedAtMs).toBeUndefined();
    log.sync();
    expect(log.disk.powerFailedAtMs).toBeDefined();
    log.disk.restart();
    expect([log.disk.powerFailedAtMs, log.pages]).toEqual([undefined, 'aXcd']);
    log.disk.restart();
    expect(log.pages).toBe('aXcd');
  });

  test('leaves the old content in the unwritten part', () => {
    const log = new OneFile('abcde');
    log.write(1, 'WXYZ');
    log.inject({ f: 'torn-write', nodes });
    log.disk.restart();
    expect(log.pages).toBe('aWXde');
  });

  test('never tears a sector', () => {
    for (const [length, kept] of [
      [100, 0],
      [1000, 512],
      [2100, 1024],
    ] as const) {
      const log = new OneFile();
      log.disk.write(log.file, 0, Buffer.alloc(length, 'a'));
      log.inject({ f: 'torn-write', nodes });
      log.disk.restart();
      expect(log.file.content.size).toBe(kept);
    }
  });

  test('loses nothing that was synced', () => {
    const log = new OneFile('abcd');
    log.inject({ f: 'torn-write', nodes });
    log.disk.restart();
    expect(log.pages).toBe('abcd');
  });
});
