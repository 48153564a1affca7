/** Checks whether a server listens at an address and keeps connections open. */
import { connect } from 'node:net';

/** Docker accepts connections to a port without a listener, but closes them sooner than this. */
const holdOpenMs = 200;
/** Connecting to an unreachable machine would otherwise take minutes. */
const connectTimeoutMs = 2000;

/** @param address `host:port`, with an IPv6 host in brackets. */
export function acceptsConnections(address: string): Promise<boolean> {
  const { hostname, port } = new URL(`tcp://${address}`);
  return new Promise((resolve) => {
    const socket = connect({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) });
    let timer = setTimeout(() => finish(false), connectTimeoutMs);
    const finish = (isAccepted: boolean): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(isAccepted);
    };
    socket.on('connect', () => {
      clearTimeout(timer);
      timer = setTimeout(() => finish(true), holdOpenMs);
    });
    socket.on('error', () => finish(false));
    socket.on('close', () => finish(false));
    socket.resume();
  });
}
