/**
 * Logs any client in to MySQL as the superuser. ftest answers the server's challenges itself, and passes on only the result. See
 * https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_connection_phase.html.
 */

import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import { Fields } from '../../../protocols/mysql/packets.ts';
import { type LogIn, take } from './login.ts';
import { decrypted } from './tls.ts';

const capabilities = { database: 1 << 3, ssl: 1 << 11, plugin: 1 << 19, longProof: 1 << 21 };
const replies = { moreData: 1, switchMethod: 0xfe, error: 0xff };
const fastLoginSucceeded = 3;
const nativeMethod = 'mysql_native_password';

/** The fields of a login before the user's name. A request for TLS has only these. */
const fixedLoginBytes = 32;
const nonceBytes = 20;

interface Packet {
  readonly sequence: number;
  readonly payload: Buffer;
}

async function takePacket(socket: Socket): Promise<Packet> {
  const header = await take(socket, 4);
  return { sequence: header[3]!, payload: await take(socket, header.readUIntLE(0, 3)) };
}

function packetOf(sequence: number, payload: Buffer): Buffer {
  const header = Buffer.of(0, 0, 0, sequence);
  header.writeUIntLE(payload.length, 0, 3);
  return Buffer.concat([header, payload]);
}

/** Returns the server's challenge, and a copy of its greeting that offers TLS. */
function readGreeting(payload: Buffer): { readonly nonce: Buffer; readonly withTls: Buffer } {
  const withTls = Buffer.from(payload);
  const fields = new Fields(withTls, 1);
  fields.terminatedString();
  const [_connectionId, nonceStart, _filler, flags, _settings, nonceEnd] = [4, 8, 1, 2, 16, 12].map((count) =>
    fields.bytes(count),
  );
  flags!.writeUInt16LE(flags!.readUInt16LE() | capabilities.ssl);
  return { nonce: Buffer.concat([nonceStart!, nonceEnd!]), withTls };
}

/** The other method is caching_sha2_password. Its short form suffices, because ftest has logged in before. */
function proofOf(method: string, password: string, nonce: Buffer): Buffer {
  const isNative = method === nativeMethod;
  const hash = (...parts: readonly Buffer[]): Buffer =>
    createHash(isNative ? 'sha1' : 'sha256')
      .update(Buffer.concat(parts))
      .digest();
  const secret = hash(Buffer.from(password));
  const mask = isNative ? hash(nonce, hash(secret)) : hash(hash(secret), nonce);
  return Buffer.from(secret.map((byte, at) => byte ^ mask[at]!));
}

/** Returns the names in a client's login, and the same login for the superuser without TLS. */
function rewriteLogin(
  payload: Buffer,
  { username, password }: URL,
  nonce: Buffer,
): { readonly user: string; readonly database: string; readonly login: Buffer } {
  const fields = new Fields(payload);
  const fixed = Buffer.from(fields.bytes(fixedLoginBytes));
  const flags = fixed.readInt32LE();
  fixed.writeInt32LE((flags & ~capabilities.ssl) | capabilities.plugin | capabilities.database);
  const user = String(fields.terminatedString());
  fields.bytes(flags & capabilities.longProof ? fields.count() : fields.integer(1));
  const database = flags & capabilities.database ? fields.terminatedString() : Buffer.alloc(0);
  if (flags & capabilities.plugin) fields.terminatedString();
  const proof = proofOf(nativeMethod, password, nonce);
  const credentials = [Buffer.from(`${username}\0`), Buffer.of(proof.length), proof];
  const parts = [fixed, ...credentials, database, Buffer.from(`\0${nativeMethod}\0`), fields.bytes()];
  return { user, database: String(database), login: packetOf(1, Buffer.concat(parts)) };
}

/** Resolves with the payload that accepts or refuses the login. */
async function answerChallenges(server: Socket, password: string): Promise<Buffer> {
  for (;;) {
    const { sequence, payload } = await takePacket(server);
    if (payload[0] === replies.switchMethod) {
      const fields = new Fields(payload, 1);
      const method = String(fields.terminatedString());
      server.write(packetOf(sequence + 1, proofOf(method, password, fields.bytes(nonceBytes))));
    } else if (payload[0] !== replies.moreData) return payload;
    else if (payload[1] !== fastLoginSucceeded) throw new Error('the server has not cached the password');
  }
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
  const { user, database, login } = rewriteLogin(payload, superuser, nonce);
  if (database !== '') await admit?.(user, database);
  server.write(login);
  const result = packetOf(sequence + 1, await answerChallenges(server, superuser.password));
  client.write(result);
  return { client, database: database || undefined, handshake: { greeting: packetOf(0, greeting), login, result } };
};
