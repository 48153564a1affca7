/** The network interfaces of a supervised machine, as netlink and ioctl report them. */

import { addressOfNumber, boundsOf } from '../../../pods/attachments.ts';
import { interfacesOf, ipv6Loopback, type NetworkInterface } from '../../machine/facts.ts';
import type { NativeProgram } from '../program.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import { MessageSocket } from './message-sockets.ts';
import { protocols, socketTypes } from './socket.ts';
import { encodeAddress, families, int32, type SocketAddress } from './socket-addresses.ts';

/** IFF_UP and IFF_RUNNING, with IFF_LOOPBACK or with IFF_BROADCAST and IFF_MULTICAST. */
const flagsOf = (isLoopback: boolean): number => (isLoopback ? 0x49 : 0x1043);

const octetsOf = (address: string): Buffer => Buffer.from(address.split('.').map(Number));
const uint16s = (...values: number[]): Buffer => Buffer.from(Uint16Array.from(values).buffer);
const mtu = 1500;

const messageTypes = { done: 3, newLink: 16, getLink: 18, newAddress: 20, getAddress: 22, getRoute: 26 } as const;
const knownRequests: readonly number[] = [messageTypes.getLink, messageTypes.getAddress, messageTypes.getRoute];
const linkAttributes = { address: 1, name: 3, mtu: 4 } as const;
const addressAttributes = { address: 1, local: 2, label: 3 } as const;
const isMultipart = 2;
const hostScope = 254;
const headerBytes = 16;

const attribute = (type: number, value: Buffer): Buffer =>
  Buffer.concat([uint16s(4 + value.length, type), value], 4 + Math.ceil(value.length / 4) * 4);

const labelOf = (name: string): Buffer => Buffer.from(`${name}\0`);

/** Returns an `ifinfomsg` with its attributes. */
const encodeLink = ({ index, name, isLoopback, hardwareAddress }: NetworkInterface): Buffer[] => [
  uint16s(0, 1),
  int32(index),
  int32(flagsOf(isLoopback)),
  int32(0),
  attribute(linkAttributes.name, labelOf(name)),
  attribute(linkAttributes.address, Buffer.from(hardwareAddress)),
  attribute(linkAttributes.mtu, int32(mtu)),
];

/** Returns an `ifaddrmsg` with its attributes. */
const encodeIpv4Address = ({ index, name, address, prefixLength }: NetworkInterface): Buffer[] => [
  Buffer.of(families.ipv4, prefixLength, 0, 0),
  int32(index),
  attribute(addressAttributes.address, octetsOf(address)),
  attribute(addressAttributes.local, octetsOf(address)),
  attribute(addressAttributes.label, labelOf(name)),
];

const encodeIpv6Loopback = ({ index }: NetworkInterface): Buffer[] => [
  Buffer.of(families.ipv6, ipv6Loopback.prefixLength, 0, hostScope),
  int32(index),
  attribute(addressAttributes.address, Buffer.concat([Buffer.alloc(15), Buffer.of(1)])),
];

/** Answers the requests for all links and all addresses (rtnetlink(7)). The list of routes is empty. */
export class NetlinkSocket extends MessageSocket {
  readonly type = socketTypes.raw;
  readonly protocol = protocols.default;
  readonly remote = undefined;

  bind(): Outcome {
    return 0;
  }

  connect(): Outcome {
    return 0;
  }

  disconnect(): Outcome {
    return 0;
  }

  shutDown(): Outcome {
    return failure('EOPNOTSUPP');
  }

  /** Every socket has the port id 0, as the kernel does. */
  override encode(): Buffer {
    return Buffer.concat([uint16s(families.netlink)], 12);
  }

  transmit(request: Buffer, _: SocketAddress | undefined, call: SystemCall): number {
    if (request.length < headerBytes) return request.length;
    const [type, sequenceNumber] = [request.readUInt16LE(4), request.subarray(8, 12)];
    if (!knownRequests.includes(type)) this.owner.reportUnmodelled(call, `the netlink request ${type}`);
    const reply = (replyType: number, ...parts: Buffer[]): void => {
      const body = Buffer.concat(parts);
      const header = [int32(headerBytes + body.length), uint16s(replyType, isMultipart), sequenceNumber, int32(0)];
      this.deliver({ bytes: Buffer.concat([...header, body]), from: this.encode() });
    };
    const family = request[headerBytes];
    for (const each of interfacesOf(this.owner.machine)) {
      if (type === messageTypes.getLink) reply(messageTypes.newLink, ...encodeLink(each));
      if (type !== messageTypes.getAddress) continue;
      if (family !== families.ipv6) reply(messageTypes.newAddress, ...encodeIpv4Address(each));
      if (family !== families.ipv4 && each.isLoopback) reply(messageTypes.newAddress, ...encodeIpv6Loopback(each));
    }
    reply(messageTypes.done, int32(0));
    return request.length;
  }
}

/** The requests of netdevice(7). */
const requests = {
  name: 0x8910,
  list: 0x8912,
  flags: 0x8913,
  address: 0x8915,
  broadcast: 0x8919,
  mask: 0x891b,
  mtu: 0x8921,
  hardware: 0x8927,
  index: 0x8933,
};
const nameBytes = 16;
const entryBytes = 40;

export function interfaceIoctl(call: SystemCall, program: NativeProgram): Outcome {
  const [request, argument] = [call.int(1), call.args[2]];
  const encode = (address: string): Buffer => encodeAddress({ address, port: 0 }, families.ipv4);
  const all = interfacesOf(program.machine);
  if (!Object.values(requests).includes(request))
    return program.reportUnmodelled(call, `the ioctl 0x${(request >>> 0).toString(16)}`, 'ENOTTY');
  if (request === requests.name) {
    const wanted = call.read(argument + nameBytes, 4).readInt32LE();
    const name = all.find(({ index }) => index === wanted)?.name;
    return name === undefined ? failure('ENODEV') : call.write(argument, Buffer.from(`${name}\0`));
  }
  if (request === requests.list) {
    const entries = all.map(({ name, address }) =>
      Buffer.concat([Buffer.from(name.padEnd(nameBytes, '\0')), encode(address)], entryBytes),
    );
    const [capacity = 0, list = 0] = call.readWords(argument, 2);
    const bytes = Buffer.concat(list === 0 ? entries : entries.slice(0, (capacity | 0) / entryBytes));
    return call.write(list, bytes) + call.write(argument, int32(bytes.length));
  }
  const found = all.find(({ name }) => name === call.readText(argument));
  if (found === undefined) return failure('ENODEV');
  const answer = {
    [requests.flags]: uint16s(flagsOf(found.isLoopback)),
    [requests.address]: encode(found.address),
    [requests.broadcast]: encode(addressOfNumber(boundsOf(found)[1])),
    [requests.mask]: encode(found.mask),
    [requests.mtu]: int32(mtu),
    [requests.hardware]: Buffer.concat([uint16s(1), Buffer.from(found.hardwareAddress)]),
    [requests.index]: int32(found.index),
  }[request];
  return call.write(argument + nameBytes, answer as Buffer);
}
