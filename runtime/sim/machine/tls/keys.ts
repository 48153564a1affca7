/** The key exchange, the key schedule, and the protection of records for TLS_AES_128_GCM_SHA256 (RFC 8446, sections 5 and 7). */

import {
  createCipheriv,
  createDecipheriv,
  createECDH,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
} from 'node:crypto';
import { sha256 } from './authority.ts';
import { uint, vector } from './encoding.ts';

export const recordTypes = { changeCipherSpec: 20, alert: 21, handshake: 22, data: 23 };
export const recordHeaderBytes = 5;
export const legacyVersion = 0x0303;

const x25519Group = 29;
const curvesOfGroups = [
  [23, 'prime256v1'],
  [24, 'secp384r1'],
  [25, 'secp521r1'],
] as const;
const sizes = { secret: 32, key: 16, nonce: 12, tag: 16 };

/** The DER that precedes a raw key of X25519. */
const x25519Prefixes = { pkcs8: '302e020100300506032b656e04220420', spki: '302a300506032b656e032100' };

interface Exchange {
  readonly group: number;
  readonly publicKey: Buffer;
  readonly secret: Buffer;
}

/** Returns undefined if the client has sent a share for none of the groups. */
export function exchangeKeys(shares: ReadonlyMap<number, Buffer>): Exchange | undefined {
  const [ownKey, x25519] = [sha256('the key share'), shares.get(x25519Group)];
  if (x25519 !== undefined) {
    const wrapped = <Type extends keyof typeof x25519Prefixes>(type: Type, raw: Buffer) =>
      ({ format: 'der', type, key: Buffer.concat([Buffer.from(x25519Prefixes[type], 'hex'), raw]) }) as const;
    const privateKey = createPrivateKey(wrapped('pkcs8', ownKey));
    const publicKey = createPublicKey(privateKey).export({ format: 'der', type: 'spki' }).subarray(-ownKey.length);
    return {
      group: x25519Group,
      publicKey,
      secret: diffieHellman({ privateKey, publicKey: createPublicKey(wrapped('spki', x25519)) }),
    };
  }
  const [group, name] = curvesOfGroups.find(([each]) => shares.has(each)) ?? [];
  if (group === undefined) return undefined;
  const curve = createECDH(name!);
  curve.setPrivateKey(ownKey);
  return { group, publicKey: curve.getPublicKey(), secret: curve.computeSecret(shares.get(group)!) };
}

export const hmac = (key: Buffer, data: Buffer): Buffer => createHmac('sha256', key).update(data).digest();

/** HKDF-Expand-Label, for at most one block. */
export function expand(
  secret: Buffer,
  label: string,
  context: Buffer = Buffer.alloc(0),
  length = sizes.secret,
): Buffer {
  const info = [uint(2, length), vector(1, Buffer.from(`tls13 ${label}`)), vector(1, context), Buffer.of(1)];
  return hmac(secret, Buffer.concat(info)).subarray(0, length);
}

export function secretsOf(shared: Buffer): { readonly handshake: Buffer; readonly master: Buffer } {
  const zeros = Buffer.alloc(sizes.secret);
  const next = (secret: Buffer, input: Buffer): Buffer => hmac(expand(secret, 'derived', sha256('')), input);
  const handshake = next(hmac(zeros, zeros), shared);
  return { handshake, master: next(handshake, zeros) };
}

export const recordHeader = (type: number, length: number): Buffer =>
  Buffer.concat([Buffer.of(type), uint(2, legacyVersion), uint(2, length)]);

/** Protects the records of one direction under one secret. */
export class RecordKey {
  readonly #key: Buffer;
  readonly #iv: Buffer;
  #sequence = 0;

  constructor(secret: Buffer) {
    this.#key = expand(secret, 'key', undefined, sizes.key);
    this.#iv = expand(secret, 'iv', undefined, sizes.nonce);
  }

  seal(type: number, content: Buffer): Buffer {
    const header = recordHeader(recordTypes.data, content.length + 1 + sizes.tag);
    const cipher = createCipheriv('aes-128-gcm', this.#key, this.#nextNonce()).setAAD(header);
    return Buffer.concat([
      header,
      cipher.update(content),
      cipher.update(Buffer.of(type)),
      cipher.final(),
      cipher.getAuthTag(),
    ]);
  }

  open(record: Buffer): readonly [type: number, content: Buffer] {
    const decipher = createDecipheriv('aes-128-gcm', this.#key, this.#nextNonce())
      .setAAD(record.subarray(0, recordHeaderBytes))
      .setAuthTag(record.subarray(-sizes.tag));
    const padded = Buffer.concat([decipher.update(record.subarray(recordHeaderBytes, -sizes.tag)), decipher.final()]);
    const end = padded.findLastIndex((byte) => byte !== 0);
    return [padded[end]!, padded.subarray(0, end)];
  }

  #nextNonce(): Buffer {
    const [nonce, at] = [Buffer.from(this.#iv), sizes.nonce - 4];
    nonce.writeInt32BE(nonce.readInt32BE(at) ^ this.#sequence++, at);
    return nonce;
  }
}
