/** Decodes HTTP/1. Any write that does not start with a head is a message, so this also serves unknown protocols. */
import { maskForms } from '../../harness/secrets/secrets.ts';
import { type Consume, type Decoder, type Exchanges, payloadText, valueText } from './decoder.ts';

/** A head is reported once this much of its body has followed. */
const awaitedBytesMax = 4096;

const headerOf = (head: string, name: string): string | undefined =>
  new RegExp(`^${name}: *(.*)`, 'im').exec(head)?.[1];

/** Returns the first chunk of a body with chunked encoding. */
function firstChunk(body: Buffer): Buffer {
  const [sizeLine = '', size] = /^([\da-f]+)\r\n/i.exec(body.toString('latin1', 0, 12)) ?? [];
  return body.subarray(sizeLine.length).subarray(0, size ? Number.parseInt(size, 16) : undefined);
}

export function httpDecoder(exchanges: Exchanges): Decoder {
  let isAfterHeadRequest = false;
  const reading = (firstLine: RegExp, kind: 'request' | 'respond'): Consume => {
    let bodyBytesLeft = 0;
    // A later chunk of a form may have a field's value without its name.
    let isInForm = false;
    return (bytes) => {
      const skipped = Math.min(bodyBytesLeft, bytes.length);
      bodyBytesLeft -= skipped;
      if (skipped > 0) return skipped;
      const start = bytes.toString('latin1', 0, 16_384);
      const [, line] = firstLine.exec(start) ?? [];
      if (line === undefined) {
        if (!['', '0'].includes(start.trim()))
          exchanges.send(isInForm ? `(${bytes.length} bytes)` : payloadText(bytes));
        return bytes.length;
      }
      const bodyAt = bytes.indexOf('\r\n\r\n') + 4;
      if (bodyAt < 4) return 0;
      const [head, rest] = [start.slice(0, bodyAt), bytes.subarray(bodyAt)];
      const isBodiless = kind === 'respond' && (isAfterHeadRequest || /^[23]04$/.test(line));
      const defaultLength = kind === 'request' && headerOf(head, 'transfer-encoding') === undefined ? '0' : '';
      const length = isBodiless ? 0 : Number.parseInt(headerOf(head, 'content-length') ?? defaultLength, 10);
      if (rest.length < Math.min(length, awaitedBytesMax) && headerOf(head, 'expect') === undefined) return 0;
      const body = length >= 0 ? rest.subarray(0, length) : firstChunk(rest);
      // Other headers are left out, because they often hold credentials.
      const key = headerOf(head, '(?:x-)?idempotency-key');
      exchanges[kind]([line, key && `[Idempotency-Key: ${key}]`, maskForms(valueText(body))].filter(Boolean).join(' '));
      isInForm = /form-(?:data|urlencoded)/i.test(headerOf(head, 'content-type') ?? '');
      isAfterHeadRequest = line.startsWith('HEAD ');
      bodyBytesLeft = length >= 0 ? length : rest.length;
      return bodyAt;
    };
  };
  return {
    fromClient: reading(/^([A-Z]{3,7} \S+) HTTP\/1/, 'request'),
    fromServer: reading(/^HTTP\/1\.\d (101|[2-5]\d\d)/, 'respond'),
  };
}
