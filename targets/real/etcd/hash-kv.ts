/**
 * Calls HashKV over gRPC. The JSON gateway cannot be used, because in 3.4 and early 3.5 it has one path for both HashKV
 * and Hash, which differs between healthy members (etcd pull request 16490).
 *
 * @see https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
 * @see https://protobuf.dev/programming-guides/encoding/
 */
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { secureOptions } from '../../../harness/systems/secure-context.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { clientPort } from './gateway.ts';
import { urlOf } from './tls.ts';

export interface KvHash {
  readonly hash: number;
  /** The member's latest revision. */
  readonly latest: number;
  /** The compaction point, or -1 before the first compaction. */
  readonly compacted: number;
}

/** A message starts with a compression flag and its length in four bytes. */
const prefixBytes = 5;

/** Hashes a member's keys up to `revision`, or up to the latest one if it is 0. */
export async function hashKv(endpoint: Endpoint, revision: number, signal: AbortSignal): Promise<KvHash> {
  const request = [1 << 3, ...varint(revision)];
  const message = Buffer.from([0, 0, 0, 0, request.length, ...request]);
  const fields = fieldsOf((await call(endpoint, message, signal)).subarray(prefixBytes));
  const latest = fieldsOf(fields.get(1) as Buffer).get(3);
  return { hash: Number(fields.get(2) ?? 0), latest: Number(latest), compacted: Number(fields.get(3) ?? 0) };
}

function call({ node, host, ports, tls }: Endpoint, message: Buffer, signal: AbortSignal): Promise<Buffer> {
  const session = connect(urlOf(host, ports[clientPort] as number, tls), tls && secureOptions(tls));
  return new Promise<Buffer>((resolve, reject) => {
    const headers = { ':method': 'POST', ':path': '/etcdserverpb.Maintenance/HashKV', te: 'trailers' };
    const stream = session.request({ ...headers, 'content-type': 'application/grpc' }, { signal });
    const chunks: Buffer[] = [];
    // An error may come in the headers, without trailers.
    const status: IncomingHttpHeaders = {};
    session.on('error', reject);
    stream.on('error', reject);
    for (const event of ['response', 'trailers']) stream.on(event, (fields) => Object.assign(status, fields));
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('close', () =>
      status['grpc-status'] === '0'
        ? resolve(Buffer.concat(chunks))
        : reject(new Error(`HashKV failed on ${node}: ${status['grpc-message'] ?? 'no response'}`)),
    );
    stream.end(message);
  }).finally(() => session.destroy());
}

const varint = (n: number): readonly number[] => (n < 128 ? [n] : [128 + (n % 128), ...varint(Math.floor(n / 128))]);

/** Decodes a message whose fields are integers and other messages, by field number. */
function fieldsOf(bytes: Buffer): ReadonlyMap<number, bigint | Buffer> {
  const fields = new Map<number, bigint | Buffer>();
  let at = 0;
  const next = (): bigint => {
    const byte = bytes.readUInt8(at++);
    return byte < 128 ? BigInt(byte) : BigInt(byte - 128) + (next() << 7n);
  };
  while (at < bytes.length) {
    const [tag, value] = [Number(next()), BigInt.asIntN(64, next())];
    const isMessage = (tag & 7) === 2;
    fields.set(tag >> 3, isMessage ? bytes.subarray(at, at + Number(value)) : value);
    if (isMessage) at += Number(value);
  }
  return fields;
}
