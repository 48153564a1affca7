/**
 * The server's side of TLS 1.3 (RFC 8446) for stand-ins and the entrances of databases. It runs at the client's end of a connection, so that the simulated
 * network, holds, and traces see plain requests. It protects nothing. Node's own TLS is asynchronous and uses random numbers
 * that no seed controls, so a native client would not repeat with it.
 */

import { certificateOf, sha256, sign } from './authority.ts';
import { entry, Reader, uint, vector } from './encoding.ts';
import {
  exchangeKeys,
  expand,
  hmac,
  legacyVersion,
  RecordKey,
  recordHeader,
  recordHeaderBytes,
  recordTypes,
  secretsOf,
} from './keys.ts';

const messageTypes = {
  clientHello: 1,
  serverHello: 2,
  encryptedExtensions: 8,
  certificate: 11,
  certificateVerify: 15,
  finished: 20,
};
const extensionTypes = { applicationProtocol: 16, supportedVersions: 43, keyShare: 51 };
const choices = { version: 0x0304, cipherSuite: 0x1301, signature: 0x0403, protocol: Buffer.from('http/1.1') };

const closeNotify = Buffer.of(1, 0);
/** The alerts from bad_certificate to certificate_unknown, and unknown_ca. */
const certificateAlerts = [42, 43, 44, 45, 46, 48];
const recordBytesMax = 16_384;
/** A ClientHello starts with its type, its length, a version, and random bytes. */
const sessionIdOffset = 38;

export const isClientHello = (bytes: Buffer): boolean =>
  bytes[0] === recordTypes.handshake && bytes[1] === 3 && bytes[recordHeaderBytes] === messageTypes.clientHello;

export class TlsTerminator {
  /** A phrase that says why the client cannot use the stand-in. */
  problem: string | undefined;
  isEstablished = false;
  readonly #host: string;
  /** The records of the handshake and of the closure that the client has yet to get. */
  readonly #ownRecords: Buffer[] = [];
  #incomplete: Buffer = Buffer.alloc(0);
  #keys: Readonly<Record<'clientHandshake' | 'client' | 'server', RecordKey>> | undefined;
  #isClosed = false;

  constructor(host: string) {
    this.#host = host;
  }

  get hasOwnRecords(): boolean {
    return this.#ownRecords.length > 0;
  }

  takeOwnRecords(): Buffer {
    return Buffer.concat(this.#ownRecords.splice(0));
  }

  /** Sends a protocol's consent to TLS, which precedes the handshake. */
  consent(reply: string): void {
    this.#ownRecords.push(Buffer.from(reply));
  }

  /** Returns the data in the records that these bytes complete. */
  fromClient(bytes: Buffer): Buffer {
    const data: Buffer[] = [];
    let rest = Buffer.concat([this.#incomplete, bytes]);
    try {
      while (rest.length > recordHeaderBytes) {
        if (this.#keys === undefined && !isClientHello(rest)) throw new RangeError('not TLS');
        const end = recordHeaderBytes + rest.readUInt16BE(3);
        if (end > rest.length) break;
        data.push(...this.#read(rest.subarray(0, end)));
        rest = rest.subarray(end);
      }
    } catch {
      this.problem ??= `does not speak TLS 1.3 with X25519 or a NIST curve, which the stand-in for ${this.#host} needs on this port: allow that version, or use a port without TLS`;
    }
    this.#incomplete = rest;
    return Buffer.concat(data);
  }

  toClient(data: Buffer): Buffer {
    const records: Buffer[] = [];
    for (let at = 0; at < data.length; at += recordBytesMax)
      records.push(this.#keys!.server.seal(recordTypes.data, data.subarray(at, at + recordBytesMax)));
    return Buffer.concat(records);
  }

  close(): void {
    if (this.isEstablished && !this.#isClosed)
      this.#ownRecords.push(this.#keys!.server.seal(recordTypes.alert, closeNotify));
    this.#isClosed = true;
  }

  #read(record: Buffer): readonly Buffer[] {
    const key = this.#keys?.[this.isEstablished ? 'client' : 'clientHandshake'];
    const [type, content] =
      key && record[0] === recordTypes.data ? key.open(record) : [record[0], record.subarray(recordHeaderBytes)];
    if (key === undefined) this.#answer(content);
    else if (type === recordTypes.handshake) this.isEstablished = true;
    else if (type === recordTypes.alert && certificateAlerts.includes(content[1]!))
      this.problem = `does not trust the stand-in for ${this.#host}: make its client read the certificates in SSL_CERT_FILE, or use a port without TLS`;
    else if (type === recordTypes.alert && content.equals(closeNotify)) this.close();
    return type === recordTypes.data ? [content] : [];
  }

  #answer(clientHello: Buffer): void {
    const reader = new Reader(clientHello.subarray(sessionIdOffset));
    const [sessionId, _cipherSuites, _compressions] = [reader.vector(1), reader.vector(2), reader.vector(1)];
    const extensions = reader.entries();
    const exchange = exchangeKeys(new Reader(extensions.get(extensionTypes.keyShare) ?? vector(2)).entries());
    if (exchange === undefined) throw new RangeError('no usable key share');
    const transcript = [clientHello];
    const hash = (): Buffer => sha256(Buffer.concat(transcript));
    const add = (type: number, ...parts: readonly Buffer[]): Buffer => {
      transcript.push(Buffer.concat([Buffer.of(type), vector(3, ...parts)]));
      return transcript.at(-1)!;
    };

    const serverHello = add(
      messageTypes.serverHello,
      uint(2, legacyVersion),
      sha256(clientHello),
      vector(1, sessionId),
      uint(2, choices.cipherSuite),
      vector(1),
      vector(
        2,
        entry(extensionTypes.supportedVersions, uint(2, choices.version)),
        entry(extensionTypes.keyShare, entry(exchange.group, exchange.publicKey)),
      ),
    );
    const { handshake, master } = secretsOf(exchange.secret);
    const [clientSecret, serverSecret] = [
      expand(handshake, 'c hs traffic', hash()),
      expand(handshake, 's hs traffic', hash()),
    ];
    const offersHttp = extensions.get(extensionTypes.applicationProtocol)?.includes(choices.protocol);
    const protocol = offersHttp
      ? [entry(extensionTypes.applicationProtocol, vector(2, vector(1, choices.protocol)))]
      : [];
    const signedPrefix = Buffer.from(`${' '.repeat(64)}TLS 1.3, server CertificateVerify\0`);
    const encrypted = [
      add(messageTypes.encryptedExtensions, vector(2, ...protocol)),
      add(messageTypes.certificate, vector(1), vector(3, vector(3, certificateOf(this.#host)), vector(2))),
      add(
        messageTypes.certificateVerify,
        entry(choices.signature, sign(this.#host, Buffer.concat([signedPrefix, hash()]))),
      ),
      add(messageTypes.finished, hmac(expand(serverSecret, 'finished'), hash())),
    ];
    this.#ownRecords.push(
      recordHeader(recordTypes.handshake, serverHello.length),
      serverHello,
      // A client that sends a session id may insist on this record (appendix D.4).
      ...(sessionId.length > 0 ? [recordHeader(recordTypes.changeCipherSpec, 1), Buffer.of(1)] : []),
      new RecordKey(serverSecret).seal(recordTypes.handshake, Buffer.concat(encrypted)),
    );
    this.#keys = {
      clientHandshake: new RecordKey(clientSecret),
      client: new RecordKey(expand(master, 'c ap traffic', hash())),
      server: new RecordKey(expand(master, 's ap traffic', hash())),
    };
  }
}
