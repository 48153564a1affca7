/** Logs any client in to MySQL as the superuser. ftest answers the server's challenges itself, and passes on only the result. */

import type { Socket } from 'node:net';
import { usingMysql } from '../../../application/sql/mysql-client.ts';
import type { Accounts } from '../../model/harvest/suite-server.ts';
import { type LogIn, take } from './login.ts';
import {
  cachingMethod,
  encodeLogin,
  fixedLoginBytes,
  type MysqlLogin,
  nativeMethod,
  packetOf,
  proofOf,
  readGreeting,
  readLogin,
  readMethodSwitch,
  replies,
} from './mysql-handshake.ts';
import { decrypted } from './tls.ts';

const fastLoginSucceeded = 3;

interface Packet {
  readonly sequence: number;
  readonly payload: Buffer;
}

async function takePacket(socket: Socket): Promise<Packet> {
  const header = await take(socket, 4);
  const size = header.readUIntLE(0, 3);
  return { sequence: header[3]!, payload: size === 0 ? Buffer.alloc(0) : await take(socket, size) };
}

/** Resolves with the payload that accepts or refuses the login. */
async function answerChallenges(server: Socket, password: string): Promise<Buffer> {
  for (;;) {
    const { sequence, payload } = await takePacket(server);
    if (payload[0] === replies.switchMethod)
      server.write(packetOf(sequence + 1, proofOf(readMethodSwitch(payload), password)));
    else if (payload[0] !== replies.moreData) return payload;
    else if (payload[1] !== fastLoginSucceeded) throw new Error('the server has not cached the password');
  }
}

/**
 * Completes the exchange that a client expects before its result, and resolves with the last sequence number. A client whose method
 * differs from that of the greeting waits for a new challenge.
 */
async function acceptProof(
  client: Socket,
  { method, proof }: MysqlLogin,
  sequence: number,
  nonce: Buffer,
): Promise<number> {
  let last: Packet = { sequence, payload: proof };
  if (proof.length === 0 && method !== '') {
    const challenge = [Buffer.of(replies.switchMethod), Buffer.from(`${method}\0`), nonce, Buffer.of(0)];
    client.write(packetOf(sequence + 1, Buffer.concat(challenge)));
    last = await takePacket(client);
  }
  // The proof of an empty password has at most one byte.
  if (method !== cachingMethod || last.payload.length <= 1) return last.sequence;
  client.write(packetOf(last.sequence + 1, Buffer.of(replies.moreData, fastLoginSucceeded)));
  return last.sequence + 1;
}

export const logInToMysql: LogIn = async (socket, server, url, admit) => {
  const { payload: greeting } = await takePacket(server);
  if (greeting[0] === replies.error) {
    socket.end(packetOf(0, greeting));
    return { client: socket };
  }
  const { nonce, withTls } = readGreeting(greeting);
  socket.write(packetOf(0, withTls));
  const first = await takePacket(socket);
  const asksForTls = first.payload.length === fixedLoginBytes;
  const client = asksForTls ? await decrypted(socket) : socket;
  const { sequence, payload } = asksForTls ? await takePacket(client) : first;
  const superuser = new URL(url);
  const named = readLogin(payload);
  const { database } = (named.database === '' ? undefined : await admit?.(named)) ?? named;
  const proof = proofOf({ method: nativeMethod, nonce }, superuser.password);
  const login = encodeLogin({ ...named, user: superuser.username, database, method: nativeMethod, proof });
  server.write(login);
  const lastSequence = await acceptProof(client, named, sequence, nonce);
  const result = packetOf(lastSequence + 1, await answerChallenges(server, superuser.password));
  client.write(result);
  return { client, database: database || undefined, handshake: { greeting: packetOf(0, greeting), login, result } };
};

export const accountsOfMysql = (url: string): Promise<Accounts> =>
  usingMysql(url, async (client) => {
    const namesIn = async (sql: string): Promise<string[]> =>
      (await client.rowsOf(sql)).map(({ name }) => String(name));
    return {
      users: await namesIn("SELECT user AS name FROM mysql.user WHERE host <> 'localhost'"),
      databases: await namesIn('SELECT schema_name AS name FROM information_schema.schemata'),
    };
  });
