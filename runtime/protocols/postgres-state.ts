import type { TransactionState } from '../../harness/recording/decoded-request.ts';
import { transactionStates } from './postgres.ts';

const headerBytes = 5;
const readyForQuery = 'Z'.charCodeAt(0);

/** Follows the transaction state that PostgreSQL reports on a connection. It skips the bodies of all other messages. */
export class PostgresState {
  #reported: TransactionState | undefined;
  /** The number of ReadyForQuery messages that are due. The first ends the start-up. */
  #due = 1;
  /** Whether a statement has been sent since the last Sync or Query. */
  #isInBatch = false;
  readonly #header = Buffer.alloc(headerBytes);
  #headerLength = 0;
  #bodyBytesLeft = 0;

  /** Undefined unless the server has answered every statement. */
  get current(): TransactionState | undefined {
    return this.#due === 0 && !this.#isInBatch ? this.#reported : undefined;
  }

  /** Notes a request for encryption, whose answer is a single byte. */
  expectByte(): void {
    this.#bodyBytesLeft = 1;
  }

  /** Notes the type of a client's message. */
  fromClient(type: string): void {
    if (type === 'B') this.#isInBatch = true;
    if (!'QSF'.includes(type)) return;
    this.#isInBatch = false;
    this.#due++;
  }

  fromServer(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) {
      if (this.#bodyBytesLeft <= 0) {
        this.#addToHeader(bytes[at++]!);
        continue;
      }
      if (this.#header[0] === readyForQuery) {
        this.#reported = transactionStates[String.fromCharCode(bytes[at]!)];
        this.#due--;
      }
      const skipped = Math.min(this.#bodyBytesLeft, bytes.length - at);
      this.#bodyBytesLeft -= skipped;
      at += skipped;
    }
  }

  #addToHeader(byte: number): void {
    this.#header[this.#headerLength++] = byte;
    if (this.#headerLength < headerBytes) return;
    this.#headerLength = 0;
    this.#bodyBytesLeft = this.#header.readUInt32BE(1) - 4;
  }
}
