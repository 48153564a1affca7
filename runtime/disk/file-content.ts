/**
 * A file's bytes, both as programs see them and as they would survive a power failure. Only the difference is stored
 * twice: the on-disk version of each page that has changed since it was synced.
 */
const pageBytes = 4096;

type Page = Uint8Array;

const zeros: Page = new Uint8Array(pageBytes);

/** Sector writes are atomic. */
const sectorBytes = 512;

export class FileContent {
  /** The current pages by index. Holes have no entry. */
  readonly #pages = new Map<number, Page>();
  #size = 0;
  /** Pages that are allocated but have never been written. */
  readonly #reserved = new Set<number>();
  /** Pages that the next sync writes. */
  readonly #unsynced = new Set<number>();
  /** The on-disk version of each page that is unsynced or that a sync lost. */
  readonly #onDisk = new Map<number, Page | undefined>();
  #sizeOnDisk = 0;
  /** The size that a failed sync should have persisted. */
  #lostSize: number | undefined;
  /** The smallest size since the last sync. A truncation reaches the disk before any later write. */
  #truncatedTo = Number.POSITIVE_INFINITY;
  #lastWrite: { readonly start: number; readonly end: number } | undefined;

  /** The number of syncs that have succeeded. */
  syncs = 0;

  get size(): number {
    return this.#size;
  }

  /** The space that the written pages occupy. */
  get bytes(): number {
    return this.#pages.size * pageBytes;
  }

  /** Yields the offset and the bytes of each page that is not a hole. */
  *pages(): Generator<readonly [offset: number, bytes: Uint8Array]> {
    for (const [index, page] of this.#pages) yield [index * pageBytes, page];
  }

  get isSynced(): boolean {
    return this.#unsynced.size === 0 && this.#size === this.#sizeOnDisk;
  }

  /** Returns the number of bytes that a write would have to allocate. */
  bytesToAllocate(offset: number, length: number): number {
    const missing = slices(offset, length).filter(({ page }) => !this.#pages.has(page) && !this.#reserved.has(page));
    return missing.length * pageBytes;
  }

  /** Allocates space for a later write. */
  reserve(offset: number, length: number): void {
    for (const { page } of slices(offset, length)) if (!this.#pages.has(page)) this.#reserved.add(page);
  }

  /** Copies the bytes from `offset` into `target`, and returns their number. */
  read(offset: number, target: Uint8Array): number {
    const length = Math.max(0, Math.min(target.length, this.#size - offset));
    for (const { page, from, at, count } of slices(offset, length)) {
      target.set((this.#pages.get(page) ?? zeros).subarray(from, from + count), at);
    }
    return length;
  }

  write(offset: number, data: Uint8Array): void {
    for (const { page, from, at, count } of slices(offset, data.length)) {
      this.#writable(page).set(data.subarray(at, at + count), from);
    }
    this.#size = Math.max(this.#size, offset + data.length);
    this.#lastWrite = { start: offset, end: offset + data.length };
  }

  /** Truncates the file or extends it with zeros. */
  resize(size: number): void {
    if (size < this.#size) this.#truncate(size);
    this.#size = size;
  }

  clear(offset: number, length: number): void {
    for (const { page, from, count } of slices(offset, length)) {
      if (count === pageBytes) this.#drop(page);
      else if (this.#pages.has(page)) this.#writable(page).fill(0, from, from + count);
    }
  }

  /**
   * Persists all writes, except those that an earlier sync lost.
   *
   * @param misdirected Whether one page is written to the wrong offset.
   */
  sync(misdirected = false): void {
    this.syncs++;
    this.truncateOnDisk(this.#truncatedTo);
    const page = misdirected ? [...this.#unsynced].find((each) => this.#pages.has(each)) : undefined;
    const old = page === undefined ? undefined : this.#onDisk.get(page);
    const isLonger = [...this.#unsynced].some((each) => (each + 1) * pageBytes > this.#sizeOnDisk);
    for (const each of this.#unsynced) this.#onDisk.delete(each);
    this.#forgetUnsynced();
    if (isLonger || this.#size !== this.#lostSize) {
      this.#sizeOnDisk = this.#size;
      this.#lostSize = undefined;
    }
    if (page === undefined) return;
    this.#onDisk.set(page, old);
    const wrongPage = page >>> 1;
    if (wrongPage !== page) this.#onDisk.set(wrongPage, this.#pages.get(page)?.slice());
  }

  /**
   * Simulates a failed sync: the kernel marks the pages as clean, so no later sync retries them (Rebello et al., "Can
   * Applications Recover from fsync Failures?", 2020).
   */
  loseSync(): void {
    this.#lostSize = this.#size;
    this.#forgetUnsynced();
  }

  /** Reverts the pages that syncs lost to their on-disk versions. Later unsynced writes are kept. */
  reread(): void {
    for (const [page, bytes] of this.#onDisk) {
      if (this.#unsynced.has(page)) continue;
      if (bytes === undefined) this.#pages.delete(page);
      else this.#pages.set(page, bytes);
      this.#onDisk.delete(page);
    }
    const isLonger = [...this.#unsynced].some((page) => (page + 1) * pageBytes > this.#sizeOnDisk);
    if (this.#size === this.#lostSize && !isLonger) this.#size = this.#sizeOnDisk;
    this.#lostSize = undefined;
  }

  /** Returns the content that would survive a power failure. */
  surviving(): FileContent {
    const content = new FileContent();
    for (const [page, bytes] of this.#pages) if (!this.#onDisk.has(page)) content.#pages.set(page, bytes);
    for (const [page, bytes] of this.#onDisk) if (bytes !== undefined) content.#pages.set(page, bytes);
    for (const page of this.#reserved) content.#reserved.add(page);
    content.#size = this.#sizeOnDisk;
    content.#sizeOnDisk = this.#sizeOnDisk;
    return content;
  }

  /** Simulates a power failure during a sync: the second half of the last write does not reach the disk. */
  tear(): void {
    const torn = this.#lastWrite;
    if (this.isSynced || torn === undefined) return;
    this.truncateOnDisk(this.#truncatedTo);
    const middle = Math.round((torn.start + torn.end) / 2 / sectorBytes) * sectorBytes;
    const start = Math.min(torn.end, Math.max(torn.start, middle));
    const missing = slices(start, torn.end - start).map((slice) => {
      const { page, from, count } = slice;
      const isChanged = this.#onDisk.has(page);
      const old = isChanged ? this.#onDisk.get(page) : this.#pages.get(page);
      return { ...slice, old: (old ?? zeros).slice(from, from + count) };
    });
    if (torn.end === this.#size) this.#size = Math.max(start, Math.min(this.#size, this.#sizeOnDisk));
    for (const { page, from, old } of missing) this.#writable(page).set(old, from);
    this.sync();
  }

  #truncate(size: number): void {
    this.#truncatedTo = Math.min(this.#truncatedTo, size);
    for (const page of this.#pages.keys()) if (page * pageBytes >= size) this.#drop(page);
    const rest = size % pageBytes;
    const last = (size - rest) / pageBytes;
    if (rest > 0 && this.#pages.has(last)) this.#writable(last).fill(0, rest);
  }

  /** Persists a truncation without the later writes, so that old data cannot reappear if they are lost. */
  truncateOnDisk(size: number): void {
    if (size === Number.POSITIVE_INFINITY) return;
    for (const [page, old] of this.#onDisk) {
      const kept = Math.max(0, size - page * pageBytes);
      if (old === undefined || kept >= pageBytes) continue;
      this.#onDisk.set(page, kept === 0 ? undefined : Uint8Array.from(old).fill(0, kept));
    }
    this.#sizeOnDisk = Math.min(this.#sizeOnDisk, size);
  }

  #forgetUnsynced(): void {
    this.#truncatedTo = Number.POSITIVE_INFINITY;
    this.#unsynced.clear();
    this.#lastWrite = undefined;
  }

  #writable(page: number): Page {
    const content = this.#pages.get(page);
    this.#unsynced.add(page);
    if (content !== undefined && this.#onDisk.has(page)) return content;
    if (!this.#onDisk.has(page)) this.#onDisk.set(page, content);
    const copy = content?.slice() ?? new Uint8Array(pageBytes);
    this.#pages.set(page, copy);
    return copy;
  }

  #drop(page: number): void {
    const content = this.#pages.get(page);
    if (content === undefined) return;
    this.#unsynced.add(page);
    if (!this.#onDisk.has(page)) this.#onDisk.set(page, content);
    this.#pages.delete(page);
  }
}

/** The part of a byte range that falls within one page. */
interface Slice {
  readonly page: number;
  /** The offset within the page. */
  readonly from: number;
  /** The offset within the range. */
  readonly at: number;
  readonly count: number;
}

function slices(offset: number, length: number): readonly Slice[] {
  const found: Slice[] = [];
  for (let at = 0; at < length; ) {
    const from = (offset + at) % pageBytes;
    const count = Math.min(pageBytes - from, length - at);
    found.push({ page: (offset + at - from) / pageBytes, from, at, count });
    at += count;
  }
  return found;
}
