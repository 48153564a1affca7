/** Reads the start of a connection to PostgreSQL, which itself checks no password. */

import { usingPostgres } from '../../../application/sql/postgres-client.ts';
import { isSslRequest } from '../../../runtime/protocols/postgres.ts';
import type { Accounts } from '../../model/harvest/suite-server.ts';
import { type LogIn, peek, take } from './login.ts';
import { loginIn, withLogin } from './postgres-startup.ts';
import { decrypted } from './tls.ts';

const gssRequestCode = 80_877_104;

export const logInToPostgres: LogIn = async (socket, _server, _url, admit) => {
  for (let client = await decrypted(socket); ; client = await decrypted(client)) {
    const message = await take(client, (await peek(client, 4)).readInt32BE());
    if (isSslRequest(message) || message.readInt32BE(4) === gssRequestCode) {
      await new Promise((resolve) => client.write(isSslRequest(message) ? 'S' : 'N', resolve));
      continue;
    }
    const named = loginIn(message);
    if (named === undefined) return { client, unsent: message };
    const login = (await admit?.(named)) ?? named;
    return { client, database: login.database, unsent: withLogin(message, login) };
  }
};

export const accountsOfPostgres = (url: string): Promise<Accounts> =>
  usingPostgres(url, async (client) => {
    const users = 'array(SELECT rolname::text FROM pg_roles WHERE rolcanlogin) AS users';
    return (await client.query(`SELECT ${users}, array(SELECT datname::text FROM pg_database) AS databases`)).rows[0];
  });
