/** The decoders of application protocols, which describe requests and responses for traces. */
import { isUtf8 } from 'node:buffer';
import { maskedLengthMax, valueLengthMax } from '../../application/statements/shown-text.ts';
import type {
  DecodedRequest,
  ExactValue,
  ResultRows,
  StatementResult,
} from '../../harness/recording/decoded-request.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';

export interface Exchanges {
  /** Reports a request. Holds and I/O sites in stored schedules match this text, so it must not change between releases. */
  request(text: string, decoded?: DecodedRequest): void;
  /** Reports that the latest request will not get a response. */
  expectNoResponse(): void;
  /** Gives this side's latest request or response a more complete text. Returns false if that was sent too long ago. */
  amend(text: string): boolean;
  /** Reports the response to the oldest request that has none. It is ignored if there is no such request. */
  respond(text: string, result?: StatementResult, readRows?: () => ResultRows): void;
  /** Reports a message that is neither. */
  send(text: string): void;
  /** Reports the id of the server's process for this connection. */
  servedBy(process: number): void;
  /** Reports whether a transaction is open after the requests that have been answered. */
  ready(isInTransaction: boolean): void;
}

/** Consumes one message from the start of the bytes, and returns its length. Returns 0 if it is incomplete. */
export type Consume = (bytes: Buffer) => number;

export interface Decoder {
  readonly fromClient: Consume;
  readonly fromServer: Consume;
}

const isBinary = (text: string): boolean => text.includes('\0') || text.slice(0, -1).includes('\ufffd');

/** Shows a value as text, or by its size if it is binary. */
export function valueText(bytes: Buffer): string {
  const text = maskSecrets(bytes.toString('utf8', 0, maskedLengthMax));
  if (isBinary(text)) return `(${bytes.length} bytes)`;
  return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}…` : text;
}

/** Like `valueText`, but also shows the words in binary data, which often include keys and values. */
export function payloadText(bytes: Buffer): string {
  const text = bytes.toString('utf8', 0, maskedLengthMax);
  const words = isBinary(text) ? (text.match(/[ -~]{4,}/g) ?? []) : [];
  return [valueText(bytes), ...(words.length === 0 ? [] : [valueText(Buffer.from(words.join(' ')))])].join(' ');
}

/** A value on the wire. It is a string if the decoder had to spell it, as for a binary number. */
export type WireValue = Buffer | string | null;

export const wireText = (value: WireValue): string => (Buffer.isBuffer(value) ? valueText(value) : (value ?? 'NULL'));

const exactBytesMax = 64 * 1024;

export function exactValueOf(value: WireValue): ExactValue {
  if (!Buffer.isBuffer(value)) return value;
  const sizeBytes = value.length;
  if (sizeBytes <= exactBytesMax)
    return isUtf8(value) && !value.includes(0) ? value.toString() : { sizeBytes, hex: value.toString('hex') };
  const start = value.toString('utf8', 0, maskedLengthMax);
  return isBinary(start) ? { sizeBytes } : { sizeBytes, start };
}
