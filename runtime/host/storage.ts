/**
 * A node's disk on real files: one journal in the node's directory, which is replayed at startup.
 *
 * Once `commit` resolves, its writes survive a crash of the process or the machine. A crash during a commit keeps a
 * prefix of its writes; a torn last record is discarded. When the journal grows much larger than the state that it
 * encodes, it is rewritten and replaced with an atomic rename.
 *
 * A journal that was modified externally counts as damaged, even if only its last record changed, because that record
 * may have been acknowledged. Nothing is written to a damaged journal. External truncation cannot be detected: it looks
 * like a torn write or an older journal.
 */
import { constants } from 'node:fs';
import { type FileHandle, mkdir, open, rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { Json } from '../../node-contract/message.ts';
import type { Durable } from '../../node-contract/node.ts';
import { DiskFaults } from './disk-faults.ts';
import { DurableImage, type Write } from './durable.ts';
import { decodeRecords, encodeRecord } from './records.ts';

/** With O_DSYNC a write is durable when it returns, which saves a system call and a trip through the thread pool. */
const durableOpenFlags = constants.O_RDWR | constants.O_CREAT | constants.O_APPEND | constants.O_DSYNC;

/** Smaller journals are not worth rewriting. */
const rewriteBytesMin = 1 << 20;

/** The record that starts each incarnation. */
interface IncarnationRecord {
  readonly type: 'life';
  readonly incarnation: number;
}

type JournalRecord = Write | IncarnationRecord;

const encode = (record: JournalRecord): Buffer => encodeRecord(record as unknown as Json);

export class Storage {
  /** 1 after the first start, and one more after each restart. */
  incarnation = 0;
  /** The length of the torn record that was discarded on opening, or 0. */
  tornBytes = 0;
  /** A description of the damage, or undefined if the journal is intact. */
  damage: string | undefined;
  readonly #directory: string;
  readonly #image = new DurableImage();
  #file: FileHandle | undefined;
  #bytes = 0;
  #bytesAfterRewrite = 0;
  readonly #faults: DiskFaults;

  private constructor(directory: string, faults: DiskFaults) {
    this.#directory = directory;
    this.#faults = faults;
  }

  /**
   * Opens the node's directory, creating it if necessary, and durably increments the incarnation. Only one process may
   * have it open. Throws if the directory is not writable.
   */
  static async open(directory: string, faults: DiskFaults = new DiskFaults()): Promise<Storage> {
    const storage = new Storage(directory, faults);
    await storage.#open();
    return storage;
  }

  /** Truncates the journal at the damage and makes it writable again. */
  async endAtDamage(): Promise<void> {
    if (this.damage === undefined) return;
    this.damage = undefined;
    await this.#opened().truncate(this.#bytes);
    await this.#begin();
  }

  /** Returns the durable state. For a damaged journal, this is the state before the damage. */
  read(): Durable {
    return this.#image.read();
  }

  /** Makes writes durable, in order. Calls must not overlap. */
  async commit(writes: readonly Write[]): Promise<void> {
    if (writes.length === 0 || this.damage !== undefined) return;
    for (const write of writes) this.#image.apply(write);
    if (this.#bytes > rewriteBytesMin && this.#bytes > 2 * this.#bytesAfterRewrite) await this.#rewrite();
    else await this.#append(writes);
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }

  get #path(): string {
    return join(this.#directory, 'journal');
  }

  async #open(): Promise<void> {
    await mkdir(this.#directory, { recursive: true });
    const file = await open(this.#path, durableOpenFlags);
    this.#file = file;
    const bytes = await file.readFile();
    const { records, end, rest } = decodeRecords(bytes);
    for (const record of records as unknown as readonly JournalRecord[]) {
      if (record.type === 'life') this.incarnation = record.incarnation;
      else this.#image.apply(record);
    }
    this.#bytes = end;
    this.incarnation++;
    if (rest === 'damaged') {
      this.damage = `the journal ${this.#path} is damaged at byte ${end} of ${bytes.length}`;
      return;
    }
    this.tornBytes = bytes.length - end;
    if (this.tornBytes > 0) await file.truncate(end);
    await this.#begin();
  }

  /** Records the new incarnation. The file must end at `#bytes`. */
  async #begin(): Promise<void> {
    await this.#append([{ type: 'life', incarnation: this.incarnation }]);
    await this.#syncDirectory();
  }

  async #append(records: readonly JournalRecord[]): Promise<void> {
    const bytes = Buffer.concat(records.map(encode));
    this.#bytes += await this.#faults.append(this.#path, this.#opened(), this.#bytes, bytes);
  }

  async #rewrite(): Promise<void> {
    const records: JournalRecord[] = [{ type: 'life', incarnation: this.incarnation }, ...this.#image.writes()];
    const newPath = `${this.#path}.new`;
    const file = await open(newPath, durableOpenFlags | constants.O_TRUNC);
    const bytes = await this.#faults.append(newPath, file, 0, Buffer.concat(records.map(encode)));
    await rename(newPath, this.#path);
    await this.#syncDirectory();
    await this.#opened().close();
    this.#file = file;
    this.#bytes = bytes;
    this.#bytesAfterRewrite = bytes;
  }

  /** A new directory entry is durable only after the directory is synced. */
  async #syncDirectory(): Promise<void> {
    const directory = await open(this.#directory, 'r');
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  }

  #opened(): FileHandle {
    if (this.#file === undefined) throw new Error(`the storage in ${this.#directory} is closed`);
    return this.#file;
  }
}
