/**
 * Finds the places at which a client's bytes can be stopped, so that the server has acted on all earlier requests and on no
 * part of the next one. Every connection of a scenario is framed, because a hold may follow at any time. Framers therefore
 * read only lengths, and a request is decoded only on demand.
 */

import type { DecodedRequest, TransactionState } from '../../harness/recording/decoded-request.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { Decoder, Exchanges } from '../protocols/decoder.ts';
import { httpCallOf, httpDecoder } from '../protocols/http.ts';
import { isMysqlGreeting, payloadEndIn } from '../protocols/mysql/packets.ts';
import { MysqlSession, type Statement } from '../protocols/mysql/session.ts';
import { postgresDecoder } from '../protocols/postgres.ts';
import { PostgresState } from '../protocols/postgres-state.ts';
import { redisDecoder } from '../protocols/redis.ts';
import { mysqlSideQuery, postgresSideQuery, type SideQuery } from '../protocols/side-query.ts';

export interface RequestText {
  /** The text of its step. */
  readonly text: string;
  /** An HTTP request with more of its body. It is not masked, so it must never be shown. */
  readonly longText?: string;
  /** Its exact content, which must not be shown either. */
  readonly decoded?: DecodedRequest | undefined;
}

export interface Frame {
  /** The number of bytes, some of which may not have arrived yet. */
  readonly length: number;
  /** Absent unless the frame starts a request. Returns undefined if traces do not show that request either. */
  readonly describe?: () => RequestText | undefined;
}

export interface Framer {
  /** Set if the requests are statements or commands of a database. */
  readonly hasStatements?: boolean;
  /** Returns the frame at the start of the bytes. After undefined, the next call must have the same bytes and more. */
  next(bytes: Buffer): Frame | undefined;
  /** Present if the framer must see all that the server sends. */
  fromServer?(bytes: Buffer): void;
  /** The state of a SQL session. Undefined unless the server has answered every statement. */
  readonly transactionState?: TransactionState | undefined;
  /** Present for SQL. The framer must not see the response. */
  sideQuery?(sql: string): SideQuery;
}

/** The rest of a connection that is encrypted or has an unknown protocol. */
export const unreadable: Frame = { length: Number.POSITIVE_INFINITY };

const tlsHandshakeType = 0x16;
export const startsTls = (bytes: Buffer): boolean => bytes[0] === tlsHandshakeType;

/** The limit for the head of an HTTP request, and for the part of its body that a match sees. */
const httpBytesMax = 64 * 1024;

/** A match sees this much of a statement or command. */
const textLengthMax = 64 * 1024;

const requestOf = ({ text, decoded }: RequestText): RequestText => ({
  decoded,
  text: text.length > textLengthMax ? `${maskSecrets(text).slice(0, textLengthMax)}…` : text,
});

function decode(decoderOf: (exchanges: Exchanges) => Decoder, ...messages: readonly Buffer[]): RequestText | undefined {
  let request: RequestText | undefined;
  const ignore = (): void => {};
  const { fromClient } = decoderOf({
    request(text, decoded) {
      request = requestOf({ text, decoded });
    },
    expectNoResponse: ignore,
    amend: () => true,
    respond: ignore,
    send: ignore,
    servedBy: ignore,
    ready: ignore,
  });
  try {
    for (const message of messages) fromClient(message);
  } catch {
    // A malformed request is for the server to reject.
  }
  return request;
}

/** Returns the Execute message for the portal of a Bind message. */
function executionOf(bind: Buffer): Buffer {
  const message = Buffer.concat([bind.subarray(0, bind.indexOf(0, 5) + 1), Buffer.alloc(4)]);
  message.write('E');
  message.writeInt32BE(message.length - 1, 1);
  return message;
}

/** The upper half of the code in a request for encryption. */
const encryptionCode = 1234;

const stringAt = (bytes: Buffer, at: number): string => bytes.toString('latin1', at, bytes.indexOf(0, at));

/**
 * While it is tempting to stop a statement at its Execute message, Bind already takes the snapshot, and Parse takes locks. A
 * frame therefore ends with Bind, and includes the Parse, Describe, and Close messages directly before it.
 */
class PostgresFramer implements Framer {
  readonly hasStatements = true;
  /** The Parse message of each prepared statement. */
  readonly #prepared = new Map<string, Buffer>();
  readonly #state = new PostgresState();
  readonly sideQuery = postgresSideQuery;

  get transactionState(): TransactionState | undefined {
    return this.#state.current;
  }

  next(bytes: Buffer): Frame | undefined {
    if (startsTls(bytes)) return unreadable;
    for (let at = 0; at + 5 <= bytes.length; ) {
      const type = String.fromCharCode(bytes[at]!);
      // The messages of the start-up have no type.
      const end = at + (type === '\0' ? bytes.readInt32BE(at) : 1 + bytes.readInt32BE(at + 1));
      if (end < at + 5) return unreadable;
      if (type === '\0' && bytes[at + 4] === encryptionCode >> 8) this.#state.expectByte();
      if (!'PDCBQ'.includes(type)) return this.#frame(type, end);
      if (end > bytes.length) return undefined;
      const message = bytes.subarray(at, end);
      if (type === 'Q') return this.#frame(type, end, () => decode(postgresDecoder, message));
      if (type === 'B') return this.#frame(type, end, () => this.#describe(message));
      if (type === 'P') this.#prepared.set(stringAt(message, 5), message);
      if (type === 'C' && stringAt(message, 5).startsWith('S')) this.#prepared.delete(stringAt(message, 6));
      at = end;
    }
    return undefined;
  }

  fromServer(bytes: Buffer): void {
    this.#state.fromServer(bytes);
  }

  /** @param type The type of the frame's last message. */
  #frame(type: string, length: number, read?: Frame['describe']): Frame {
    const state = this.#state.current;
    this.#state.fromClient(type);
    if (read === undefined) return { length };
    const describe = (): RequestText | undefined => {
      const request = read();
      return request?.decoded && 'sql' in request.decoded
        ? { ...request, decoded: { ...request.decoded, state } }
        : request;
    };
    return { length, describe };
  }

  #describe(bind: Buffer): RequestText | undefined {
    const parse = this.#prepared.get(stringAt(bind, bind.indexOf(0, 5) + 1));
    return decode(postgresDecoder, ...(parse === undefined ? [] : [parse]), bind, executionOf(bind));
  }
}

/** A frame is the payload of one command. Preparing a statement neither reads nor locks rows, so only its execution is held. */
class MysqlFramer implements Framer {
  readonly hasStatements = true;
  readonly #session = new MysqlSession({ requested: (statement) => this.#requested.push(statement) });
  readonly #requested: Statement[] = [];
  #isMalformed = false;

  get transactionState(): TransactionState | undefined {
    return this.#session.idleState;
  }

  sideQuery(sql: string): SideQuery {
    return mysqlSideQuery(sql, this.#session.queryFormat);
  }

  next(bytes: Buffer): Frame | undefined {
    const { phase, fromClient } = this.#session;
    if (this.#isMalformed || phase === 'encrypted' || phase === 'compressed') return unreadable;
    const length = payloadEndIn(bytes);
    if (length === undefined) return undefined;
    this.#read(() => fromClient.push(bytes.subarray(0, length)));
    const statement = this.#requested.pop();
    if (statement === undefined) return { length };
    return { length, describe: () => orUndefined(() => requestOf(statement.describe())) };
  }

  fromServer(bytes: Buffer): void {
    this.#read(() => this.#session.fromServer.push(bytes));
  }

  #read(read: () => void): void {
    try {
      if (!this.#isMalformed) read();
    } catch {
      this.#isMalformed = true;
    }
  }
}

/** Returns a framer if the protocol is one in which the server speaks first. */
export const framerForGreeting = (first: Buffer): Framer | undefined =>
  isMysqlGreeting(first) ? new MysqlFramer() : undefined;

/** A command is an array of strings. The position is kept, so that a long command is read only once. */
class RedisFramer implements Framer {
  readonly hasStatements = true;
  #at = 0;
  #stringsLeft = 0;

  next(bytes: Buffer): Frame | undefined {
    while (this.#at === 0 || this.#stringsLeft > 0) {
      const lineEnd = bytes.indexOf('\n', this.#at) + 1;
      if (lineEnd === 0) return undefined;
      const isFirst = this.#at === 0;
      const [, type, count] = /^([*$])(\d+)\r\n$/.exec(bytes.toString('latin1', this.#at, lineEnd)) ?? [];
      if (type !== (isFirst ? '*' : '$')) return unreadable;
      this.#stringsLeft = isFirst ? Number(count) : this.#stringsLeft - 1;
      this.#at = isFirst ? lineEnd : lineEnd + Number(count) + 2;
    }
    const length = this.#at;
    if (length > bytes.length) return undefined;
    this.#at = 0;
    return { length, describe: () => decode(redisDecoder, bytes.subarray(0, length)) };
  }
}

const requestLine = /^([A-Z]{3,10} \S+) HTTP\/1/;
const startOfRequestLine = /^[A-Z]{1,10}(?: \S*(?: [HTP/]{0,5})?)?$/;

/** The positions of a body's data, or of one chunk's. */
interface BodyPart {
  readonly start: number;
  readonly size: number;
  readonly end: number;
}

/** Returns undefined if the chunk's end is not known yet. Its size is NaN if it is malformed. */
function chunkAt(bytes: Buffer, at: number): BodyPart | undefined {
  const lineEnd = bytes.indexOf('\r\n', at);
  if (lineEnd === -1) return undefined;
  const start = lineEnd + 2;
  const size = Number.parseInt(bytes.toString('latin1', at, lineEnd), 16);
  if (size !== 0) return { start, size, end: start + size + 2 };
  const trailersEnd = bytes.indexOf('\r\n\r\n', lineEnd);
  return trailersEnd === -1 ? undefined : { start, size, end: trailersEnd + 4 };
}

/** A request's frame has its head and its body. With chunked encoding, each chunk after the first is another frame. */
class HttpFramer implements Framer {
  #isInChunks = false;

  next(bytes: Buffer): Frame | undefined {
    if (!this.#isInChunks) return this.#request(bytes);
    const chunk = chunkAt(bytes, 0);
    if (chunk === undefined) return undefined;
    this.#isInChunks = chunk.size > 0;
    return chunk.size >= 0 ? { length: chunk.end } : unreadable;
  }

  #request(bytes: Buffer): Frame | undefined {
    const headEnd = bytes.indexOf('\r\n\r\n');
    const head = bytes.toString('latin1', 0, headEnd === -1 ? httpBytesMax : headEnd);
    const [, line] = requestLine.exec(head) ?? [];
    const mayBeRequest = line !== undefined || startOfRequestLine.test(head);
    if (headEnd === -1) return mayBeRequest && bytes.length < httpBytesMax ? undefined : unreadable;
    if (line === undefined) return unreadable;

    const start = headEnd + 4;
    const size = Number(/^content-length:\s*(\d+)/im.exec(head)?.[1] ?? 0);
    const isChunked = /^transfer-encoding:.*chunked/im.test(head);
    // Such a client sends the body only after the server has seen the head.
    const awaitsContinue = /^expect:/im.test(head);
    const body = isChunked && !awaitsContinue ? chunkAt(bytes, start) : { start, size, end: start + size };
    if (body === undefined) return undefined;
    if (!(body.size >= 0)) return unreadable;
    const seenEnd = body.start + (awaitsContinue ? 0 : Math.min(body.size, httpBytesMax));
    if (seenEnd > bytes.length) return undefined;
    this.#isInChunks = isChunked && (awaitsContinue || body.size > 0);
    const describe = (): RequestText => ({
      text: decode(httpDecoder, bytes.subarray(0, seenEnd))?.text ?? line,
      decoded: httpCallOf(line, head, bytes.subarray(body.start, seenEnd)),
      longText: `${line} ${bytes.toString('utf8', body.start, seenEnd)}`,
    });
    return { length: body.end, describe };
  }
}

/** The upper half of the code in PostgreSQL's first message: the version, unless it requests encryption. */
const postgresCodes = [3, encryptionCode];

/** Guesses the protocol from a client's first bytes. Returns undefined if it needs more of them. */
export function framerFor(first: Buffer): Framer | undefined {
  const text = first.toString('latin1', 0, httpBytesMax);
  if (requestLine.test(text)) return new HttpFramer();
  if (/^\*\d+\r\n\$/.test(text)) return new RedisFramer();
  if (first.length >= 8 && text.startsWith('\0\0') && postgresCodes.includes(first.readInt16BE(4))) {
    // Kafka's first message can begin in the same way, but its length does not count itself.
    if (first.length < first.readInt32BE(0)) return undefined;
    if (first.length === first.readInt32BE(0)) return new PostgresFramer();
  }
  const isUndecided =
    (first[0] === 0 && first.length < 8) || /^\*\d*\s{0,2}$/.test(text) || startOfRequestLine.test(text);
  return isUndecided && first.length < httpBytesMax ? undefined : { next: () => unreadable };
}
