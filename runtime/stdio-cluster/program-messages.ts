/**
 * Messages to and from a user's program, as Maelstrom reads and writes them: integers are exact at any size, `1.0` is
 * not the integer 1, a body needs no `type`, and every delivered message has an `id`.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/src/maelstrom/process.clj
 */

import { orUndefined } from '../../harness/support/or-undefined.ts';
import { parseExact } from '../../harness/support/parse-exact.ts';
import { isPlainMap } from '../../history/value.ts';
import { stringifyExact } from '../../node-contract/exact-json.ts';
import type { Message } from '../../node-contract/message.ts';

/** Parses a line. Returns undefined if it is not a message. The body may lack a `type`, so use `typeOf`. */
export function parseProgramMessage(line: string): Message | undefined {
  const message = orUndefined(() => parseExact(line)) ?? null;
  if (!isPlainMap(message) || typeof message.src !== 'string' || typeof message.dest !== 'string') return undefined;
  const { body = null } = message;
  if (body === null) return { ...message, body: {} } as unknown as Message;
  return isPlainMap(body) ? (message as unknown as Message) : undefined;
}

/** Returns the type under which a message is counted and displayed. */
export const typeOf = ({ body: { type } }: Message): string => (typeof type === 'string' ? type : 'untyped');

/** Returns a message's line without any envelope fields other than `src`, `dest`, and `body`. */
export function plainLine(message: Message, line: string): string {
  const { src, dest, body } = message;
  const isPlain = Object.keys(message).length === 3 && Object.keys(body).length > 0;
  return isPlain ? line : stringifyExact({ src, dest, body });
}

/** Adds the envelope's `id` to a plain line. */
export const withId = (line: string, id: number): string => `{"id":${id},${line.slice(line.indexOf('{') + 1)}`;
