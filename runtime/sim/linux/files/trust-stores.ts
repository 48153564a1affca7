/** Makes native programs trust the certificates of stand-ins, even if a library brings its own list of authorities. */

import { createHash } from 'node:crypto';
import { linksOf } from '../../machine/network/links.ts';
import { authorityCertificate, authorityPem } from '../../machine/tls/authority.ts';
import { uint, vector } from '../../machine/tls/encoding.ts';
import type { NativeProgram } from '../program.ts';
import type { Outcome, SystemCall } from '../system-call.ts';

const paths = { pem: '/etc/ftest-authority.pem', java: '/etc/ftest-authority.jks' };

export const trustVariables = { SSL_CERT_FILE: paths.pem, NODE_EXTRA_CA_CERTS: paths.pem };

/** Returns a file in Java's format JKS, with one trusted certificate and the default password. */
function javaKeyStore(): Buffer {
  const [magic, version, count, trustedEntry] = [0xfeedfeed, 2, 1, 2];
  const creationTime = Buffer.alloc(8);
  const content = Buffer.concat([
    ...[magic, version, count, trustedEntry].map((value) => uint(4, value)),
    vector(2, Buffer.from('ftest')),
    creationTime,
    vector(2, Buffer.from('X.509')),
    vector(4, authorityCertificate()),
  ]);
  const password = Buffer.from('changeit', 'utf16le').swap16();
  return Buffer.concat([
    content,
    createHash('sha1').update(password).update('Mighty Aphrodite').update(content).digest(),
  ]);
}

export const trustFiles = (): Readonly<Record<string, string | Buffer>> => ({
  [paths.pem]: authorityPem(),
  [paths.java]: javaKeyStore(),
});

/** The supervisor forwards the calls with these paths. See `is_trust_store`. */
const trustStore = /\/(?:ca-certificates\.crt|ca-bundle\.crt|cacert\.pem|(security\/cacerts))$/;

/** Returns undefined if the call has another path. */
export function redirectTrustStore(call: SystemCall, { world }: NativeProgram): Outcome | undefined {
  const [name, isJava] = trustStore.exec(call.procPath) ?? [];
  if (name === undefined) return undefined;
  const pathIndex = ['open', 'openat'].indexOf(call.name);
  if (pathIndex < 0 || !world.stateOf(linksOf).hasStandIns) return 'proceed';
  call.replaceText(pathIndex, isJava ? paths.java : paths.pem);
  return call.execute();
}
