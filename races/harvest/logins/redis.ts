/** Reads the start of a connection to Redis. */

import type { Socket } from 'node:net';
import { type LogIn, peek, take } from './login.ts';
import { asDefaultUser, encodeCommand, mayLogIn } from './redis-login.ts';
import { decrypted } from './tls.ts';

const headerBytesMax = 16;

/** Takes a line such as `*3` or `$5`, and returns its number. */
async function takeCount(client: Socket): Promise<number> {
  let line = '';
  while (!line.endsWith('\n') && line.length < headerBytesMax) line += await take(client, 1);
  return Number(line.slice(1));
}

const takeWord = async (client: Socket): Promise<string> =>
  (await take(client, (await takeCount(client)) + 2)).toString('latin1').slice(0, -2);

/** Only the first command is read, because a server with a password refuses any command before the login. */
export const logInToRedis: LogIn = async (socket) => {
  const client = await decrypted(socket);
  if (String(await peek(client, 1)) !== '*') return { client };
  const count = await takeCount(client);
  const words = [await takeWord(client)];
  if (!mayLogIn(words[0]!)) return { client, unsent: encodeCommand(words, count) };
  while (words.length < count) words.push(await takeWord(client));
  return { client, unsent: encodeCommand(asDefaultUser(words)) };
};
