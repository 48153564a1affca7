/** Simulates the handle under Node's own `dgram.Socket`. */

import dgram from 'node:dgram';
import { refuse } from '../../machine/escapes.ts';
import { type Incarnation, Ref } from '../../machine/incarnation.ts';
import type { Address } from '../../machine/network/connection.ts';
import { bufferBytes, DatagramSocket, isBroadcast, isMulticast } from '../../machine/network/datagrams.ts';
import { linksOf } from '../../machine/network/links.ts';
import { patch, runAs, type Untyped } from '../../machine/running.ts';
import { reportIgnored } from '../../machine/unmodelled.ts';
import { reservedDomains } from '../apis/dns.ts';
import { binding, errorNumber } from './bindings.ts';

const familyOf = (address: string): string => (address.includes(':') ? 'IPv6' : 'IPv4');

class UdpSocket extends DatagramSocket {
  readonly ref: Ref;
  readonly unregister: () => void;
  isReceiving = false;
  readonly #handle: Untyped;

  constructor(owner: Incarnation, handle: Untyped) {
    super(owner, (bytes, { address, port }) => {
      const { isReceiving } = this;
      if (isReceiving) handle.onmessage(bytes.length, handle, bytes, { address, family: familyOf(address), port });
      return isReceiving;
    });
    this.#handle = handle;
    this.ref = new Ref(owner);
    this.unregister = owner.onEnd(() => handle.close());
  }

  /** Only a connected socket learns that nothing receives at its destination. */
  connect(remote: Address): void {
    this.remote = remote;
    this.onRefused = ({ address, port }) => {
      const isFromPeer = this.remote?.address === address && this.remote.port === port;
      if (isFromPeer && this.isReceiving) this.#handle.onmessage(errorNumber('ECONNREFUSED'), this.#handle);
    };
  }
}

const sockets = new WeakMap<object, UdpSocket>();

/** Takes a new native handle. */
export function adoptUdp(handle: object, owner: Incarnation): void {
  sockets.set(handle, new UdpSocket(owner, handle));
}

export function installUdp(): void {
  const { UDP, constants } = binding('udp_wrap');
  const simulate = (names: string, implementation: (socket: UdpSocket, ...args: Untyped[]) => unknown): void => {
    for (const name of names.split(' ')) {
      patch(UDP.prototype, name, function (incarnation, ...args) {
        if (!sockets.has(this)) adoptUdp(this, incarnation);
        const result = implementation(sockets.get(this) as UdpSocket, ...args);
        return typeof result === 'number' ? result : 0;
      });
    }
  };
  const writeAddress = (endpoint: Address | undefined, out: object): unknown =>
    endpoint === undefined
      ? errorNumber('ENOTCONN')
      : Object.assign(out, { address: endpoint.address, family: familyOf(endpoint.address), port: endpoint.port });
  const setReceiving = (socket: UdpSocket, isReceiving: boolean): void => {
    socket.isReceiving = socket.ref.isActive = isReceiving;
  };
  simulate('bind bind6', (socket, address, port, flags = 0) => {
    if (flags & constants.UV_UDP_IPV6ONLY) reportIgnored(socket.owner, 'the option ipv6Only');
    socket.reusesPort = (flags & constants.UV_UDP_REUSEPORT) !== 0;
    const error = socket.bind(address, port, (flags & ~constants.UV_UDP_IPV6ONLY) !== 0);
    return error && errorNumber(error);
  });
  simulate('connect connect6', (socket, address, port) => socket.connect({ address, port }));
  simulate('disconnect', (socket) => Object.assign(socket, { remote: undefined }));
  simulate('send send6', (socket, _request, buffers, _count, port, address) => {
    const bytes = Buffer.concat(buffers);
    // Node takes a positive result as the size, plus one, of a send that has completed.
    return socket.send(bytes, socket.remote ?? { address, port }) ? bytes.length + 1 : errorNumber('EMSGSIZE');
  });
  simulate('recvStart', (socket) => setReceiving(socket, true));
  simulate('recvStop', (socket) => setReceiving(socket, false));
  simulate('ref', (socket) => Object.assign(socket.ref, { isReferenced: true }));
  simulate('unref', (socket) => Object.assign(socket.ref, { isReferenced: false }));
  simulate('getsockname', writeAddress);
  simulate('getpeername', (socket, out) => writeAddress(socket.remote, out));
  simulate('addMembership', (socket, group) => socket.groups.add(group));
  simulate('dropMembership', (socket, group) => socket.groups.delete(group));
  simulate('bufferSize', () => bufferBytes);
  simulate('setBroadcast setTTL setMulticastTTL setMulticastInterface', () => {});
  simulate('setMulticastLoopback', ({ owner }, isOn) => {
    if (!isOn) reportIgnored(owner, 'setMulticastLoopback(false)');
  });
  for (const name of ['open', 'addSourceSpecificMembership']) {
    patch(UDP.prototype, name, (incarnation) => refuse(incarnation, `called ${name} on a UDP socket`));
  }
  // Node binds and looks up the host first, and the call site is then no longer on the stack.
  for (const name of ['send', 'connect']) {
    const real = patch(dgram.Socket.prototype, name, function (incarnation, ...args) {
      const host = args.slice(1).find((each) => typeof each === 'string' && Number.isNaN(Number(each)));
      if (host !== undefined && !isMulticast(host) && !isBroadcast(host) && !reservedDomains.test(host)) {
        incarnation.world.stateOf(linksOf).resolveOrRefuse(incarnation, host);
      }
      return real.apply(this, args);
    });
  }
  // The real handle never opens a socket, but it must be closed.
  const close = patch(UDP.prototype, 'close', function () {
    const socket = sockets.get(this);
    if (socket !== undefined) {
      setReceiving(socket, false);
      socket.unregister();
      socket.close();
    }
    runAs(undefined, () => close.call(this));
  });
}
