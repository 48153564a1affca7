/**
 * Creates a run's certificates with the local `openssl`, because Node.js cannot sign certificates. The certificate
 * authority's key is deleted before any node starts.
 */

import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import type { NodePlan } from '../../harness/systems/server-definition.ts';
import type { Credentials, TlsFiles } from '../../harness/systems/tls.ts';
import { findProgram } from '../installed.ts';

export interface Certificates {
  /** The credentials that all clients share, with the common name `client`. */
  readonly client: Credentials;
  /** Each node's credentials by id, which is also the common name. */
  readonly nodes: ReadonlyMap<string, Credentials>;
}

/**
 * Certificates are valid from 2000 to 2099 to tolerate clock faults. Before OpenSSL 3.4, only `openssl ca` can
 * backdate.
 */
const configuration = `[req]
distinguished_name = subject
[subject]
[ca]
default_ca = run
[run]
database = signed
serial = serial
new_certs_dir = .
certificate = authority.crt
private_key = authority.key
default_md = sha256
default_startdate = 000101000000Z
default_enddate = 20991231235959Z
policy = policy
[policy]
organizationName = supplied
commonName = supplied
[extensions]
subjectKeyIdentifier = hash`;

const authorityExtensions = ['basicConstraints = critical, CA:true', 'keyUsage = critical, keyCertSign, cRLSign'];
const leafExtensions = [
  'basicConstraints = critical, CA:false',
  'keyUsage = critical, digitalSignature',
  'authorityKeyIdentifier = keyid',
];
const clientExtensions = [...leafExtensions, 'extendedKeyUsage = clientAuth'];

function nodeExtensions(hosts: readonly string[]): readonly string[] {
  // Containers publish their ports on the loopback address.
  const all = new Set([...hosts, 'localhost', '127.0.0.1']);
  const names = [...all].map((host) => `${isIP(host) === 0 ? 'DNS' : 'IP'}:${host}`);
  return [...leafExtensions, 'extendedKeyUsage = serverAuth, clientAuth', `subjectAltName = ${names.join(', ')}`];
}

/**
 * Creates certificates for the clients and each node. Rejects with a RuntimeFailed if openssl is missing or fails.
 *
 * @param hosts Each node's additional names and addresses, by id.
 */
export async function makeCertificates(hosts: ReadonlyMap<string, readonly string[]>): Promise<Certificates> {
  const folder = await mkdtemp(join(tmpdir(), 'ftest-certificates-'));
  try {
    await writeFile(join(folder, 'signed'), '');
    await writeFile(join(folder, 'serial'), '01\n');
    const { cert: ca } = await issue(folder, 'authority', authorityExtensions, '-selfsign');
    const nodes = new Map<string, Credentials>();
    for (const [id, names] of hosts)
      nodes.set(id, { ca, ...(await issue(folder, id, nodeExtensions([id, ...names]))) });
    return { client: { ca, ...(await issue(folder, 'client', clientExtensions)) }, nodes };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Returns the credential files to add to a plan. */
export const credentialFilesOf = (paths: TlsFiles, { ca, cert, key }: Credentials): NodePlan['files'] => ({
  [paths.caFile]: ca,
  [paths.certFile]: cert,
  [paths.keyFile]: { text: key, secret: true },
  [paths.keyAndCertFile]: { text: key + cert, secret: true },
});

async function issue(folder: string, name: string, extensions: readonly string[], ...flags: readonly string[]) {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }) as string;
  await writeFile(join(folder, `${name}.key`), key);
  await writeFile(join(folder, 'configuration'), [configuration, ...extensions, ''].join('\n'));
  await openssl(folder, ['req', '-new', '-key', `${name}.key`, '-subj', `/O=ftest/CN=${name}`, '-out', 'request']);
  const signing = ['ca', '-batch', '-notext', '-extensions', 'extensions', ...flags];
  await openssl(folder, [...signing, '-in', 'request', '-out', `${name}.crt`]);
  return { key, cert: await readFile(join(folder, `${name}.crt`), 'utf8') };
}

async function openssl(cwd: string, args: readonly string[]): Promise<void> {
  const program = findProgram('openssl');
  if (program === undefined)
    throw new RuntimeFailed('--tls needs openssl for its certificates: apt-get install openssl');
  try {
    await promisify(execFile)(program, [...args, '-config', 'configuration'], { cwd });
  } catch (error) {
    throw new RuntimeFailed(`could not create the certificates for --tls: ${(error as Error).message.trim()}`);
  }
}
