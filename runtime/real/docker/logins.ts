/** Reads the registry credentials that `docker login` stored, either with a credential helper or in config.json. */
import { execa } from 'execa';
import { configurationFor } from './context.ts';

/** Credentials in the form that Docker's API accepts. */
export type Login =
  | { readonly username: string; readonly password: string }
  /** A token that replaces the user name and password. */
  | { readonly identitytoken: string };

const hubHosts = ['docker.io', 'index.docker.io', 'registry-1.docker.io'];
/** The key under which Docker Hub credentials are stored. */
const hubServer = 'https://index.docker.io/v1/';

/** A credential helper may prompt for a password. */
const helperTimeoutMs = 120_000;

/** Returns the registry that hosts an image, such as `ghcr.io`, `localhost:5000`, or `docker.io`. */
export function registryOf(image: string): string {
  const [first = '', ...rest] = image.split('/');
  return rest.length > 0 && /[.:]|^localhost$/.test(first) ? first : 'docker.io';
}

/** Returns the credentials for a registry, if any. Like `docker`, ignores a credential helper that fails. */
export async function registryCredentials(registry: string): Promise<Login | undefined> {
  const { auths = {}, credsStore, credHelpers = {} } = configurationFor(process.env);
  const server = hubHosts.includes(registry) ? hubServer : registry;
  const helper = credHelpers[server] ?? credsStore;
  const fromHelper = helper ? await queryHelper(helper, server) : undefined;
  if (fromHelper !== undefined) return fromHelper;
  // Old versions of Docker used full URLs as keys.
  const hostOf = (key: string): string => key.replace(/^https?:\/\//, '').replace(/\/.*$/, '');
  const stored = auths[server] ?? Object.entries(auths).find(([key]) => hostOf(key) === hostOf(server))?.[1];
  if (stored?.identitytoken) return { identitytoken: stored.identitytoken };
  const [, username, password] = /^([^:]+):(.*)$/s.exec(Buffer.from(stored?.auth ?? '', 'base64').toString()) ?? [];
  return username === undefined ? undefined : { username, password: password as string };
}

async function queryHelper(name: string, server: string): Promise<Login | undefined> {
  try {
    const options = { input: server, timeout: helperTimeoutMs };
    const { stdout } = await execa(`docker-credential-${name}`, ['get'], options);
    const { Username: username, Secret: password } = JSON.parse(stdout) as Record<string, string>;
    if (!username || !password) return undefined;
    return username === '<token>' ? { identitytoken: password } : { username, password };
  } catch {
    return undefined;
  }
}
