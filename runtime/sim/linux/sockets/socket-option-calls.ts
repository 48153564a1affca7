/** `setsockopt` and `getsockopt`. */
import { type ErrorName, failure, type Outcome, type SystemCall } from '../system-call.ts';
import { initialValueOf, type Socket } from './socket.ts';
import { families, int32 } from './socket-addresses.ts';
import { isReported, levels, type OptionName, optionNameOf, socketOptions } from './socket-options.ts';

const valueBytesMax = 256;

/** The supervisor reads the timeouts from the Unix socket. */
const isTimeout = (name: OptionName): boolean => name === 'SO_RCVTIMEO' || name === 'SO_SNDTIMEO';

function hasLevel({ family, protocol }: Socket, level: number): boolean {
  if (level === levels.socket) return true;
  if (family === families.netlink) return level === levels.netlink;
  return level === levels.ip || level === protocol || (level === levels.ipv6 && family === families.ipv6);
}

const reportUnknown = (call: SystemCall, { owner }: Socket): number =>
  owner.reportUnmodelled(call, `the socket option ${call.int(2)} of level ${call.int(1)}`, 'ENOPROTOOPT');

/** Returns the value to store. */
function readValue(call: SystemCall, name: OptionName): Buffer | ErrorName {
  const { level, initial, store } = socketOptions[name];
  const length = Math.min(call.int(4), valueBytesMax);
  if (length < 0) return 'EINVAL';
  if (length > 0 && call.args[3] === 0) return 'EFAULT';
  const bytes = call.read(call.args[3], length);
  if (initial instanceof Buffer) return length < initial.length && name !== 'TCP_CONGESTION' ? 'EINVAL' : bytes;
  // The options of IPv4 also accept a single byte.
  if (length < 4 && level !== levels.ip) return 'EINVAL';
  const given = length < 4 ? (bytes[0] ?? 0) : bytes.readInt32LE();
  const stored = store?.(given) ?? given;
  return typeof stored === 'number' ? int32(stored) : stored;
}

export function setOption(call: SystemCall, socket: Socket): Outcome {
  const name = optionNameOf(call.int(1), call.int(2));
  if (!hasLevel(socket, call.int(1))) return failure('ENOPROTOOPT');
  if (name === undefined) return reportUnknown(call, socket);
  if (isTimeout(name)) return 'proceed';
  if (name === 'IPV6_V6ONLY' && socket.local.port !== 0) return failure('EINVAL');
  const value = readValue(call, name);
  if (typeof value === 'string') return failure(value);
  if (socketOptions[name].isReadOnly) return failure('ENOPROTOOPT');
  if (isReported(name) && !value.equals(initialValueOf(name)))
    socket.owner.reportUnmodelled(call, `the socket option ${name}`);
  if (name === 'SO_LINGER' && value.readInt32LE(0) !== 0 && value.readInt32LE(4) !== 0)
    socket.owner.reportUnmodelled(call, 'the socket option SO_LINGER with a timeout');
  socket.setOption(name, value);
  return 0;
}

export function getOption(call: SystemCall, socket: Socket): Outcome {
  const name = optionNameOf(call.int(1), call.int(2));
  if (!hasLevel(socket, call.int(1))) return failure(socket.family === families.ipv4 ? 'EOPNOTSUPP' : 'ENOPROTOOPT');
  if (name === undefined) return reportUnknown(call, socket);
  if (isTimeout(name)) return 'proceed';
  const capacity = call.read(call.args[4], 4).readInt32LE();
  if (capacity < 0) return failure('EINVAL');
  const value = socket.getOption(name, call).subarray(0, capacity);
  call.write(call.args[3], value);
  return call.write(call.args[4], int32(value.length));
}
