/** The facts of every simulated machine, which both front ends report. The real ones would differ between runs. */
import { maskOf } from '../../pods/attachments.ts';
import type { Machine } from './incarnation.ts';

const mebibyte = 2 ** 20;

/** There are two, because runtimes such as Go's and Java's avoid concurrency on one processor. */
export const processors = { ids: [0, 1], model: 'simulated', speedMHz: 1000 } as const;

export const memory = {
  totalBytes: 4096 * mebibyte,
  freeBytes: 2048 * mebibyte,
  /** The size of every process. */
  residentBytes: 64 * mebibyte,
} as const;

/** The size that the disk reports. Half of it is free. */
export const diskBytes = 2 ** 40;

export const kernelVersion = { release: '6.1.0', build: '#1' } as const;

/** The only user, whose group has the same id. Servers such as PostgreSQL refuse to run as root. */
export const user = { name: 'nobody', id: 65534, home: '/tmp', shell: '/bin/sh' } as const;

/** The uptime at the start of a run. It is not 0, because programs may treat small readings as special. */
export const initialUptimeNs = 1000e9;

export const uptimeNsOf = ({ clock }: Machine, now: number): number => initialUptimeNs + clock.monotonicNs(now);

/** Converts to the clock ticks of times(2) and /proc. */
export const ticksOf = (ns: number): number => Math.floor(ns / 1e7);

/** The loopback interface also has this address. No other has one for IPv6. */
export const ipv6Loopback = { address: '::1', prefixLength: 128 } as const;

export interface NetworkInterface {
  readonly index: number;
  readonly name: string;
  readonly isLoopback: boolean;
  readonly address: string;
  readonly mask: string;
  readonly prefixLength: number;
  readonly hardwareAddress: readonly number[];
}

export const interfacesOf = ({ subnets }: Machine): readonly NetworkInterface[] => [
  {
    index: 1,
    name: 'lo',
    isLoopback: true,
    address: '127.0.0.1',
    mask: '255.0.0.0',
    prefixLength: 8,
    hardwareAddress: [0, 0, 0, 0, 0, 0],
  },
  ...subnets.map((subnet, i) => ({
    index: 2 + i,
    name: `eth${i}`,
    isLoopback: false,
    ...subnet,
    mask: maskOf(subnet),
    hardwareAddress: [0x02, 0x42, ...subnet.address.split('.').map(Number)],
  })),
];
