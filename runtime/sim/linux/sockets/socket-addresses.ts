/** Converts between the addresses of the simulated network and `sockaddr_in` and `sockaddr_in6`. */

import type { Address } from '../../machine/network/connection.ts';
import type { SystemCall } from '../system-call.ts';

export const families = { unspecified: 0, unix: 1, ipv4: 2, ipv6: 10, netlink: 16 } as const;

/** The first 12 bytes of an IPv6 address that stands for an IPv4 one. */
const mappedPrefix = Buffer.from('00000000000000000000ffff', 'hex');

export interface SocketAddress extends Address {
  readonly port: number;
}

/** Nodes have only IPv4 addresses, but may use IPv6 for the wildcard and for loopback. */
export function decodeAddress(bytes: Buffer): SocketAddress {
  const port = bytes.readUInt16BE(2);
  if (bytes.readUInt16LE(0) !== families.ipv6) return { address: bytes.subarray(4, 8).join('.'), port };
  const raw = bytes.subarray(8, 24);
  if (raw.subarray(0, 12).equals(mappedPrefix)) return { address: raw.subarray(12).join('.'), port };
  const text = raw.toString('hex').replace(/(.{4})(?!$)/g, '$1:');
  return { address: text.replace(/^(?:0000:){7}000(?:0|(1))$/, '::$1'), port };
}

export const addressBytesMax = 128;

export const readAddress = (call: SystemCall, at: number): SocketAddress =>
  decodeAddress(call.read(at, addressBytesMax));

export function encodeAddress({ address, port }: Address, family: number): Buffer {
  const bytes = Buffer.alloc(family === families.ipv6 ? 28 : 16);
  const octets = ({ '::': '0.0.0.0', '::1': '127.0.0.1' }[address] ?? address).split('.').map(Number);
  bytes.writeUInt16LE(family, 0);
  bytes.writeUInt16BE(Number(port), 2);
  if (family !== families.ipv6) bytes.set(octets, 4);
  else if (address === '::1') bytes[23] = 1;
  else if (address !== '::' && address !== '0.0.0.0') bytes.set([...mappedPrefix, ...octets], 8);
  return bytes;
}

/** Fills a buffer whose size the program passes by reference, and stores the full length there. */
export function writeSized(call: SystemCall, address: number, sizeAddress: number, bytes: Buffer): 0 {
  if (address === 0) return 0;
  call.write(address, bytes.subarray(0, call.read(sizeAddress, 4).readInt32LE()));
  return call.write(sizeAddress, int32(bytes.length));
}

export const int32 = (value: number): Buffer => Buffer.from(Int32Array.of(value).buffer);
