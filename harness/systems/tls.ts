/** The certificates that `--tls` generates for a run. Everything is PEM-encoded, and keys are in PKCS #8. */
import { specOptions } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';

/** A client's TLS credentials as PEM text, with the field names of `tls.connect`. */
export interface Credentials {
  /** The certificate of the authority that signed all certificates of this run. */
  readonly ca: string;
  /** The client certificate. */
  readonly cert: string;
  /** The client's private key. */
  readonly key: string;
}

/** The absolute paths of a node's TLS files, in PEM format. */
export interface TlsFiles {
  /** The certificate of the run's authority. */
  readonly caFile: string;
  /**
   * The node's certificate, for use as both server and client. It is valid for the node's id, address, and host names,
   * and for localhost and 127.0.0.1.
   */
  readonly certFile: string;
  /** The node's private key, in PKCS #8. */
  readonly keyFile: string;
  /** The key and the certificate in one file. */
  readonly keyAndCertFile: string;
}

export const usesTls = (spec: Pick<TestSpec, 'options'>): boolean => specOptions(spec).tls === true;

/** Places the files outside the data folder, so that file faults do not damage them. */
export const tlsFilesBeside = (folder: string): TlsFiles => ({
  caFile: `${folder}-tls/ca.crt`,
  certFile: `${folder}-tls/node.crt`,
  keyFile: `${folder}-tls/node.key`,
  keyAndCertFile: `${folder}-tls/node.pem`,
});
