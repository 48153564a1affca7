/** The packets with which a client logs in to MySQL. See https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_connection_phase.html. */

import { createHash } from 'node:crypto';
import { Fields } from '../../../runtime/protocols/mysql/packets.ts';
import type { Login } from './login-choice.ts';

const capabilities = { database: 1 << 3, ssl: 1 << 11, plugin: 1 << 19, longProof: 1 << 21 };
export const replies = { moreData: 1, switchMethod: 0xfe, error: 0xff };
export const nativeMethod = 'mysql_native_password';
export const cachingMethod = 'caching_sha2_password';

/** The fields of a login before the user's name. A request for TLS has only these. */
export const fixedLoginBytes = 32;
const nonceBytes = 20;

export interface Challenge {
  readonly method: string;
  readonly nonce: Buffer;
}

export interface MysqlLogin extends Login {
  readonly method: string;
  readonly proof: Buffer;
  /** The fields before the user's name, and those after the method. */
  readonly fixed: Buffer;
  readonly attributes: Buffer;
}

export function packetOf(sequence: number, payload: Buffer): Buffer {
  const header = Buffer.of(0, 0, 0, sequence);
  header.writeUIntLE(payload.length, 0, 3);
  return Buffer.concat([header, payload]);
}

/** Returns the server's challenge, and a copy of its greeting that offers TLS. */
export function readGreeting(payload: Buffer): { readonly nonce: Buffer; readonly withTls: Buffer } {
  const withTls = Buffer.from(payload);
  const fields = new Fields(withTls, 1);
  fields.terminatedString();
  const [_connectionId, nonceStart, _filler, flags, _settings, nonceEnd] = [4, 8, 1, 2, 16, 12].map((count) =>
    fields.bytes(count),
  );
  flags!.writeUInt16LE(flags!.readUInt16LE() | capabilities.ssl);
  return { nonce: Buffer.concat([nonceStart!, nonceEnd!]), withTls };
}

export function readMethodSwitch(payload: Buffer): Challenge {
  const fields = new Fields(payload, 1);
  return { method: String(fields.terminatedString()), nonce: fields.bytes(nonceBytes) };
}

/** The other method is caching_sha2_password. Its short form suffices, because ftest has logged in before. */
export function proofOf({ method, nonce }: Challenge, password: string): Buffer {
  const isNative = method === nativeMethod;
  const hash = (...parts: readonly Buffer[]): Buffer =>
    createHash(isNative ? 'sha1' : 'sha256')
      .update(Buffer.concat(parts))
      .digest();
  const secret = hash(Buffer.from(password));
  const mask = isNative ? hash(nonce, hash(secret)) : hash(hash(secret), nonce);
  return Buffer.from(secret.map((byte, at) => byte ^ mask[at]!));
}

export function readLogin(payload: Buffer): MysqlLogin {
  const fields = new Fields(payload);
  const fixed = fields.bytes(fixedLoginBytes);
  const flags = fixed.readInt32LE();
  const user = String(fields.terminatedString());
  const proof = fields.bytes(flags & capabilities.longProof ? fields.count() : fields.integer(1));
  const database = flags & capabilities.database ? String(fields.terminatedString()) : '';
  const method = flags & capabilities.plugin ? String(fields.terminatedString()) : '';
  return { user, database, method, proof, fixed, attributes: fields.bytes() };
}

/** Returns the packet of a login without TLS. */
export function encodeLogin({ user, database, method, proof, fixed, attributes }: MysqlLogin): Buffer {
  const start = Buffer.from(fixed);
  start.writeInt32LE((fixed.readInt32LE() & ~capabilities.ssl) | capabilities.plugin | capabilities.database);
  const names = Buffer.from(`${database}\0${method}\0`);
  return packetOf(
    1,
    Buffer.concat([start, Buffer.from(`${user}\0`), Buffer.of(proof.length), proof, names, attributes]),
  );
}
