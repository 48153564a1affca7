/** Reads the configuration of the `docker` command, and finds the daemon as it does, from the environment and context. */

import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { sha256Of } from '../../../harness/support/hashes.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';

/** The address of a Docker daemon. */
export interface Address {
  /** For example, `unix:///var/run/docker.sock` or `tcp://127.0.0.1:2376`. Undefined means the default socket. */
  readonly host?: string;
  /** The setting that selected this address, for error messages. */
  readonly chosenBy: string;
  /** Undefined if the connection is not encrypted. */
  readonly tls?: Tls;
}

interface Tls {
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
  readonly rejectUnauthorized: boolean;
}

interface ContextMeta {
  readonly Endpoints?: { readonly docker?: { readonly Host?: string; readonly SkipTLSVerify?: boolean } };
}

/** Returns the daemon's address from DOCKER_HOST, DOCKER_CONTEXT, or the current context, in that order. */
export function dockerAddress(environment: NodeJS.ProcessEnv = process.env): Address {
  const { DOCKER_HOST, DOCKER_CONTEXT } = environment;
  const folder = folderOf(environment);
  const context = DOCKER_HOST ? 'default' : DOCKER_CONTEXT || configurationFor(environment).currentContext || 'default';
  if (context === 'default') return defaultAddress(environment, folder);
  const digest = sha256Of(context);
  const endpoint = readJson<ContextMeta>(join(folder, 'contexts/meta', digest, 'meta.json'))?.Endpoints?.docker;
  if (endpoint === undefined) {
    throw new RuntimeFailed(`the Docker context ${context} does not exist: list the contexts with docker context ls`);
  }
  const { Host: host, SkipTLSVerify: skipsVerify = false } = endpoint;
  const tls = join(folder, 'contexts/tls', digest, 'docker');
  return {
    ...(host === undefined ? {} : { host }),
    chosenBy: `the Docker context ${context}`,
    ...(skipsVerify || existsSync(tls) ? { tls: readTls(tls, !skipsVerify) } : {}),
  };
}

/** As in the `docker` command, any nonempty value of DOCKER_TLS_VERIFY means true. */
function defaultAddress(environment: NodeJS.ProcessEnv, folder: string): Address {
  const { DOCKER_HOST: host, DOCKER_TLS_VERIFY, DOCKER_TLS, DOCKER_CERT_PATH } = environment;
  const chosenBy = 'DOCKER_HOST';
  if (!DOCKER_TLS_VERIFY && !DOCKER_TLS) return host ? { host, chosenBy } : { chosenBy };
  const tls = readTls(DOCKER_CERT_PATH || folder, Boolean(DOCKER_TLS_VERIFY));
  return { host: host || 'tcp://localhost:2376', chosenBy, tls };
}

function readTls(folder: string, rejectUnauthorized: boolean): Tls {
  const files = ['ca', 'cert', 'key'].map((name) => [name, join(folder, `${name}.pem`)] as const);
  const present = files
    .filter(([, path]) => existsSync(path))
    .map(([name, path]) => [name, readFileSync(path)] as const);
  return { ...Object.fromEntries(present), rejectUnauthorized };
}

/** The fields of config.json that ftest uses. */
interface Configuration {
  readonly currentContext?: string;
  readonly auths?: Readonly<Record<string, { readonly auth?: string; readonly identitytoken?: string }>>;
  readonly credsStore?: string;
  readonly credHelpers?: Readonly<Record<string, string>>;
}

const folderOf = ({ DOCKER_CONFIG }: NodeJS.ProcessEnv): string => DOCKER_CONFIG || join(homedir(), '.docker');

export const configurationFor = (environment: NodeJS.ProcessEnv): Configuration =>
  readJson(join(folderOf(environment), 'config.json')) ?? {};

/** Reads a JSON file. Returns undefined if it is missing or malformed. */
const readJson = <Content>(file: string): Content | undefined =>
  orUndefined(() => JSON.parse(readFileSync(file, 'utf8')));
