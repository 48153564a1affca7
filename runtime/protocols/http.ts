/** Decodes HTTP/1. Any write that does not start with a head is a message, so this also serves unknown protocols. */

import type { HttpCall } from '../../harness/recording/decoded-request.ts';
import { type Decoder, type Exchanges, payloadText } from './decoder.ts';
import { bodyBytesMax, bodyText, ChunkReader } from './http-body.ts';

const headerOf = (head: string, name: string): string | undefined =>
  new RegExp(`^${name}: *(.*)`, 'im').exec(head)?.[1];

/** Returns the first chunk of a body with chunked encoding. */
function firstChunk(body: Buffer): Buffer {
  const [sizeLine = '', size] = /^([\da-f]+)\r\n/i.exec(body.toString('latin1', 0, 12)) ?? [];
  return body.subarray(sizeLine.length).subarray(0, size ? Number.parseInt(size, 16) : undefined);
}

const firstLines = { request: /^([A-Z]{3,7} \S+) HTTP\/1/, respond: /^HTTP\/1\.\d (101|[2-5]\d\d)/ };

/** @param line The method and the path. */
export function httpCallOf(line: string, head: string, body: Buffer): HttpCall {
  const [method = '', path = ''] = line.split(' ');
  return { protocol: 'http', method, path, head, body: body.toString('latin1', 0, bodyBytesMax) };
}

/** Reads the messages in one direction. */
class HttpReader {
  readonly #exchanges: Exchanges;
  readonly #kind: keyof typeof firstLines;
  /** The reader of the requests, if this one reads the responses. */
  readonly #requests: HttpReader | undefined;
  /** The text of the latest message, without its body. */
  #title = '';
  #encoding: string | undefined;
  /** A later chunk of a form may have a field's value without its name. */
  #isInForm = false;
  #bodyBytesLeft = 0;
  #chunks: ChunkReader | undefined;
  #chunkedText = '';

  constructor(exchanges: Exchanges, requests?: HttpReader) {
    this.#exchanges = exchanges;
    this.#kind = requests === undefined ? 'request' : 'respond';
    this.#requests = requests;
  }

  consume(bytes: Buffer): number {
    if (this.#chunks?.hasEnded === false) return this.#readChunk(this.#chunks, bytes);
    const skipped = Math.min(this.#bodyBytesLeft, bytes.length);
    this.#bodyBytesLeft -= skipped;
    if (skipped > 0) return skipped;
    const start = bytes.toString('latin1', 0, 16_384);
    const [, line] = firstLines[this.#kind].exec(start) ?? [];
    if (line === undefined) {
      if (!['', '0'].includes(start.trim())) this.#send(bytes);
      return bytes.length;
    }
    const bodyAt = bytes.indexOf('\r\n\r\n') + 4;
    return bodyAt >= 4 && this.#report(line, start.slice(0, bodyAt), bytes.subarray(bodyAt)) ? bodyAt : 0;
  }

  /** Returns NaN if the head does not state the body's length. */
  #lengthOf(line: string, head: string): number {
    const requests = this.#requests;
    if (requests !== undefined && (requests.#title.startsWith('HEAD ') || /^[23]04$/.test(line))) return 0;
    const defaultLength = requests === undefined && headerOf(head, 'transfer-encoding') === undefined ? '0' : '';
    return Number.parseInt(headerOf(head, 'content-length') ?? defaultLength, 10);
  }

  /** Returns false if it needs more of the body. */
  #report(line: string, head: string, rest: Buffer): boolean {
    const length = this.#lengthOf(line, head);
    if (rest.length < Math.min(length, bodyBytesMax) && headerOf(head, 'expect') === undefined) return false;
    // Other headers are left out, because they often hold credentials.
    const key = headerOf(head, '(?:x-)?idempotency-key');
    this.#title = key ? `${line} [Idempotency-Key: ${key}]` : line;
    this.#encoding = headerOf(head, 'content-encoding');
    this.#isInForm = /form-(?:data|urlencoded)/i.test(headerOf(head, 'content-type') ?? '');
    const body = length >= 0 ? rest.subarray(0, length) : firstChunk(rest);
    if (this.#kind === 'respond') this.#exchanges.respond(this.#textWith(body));
    else this.#exchanges.request(this.#textWith(body), httpCallOf(line, head, body));
    if (this.#encoding !== undefined) this.#exchanges.amend(this.#textWith(body, this.#encoding));
    if (length >= 0) this.#bodyBytesLeft = length;
    else if (line !== '101' && /chunked/i.test(headerOf(head, 'transfer-encoding') ?? ''))
      this.#chunks = new ChunkReader();
    else this.#bodyBytesLeft = rest.length;
    return true;
  }

  #readChunk(chunks: ChunkReader, bytes: Buffer): number {
    const earlier = chunks.start;
    const [length, data] = chunks.read(bytes);
    if (chunks.start !== earlier) this.#chunkedText = this.#textWith(chunks.start, this.#encoding);
    if (data.length > 0 && !this.#exchanges.amend(this.#chunkedText)) this.#send(data);
    return length;
  }

  #textWith(body: Buffer, encoding?: string): string {
    return [this.#title, bodyText(body, encoding)].filter(Boolean).join(' ');
  }

  #send(bytes: Buffer): void {
    this.#exchanges.send(this.#isInForm || this.#encoding ? `(${bytes.length} bytes)` : payloadText(bytes));
  }
}

export function httpDecoder(exchanges: Exchanges): Decoder {
  const requests = new HttpReader(exchanges);
  const responses = new HttpReader(exchanges, requests);
  return { fromClient: (bytes) => requests.consume(bytes), fromServer: (bytes) => responses.consume(bytes) };
}
