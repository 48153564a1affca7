/** Finds the credentials in the plain HTTP of a scenario's sockets, whichever client library it uses. */

import { CredentialFinder } from '../../application/credentials/credential-finder.ts';
import { type HttpMessage, headerOf } from '../../application/http/http-messages.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { ChunkReader, decompress } from '../protocols/http-body.ts';

const messageLengthMax = 64 * 1024;

/** The bytes that have gone in one direction since the last ones in the other. */
interface Turn {
  readonly isSent: boolean;
  text: string;
}

export class SocketCredentials {
  readonly #finder = new CredentialFinder();
  readonly #turns = new Map<object, Turn>();

  get values(): readonly string[] {
    for (const turn of this.#turns.values()) this.#read(turn);
    return this.#finder.values;
  }

  add(socket: object, isSent: boolean, chunk: unknown): void {
    if ((typeof chunk !== 'string' && !ArrayBuffer.isView(chunk)) || (chunk as string | Uint8Array).length === 0)
      return;
    let turn = this.#turns.get(socket);
    if (turn?.isSent !== isSent) {
      this.end(socket);
      turn = { isSent, text: '' };
      this.#turns.set(socket, turn);
    }
    if (turn.text.length < messageLengthMax)
      turn.text += Buffer.from(chunk as string | Uint8Array).toString('latin1', 0, messageLengthMax);
  }

  end(socket: object): void {
    const turn = this.#turns.get(socket);
    this.#turns.delete(socket);
    if (turn !== undefined) this.#read(turn);
  }

  #read({ text }: Turn): void {
    const [, path] = /^[A-Z]+ (\S+) HTTP\/1/.exec(text) ?? [];
    if (path !== undefined) this.#finder.addHttpRequest({ ...messageOf(text), path });
    else if (text.startsWith('HTTP/1')) this.#finder.addResponse(messageOf(text));
  }
}

function messageOf(text: string): HttpMessage {
  const [head = ''] = text.split('\r\n\r\n', 1);
  const headers = [...head.matchAll(/^([\w-]+): *(.*)/gm)].map(([, name, value]) => [name!, value!] as const);
  const header = (name: string): string => headerOf({ headers, body: '' }, name) ?? '';
  const sent = Buffer.from(text.slice(head.length + '\r\n\r\n'.length), 'latin1');
  const data = header('transfer-encoding').includes('chunked') ? dataOfChunks(sent) : sent;
  const body = orUndefined(() => decompress(data, header('content-encoding'))) ?? data;
  return { headers, body: body.toString('latin1') };
}

function dataOfChunks(bytes: Buffer): Buffer {
  const reader = new ChunkReader();
  const parts: Buffer[] = [];
  for (let offset = 0; !reader.hasEnded; ) {
    const [length, data] = reader.read(bytes.subarray(offset));
    if (length === 0) break;
    parts.push(data);
    offset += length;
  }
  return Buffer.concat(parts);
}
