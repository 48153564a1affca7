/** Reads the state of the TCP sockets in a pod's network. */
import type { Pod } from './pod.ts';

export interface Listener {
  /** The IPv4 address, or the last 32 bits of an IPv6 address in that form. */
  readonly address: string;
  readonly port: number;
  /** Whether it accepts connections only from the pod itself. */
  readonly isLoopback: boolean;
  readonly uid: number;
}

/** Prints a line such as `00000000:1538 999` for each listening socket. The kernel lists those before all others. */
const listenersScript = `for file in /proc/net/tcp /proc/net/tcp6; do
  [ ! -e $file ] || { read -r _; while read -r _ address _ state _ _ _ uid _ && [ "$state" = 0A ]; do echo "$address $uid"; done; } < $file
done; true`;

/** Matches 127.0.0.0/8, its IPv4-mapped form, and ::1, as a little-endian kernel prints them. */
const loopback = /^(?:(?:0{16}FFFF0000)?\w{6}7F|0{24}01000000)$/;

export async function listenersIn(pod: Pick<Pod, 'run'>): Promise<readonly Listener[]> {
  return [...(await pod.run(listenersScript)).matchAll(/^(\w+):(\w{4}) (\d+)$/gm)].map(([, address, port, uid]) => ({
    address: Buffer.from(address!.slice(-8), 'hex').reverse().join('.'),
    port: Number.parseInt(port!, 16),
    isLoopback: loopback.test(address!),
    uid: Number(uid),
  }));
}

/** Returns the number of TCP connections that were opened or accepted since the pod started. */
export async function connectionCountIn(pod: Pick<Pod, 'run'>): Promise<number> {
  const [, opened, accepted] =
    /^Tcp:(?: -?\d+){4} (\d+) (\d+)/m.exec(await pod.run('echo "$(< /proc/net/snmp)"')) ?? [];
  return Number(opened) + Number(accepted);
}
