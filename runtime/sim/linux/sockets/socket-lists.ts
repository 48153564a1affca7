/**
 * The lists of sockets in /proc/net, in the formats of proc_net(5). They have only the sockets that a process has open.
 * Timers and byte counts are zero.
 */
import { user } from '../../machine/facts.ts';
import type { Address } from '../../machine/network/connection.ts';
import type { Kernel } from '../kernel.ts';
import type { SystemCall } from '../system-call.ts';
import { protocols, Socket } from './socket.ts';
import { encodeAddress, families } from './socket-addresses.ts';
import { stateNumbers } from './tcp-info.ts';

type SocketList = Pick<Socket, 'protocol' | 'family'>;

/** The sockets in each file, by its path below /proc. */
export const socketLists: ReadonlyMap<string, SocketList> = new Map([
  ['net/tcp', { protocol: protocols.tcp, family: families.ipv4 }],
  ['net/tcp6', { protocol: protocols.tcp, family: families.ipv6 }],
  ['net/udp', { protocol: protocols.udp, family: families.ipv4 }],
  ['net/udp6', { protocol: protocols.udp, family: families.ipv6 }],
]);

const noAddress = { address: '0.0.0.0', port: 0 };

const hex = (value: number, digits: number): string => value.toString(16).toUpperCase().padStart(digits, '0');

/** Linux prints each 32-bit word of an address in the processor's byte order. */
function formatAddress(address: Address, family: number): string {
  const encoded = encodeAddress(address, family);
  const words = family === families.ipv6 ? encoded.subarray(8, 24) : encoded.subarray(4, 8);
  return `${words.swap32().toString('hex').toUpperCase()}:${hex(Number(address.port), 4)}`;
}

function headerOf({ protocol, family }: SocketList): string {
  const addresses =
    family === families.ipv6
      ? `${'local_address'.padEnd(38)}${'remote_address'.padEnd(38)}`
      : 'local_address rem_address   ';
  const rest = protocol === protocols.udp ? ' ref pointer drops' : '';
  return `  sl  ${addresses}st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode${rest}`;
}

/** Returns undefined if the socket is not listed, or has been closed. */
function rowOf({ id, protocol, family, local, listing }: Socket, call: SystemCall): string | undefined {
  if (listing === undefined || !call.isStreamOpen(id)) return undefined;
  const { state, remote = noAddress, queueLength = 0 } = listing;
  return [
    formatAddress(local, family),
    formatAddress(remote, family),
    hex(stateNumbers[state], 2),
    `00000000:${hex(queueLength, 8)} 00:00000000 00000000`,
    `${user.id}        0 ${call.streamInode(id)}`,
    protocol === protocols.udp ? '2 0000000000000000 0' : '1 0000000000000000 100 0 0 10 0',
  ].join(' ');
}

/** Returns the content of a file. It makes two requests to the supervisor for each socket. */
export function readSocketList(list: SocketList, call: SystemCall, { streams }: Kernel): string {
  const rows = [...streams.values()]
    .filter((stream) => stream instanceof Socket)
    .filter(({ owner, protocol, family }) => owner.isAlive && protocol === list.protocol && family === list.family)
    .flatMap((socket) => rowOf(socket, call) ?? [])
    .map((row, i) => `${String(i).padStart(4)}: ${row}\n`);
  return `${headerOf(list)}\n${rows.join('')}`;
}
