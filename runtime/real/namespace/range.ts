/** Allocates a run's addresses from a private subnet that this machine does not use. */

import { getServers } from 'node:dns';
import { isIPv4 } from 'node:net';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { runAsRoot } from '../../os/root.ts';
import { addressOfNumber, boundsOf, numberOfAddress, parseSubnet } from '../../pods/attachments.ts';

/** The RFC 1918 networks, without the first quarter of 10.0.0.0/8, where most real networks are. */
const privateBlocks = [
  { first: '10.64.0.0', ranges: 192 * 256 },
  { first: '172.16.0.0', ranges: 16 * 256 },
  { first: '192.168.0.0', ranges: 256 },
] as const;

const rangeSize = 256;

/** A shorter prefix is treated as part of a split default route, and ignored. */
const prefixMin = 8;

/**
 * Returns the first address of a /24 that overlaps none of the `taken` networks, or undefined if there is none.
 *
 * @param start Any nonnegative integer, which selects where the search begins.
 */
export function freeRange(taken: readonly string[], start: number): string | undefined {
  const bounds = taken
    .map(parseSubnet)
    .filter((subnet) => subnet.prefixLength >= prefixMin)
    .map(boundsOf);
  for (const { first, ranges } of privateBlocks) {
    for (let index = 0; index < ranges; index++) {
      const from = numberOfAddress(first) + ((start + index) % ranges) * rangeSize;
      if (bounds.every(([low, high]) => high < from || low >= from + rangeSize)) return addressOfNumber(from);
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
  let last = numberOfAddress(first);
  return () => addressOfNumber(++last);
}

export const prefixLength = 24;
