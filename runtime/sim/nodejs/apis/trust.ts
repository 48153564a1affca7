/** Makes programs trust the certificates of stand-ins. No public authority has signed anything in the simulation. */

import tls from 'node:tls';
import { linksOf } from '../../machine/network/links.ts';
import { patch } from '../../machine/running.ts';
import { authorityPem } from '../../machine/tls/authority.ts';

export function installTrust(): void {
  const create = patch(tls, 'createSecureContext', ({ world }, options) =>
    create(
      world.stateOf(linksOf).hasStandIns ? { ...options, ca: [options?.ca ?? [], authorityPem()].flat() } : options,
    ),
  );
}
