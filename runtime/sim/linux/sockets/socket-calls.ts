/** The system calls on sockets. Unix sockets are the kernel's own, unless they belong to the real machine. */

import type { CallHandlers, NativeProgram } from '../program.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import { interfaceIoctl, NetlinkSocket } from './interfaces.ts';
import {
  bufferList,
  destinationsOf,
  receive,
  receiveFromStream,
  receiveMessage,
  receiveMessages,
  rejectStreamWrite,
  sendMessage,
  sendMessages,
  singleBuffer,
  transferMessagesInKernel,
  transmit,
} from './message-calls.ts';
import { MessageSocket, UdpSocket } from './message-sockets.ts';
import { descriptorFlags, directions, protocols, Socket, socketTypes } from './socket.ts';
import { addressBytesMax, decodeAddress, families, int32, writeSized } from './socket-addresses.ts';
import { getOption, setOption } from './socket-option-calls.ts';
import { TcpSocket } from './tcp-socket.ts';

const typeMask = 0xf;
const netlinkSockDiag = 4;
const queueRequests = { input: 0x541b, output: 0x5411 } as const;
const addressBytesMin: Readonly<Record<number, number>> = { [families.ipv4]: 16, [families.ipv6]: 24 };

type Handler<Kind> = (call: SystemCall, socket: Kind) => Outcome;

/** Handles a call whose first argument is a socket of this class. Other descriptors get `otherwise`. */
const on =
  <Kind>(kind: abstract new (...args: never[]) => Kind, handle: Handler<Kind>, otherwise?: CallHandlers[string]) =>
  (call: SystemCall, program: NativeProgram): Outcome | undefined => {
    const socket = program.kernel.streams.get(call.descriptor.stream);
    return socket instanceof kind ? handle(call, socket) : otherwise?.(call, program);
  };

const proceed = (): Outcome => 'proceed';

/** Lets the kernel use the address of a Unix socket, unless a real process may listen there. */
function proceedIfPrivate(call: SystemCall, { disk }: NativeProgram, address: number, length: number): Outcome {
  const path = call.read(address, Math.min(length, addressBytesMax)).toString('utf8', 2).split('\0')[0] as string;
  if (path === '') return 'proceed';
  return disk.kernel.root.isPrivate(disk.locate(call, path)) ? 'proceed' : failure('ENOENT');
}

function createSocket(call: SystemCall, program: NativeProgram): Outcome {
  const [family, type, flags, protocol] = [call.int(0), call.int(1) & typeMask, call.int(1) & ~typeMask, call.int(2)];
  if (family === families.unix) return 'proceed';
  if ((flags & ~descriptorFlags.all) !== 0) return failure('EINVAL');
  if (family === families.netlink) {
    // Programs such as ss fall back to /proc/net.
    if (protocol === netlinkSockDiag) return failure('EPROTONOSUPPORT');
    if (protocol !== protocols.default)
      return program.reportUnmodelled(call, `the netlink protocol ${protocol}`, 'EPROTONOSUPPORT');
    return call.openStream(new NetlinkSocket(program, family).id, flags, 'forwarded');
  }
  if (family !== families.ipv4 && family !== families.ipv6)
    return program.reportUnmodelled(call, `the address family ${family}`, 'EAFNOSUPPORT');
  if (type === socketTypes.stream && (protocol === protocols.default || protocol === protocols.tcp)) {
    return call.openStream(new TcpSocket(program, family, call).id, flags, 'unconnected');
  }
  if (type === socketTypes.datagram && (protocol === protocols.default || protocol === protocols.udp)) {
    return call.openStream(new UdpSocket(program, family).id, flags, 'forwarded');
  }
  // Many kernels lack Multipath TCP, so programs fall back to TCP. Go tries it for every listener.
  if (protocol === protocols.multipathTcp) return failure('EPROTONOSUPPORT');
  return program.reportUnmodelled(call, `a socket of type ${type} and protocol ${protocol}`, 'EPROTONOSUPPORT');
}

/** Checks the address of a `bind` or `connect`, and performs the call. */
const withAddress =
  (action: 'bind' | 'connect'): Handler<Socket> =>
  (call, socket) => {
    if (call.args[1] === 0) return failure('EFAULT');
    const bytes = call.read(call.args[1], addressBytesMax);
    const family = bytes.readUInt16LE();
    if (action === 'connect' && family === families.unspecified) return socket.disconnect();
    // A UDP socket for IPv6 also connects to an address in the format of IPv4.
    const expected =
      action === 'connect' && socket instanceof UdpSocket && family === families.ipv4 ? family : socket.family;
    if (call.int(2) < (addressBytesMin[expected] ?? 0)) return failure('EINVAL');
    if (family !== expected && family !== families.unspecified) return failure('EAFNOSUPPORT');
    return socket[action](decodeAddress(bytes), call);
  };

function shutDown(call: SystemCall, socket: Socket): Outcome {
  const direction = directions[call.int(1)];
  return direction === undefined ? failure('EINVAL') : socket.shutDown(direction, call);
}

/** The kernel answers FIONREAD for a TCP connection. */
function ioctl(call: SystemCall, program: NativeProgram): Outcome {
  const request = call.int(1);
  if (request !== queueRequests.input && request !== queueRequests.output) return interfaceIoctl(call, program);
  const socket = program.kernel.streams.get(call.descriptor.stream);
  if (socket instanceof MessageSocket) {
    return call.write(call.args[2], int32(request === queueRequests.input ? (socket.inbox[0]?.bytes.length ?? 0) : 0));
  }
  if (!(socket instanceof TcpSocket)) return failure('ENOTTY');
  if (socket.isListening) return failure('EINVAL');
  if (request === queueRequests.output) program.reportUnmodelled(call, 'the ioctl SIOCOUTQ');
  return call.write(call.args[2], int32(0));
}

/** Handles a call that only stream sockets support. */
const onTcp = (handle: Handler<TcpSocket>): CallHandlers[string] =>
  on(
    TcpSocket,
    handle,
    on(Socket, () => failure('EOPNOTSUPP'), proceed),
  );

const sendToOtherSocket = on(
  TcpSocket,
  (call, { owner }) => rejectStreamWrite(call, owner, call.int(3)),
  (call, program) => proceedIfPrivate(call, program, call.args[4], call.int(5)),
);

const sendMessageToOtherSocket = on(
  TcpSocket,
  (call, { owner }) => rejectStreamWrite(call, owner, call.int(2)),
  (call, program) => proceedIfPrivate(call, program, call.readWords(call.args[1], 1)[0] as number, addressBytesMax),
);

function sendMessagesToOtherSocket(call: SystemCall, program: NativeProgram): Outcome {
  const outcomes = destinationsOf(call).map((destination) => proceedIfPrivate(call, program, ...destination));
  return outcomes.find((outcome) => outcome !== 'proceed') ?? transferMessagesInKernel(call, program);
}

export const socketCalls: CallHandlers = {
  socket: createSocket,
  bind: on(Socket, withAddress('bind'), proceed),
  connect: on(Socket, withAddress('connect'), (call, program) =>
    proceedIfPrivate(call, program, call.args[1], call.int(2)),
  ),
  listen: onTcp((call, socket) => socket.listen(call)),
  accept: onTcp((call, socket) => socket.accept(call, 0)),
  accept4: onTcp((call, socket) => socket.accept(call, call.int(3))),
  shutdown: on(Socket, shutDown, proceed),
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
  ioctl,
  write: on(MessageSocket, (call, socket) => transmit(call, socket, singleBuffer(call))),
  writev: on(MessageSocket, (call, socket) => transmit(call, socket, bufferList(call, call.args[1], call.int(2)))),
  sendto: on(
    MessageSocket,
    (call, socket) => transmit(call, socket, singleBuffer(call), call.int(3), call.args[4]),
    sendToOtherSocket,
  ),
  sendmsg: on(
    MessageSocket,
    (call, socket) => sendMessage(call, socket, call.args[1], call.int(2)),
    sendMessageToOtherSocket,
  ),
  sendmmsg: on(MessageSocket, sendMessages, sendMessagesToOtherSocket),
  read: on(MessageSocket, (call, socket) => receive(call, socket, singleBuffer(call))),
  readv: on(MessageSocket, (call, socket) => receive(call, socket, bufferList(call, call.args[1], call.int(2)))),
  recvfrom: on(
    MessageSocket,
    (call, socket) => receive(call, socket, singleBuffer(call), call.int(3), call.args.slice(4)),
    receiveFromStream,
  ),
  recvmsg: on(
    MessageSocket,
    (call, socket) => receiveMessage(call, socket, call.args[1], call.int(2)),
    receiveFromStream,
  ),
  recvmmsg: on(MessageSocket, receiveMessages, transferMessagesInKernel),
};
