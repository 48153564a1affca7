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
const cachingMethod = 'caching_sha2_password';

/** The fields of a login before the user's name. A request for TLS has only these. */
const fixedLoginBytes = 32;
const nonceBytes = 20;

interface Packet {
  readonly sequence: number;
  readonly payload: Buffer;
}

interface Credentials {
  readonly user: string;
  readonly method: string;
  readonly proof: Buffer;
}

async function takePacket(socket: Socket): Promise<Packet> {
  const header = await take(socket, 4);
  const size = header.readUIntLE(0, 3);
  return { sequence: header[3]!, payload: size === 0 ? Buffer.alloc(0) : await take(socket, size) };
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
): Credentials & { readonly database: string; readonly login: Buffer } {
  const fields = new Fields(payload);
  const fixed = Buffer.from(fields.bytes(fixedLoginBytes));
  const flags = fixed.readInt32LE();
  fixed.writeInt32LE((flags & ~capabilities.ssl) | capabilities.plugin | capabilities.database);
  const user = String(fields.terminatedString());
  const proof = fields.bytes(flags & capabilities.longProof ? fields.count() : fields.integer(1));
  const database = flags & capabilities.database ? fields.terminatedString() : Buffer.alloc(0);
  const method = flags & capabilities.plugin ? String(fields.terminatedString()) : '';
  const own = proofOf(nativeMethod, password, nonce);
  const credentials = [Buffer.from(`${username}\0`), Buffer.of(own.length), own];
  const parts = [fixed, ...credentials, database, Buffer.from(`\0${nativeMethod}\0`), fields.bytes()];
  return { user, method, proof, database: String(database), login: packetOf(1, Buffer.concat(parts)) };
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

/**
 * Completes the exchange that a client expects before its result, and resolves with the last sequence number. A client whose method
 * differs from that of the greeting waits for a new challenge.
 */
async function acceptProof(
  client: Socket,
  { method, proof }: Credentials,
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
  const { database, login, ...credentials } = rewriteLogin(payload, superuser, nonce);
  if (database !== '') await admit?.(credentials.user, database);
  server.write(login);
  const lastSequence = await acceptProof(client, credentials, sequence, nonce);
  const result = packetOf(lastSequence + 1, await answerChallenges(server, superuser.password));
  client.write(result);
  return { client, database: database || undefined, handshake: { greeting: packetOf(0, greeting), login, result } };
};
