/** Follows the packets of the server's response to one command. */

import type { StatementError } from '../../../harness/recording/decoded-request.ts';
import { rowsKeptMax } from '../result-text.ts';
import { Fields, type Payload } from './packets.ts';

export const statusFlags = { inTransaction: 0x1, autocommit: 0x2, moreResults: 0x8, cursorExists: 0x40 };

export const headers = { ok: 0x00, localFile: 0xfb, end: 0xfe, error: 0xff };

/** MariaDB reports the progress of a long statement as an error with this number. */
const progressReport = 0xffff;

/** By the error's number. After a conflict, InnoDB has rolled back the whole transaction. */
const errorKinds: Readonly<Record<number, StatementError['kind']>> = {
  1020: 'conflict',
  1062: 'duplicate',
  1205: 'lock-timeout',
  1213: 'conflict',
  1586: 'duplicate',
};

/** The capabilities that change the form of responses. Both sides must have announced them. */
export interface ResponseFormat {
  /** CLIENT_DEPRECATE_EOF: nothing marks the end of column definitions, and an OK packet ends the rows. */
  readonly omitsEof: boolean;
  /** MARIADB_CLIENT_CACHE_METADATA: a flag says whether the column definitions are sent again. */
  readonly cachesColumns: boolean;
}

export type Result =
  | { readonly type: 'error'; readonly message: string; readonly error: StatementError }
  | { readonly type: 'ok'; readonly affectedRows: number; readonly info: string }
  | RowsResult;

export interface RowsResult {
  readonly type: 'rows';
  readonly definitions: Buffer[];
  /** The first few. */
  readonly rows: Buffer[];
  count: number;
  /** Set if the client fetches the rows with further commands. */
  hasCursor?: boolean;
}

/** A statement that the server has prepared. */
export interface Description {
  readonly id: number;
  /** The definitions of its columns, as they were last sent. */
  definitions: Buffer[];
}

/** The packet that comes next. */
export type Stage = 'result' | 'description' | 'definitions' | 'rows' | 'text';

export class Response {
  /** A query may have several statements, and a procedure several results. */
  readonly results: Result[] = [];
  /** The session's flags afterwards. An error has none. */
  status: number | undefined;
  description: Description | undefined;
  /** Whether the server waits for the contents of a client's file. */
  awaitsFile = false;
  readonly #format: ResponseFormat;
  #stage: Stage | 'done';
  /** The packets before the rows that are still to come, each with the list that keeps it. */
  #definitionsLeft: (Buffer[] | 'eof')[] = [];
  #rows: RowsResult | undefined;

  constructor(format: ResponseFormat, first: Stage, description?: Description) {
    this.#format = format;
    this.#stage = first;
    this.description = description;
  }

  /** Returns whether the response is complete. */
  add({ bytes, isSplit }: Payload): boolean {
    if (bytes[0] === headers.error) this.#fail(bytes);
    else if (this.#stage === 'result') this.#beginResult(bytes);
    else if (this.#stage === 'description') this.#describe(bytes);
    else if (this.#stage === 'definitions') this.#addDefinition(bytes);
    else if (this.#stage === 'text') this.#stage = 'done';
    // A row starts with the same byte only if its first value alone fills a packet.
    else if (bytes[0] === headers.end && !isSplit) this.#endResult(this.#statusIn(bytes));
    else if (this.#rows !== undefined && ++this.#rows.count <= rowsKeptMax) this.#rows.rows.push(bytes);
    return this.#stage === 'done';
  }

  #fail(bytes: Buffer): void {
    const code = bytes.readUInt16LE(1);
    if (code === progressReport) return;
    // The rows before an error are not a result.
    if (this.#rows !== undefined) this.results.pop();
    const error = { code: String(code), kind: errorKinds[code] ?? 'other' };
    this.results.push({ type: 'error', error, message: bytes.toString('utf8', 3).replace(/^#.{5}/, '') });
    this.#stage = 'done';
  }

  #beginResult(bytes: Buffer): void {
    this.awaitsFile = bytes[0] === headers.localFile;
    if (this.awaitsFile) return;
    if (bytes[0] === headers.ok) {
      this.results.push({ type: 'ok', affectedRows: new Fields(bytes, 1).count(), info: bytes.toString('latin1') });
      this.#endResult(this.#statusIn(bytes));
      return;
    }
    const fields = new Fields(bytes);
    const columns = fields.count();
    const areCached = this.#format.cachesColumns && fields.integer(1) === 0;
    const definitions = areCached ? (this.description?.definitions ?? []) : [];
    if (this.description !== undefined) this.description.definitions = definitions;
    this.#rows = { type: 'rows', definitions, rows: [], count: 0 };
    this.results.push(this.#rows);
    this.#expect(this.#listOf(areCached ? 0 : columns, definitions));
  }

  #describe(bytes: Buffer): void {
    const fields = new Fields(bytes, 1);
    const [id, columns, parameters] = [fields.integer(4), fields.integer(2), fields.integer(2)];
    this.description = { id, definitions: [] };
    this.#expect([
      ...(parameters === 0 ? [] : this.#listOf(parameters, [])),
      ...(columns === 0 ? [] : this.#listOf(columns, this.description.definitions)),
    ]);
  }

  #listOf(count: number, definitions: Buffer[]): (Buffer[] | 'eof')[] {
    return [...Array(count).fill(definitions), ...(this.#format.omitsEof ? [] : ['eof'])];
  }

  #expect(packets: (Buffer[] | 'eof')[]): void {
    this.#definitionsLeft = packets;
    this.#stage = packets.length > 0 ? 'definitions' : this.#rows === undefined ? 'done' : 'rows';
  }

  #addDefinition(bytes: Buffer): void {
    const list = this.#definitionsLeft.shift()!;
    if (list !== 'eof') list.push(bytes);
    const opensCursor = list === 'eof' && this.#rows && this.#statusIn(bytes) & statusFlags.cursorExists;
    if (opensCursor) this.#endResult(this.#statusIn(bytes));
    else this.#expect(this.#definitionsLeft);
  }

  #statusIn(bytes: Buffer): number {
    if (bytes[0] === headers.end && !this.#format.omitsEof) return bytes.readUInt16LE(3);
    const fields = new Fields(bytes, 1);
    // The affected rows and the last generated id come first.
    return [fields.count(), fields.count(), fields.integer(2)][2]!;
  }

  #endResult(status: number): void {
    if (this.#rows !== undefined) this.#rows.hasCursor = (status & statusFlags.cursorExists) !== 0;
    this.#rows = undefined;
    this.status = status;
    this.#stage = status & statusFlags.moreResults ? 'result' : 'done';
  }
}
