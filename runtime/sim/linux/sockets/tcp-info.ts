/** Encodes `struct tcp_info`. Its statistics, such as the round-trip time, are zero. */
import { segmentSize } from './socket-options.ts';
import type { TcpListener } from './tcp-listener.ts';

export const stateNumbers = {
  established: 1,
  synSent: 2,
  finWait1: 4,
  finWait2: 5,
  closed: 7,
  closeWait: 8,
  lastAck: 9,
  listen: 10,
} as const;

export type TcpState = keyof typeof stateNumbers;

/** For a listener, Linux reports the queue in `tcpi_unacked` and `tcpi_sacked`. */
const offsets = {
  state: 0,
  sendSegmentSize: 16,
  receiveSegmentSize: 20,
  queueLength: 24,
  backlog: 28,
  congestionWindow: 80,
} as const;
const sizeBytes = 232;
const initialCongestionWindow = 10;

export function encodeTcpInfo(state: TcpState, listener: TcpListener | undefined): Buffer {
  const info = Buffer.alloc(sizeBytes);
  info.writeUInt8(stateNumbers[state], offsets.state);
  info.writeUInt32LE(segmentSize, offsets.sendSegmentSize);
  info.writeUInt32LE(segmentSize, offsets.receiveSegmentSize);
  info.writeUInt32LE(listener?.length ?? 0, offsets.queueLength);
  info.writeUInt32LE(listener?.backlog ?? 0, offsets.backlog);
  info.writeUInt32LE(initialCongestionWindow, offsets.congestionWindow);
  return info;
}
