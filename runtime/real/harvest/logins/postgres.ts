/** Reads the start of a connection to PostgreSQL, which itself checks no password. */

import { isSslRequest } from '../../../protocols/postgres.ts';
import { type LogIn, peek, take } from './login.ts';
import { decrypted } from './tls.ts';

const protocolVersion = 3;
const gssRequestCode = 80_877_104;

export const logInToPostgres: LogIn = async (socket, _server, _url, admit) => {
  for (let client = await decrypted(socket); ; client = await decrypted(client)) {
    const message = await take(client, (await peek(client, 4)).readInt32BE());
    if (isSslRequest(message) || message.readInt32BE(4) === gssRequestCode) {
      await new Promise((resolve) => client.write(isSslRequest(message) ? 'S' : 'N', resolve));
      continue;
    }
    const pairs = message.readInt16BE(4) === protocolVersion ? message.toString('utf8', 8) : '';
    const parameters = new Map([...pairs.matchAll(/([^\0]+)\0([^\0]*)\0/g)].map(([, name, value]) => [name, value]));
    const user = parameters.get('user');
    const database = parameters.get('database') || user;
    if (user !== undefined) await admit?.(user, database!);
    return { client, database, unsent: message };
  }
};
