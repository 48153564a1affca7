/** `--tls`: what nodes and clients get of the certificates that are made for a run. All of it is PEM, keys in PKCS #8. */
import type { TestSpec } from '../spec.ts';

/** A certificate with its key, and the authority that has signed all of this run: texts, named as `tls.connect` takes them. */
export interface Credentials {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Where a node finds its credentials: absolute paths. */
export interface TlsFiles {
  readonly caFile: string;
  /** For servers and clients alike. It names the node's id, its address, its host names, localhost, and 127.0.0.1. */
  readonly certFile: string;
  readonly keyFile: string;
  /** Both in one. */
  readonly keyAndCertFile: string;
}

export const usesTls = ({ options }: Pick<TestSpec, 'options'>): boolean => options.tls === 'true';

/** Not within the folder of a node's data: they would draw the damage that is meant for that. */
export const tlsFilesBeside = (folder: string): TlsFiles => ({
  caFile: `${folder}-tls/ca.crt`,
  certFile: `${folder}-tls/node.crt`,
  keyFile: `${folder}-tls/node.key`,
  keyAndCertFile: `${folder}-tls/node.pem`,
});
