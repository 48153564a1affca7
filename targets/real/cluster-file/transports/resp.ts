/** The Redis protocol, without the handshake of a full client, which many servers of this protocol would refuse. */
import type { Socket } from 'node:net';
import RedisParser from 'redis-parser';
import { splitWords } from '../../../../harness/support/shell-syntax.ts';
import { openSocket } from '../../framed/socket.ts';
import { fill, forShell, type Scope } from '../placeholders.ts';
import type { ClientSettings } from '../settings.ts';
import {
  mainAddressOf,
  notSent,
  OnDemand,
  type Reply,
  replyLengthMax,
  replyTooLong,
  type Transport,
} from './transport.ts';

const wordsOf = (line: string, scope: Scope): readonly string[] => splitWords(fill(line, scope, forShell));

export const respTransport = ({ user, password }: ClientSettings): Transport => ({
  check: (line, scope) => void wordsOf(line, scope),
  open(endpoint) {
    const socket = new OnDemand(
      async () => new RespSocket(await openSocket(mainAddressOf(endpoint))),
      (opened) => opened.close(),
    );
    let login = password === undefined ? undefined : ['AUTH', ...(user === undefined ? [] : [user]), password];
    return {
      async send(line, scope, signal) {
        const opened = await socket.get(signal);
        const greeting = login && (await opened.exchange(login));
        if (greeting?.kind === 'error') return greeting;
        login = undefined;
        return opened.exchange(wordsOf(line, scope));
      },
      close: socket.close,
    };
  },
});

class RespSocket {
  readonly #socket: Socket;
  #receivedBytes = 0;
  #pending: { resolve(reply: Reply): void; reject(error: Error): void } | undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
    const parser = new RedisParser({
      stringNumbers: true,
      returnReply: (value: unknown) =>
        this.#receive({ status: '', kind: 'success', text: typeof value === 'string' ? value : JSON.stringify(value) }),
      returnError: ({ message }) => this.#receive({ status: 'error', kind: 'error', text: message }),
      returnFatalError: () => socket.destroy(new Error('the reply is not in the Redis protocol')),
    });
    socket.on('data', (chunk: Buffer) => {
      this.#receivedBytes += chunk.length;
      if (this.#receivedBytes > replyLengthMax) socket.destroy(replyTooLong());
      else parser.execute(chunk);
    });
    socket.on('error', (error) => this.#pending?.reject(error));
    socket.on('close', () => this.#pending?.reject(new Error('the connection closed without a reply')));
  }

  exchange(words: readonly string[]): Promise<Reply> {
    if (!this.#socket.writable) notSent(new Error('the connection is closed'));
    this.#receivedBytes = 0;
    const parts = words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`);
    this.#socket.write(`*${words.length}\r\n${parts.join('')}`);
    return new Promise((resolve, reject) => {
      this.#pending = { resolve, reject };
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(reply: Reply): void {
    // After a surplus reply, later ones could not be matched with their requests.
    if (this.#pending === undefined) this.close();
    this.#pending?.resolve(reply);
    this.#pending = undefined;
  }
}
