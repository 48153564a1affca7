/** The socket options of Linux, each as modelled, harmless, or reported. Any other option fails, and is reported too. */
import type { ErrorName } from '../system-call.ts';

export const levels = { ip: 0, socket: 1, tcp: 6, udp: 17, ipv6: 41, netlink: 270 } as const;

export interface OptionFormat {
  readonly level: number;
  readonly number: number;
  /** The value of a new socket, by default 0. A buffer marks a value that is not an integer. */
  readonly initial?: number | Buffer;
  /** Returns the integer that Linux stores when a program sets this one, or its error. */
  readonly store?: (value: number) => number | ErrorName;
  readonly isReadOnly?: true;
}

type Details = Omit<OptionFormat, 'level' | 'number'>;

const at =
  (level: number) =>
  (number: number, details: Details = {}): OptionFormat => ({ level, number, ...details });

const socket = at(levels.socket);
const ip = at(levels.ip);
const ipv6 = at(levels.ipv6);
const tcp = at(levels.tcp);
const udp = at(levels.udp);
const netlink = at(levels.netlink);

const off: Details = { store: (value) => Number(value !== 0) };
const on: Details = { ...off, initial: 1 };
const readOnly: Details = { isReadOnly: true };
const structure = (bytes: number): Details => ({ initial: Buffer.alloc(bytes) });

const between = (min: number, max: number, initial = 0): Details => ({
  initial,
  store: (value) => (value < min || value > max ? 'EINVAL' : value),
});

/** An 8-bit field of the IP header, for which -1 selects the default. */
const headerField = (initial: number, min = 0): Details => ({
  initial,
  store: (value) => (value === -1 ? initial : value < min || value > 255 ? 'EINVAL' : value),
});

/** The default of `net.core.rmem_max` and `wmem_max`. */
const bufferBytesMax = 212_992;

const bufferSize = (min: number): Details => ({
  initial: bufferBytesMax,
  store: (value) => Math.max(min, 2 * Math.min(value >>> 0, bufferBytesMax)),
});

/** The payload of a segment on Ethernet. */
export const segmentSize = 1448;

/** These have the effect that they have on Linux. */
const modelled = {
  SO_REUSEADDR: socket(2, off),
  SO_TYPE: socket(3, readOnly),
  SO_ERROR: socket(4, readOnly),
  SO_BROADCAST: socket(6, off),
  SO_KEEPALIVE: socket(9, off),
  // With a time other than 0, `close` does not wait, but the data is still delivered.
  SO_LINGER: socket(13, structure(8)),
  SO_REUSEPORT: socket(15, off),
  // Only a Unix socket knows the process and the user of its peer.
  SO_PEERCRED: socket(17, { ...readOnly, initial: Buffer.from(Int32Array.of(0, -1, -1).buffer) }),
  SO_SNDLOWAT: socket(19, { ...readOnly, initial: 1 }),
  SO_RCVTIMEO: socket(20),
  SO_SNDTIMEO: socket(21),
  SO_ACCEPTCONN: socket(30, readOnly),
  SO_PROTOCOL: socket(38, readOnly),
  SO_DOMAIN: socket(39, readOnly),
  IP_RECVERR: ip(11, off),
  IP_MTU: ip(14, { ...readOnly, initial: 1500 }),
  IP_ADD_MEMBERSHIP: ip(35, structure(8)),
  IP_DROP_MEMBERSHIP: ip(36, structure(8)),
  IPV6_RECVERR: ipv6(25, off),
  IPV6_V6ONLY: ipv6(26, off),
  TCP_KEEPIDLE: tcp(4, between(1, 32_767, 7200)),
  TCP_KEEPINTVL: tcp(5, between(1, 32_767, 75)),
  TCP_KEEPCNT: tcp(6, between(1, 127, 9)),
  TCP_INFO: tcp(11, readOnly),
  TCP_USER_TIMEOUT: tcp(18, between(0, 2 ** 31 - 1)),
};

/** These are only stored, because a correct program cannot depend on their effect in the simulated network. */
const harmless = {
  // They tune when data is sent, and how much of it is buffered.
  SO_SNDBUF: socket(7, bufferSize(4608)),
  SO_RCVBUF: socket(8, bufferSize(2304)),
  SO_SNDBUFFORCE: socket(32, { store: () => 'EPERM' }),
  SO_RCVBUFFORCE: socket(33, { store: () => 'EPERM' }),
  TCP_NODELAY: tcp(1, off),
  TCP_MAXSEG: tcp(2, { initial: segmentSize }),
  TCP_CORK: tcp(3, off),
  TCP_LINGER2: tcp(8, { initial: 60 }),
  TCP_DEFER_ACCEPT: tcp(9),
  TCP_WINDOW_CLAMP: tcp(10),
  TCP_QUICKACK: tcp(12, on),
  TCP_CONGESTION: tcp(13, { initial: Buffer.from('cubic'.padEnd(16, '\0')) }),
  TCP_THIN_LINEAR_TIMEOUTS: tcp(16, between(0, 1)),
  TCP_FASTOPEN: tcp(23),
  TCP_NOTSENT_LOWAT: tcp(25),
  TCP_FASTOPEN_CONNECT: tcp(30, between(0, 1)),
  UDP_GRO: udp(104, off),
  // They concern routers, network cards, and the choice among interfaces. A cluster is a single network segment.
  SO_DONTROUTE: socket(5, off),
  SO_NO_CHECK: socket(11, off),
  SO_PRIORITY: socket(12),
  SO_MARK: socket(36),
  SO_BUSY_POLL: socket(46),
  SO_INCOMING_CPU: socket(49, { initial: -1 }),
  SO_INCOMING_NAPI_ID: socket(56, readOnly),
  IP_TOS: ip(1),
  IP_TTL: ip(2, headerField(64, 1)),
  IP_OPTIONS: ip(4, structure(0)),
  IP_MTU_DISCOVER: ip(10, between(0, 5, 1)),
  IP_BIND_ADDRESS_NO_PORT: ip(24, off),
  IP_MULTICAST_IF: ip(32, structure(4)),
  IP_MULTICAST_TTL: ip(33, headerField(1)),
  IPV6_UNICAST_HOPS: ipv6(16, headerField(64)),
  IPV6_MULTICAST_IF: ipv6(17),
  IPV6_MULTICAST_HOPS: ipv6(18, headerField(1)),
  IPV6_MTU_DISCOVER: ipv6(23, between(0, 5, 1)),
  IPV6_FLOWINFO_SEND: ipv6(33, off),
  IPV6_TCLASS: ipv6(67, headerField(0)),
  // A socket receives only the groups that it has joined itself, which is what programs set these for.
  IP_MULTICAST_ALL: ip(49, on),
  IPV6_MULTICAST_ALL: ipv6(29, on),
  // They matter only together with a feature that is reported: urgent data, a foreign address, and IPv6 multicast.
  IP_FREEBIND: ip(15, off),
  SO_OOBINLINE: socket(10, off),
  IPV6_MULTICAST_LOOP: ipv6(19, on),
  // They only add diagnostics.
  SO_DEBUG: socket(1, off),
  NETLINK_EXT_ACK: netlink(11, off),
  NETLINK_GET_STRICT_CHK: netlink(12, off),
};

/** These are only stored too, but a program may depend on them, so any value other than the initial one is reported. */
const reported = {
  SO_PASSCRED: socket(16, off),
  SO_RCVLOWAT: socket(18, { initial: 1, store: (value) => value || 1 }),
  SO_BINDTODEVICE: socket(25, structure(0)),
  SO_ATTACH_FILTER: socket(26, structure(0)),
  SO_TIMESTAMP: socket(29, off),
  SO_TIMESTAMPNS: socket(35, off),
  SO_TIMESTAMPING: socket(37),
  SO_RXQ_OVFL: socket(40, off),
  SO_PEEK_OFF: socket(42, { initial: -1 }),
  SO_MAX_PACING_RATE: socket(47, { initial: -1 }),
  SO_ATTACH_REUSEPORT_CBPF: socket(51, structure(0)),
  SO_ZEROCOPY: socket(60, off),
  IP_PKTINFO: ip(8, off),
  IP_RECVTTL: ip(12, off),
  IP_RECVTOS: ip(13, off),
  IP_TRANSPARENT: ip(19, off),
  IP_RECVORIGDSTADDR: ip(20, off),
  IP_MULTICAST_LOOP: ip(34, on),
  IP_ADD_SOURCE_MEMBERSHIP: ip(39, structure(0)),
  IP_DROP_SOURCE_MEMBERSHIP: ip(40, structure(0)),
  MCAST_JOIN_GROUP: ip(42, structure(0)),
  MCAST_LEAVE_GROUP: ip(45, structure(0)),
  IPV6_ADD_MEMBERSHIP: ipv6(20, structure(0)),
  IPV6_DROP_MEMBERSHIP: ipv6(21, structure(0)),
  IPV6_RECVPKTINFO: ipv6(49, off),
  IPV6_RECVHOPLIMIT: ipv6(51, off),
  IPV6_DONTFRAG: ipv6(62, off),
  IPV6_RECVTCLASS: ipv6(66, off),
  TCP_SYNCNT: tcp(7, between(1, 127, 6)),
  TCP_INQ: tcp(36, between(0, 1)),
  UDP_CORK: udp(1, off),
  UDP_SEGMENT: udp(103),
};

export const socketOptions = { ...modelled, ...harmless, ...reported };

export type OptionName = keyof typeof socketOptions;

export const isReported = (name: OptionName): boolean => name in reported;

const namesByNumber = new Map(
  Object.entries(socketOptions).map(([name, { level, number }]) => [`${level} ${number}`, name as OptionName]),
);

export const optionNameOf = (level: number, number: number): OptionName | undefined =>
  namesByNumber.get(`${level} ${number}`);
