/** Decodes RESP2 and RESP3 (https://redis.io/docs/latest/develop/reference/protocol-spec/). */
import { createHash } from 'node:crypto';
import { isCredentialName, secretMask } from '../../harness/secrets/secrets.ts';
import { type Decoder, type Exchanges, payloadText, valueText } from './decoder.ts';

const depthMax = 32;

/** Returns the text of the value at an offset, and its end. Returns undefined if it is incomplete. */
function readValue(bytes: Buffer, at: number, depth = 0): readonly [text: string, end: number] | undefined {
  const lineEnd = bytes.indexOf('\r\n', at);
  if (lineEnd === -1 || depth > depthMax) return undefined;
  const [type, line] = [String.fromCharCode(bytes[at] as number), bytes.toString('utf8', at + 1, lineEnd)];
  let end = lineEnd + 2;
  if (type === '_' || ('$*'.includes(type) && line === '-1')) return ['nil', end];
  if ('$!='.includes(type)) {
    if (!/^\d+$/.test(line)) throw new Error('not a length');
    const valueEnd = end + Number(line);
    return valueEnd + 2 > bytes.length ? undefined : [valueText(bytes.subarray(end, valueEnd)), valueEnd + 2];
  }
  if (!'*~>%'.includes(type)) return [type === '-' ? `error: ${line}` : line, end];
  const items: string[] = [];
  while (items.length < Number(line) * (type === '%' ? 2 : 1)) {
    const item = readValue(bytes, end, depth + 1);
    if (item === undefined) return undefined;
    // The fields of a hash alternate with their values.
    const previous = items.at(-1) ?? '';
    items.push(/^[\w-]+$/.test(previous) && isCredentialName(previous) ? secretMask : item[0]);
    end = item[1];
  }
  return [depth === 0 && items.length > 0 ? items.join(' ') : `[${items.join(' ')}]`, end];
}

/** Identifies the script of an EVAL by the start of the digest that EVALSHA uses, because its text is cut. */
function scriptNote(command: Buffer): string {
  const [head, length] = /^\*\d+\r\n\$\d\r\neval(?:_ro)?\r\n\$(\d+)\r\n/i.exec(command.toString('latin1', 0, 48)) ?? [];
  if (head === undefined) return '';
  const script = command.subarray(head.length, head.length + Number(length));
  return ` [script ${createHash('sha1').update(script).digest('hex').slice(0, 8)}]`;
}

export function redisDecoder(exchanges: Exchanges): Decoder {
  /** A subscriber gets messages that answer no request, so its later requests are not shown. */
  let isSubscribed = false;
  /** A primary sends its replica a snapshot and then its writes, which are not responses either. */
  let isReplica = false;
  return {
    fromClient(bytes) {
      const [command, length = 0] = readValue(bytes, 0) ?? [];
      if (command === undefined) return 0;
      isSubscribed ||= /^[ps]?subscribe /i.test(command);
      isReplica ||= /^p?sync\b/i.test(command);
      if (!isSubscribed && !isReplica)
        exchanges.request(command.replace(/^(auth|hello) .*/is, '$1') + scriptNote(bytes));
      return length;
    },
    fromServer(bytes) {
      if (isReplica) {
        exchanges.send(payloadText(Buffer.from(bytes.toString('latin1').replace(/^[*$]\d+\r\n/gm, ''), 'latin1')));
        return bytes.length;
      }
      const [text, length = 0] = readValue(bytes, 0) ?? [];
      const isPush = bytes.toString('latin1', 0, 1) === '>' || (isSubscribed && /^[ps]?message /.test(text ?? ''));
      if (text !== undefined) exchanges[isPush ? 'send' : 'respond'](text);
      return length;
    },
  };
}
