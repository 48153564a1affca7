/**
 * A file's bytes, both as programs see them and as they would survive a power failure. Only the difference is stored
 * twice: the on-disk version of each page that has changed since it was synced.
 */
export const pageBytes = 4096;

export interface ByteRange {
  readonly offset: number;
  readonly length: number;
}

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
  /** Pages that the next sync writes, each with the number of the write that made it dirty. */
  readonly #unsynced = new Map<number, number>();
  /** The on-disk version of each page that is unsynced or that a sync lost. */
  readonly #onDisk = new Map<number, Page | undefined>();
  #sizeOnDisk = 0;
  /** The size that a failed sync should have persisted. */
  #lostSize: number | undefined;
  /** The smallest size since the last sync. A truncation reaches the disk before any later write. */
  #truncatedTo = Number.POSITIVE_INFINITY;
  /** The size to which `resize` has extended the file since the last sync, or 0. */
  #extendedTo = 0;
  #lastWrite: { readonly start: number; readonly end: number } | undefined;
  #writes = 0;
  /** The value of `#writes` at the last sync that left no dirty page. */
  #syncedWrites = 0;

  /**
   * Returns content that is already durable. It shares the memory of `bytes`, which must not change afterwards.
   * A page of zeros may be a hole or preallocated, so it counts as allocated but never written.
   *
   * @param size If larger than `bytes`, the rest is zeros.
   */
  static durable(bytes: Uint8Array, size = bytes.length): FileContent {
    const content = new FileContent();
    for (const { page, at, count } of slices(0, bytes.length)) {
      const view = new Uint8Array(bytes.buffer, bytes.byteOffset + at, count);
      if (Buffer.compare(view, zeros) === 0) content.#reserved.add(page);
      else if (count === pageBytes) content.#pages.set(page, view);
      else content.#writable(page).set(view);
    }
    for (let page = Math.ceil(bytes.length / pageBytes); page * pageBytes < size; page++) content.#reserved.add(page);
    content.#size = size;
    content.sync();
    return content;
  }

  get sizeOnDisk(): number {
    return this.#sizeOnDisk;
  }

  /** The indexes of the unsynced pages, in the order in which they became dirty. */
  get dirtyPages(): readonly number[] {
    return [...this.#unsynced.keys()];
  }

  /** The indexes of the pages that may have another version on disk. */
  get divergentPages(): readonly number[] {
    return [...this.#onDisk.keys()];
  }

  /** Whether a dirty page can be written in place, without a change to metadata. */
  isOverwritten(page: number): boolean {
    return this.#onDisk.get(page) !== undefined && this.#pages.has(page) && (page + 1) * pageBytes <= this.#truncatedTo;
  }

  /** Returns a function that tests whether the latest write, which had this range, has reached the disk by then. */
  durabilityOf({ offset, length }: ByteRange): () => boolean {
    const write = this.#writes;
    const isWritten = ({ page }: Slice): boolean => !this.#onDisk.has(page) || (this.#unsynced.get(page) ?? 0) > write;
    return () =>
      this.#syncedWrites >= write || (offset + length <= this.#sizeOnDisk && slices(offset, length).every(isWritten));
  }

  get size(): number {
    return this.#size;
  }

  /** The space that the written pages occupy. */
  get bytes(): number {
    return this.#pages.size * pageBytes;
  }

  /** The indexes of the pages that are not holes. */
  get writtenPages(): readonly number[] {
    return [...this.#pages.keys()];
  }

  get isSynced(): boolean {
    return this.#unsynced.size === 0 && this.#size === this.#sizeOnDisk;
  }

  /** Returns the number of bytes that a write would have to allocate. The length may far exceed the file's size. */
  bytesToAllocate(offset: number, length: number): number {
    const examined = Math.min(length, (this.#pages.size + this.#reserved.size + 1) * pageBytes);
    const missing = slices(offset, examined).filter(({ page }) => !this.#pages.has(page) && !this.#reserved.has(page));
    return missing.length * pageBytes + length - examined;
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
    this.#writes++;
    for (const { page, from, at, count } of slices(offset, data.length)) {
      this.#writable(page).set(data.subarray(at, at + count), from);
    }
    this.#size = Math.max(this.#size, offset + data.length);
    this.#lastWrite = { start: offset, end: offset + data.length };
  }

  /** Replaces all content durably. */
  replace(bytes: Uint8Array): void {
    this.resize(0);
    this.write(0, bytes);
    this.sync();
  }

  /** Truncates the file or extends it with zeros. */
  resize(size: number): void {
    if (size < this.#size) this.#truncate(size);
    this.#extendedTo = size > this.#size ? size : Math.min(size, this.#extendedTo);
    this.#size = size;
  }

  /** Punches a hole. */
  clear(offset: number, length: number): void {
    this.#writes++;
    const end = Math.min(offset + length, Math.ceil(this.#size / pageBytes) * pageBytes);
    for (const { page, from, count } of slices(offset, end - offset)) {
      if (count === pageBytes) this.#reserved.delete(page);
      if (count === pageBytes) this.#drop(page);
      else if (this.#pages.has(page)) this.#writable(page).fill(0, from, from + count);
    }
  }

  /**
   * Persists the pages that overlap a range, or all of them, except those that an earlier sync lost.
   *
   * @param misdirected Whether one page is written to the wrong offset.
   */
  sync(range?: ByteRange, misdirected = false): void {
    this.persistResizes();
    const pages = this.#dirtyPagesIn(range);
    const page = misdirected ? pages.find((each) => this.#pages.has(each)) : undefined;
    const old = page === undefined ? undefined : this.#onDisk.get(page);
    const end = pages.reduce((max, each) => Math.max(max, (each + 1) * pageBytes), this.#sizeOnDisk);
    const isComplete = pages.length === this.#unsynced.size;
    const coversSize = isComplete && (end > this.#sizeOnDisk || this.#size !== this.#lostSize);
    this.persistPages(pages, coversSize ? this.#size : Math.min(end, this.#size));
    if (coversSize) this.#lostSize = undefined;
    if (isComplete) this.#syncedWrites = this.#writes;
    this.#lastWrite = undefined;
    if (page === undefined) return;
    this.#onDisk.set(page, old);
    const wrongPage = page >>> 1;
    if (wrongPage !== page) this.#onDisk.set(wrongPage, this.#pages.get(page)?.slice());
  }

  /** Persists the truncations and extensions since the last sync, but no data. */
  persistResizes(): void {
    this.truncateOnDisk(this.#truncatedTo);
    this.#sizeOnDisk = Math.max(this.#sizeOnDisk, this.#extendedTo);
    this.#forgetResizes();
  }

  /** Persists a size, and the parts of some dirty pages that are below it. */
  persistPages(pages: readonly number[], size: number): void {
    this.#sizeOnDisk = size;
    for (const page of pages) {
      const covered = Math.max(0, size - page * pageBytes);
      if (size < this.#size && covered < pageBytes) {
        this.#onDisk.set(page, this.#pages.get(page)?.slice().fill(0, covered));
        this.#unsynced.set(page, this.#writes + 1);
      } else {
        this.#onDisk.delete(page);
        this.#unsynced.delete(page);
      }
    }
  }

  /**
   * Simulates a failed sync: the kernel marks the pages as clean, so no later sync retries them (Rebello et al., "Can
   * Applications Recover from fsync Failures?", 2020).
   */
  loseSync(range?: ByteRange): void {
    this.#lostSize = this.#size;
    for (const page of this.#dirtyPagesIn(range)) this.#unsynced.delete(page);
    this.#forgetResizes();
    this.#lastWrite = undefined;
  }

  /** Reverts the pages that syncs lost to their on-disk versions. Later unsynced writes are kept. */
  reread(): void {
    for (const [page, bytes] of this.#onDisk) {
      if (this.#unsynced.has(page)) continue;
      if (bytes === undefined) this.#pages.delete(page);
      else this.#pages.set(page, bytes);
      this.#onDisk.delete(page);
    }
    const isLonger = this.dirtyPages.some((page) => (page + 1) * pageBytes > this.#sizeOnDisk);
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
    const size = torn.end === this.#size ? Math.max(start, Math.min(this.#size, this.#sizeOnDisk)) : this.#size;
    this.sync();
    this.#sizeOnDisk = size;
    for (const { page, from, old } of missing) {
      const bytes = (this.#pages.get(page) ?? zeros).slice();
      bytes.set(old, from);
      this.#onDisk.set(page, bytes);
    }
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

  #forgetResizes(): void {
    this.#truncatedTo = Number.POSITIVE_INFINITY;
    this.#extendedTo = 0;
  }

  #dirtyPagesIn(range: ByteRange | undefined): readonly number[] {
    if (range === undefined) return this.dirtyPages;
    return slices(range.offset, range.length).flatMap(({ page }) => (this.#unsynced.has(page) ? page : []));
  }

  #markDirty(page: number): void {
    if (!this.#unsynced.has(page)) this.#unsynced.set(page, this.#writes);
  }

  #writable(page: number): Page {
    const content = this.#pages.get(page);
    if (content !== undefined && this.#unsynced.has(page)) return content;
    this.#markDirty(page);
    if (!this.#onDisk.has(page)) this.#onDisk.set(page, content);
    const copy = content?.slice() ?? new Uint8Array(pageBytes);
    this.#pages.set(page, copy);
    return copy;
  }

  #drop(page: number): void {
    const content = this.#pages.get(page);
    if (content === undefined) return;
    this.#markDirty(page);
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
