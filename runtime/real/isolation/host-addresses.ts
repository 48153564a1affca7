/**
 * Gives each name that an isolated command resolves an address in 198.18.0.0/16 (RFC 2544). A connection's address then shows
 * which certificate it needs, because many database clients do not send the name.
 */

import type { Socket } from 'node:net';
import { getOrInsert } from '../../../checkers/group-by.ts';

const addresses = new Map<string, Buffer>();

export const addressOfHost = (name: string): Buffer =>
  getOrInsert(addresses, name, () => Buffer.of(198, 18, (addresses.size + 1) >> 8, addresses.size + 1));

export const hostAt = (address: string | undefined): string | undefined =>
  [...addresses].findLast(([, bytes]) => bytes.join('.') === address)?.[0];

/** Returns the address that the client of an accepted connection has called. */
export const ipv4AddressOf = ({ localAddress = '' }: Socket): string | undefined =>
  /\d+(?:\.\d+){3}$/.exec(localAddress)?.[0];
