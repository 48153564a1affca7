/** Logs any client in to Redis. Its default user accepts every password, but only if the client names that user. */

import type { Socket } from 'node:net';
import { type LogIn, peek, take } from './login.ts';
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

const encode = (words: readonly string[], count = words.length): Buffer =>
  Buffer.from(`*${count}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`, 'latin1');

/** Only the first command is read, because a server with a password refuses any command before the login. */
export const logInToRedis: LogIn = async (socket) => {
  const client = await decrypted(socket);
  if (String(await peek(client, 1)) !== '*') return { client };
  const count = await takeCount(client);
  const words = [await takeWord(client)];
  const command = words[0]!.toUpperCase();
  if (command !== 'AUTH' && command !== 'HELLO') return { client, unsent: encode(words, count) };
  while (words.length < count) words.push(await takeWord(client));
  const at = words.findIndex((word) => word.toUpperCase() === 'AUTH');
  if (at !== -1) words.splice(at + 1, 2, 'default', 'any');
  return { client, unsent: encode(words) };
};
