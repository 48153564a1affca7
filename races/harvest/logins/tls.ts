/** Ends the TLS of isolated commands, with a certificate for whichever name they ask for. It protects nothing. */

import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { startsTls } from '../../../runtime/holds/framers.ts';
import { hostAt, ipv4AddressOf } from '../../../runtime/real/isolation/host-addresses.ts';
import { authorityPem, certificateOf, privateKeyPemOf } from '../../../runtime/sim/machine/tls/authority.ts';
import { tlsOnlyIfRequired } from '../adapter-files.ts';
import { peek } from './login.ts';

const contexts = new Map<string, SecureContext>();

const contextFor = (host: string, address?: string): SecureContext =>
  getOrInsert(contexts, `${host} ${address}`, () =>
    createSecureContext({
      cert: new X509Certificate(certificateOf(host, address)).toString(),
      key: privateKeyPemOf(host),
    }),
  );

/** Returns the decrypted stream if the client's next bytes start TLS, and otherwise the socket itself. */
export async function decrypted(client: Socket): Promise<Socket> {
  if (!startsTls(await peek(client, 1))) return client;
  const address = ipv4AddressOf(client);
  return new TLSSocket(client, {
    isServer: true,
    secureContext: contextFor(hostAt(address) ?? 'localhost', address),
    SNICallback: (host, use) => use(null, contextFor(host, address)),
  }).on('error', () => client.destroy());
}

/** Returns ftest's own variables, with those that make OpenSSL and Node.js trust these certificates too. */
export function withTlsVariables(folder: string): NodeJS.ProcessEnv {
  const trust = ['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS'].map((name) => {
    const path = join(folder, `${name}.pem`);
    writeFileSync(path, authorityPem() + (orUndefined(() => readFileSync(process.env[name] ?? '', 'utf8')) ?? ''));
    return [name, path];
  });
  return { ...tlsOnlyIfRequired, ...process.env, ...Object.fromEntries(trust) };
}
