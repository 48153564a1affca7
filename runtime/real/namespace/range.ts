/** Allocates a run's addresses from a private subnet that this machine does not use. */

import { getServers } from 'node:dns';
import { isIPv4 } from 'node:net';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { runAsRoot } from '../../os/root.ts';

/** The RFC 1918 networks, without the first quarter of 10.0.0.0/8, where most real networks are. */
const privateBlocks = [
  { first: '10.64.0.0', ranges: 192 * 256 },
  { first: '172.16.0.0', ranges: 16 * 256 },
  { first: '192.168.0.0', ranges: 256 },
] as const;

const rangeSize = 256;

/** A shorter prefix is treated as part of a split default route, and ignored. */
const prefixMin = 8;

const numberOf = (address: string): number => address.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0);

const addressOf = (number: number): string => [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');

/** Returns the first and last address of a network such as `10.1.0.0/16`, or of a single address. */
function boundsOf(network: string): readonly [number, number] {
  const [address = '', prefix = '32'] = network.split('/');
  const size = 2 ** (32 - Number(prefix));
  const first = Math.floor(numberOf(address) / size) * size;
  return [first, first + size - 1];
}

/**
 * Returns the first address of a /24 that overlaps none of the `taken` networks, or undefined if there is none.
 *
 * @param start Any nonnegative integer, which selects where the search begins.
 */
export function freeRange(taken: readonly string[], start: number): string | undefined {
  const bounds = taken.filter((network) => Number(network.split('/')[1] ?? 32) >= prefixMin).map(boundsOf);
  for (const { first, ranges } of privateBlocks) {
    for (let index = 0; index < ranges; index++) {
      const from = numberOf(first) + ((start + index) % ranges) * rangeSize;
      if (bounds.every(([low, high]) => high < from || low >= from + rangeSize)) return addressOf(from);
    }
  }
  return undefined;
}

/**
 * Finds a subnet for a run, and returns a function that hands out its addresses in sequence.
 *
 * @param run The run's hexadecimal id. It seeds the search, so that concurrent runs get different ranges.
 */
export async function findAddresses(run: string): Promise<() => string> {
  const listed = await runAsRoot('ip', '-4', '-json', 'route', 'show', 'table', 'all');
  const routes = (JSON.parse(listed) as readonly { readonly dst: string }[]).map(({ dst }) => dst);
  const taken = [...routes, ...getServers()].filter((network) => isIPv4(network.split('/')[0] as string));
  const first = freeRange(taken, Number.parseInt(run, 16));
  if (first === undefined)
    throw new RuntimeFailed('cannot find a subnet for the nodes: all private networks are in use on this machine');
  let last = numberOf(first);
  return () => addressOf(++last);
}

export const prefixLength = 24;
