/** The interface between request lines and a protocol. No transport retries a request or follows a redirect. */

import { NoAnswer } from '../../../../harness/systems/http-client.ts';
import { parseAddress, type Reachable } from '../../../../harness/systems/reach.ts';
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';
import type { Scope } from '../placeholders.ts';

export interface Reply {
  /** The protocol's own result, such as `HTTP 404` or `exit code 1`. Empty if it has none. */
  readonly status: string;
  /** The meaning of that result in the protocol. A server may also report an error in the text of a `success`. */
  readonly kind: 'success' | 'not-found' | 'error';
  /** Set if the protocol says that the request was only accepted, and may still fail. */
  readonly isAcceptance?: true;
  readonly text: string;
  /** The reply without a command's stderr, if the command has written to both streams. */
  readonly withoutLog?: Reply;
}

/** A connection to one node, for one request at a time. */
export interface Connection {
  /** Rejects if no reply arrives: with a `NoAnswer` that is not `sent` if the node cannot have received the request. */
  send(line: string, scope: Scope, signal: AbortSignal): Promise<Reply>;
  close(): void;
}

export interface Transport {
  /** Throws a SpecError if the line is malformed. */
  check(line: string, scope: Scope): void;
  /** The connection is made at the first request, and is not used again after a rejection. */
  open(endpoint: Endpoint): Connection;
}

export const replyLengthMax = 2 ** 20;

export const replyTooLong = (): Error => new Error('the reply is longer than 1 MiB');

export const mainAddressOf = ({ host, address, tls }: Endpoint): Reachable => ({
  host,
  port: parseAddress(address)!.port,
  ...(tls && { tls }),
});

/** Rejects with the error of a connection attempt. */
export function notSent(error: Error): never {
  throw new NoAnswer(error.message || String((error as NodeJS.ErrnoException).code), false);
}

/** Holds a resource that is opened on demand, and closes it even if it is still opening. */
export class OnDemand<Resource> {
  readonly #open: () => Promise<Resource>;
  readonly #close: (resource: Resource) => void;
  #opening: Promise<Resource> | undefined;

  constructor(open: () => Promise<Resource>, close: (resource: Resource) => void) {
    this.#open = open;
    this.#close = close;
  }

  async get(signal: AbortSignal): Promise<Resource> {
    this.#opening ??= this.#open();
    const resource = await this.#opening.catch(notSent);
    signal.throwIfAborted();
    return resource;
  }

  readonly close = (): void => {
    this.#opening?.then(this.#close, () => {});
    this.#opening = undefined;
  };
}
