/** The reads and writes that the supervisor forwards: all on message sockets, and those with unusual flags on streams. */

import type { NativeProgram } from '../program.ts';
import { failure, type SystemCall } from '../system-call.ts';
import type { MessageSocket } from './message-sockets.ts';
import { isBlocking } from './socket.ts';
import { int32, readAddress, writeSized } from './socket-addresses.ts';

/**
 * The flags that are modelled or reported. The supervisor handles MSG_NOSIGNAL. The others are harmless: they are hints
 * (MSG_CONFIRM, MSG_DONTROUTE, MSG_EOR, and MSG_MORE on TCP), or need an option that is reported (MSG_ZEROCOPY).
 */
const messageFlags = {
  MSG_OOB: 0x1,
  MSG_PEEK: 0x2,
  MSG_TRUNC: 0x20,
  MSG_DONTWAIT: 0x40,
  MSG_WAITALL: 0x100,
  MSG_ERRQUEUE: 0x2000,
  MSG_MORE: 0x8000,
  MSG_WAITFORONE: 0x1_0000,
  MSG_FASTOPEN: 0x2000_0000,
} as const;

const has = (flags: number, name: keyof typeof messageFlags): boolean => (flags & messageFlags[name]) !== 0;

/** The offsets in `struct msghdr`, and the size of `struct mmsghdr`, which adds a length. */
const header = { nameLength: 8, controlLength: 40, flags: 48, length: 56, size: 64 } as const;

/** The kernel ignores any further messages of one call. */
const messagesMax = 1024;

/** The address and the length of each buffer. */
type Buffers = readonly (readonly [address: number, length: number])[];

export const singleBuffer = ({ args }: SystemCall): Buffers => [[args[1], args[2]]];

export function bufferList(call: SystemCall, address = 0, count = 0): Buffers {
  const words = call.readWords(address, 2 * count);
  return Array.from({ length: count }, (_, i) => [words[2 * i] as number, words[2 * i + 1] as number]);
}

const capacityOf = (buffers: Buffers): number => buffers.reduce((sum, [, length]) => sum + length, 0);

const waits = (call: SystemCall, flags: number): boolean => isBlocking(call) && !has(flags, 'MSG_DONTWAIT');

export function transmit(call: SystemCall, socket: MessageSocket, buffers: Buffers, flags = 0, to = 0): number {
  if (has(flags, 'MSG_OOB')) return failure('EOPNOTSUPP');
  if (has(flags, 'MSG_MORE')) socket.owner.reportUnmodelled(call, 'the flag MSG_MORE on a datagram socket');
  const bytes = Buffer.concat(buffers.map((buffer) => call.read(...buffer)));
  return socket.transmit(bytes, to === 0 ? undefined : readAddress(call, to), call);
}

export function sendMessage(call: SystemCall, socket: MessageSocket, at: number, flags: number): number {
  const [name, , list, count, , controlLength] = call.readWords(at, 6);
  if (controlLength !== 0) socket.owner.reportUnmodelled(call, 'ancillary data on a datagram socket');
  return transmit(call, socket, bufferList(call, list, count), flags, name);
}

/** The supervisor has waited for a message if the socket is blocking. `name` has the addresses for the sender's. */
export function receive(call: SystemCall, socket: MessageSocket, buffers: Buffers, flags = 0, name = [0, 0]): number {
  if (has(flags, 'MSG_ERRQUEUE')) return socket.owner.reportUnmodelled(call, 'the flag MSG_ERRQUEUE', 'EAGAIN');
  const error = socket.takeError(call);
  if (error !== 0) return -error;
  const writeSender = (from: Buffer): 0 => writeSized(call, name[0] as number, name[1] as number, from);
  const [message] = socket.inbox;
  if (message === undefined)
    return socket.isReadShutDown && waits(call, flags) ? writeSender(Buffer.alloc(0)) : failure('EAGAIN');
  if (!has(flags, 'MSG_PEEK')) {
    socket.inbox.shift();
    call.consume();
  }
  let copied = 0;
  for (const [address, length] of buffers) {
    const part = message.bytes.subarray(copied, copied + length);
    call.write(address, part);
    copied += part.length;
  }
  writeSender(message.from);
  return has(flags, 'MSG_TRUNC') ? message.bytes.length : copied;
}

export function receiveMessage(call: SystemCall, socket: MessageSocket, at: number, flags: number): number {
  const [name = 0, , list, count] = call.readWords(at, 4);
  const buffers = bufferList(call, list, count);
  const isTruncated = (socket.inbox[0]?.bytes.length ?? 0) > capacityOf(buffers);
  const result = receive(call, socket, buffers, flags, [name, at + header.nameLength]);
  if (result < 0) return result;
  call.writeWords(at + header.controlLength, [0]);
  call.write(at + header.flags, int32(isTruncated ? messageFlags.MSG_TRUNC : 0));
  return result;
}

function repeat(call: SystemCall, once: (at: number) => number): number {
  for (let count = 0; count < call.int(2); count++) {
    const at = call.args[1] + count * header.size;
    const result = once(at);
    if (result < 0) return count === 0 ? result : count;
    call.write(at + header.length, int32(result));
  }
  return call.int(2);
}

export const sendMessages = (call: SystemCall, socket: MessageSocket): number =>
  repeat(call, (at) => sendMessage(call, socket, at, call.int(3)));

/** Performs `recvmmsg` without waiting. */
export function receiveMessages(call: SystemCall, socket: MessageSocket): number {
  const flags = call.int(3);
  const wanted = has(flags, 'MSG_WAITFORONE') ? 1 : call.int(2);
  if (waits(call, flags) && socket.inbox.length < wanted)
    socket.owner.reportUnmodelled(call, 'the blocking mode of recvmmsg');
  return repeat(call, (at) => receiveMessage(call, socket, at, flags));
}

/** Returns the address and the length of each destination of a `sendmmsg`. */
export const destinationsOf = (call: SystemCall): Buffers =>
  Array.from({ length: Math.min(call.int(2), messagesMax) }, (_, i) => {
    const bytes = call.read(call.args[1] + i * header.size, header.size);
    return [Number(bytes.readBigUInt64LE()), bytes.readUInt32LE(header.nameLength)];
  });

/** Lets the kernel perform a `sendmmsg` or `recvmmsg` without waiting, unless the socket is simulated. */
export function transferMessagesInKernel(call: SystemCall, program: NativeProgram): number {
  if (call.descriptor.stream !== 0) return program.reportUnmodelled(call, `${call.name} on a TCP socket`, 'ENOSYS');
  const flags = call.int(3);
  call.replaceNumber(3, flags | messageFlags.MSG_DONTWAIT);
  // The kernel would measure the timeout in real time.
  call.replaceNumber(4, 0);
  const result = call.execute();
  const isPartial = result > 0 && result < call.int(2) && !has(flags, 'MSG_WAITFORONE');
  if (waits(call, flags) && (isPartial || result === failure('EAGAIN')))
    program.reportUnmodelled(call, `the blocking mode of ${call.name}`);
  return result;
}

/** Rejects a write to a TCP socket, which the supervisor forwards only if it has one of these two flags. */
export function rejectStreamWrite(call: SystemCall, program: NativeProgram, flags: number): number {
  return program.reportUnmodelled(call, `the flag ${has(flags, 'MSG_OOB') ? 'MSG_OOB' : 'MSG_FASTOPEN'}`, 'EOPNOTSUPP');
}

/** Performs a `recvfrom` or `recvmsg` on a TCP or Unix stream that has MSG_TRUNC, or a MSG_WAITALL that cannot wait. */
export function receiveFromStream(call: SystemCall, program: NativeProgram): number {
  const isMessage = call.name === 'recvmsg';
  const flagsIndex = isMessage ? 2 : 3;
  const flags = call.int(flagsIndex);
  if (has(flags, 'MSG_TRUNC')) return program.reportUnmodelled(call, 'the flag MSG_TRUNC on a stream', 'EOPNOTSUPP');
  const buffers = isMessage ? bufferList(call, ...call.readWords(call.args[1], 4).slice(2)) : singleBuffer(call);
  call.replaceNumber(flagsIndex, flags & ~messageFlags.MSG_WAITALL);
  const result = call.execute();
  if (result > 0 && result < capacityOf(buffers))
    program.reportUnmodelled(call, 'the flag MSG_WAITALL in recvmsg or with MSG_PEEK');
  return result;
}
