/** etcd's settings for mutual TLS with clients and peers. */
import type { TlsFiles } from '../../../harness/systems/tls.ts';

export const urlOf = (host: string, port: number, tls: object | undefined): string =>
  `${tls === undefined ? 'http' : 'https'}://${host}:${port}`;

export function tlsFlags(tls: TlsFiles | undefined): Readonly<Record<string, string>> {
  if (tls === undefined) return {};
  const flagsWith = (prefix: string) => ({
    [`${prefix}cert-file`]: tls.certFile,
    [`${prefix}key-file`]: tls.keyFile,
    [`${prefix}trusted-ca-file`]: tls.caFile,
    [`${prefix}client-cert-auth`]: 'true',
  });
  return { ...flagsWith(''), ...flagsWith('peer-') };
}
