/** The first message of a connection to PostgreSQL, which names the user and the database. */

import type { Login } from './login-choice.ts';

const headerBytes = 8;
const protocolVersion = 3;

function parametersOf(message: Buffer): ReadonlyMap<string, string> {
  const isStartup =
    message.length > headerBytes &&
    message.readInt32BE() === message.length &&
    message.readInt16BE(4) === protocolVersion;
  const pairs = isStartup ? message.toString('utf8', headerBytes) : '';
  return new Map([...pairs.matchAll(/([^\0]+)\0([^\0]*)\0/g)].map(([, name, value]) => [name!, value!]));
}

/** Returns undefined for another message, such as a request to cancel a statement. */
export function loginIn(message: Buffer): Login | undefined {
  const parameters = parametersOf(message);
  const user = parameters.get('user');
  return user === undefined ? undefined : { user, database: parameters.get('database') || user };
}

export function withLogin(message: Buffer, { user, database }: Login): Buffer {
  const parameters = new Map([...parametersOf(message), ['user', user], ['database', database]]);
  const pairs = Buffer.from(`${[...parameters].flat().join('\0')}\0\0`);
  const result = Buffer.concat([message.subarray(0, headerBytes), pairs]);
  result.writeInt32BE(result.length);
  return result;
}
