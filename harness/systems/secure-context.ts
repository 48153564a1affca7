/**
 * Caches TLS contexts. Otherwise Node parses the key and certificates for every connection, which is costly when all
 * clients reconnect after a fault.
 */
import { createSecureContext, type SecureContext } from 'node:tls';
import { getOrInsert } from '../../checkers/group-by.ts';
import type { Credentials } from './tls.ts';

const contexts = new WeakMap<Credentials, SecureContext>();

/** Returns options for `tls.connect`, or for a driver that forwards its options to it. */
export function secureOptions(credentials: Credentials): { readonly secureContext: SecureContext } {
  return { secureContext: getOrInsert(contexts, credentials, () => createSecureContext(credentials)) };
}
