/** Node reads key and certificates anew for each connection, unless it is given them like this. After a fault all clients connect. */
import { createSecureContext, type SecureContext } from 'node:tls';
import type { Credentials } from './tls.ts';

const contexts = new WeakMap<Credentials, SecureContext>();

/** For `tls.connect`, and for drivers that pass their options on to it. */
export function secureOptions(credentials: Credentials): { readonly secureContext: SecureContext } {
  const secureContext = contexts.get(credentials) ?? createSecureContext(credentials);
  contexts.set(credentials, secureContext);
  return { secureContext };
}
