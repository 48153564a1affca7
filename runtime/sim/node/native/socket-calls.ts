/** The system calls on sockets. Unix sockets are the kernel's own, unless they belong to the real machine. */

import { constants } from 'node:os';
import { statOf } from '../../../file-tree.ts';
import { failure, type Outcome, type SystemCall } from '../../native/system-call.ts';
import { interfaceIoctl, NetlinkSocket } from './interfaces.ts';
import { MessageSocket, UdpSocket } from './message-sockets.ts';
import type { CallHandlers, NativeProgram } from './program.ts';
import { descriptorFlags, Socket, socketOptions } from './socket.ts';
import { decodeAddress, families, int32, type SocketAddress, writeSized } from './socket-addresses.ts';
import { TcpSocket } from './tcp-socket.ts';

const types = { stream: 1, datagram: 2 } as const;
/** The protocols that `socket` accepts: the default, TCP, and UDP. */
const protocols = [0, 6, 17];
const messageFlags = { peek: 2, truncated: 0x20 } as const;
const bufferBytes = 212_992;
const addressBytesMax = 128;
/** The offsets in `struct msghdr`, and the size of `struct mmsghdr`, which adds a length. */
const header = { nameLength: 8, controlLength: 40, flags: 48, length: 56, size: 64 } as const;

type Handler<Kind> = (call: SystemCall, socket: Kind) => Outcome;

/** Handles a call whose first argument is a socket of this class. Other descriptors get `otherwise`. */
const on =
  <Kind>(kind: abstract new (...args: never[]) => Kind, handle: Handler<Kind>, otherwise?: CallHandlers[string]) =>
  (call: SystemCall, program: NativeProgram): Outcome | undefined => {
    const socket = program.kernel.streams.get(call.descriptor.stream);
    return socket instanceof kind ? handle(call, socket) : otherwise?.(call, program);
  };

const proceed = (): Outcome => 'proceed';

/** Netty passes an invalid descriptor to find out whether a call exists. */
const failIfProbe = (call: SystemCall): Outcome | undefined => (call.int(0) < 0 ? failure('EBADF') : undefined);

/** Lets the kernel use the address of a Unix socket, unless a real process may listen there. */
function proceedIfPrivate(call: SystemCall, { disk }: NativeProgram, address: number, length: number): Outcome {
  const path = call.read(address, Math.min(length, addressBytesMax)).toString('utf8', 2).split('\0')[0] as string;
  if (path === '') return 'proceed';
  return statOf(disk.locate(call, path))?.dev === disk.device ? 'proceed' : failure('ENOENT');
}

const addressAt = (call: SystemCall, address: number): SocketAddress | undefined =>
  address === 0 ? undefined : decodeAddress(call.read(address, addressBytesMax));

function createSocket(call: SystemCall, program: NativeProgram): Outcome {
  const [family, type] = [call.int(0), call.int(1) & ~descriptorFlags.all];
  if (family === families.unix) return 'proceed';
  const flags = call.int(1) & descriptorFlags.all;
  if (family === families.netlink) return call.openStream(new NetlinkSocket(program, family).id, flags, true);
  if (family !== families.ipv4 && family !== families.ipv6) return failure('EAFNOSUPPORT');
  if (!protocols.includes(call.int(2)) || (type !== types.stream && type !== types.datagram)) {
    return failure('EPROTONOSUPPORT');
  }
  const socket = type === types.stream ? new TcpSocket(program, family) : new UdpSocket(program, family);
  return call.openStream(socket.id, flags, socket instanceof MessageSocket);
}

const optionKeyOf = (call: SystemCall): string => `${call.int(1)} ${call.int(2)}`;

/** The supervisor reads the timeouts from the Unix socket. */
const isTimeout = (key: string): boolean => key === socketOptions.receiveTimeout || key === socketOptions.sendTimeout;

function setOption(call: SystemCall, socket: Socket): Outcome {
  if (isTimeout(optionKeyOf(call))) return 'proceed';
  socket.setOption(optionKeyOf(call), call.read(call.args[3], Math.max(4, Math.min(call.int(4), addressBytesMax))));
  return 0;
}

function getOption(call: SystemCall, socket: Socket): Outcome {
  const key = optionKeyOf(call);
  if (isTimeout(key)) return 'proceed';
  const computed: Readonly<Record<string, number>> = {
    [socketOptions.type]: socket instanceof TcpSocket ? types.stream : types.datagram,
    [socketOptions.error]: socket.error === undefined ? 0 : constants.errno[socket.error],
    [socketOptions.isListening]: Number(socket instanceof TcpSocket && socket.backlog !== undefined),
    [socketOptions.family]: socket.family,
    [socketOptions.sendBuffer]: bufferBytes,
    [socketOptions.receiveBuffer]: bufferBytes,
  };
  if (key === socketOptions.error) socket.error = undefined;
  return writeSized(call, call.args[3], call.args[4], socket.options.get(key) ?? int32(computed[key] ?? 0));
}

/** The address and the length of each buffer. */
type Buffers = readonly (readonly [address: number, length: number])[];

const singleBuffer = ({ args }: SystemCall): Buffers => [[args[1], args[2]]];

function bufferList(call: SystemCall, address = 0, count = 0): Buffers {
  const words = call.readWords(address, 2 * count);
  return Array.from({ length: count }, (_, i) => [words[2 * i] as number, words[2 * i + 1] as number]);
}

function transmit(call: SystemCall, socket: MessageSocket, buffers: Buffers, to = 0): number {
  return socket.transmit(Buffer.concat(buffers.map((buffer) => call.read(...buffer))), addressAt(call, to));
}

function sendMessage(call: SystemCall, socket: MessageSocket, at: number): number {
  const [name, , list, count] = call.readWords(at, 4);
  return transmit(call, socket, bufferList(call, list, count), name);
}

/** The supervisor has waited for a message if the socket is blocking. `name` has the addresses for the sender's. */
function receive(call: SystemCall, socket: MessageSocket, buffers: Buffers, flags = 0, name = [0, 0]): number {
  const [message] = socket.inbox;
  if (message === undefined) return failure('EAGAIN');
  if ((flags & messageFlags.peek) === 0) {
    socket.inbox.shift();
    call.consume();
  }
  let copied = 0;
  for (const [address, length] of buffers) {
    const part = message.bytes.subarray(copied, copied + length);
    call.write(address, part);
    copied += part.length;
  }
  writeSized(call, name[0] as number, name[1] as number, message.from);
  return flags & messageFlags.truncated ? message.bytes.length : copied;
}

function receiveMessage(call: SystemCall, socket: MessageSocket, at: number, flags: number): number {
  const [name = 0, , list, count] = call.readWords(at, 4);
  call.write(at + header.controlLength, Buffer.alloc(header.flags + 4 - header.controlLength));
  return receive(call, socket, bufferList(call, list, count), flags, [name, at + header.nameLength]);
}

/** Performs `sendmmsg` or `recvmmsg`, without waiting. */
function repeat(call: SystemCall, once: (at: number) => number): number {
  for (let count = 0; count < call.int(2); count++) {
    const at = call.args[1] + count * header.size;
    const result = once(at);
    if (result < 0) return count === 0 ? result : count;
    call.write(at + header.length, int32(result));
  }
  return call.int(2);
}

export const socketCalls: CallHandlers = {
  socket: createSocket,
  bind: on(Socket, (call, socket) => socket.bind(addressAt(call, call.args[1]) as SocketAddress), proceed),
  connect: on(
    Socket,
    (call, socket) => socket.connect(addressAt(call, call.args[1]) as SocketAddress, call),
    (call, program) => proceedIfPrivate(call, program, call.args[1], call.int(2)),
  ),
  listen: on(TcpSocket, (_, socket) => socket.listen(), proceed),
  accept: on(TcpSocket, (call, socket) => socket.takeConnection(call, 0), proceed),
  accept4: on(TcpSocket, (call, socket) => socket.takeConnection(call, call.int(3)), proceed),
  getsockname: on(
    Socket,
    (call, socket) => writeSized(call, call.args[1], call.args[2], socket.encode(socket.local)),
    proceed,
  ),
  getpeername: on(
    Socket,
    (call, socket) =>
      socket.remote === undefined
        ? failure('ENOTCONN')
        : writeSized(call, call.args[1], call.args[2], socket.encode(socket.remote)),
    proceed,
  ),
  setsockopt: on(Socket, setOption, proceed),
  getsockopt: on(Socket, getOption, proceed),
  ioctl: (call, { machine }) => interfaceIoctl(call, machine),
  write: on(MessageSocket, (call, socket) => transmit(call, socket, singleBuffer(call))),
  writev: on(MessageSocket, (call, socket) => transmit(call, socket, bufferList(call, call.args[1], call.int(2)))),
  sendto: on(
    MessageSocket,
    (call, socket) => transmit(call, socket, singleBuffer(call), call.args[4]),
    (call, program) => proceedIfPrivate(call, program, call.args[4], call.int(5)),
  ),
  sendmsg: on(
    MessageSocket,
    (call, socket) => sendMessage(call, socket, call.args[1]),
    (call, program) => proceedIfPrivate(call, program, call.readWords(call.args[1], 1)[0] as number, addressBytesMax),
  ),
  sendmmsg: on(MessageSocket, (call, socket) => repeat(call, (at) => sendMessage(call, socket, at)), failIfProbe),
  read: on(MessageSocket, (call, socket) => receive(call, socket, singleBuffer(call))),
  readv: on(MessageSocket, (call, socket) => receive(call, socket, bufferList(call, call.args[1], call.int(2)))),
  recvfrom: on(MessageSocket, (call, socket) =>
    receive(call, socket, singleBuffer(call), call.int(3), call.args.slice(4)),
  ),
  recvmsg: on(MessageSocket, (call, socket) => receiveMessage(call, socket, call.args[1], call.int(2))),
  recvmmsg: on(
    MessageSocket,
    (call, socket) => repeat(call, (at) => receiveMessage(call, socket, at, call.int(3))),
    failIfProbe,
  ),
};
