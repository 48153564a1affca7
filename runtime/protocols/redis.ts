/** Decodes RESP2 and RESP3 (https://redis.io/docs/latest/develop/reference/protocol-spec/). */
import type { RedisRequest, StatementResult } from '../../harness/recording/decoded-request.ts';
import { isCredentialName, isMaskedInMatches, type NameRule } from '../../harness/secrets/credential-names.ts';
import { secretMask } from '../../harness/secrets/secrets.ts';
import { sha1Of } from '../../harness/support/hashes.ts';
import { type Decoder, type Exchanges, exactValueOf, payloadText, valueText } from './decoder.ts';

const depthMax = 32;

/** Returns the text of the value at an offset, and its end. Returns undefined if it is incomplete. */
function readValue(
  bytes: Buffer,
  at: number,
  isSecret: NameRule,
  depth = 0,
): readonly [text: string, end: number] | undefined {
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
  if (!'*~>%|'.includes(type)) return [type === '-' ? `error: ${line}` : line, end];
  const items: string[] = [];
  while (items.length < Number(line) * ('%|'.includes(type) ? 2 : 1)) {
    const item = readValue(bytes, end, isSecret, depth + 1);
    if (item === undefined) return undefined;
    // The fields of a hash alternate with their values.
    const previous = items.at(-1) ?? '';
    items.push(/^[\w-]+$/.test(previous) && isSecret(previous) ? secretMask : item[0]);
    end = item[1];
  }
  // Attributes annotate the value that follows them.
  if (type === '|' && depth > 0) return readValue(bytes, end, isSecret, depth + 1);
  return [depth === 0 && items.length > 0 ? items.join(' ') : `[${items.join(' ')}]`, end];
}

/** Reads a complete command, which is an array of strings. */
function requestOf(bytes: Buffer): RedisRequest {
  const words: Buffer[] = [];
  for (let at = bytes.indexOf('\n') + 1; bytes[at] === '$'.charCodeAt(0); ) {
    const start = bytes.indexOf('\n', at) + 1;
    const end = start + Number(bytes.toString('latin1', at + 1, start));
    words.push(bytes.subarray(start, end));
    at = end + 2;
  }
  const command = words.shift()?.toString() ?? '';
  // The text of a script is cut, so the digest that EVALSHA uses identifies it.
  const source = /^eval(?:_ro)?$/i.test(command) ? words[0] : undefined;
  const script = source && sha1Of(source).slice(0, 8);
  return { protocol: 'redis', command, parameters: words.map(exactValueOf), script };
}

function resultOf(reply: Buffer): StatementResult {
  const start = reply.toString('latin1', 0, 48);
  const [, code] = /^(?:-|!\d+\r\n)(\S*)/.exec(start) ?? [];
  if (code !== undefined) return { error: { code, kind: 'other' } };
  if (start.startsWith('+OK\r')) return { affectedRows: 1 };
  return /^(?:_|[$*]-1)\r/.test(start) ? { affectedRows: 0 } : {};
}

/** The server confirms each channel, with the number of subscriptions that remain. Sharded ones are counted separately. */
const confirmation = /^[*>]3\r\n\$\d+\r\n(?:p|(s))?(?:un)?subscribe\r\n.*\r\n:(\d+)\r\n$/s;

class RedisSession {
  readonly #exchanges: Exchanges;
  /** A primary sends its replica a snapshot and then its writes, which are not responses. */
  #isReplica = false;
  #hasSubscribed = false;
  /** Only for RESP2, in which a subscriber's messages look like responses. */
  #subscriptions = { plain: 0, sharded: 0 };
  /**
   * The commands without a reply so far. A change of subscriptions is not a request, because it may get many replies. Its
   * entry is the start of the first.
   */
  readonly #pending: string[] = [];
  #replyMode = 'on';

  constructor(exchanges: Exchanges) {
    this.#exchanges = exchanges;
  }

  fromClient(bytes: Buffer): number {
    const [command, length = 0] = readValue(bytes, 0, isMaskedInMatches) ?? [];
    if (command === undefined) return 0;
    this.#hasSubscribed ||= /^[ps]?subscribe /i.test(command);
    this.#isReplica ||= /^p?sync\b/i.test(command);
    if (this.#isReplica) return length;
    const getsReply = this.#updateReplyMode(command);
    if (this.#hasSubscribed && /^[ps]?(?:un)?subscribe\b/i.test(command))
      this.#pending.push(command.toLowerCase().split(' ', 2).join(' '));
    else {
      const request = requestOf(bytes.subarray(0, length));
      const note = request.script === undefined ? '' : ` [script ${request.script}]`;
      this.#exchanges.request(command.replace(/^(auth|hello) .*/is, '$1') + note, request);
      if (getsReply) this.#pending.push('request');
      else this.#exchanges.expectNoResponse();
    }
    return length;
  }

  fromServer(bytes: Buffer): number {
    if (this.#isReplica) {
      this.#exchanges.send(payloadText(Buffer.from(bytes.toString('latin1').replace(/^[*$]\d+\r\n/gm, ''), 'latin1')));
      return bytes.length;
    }
    const [text, length = 0] = readValue(bytes, 0, isCredentialName) ?? [];
    const type = bytes.toString('latin1', 0, 1);
    if (text === undefined || type === '|') return length;
    const confirmed = text.includes('subscribe') && confirmation.exec(bytes.toString('latin1', 0, length));
    const { plain, sharded } = this.#subscriptions;
    if (confirmed && this.#hasSubscribed) {
      if (text.toLowerCase().startsWith(`${this.#pending[0]} `)) this.#pending.shift();
      if (type === '*') this.#subscriptions[confirmed[1] ? 'sharded' : 'plain'] = Number(confirmed[2]);
    } else if (type === '>' ? !confirmed : plain + sharded > 0 && /^[ps]?message /.test(text))
      this.#exchanges.send(text);
    else if (this.#pending.shift()?.includes('subscribe')) this.#exchanges.send(text);
    else this.#exchanges.respond(text, resultOf(bytes));
    if (type === '+' && text === 'RESET') this.#subscriptions = { plain: 0, sharded: 0 };
    return length;
  }

  /** Returns whether the command gets a reply. */
  #updateReplyMode(command: string): boolean {
    const former = this.#replyMode;
    const chosen = /^reset$/i.test(command) ? 'on' : /^client reply (on|off|skip)$/i.exec(command)?.[1]?.toLowerCase();
    this.#replyMode = former === 'off' && chosen !== 'on' ? 'off' : (chosen ?? 'on');
    return (chosen ?? former) === 'on';
  }
}

export function redisDecoder(exchanges: Exchanges): Decoder {
  const session = new RedisSession(exchanges);
  return { fromClient: (bytes) => session.fromClient(bytes), fromServer: (bytes) => session.fromServer(bytes) };
}
