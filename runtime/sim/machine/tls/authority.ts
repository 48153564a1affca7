/**
 * The certificates of stand-ins. They are the same bytes everywhere, so that a stored run can be replayed. The key is therefore
 * not a secret, and only programs without a real network may ever trust it.
 */

import { createECDH, createHash, createPrivateKey } from 'node:crypto';

export const sha256 = (data: Buffer | string): Buffer => createHash('sha256').update(data).digest();

/** The order of the curve P-256. */
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

const tags = {
  boolean: 1,
  integer: 2,
  bits: 3,
  octets: 4,
  oid: 6,
  text: 12,
  time: 23,
  longTime: 24,
  sequence: 48,
  set: 49,
};
const fieldTags = { keyId: 0x80, dnsName: 0x82, address: 0x87, version: 0xa0, extensions: 0xa3 };

const oids = {
  ecdsaWithSha256: '2a8648ce3d040302',
  ecPublicKey: '2a8648ce3d0201',
  p256: '2a8648ce3d030107',
  commonName: '550403',
  subjectKeyId: '551d0e',
  keyUsage: '551d0f',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  authorityKeyId: '551d23',
};

/** Encodes one value in DER. */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const prefix = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...prefix), content]);
}

const sequence = (...parts: readonly Buffer[]): Buffer => der(tags.sequence, ...parts);
const oid = (name: keyof typeof oids): Buffer => der(tags.oid, Buffer.from(oids[name], 'hex'));
const bits = (bytes: Buffer, unused = 0): Buffer => der(tags.bits, Buffer.of(unused), bytes);
const numberOf = (bytes: Buffer): bigint => BigInt(`0x${bytes.toString('hex')}`);

function integer(value: bigint): Buffer {
  const digits = value.toString(16);
  const padding = digits.length % 2 === 1 ? '0' : /^[89a-f]/.test(digits) ? '00' : '';
  return der(tags.integer, Buffer.from(padding + digits, 'hex'));
}

/** Uses Fermat's little theorem. */
function inverseOf(value: bigint): bigint {
  let result = 1n;
  for (const bit of (order - 2n).toString(2)) result = (result * result * (bit === '1' ? value : 1n)) % order;
  return result;
}

function pointOf(scalar: Buffer): Buffer {
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(scalar);
  return curve.getPublicKey();
}

const keyOf = (owner: string): Buffer => sha256(`the key of ${owner}`);

export function privateKeyPemOf(owner: string): string {
  const point = pointOf(keyOf(owner));
  const text = (bytes: Buffer): string => bytes.toString('base64url');
  const key = {
    kty: 'EC',
    crv: 'P-256',
    d: text(keyOf(owner)),
    x: text(point.subarray(1, 33)),
    y: text(point.subarray(33)),
  };
  return String(createPrivateKey({ key, format: 'jwk' }).export({ type: 'pkcs8', format: 'pem' }));
}

/** Signs with ECDSA. Node's own signatures are random. */
export function sign(owner: string, message: Buffer): Buffer {
  const [key, digest] = [keyOf(owner), sha256(message)];
  const nonce = sha256(Buffer.concat([key, digest]));
  const r = numberOf(pointOf(nonce).subarray(1, 33)) % order;
  return sequence(integer(r), integer((inverseOf(numberOf(nonce)) * (numberOf(digest) + r * numberOf(key))) % order));
}

const authority = 'ftest simulator';
const commonNameLengthMax = 64;

function extensionsOf(owner: string, address: string | undefined): readonly Buffer[] {
  const yes = der(tags.boolean, Buffer.of(0xff));
  const extension = (name: keyof typeof oids, value: Buffer, isCritical = false): Buffer =>
    sequence(oid(name), ...(isCritical ? [yes] : []), der(tags.octets, value));
  const keyId = sha256(authority).subarray(0, 20);
  const signsCertificates = bits(Buffer.of(0b100), 2);
  const addresses = address === undefined ? [] : [der(fieldTags.address, Buffer.from(address.split('.').map(Number)))];
  return owner === authority
    ? [
        extension('basicConstraints', sequence(yes), true),
        extension('keyUsage', signsCertificates, true),
        extension('subjectKeyId', der(tags.octets, keyId)),
      ]
    : [
        extension('subjectAltName', sequence(der(fieldTags.dnsName, Buffer.from(owner)), ...addresses)),
        extension('authorityKeyId', sequence(der(fieldTags.keyId, keyId))),
      ];
}

/** Returns the certificate for a host and its IPv4 address (RFC 5280, section 4.1). It is valid from 2000 to 2099, to tolerate clock faults. */
export function certificateOf(owner: string, address?: string): Buffer {
  const nameOf = (text: string): Buffer =>
    sequence(
      der(tags.set, sequence(oid('commonName'), der(tags.text, Buffer.from(text.slice(0, commonNameLengthMax))))),
    );
  const algorithm = sequence(oid('ecdsaWithSha256'));
  const signed = sequence(
    der(fieldTags.version, integer(2n)),
    integer(numberOf(sha256(owner).subarray(0, 8))),
    algorithm,
    nameOf(authority),
    sequence(der(tags.time, Buffer.from('000101000000Z')), der(tags.longTime, Buffer.from('20991231235959Z'))),
    nameOf(owner),
    sequence(sequence(oid('ecPublicKey'), oid('p256')), bits(pointOf(keyOf(owner)))),
    der(fieldTags.extensions, sequence(...extensionsOf(owner, address))),
  );
  return sequence(signed, algorithm, bits(sign(authority, signed)));
}

let ownCertificate: Buffer | undefined;

export function authorityCertificate(): Buffer {
  ownCertificate ??= certificateOf(authority);
  return ownCertificate;
}

export const authorityPem = (): string =>
  `-----BEGIN CERTIFICATE-----\n${authorityCertificate()
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----\n`;
