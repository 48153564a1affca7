/**
 * Maelstrom's wire protocol: newline-delimited JSON messages and its error codes.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/protocol.md
 */

/** A JSON value. Messages and durable records must be JSON, so that every runtime can carry them. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/** The body of a message. A protocol adds its own fields by extending this interface. */
export interface Body {
  /** The message type. */
  readonly type: string;
  /** Identifies a request that expects a reply. It must be unique within an incarnation of the sender. */
  readonly msg_id?: number;
  /** The `msg_id` of the request that this message answers. */
  readonly in_reply_to?: number;
}

/** A message between nodes, or between a node and a client. */
export interface Message<B extends Body = Body> {
  /** The sender: a node id such as `n1`, or a client id such as `c1`. */
  readonly src: string;
  /** The receiver's id. */
  readonly dest: string;
  /** The payload. */
  readonly body: B;
}

/** Whether the id belongs to a client. As in Maelstrom, client ids start with `c`. */
export const isClientId = (id: string): boolean => id.charCodeAt(0) === 99;

/**
 * Maelstrom's error codes. A `definite` error means that the request did not take effect, so the op is recorded as
 * `fail`. After an indefinite error, an op that may write is recorded as `info`.
 */
export const errorCodes = {
  timeout: { code: 0, definite: false, name: 'timeout' },
  nodeNotFound: { code: 1, definite: true, name: 'node-not-found' },
  notSupported: { code: 10, definite: true, name: 'not-supported' },
  temporarilyUnavailable: { code: 11, definite: true, name: 'temporarily-unavailable' },
  malformedRequest: { code: 12, definite: true, name: 'malformed-request' },
  crash: { code: 13, definite: false, name: 'crash' },
  abort: { code: 14, definite: true, name: 'abort' },
  keyDoesNotExist: { code: 20, definite: true, name: 'key-does-not-exist' },
  keyAlreadyExists: { code: 21, definite: true, name: 'key-already-exists' },
  preconditionFailed: { code: 22, definite: true, name: 'precondition-failed' },
  txnConflict: { code: 30, definite: true, name: 'txn-conflict' },
} as const;

/** The name of an error in `errorCodes`, such as `keyDoesNotExist`. */
export type ErrorName = keyof typeof errorCodes;

/** The body of a reply that reports a failed request. */
export interface ErrorBody extends Body {
  readonly type: 'error';
  /** The numeric code from `errorCodes`. Unknown codes count as indefinite. */
  readonly code: number;
  /** A description for humans. */
  readonly text: string;
}

/** Builds an error reply to the request whose `msg_id` is `inReplyTo`. */
export function errorBody(inReplyTo: number, error: ErrorName, text: string): ErrorBody {
  return { type: 'error', in_reply_to: inReplyTo, code: errorCodes[error].code, text };
}

const byCode = new Map<number, { readonly definite: boolean; readonly name: string }>(
  Object.values(errorCodes).map((error) => [error.code, error]),
);

/** Looks up an error code. Codes that Maelstrom does not define are indefinite: the request may have taken effect. */
export function describeErrorCode(code: number): { readonly definite: boolean; readonly name: string } {
  return byCode.get(code) ?? { definite: false, name: `error-${code}` };
}
