/** The connection to the local Docker daemon. dockerode is loaded on demand, and every request has a timeout. */

import { lookup } from 'node:dns/promises';
import { Agent } from 'node:https';
import { networkInterfaces } from 'node:os';
import type Docker from 'dockerode';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { withTimeout } from '../../with-timeout.ts';
import { type Address, dockerAddress } from './context.ts';

/** Docker normally responds in milliseconds, but may take seconds under load. */
const answerTimeoutMs = 30_000;
const pingTimeoutMs = 2000;
/** A daemon that has just started responds slowly. */
const connectTimeoutMs = 10_000;

/** Docker is unreachable or failed a request. `message` is one sentence for the user. */
export class DockerFailed extends RuntimeFailed {}

/** A request to Docker timed out. */
export class DockerTimeout extends DockerFailed {}

/** Docker is running, but this user lacks permission for its socket. */
export class DockerForbidden extends DockerFailed {}

export interface Engine {
  readonly docker: Docker;
  /** The daemon's version, such as `20.10.24`. */
  readonly version: string;
}

/** Connects to Docker. Throws a DockerFailed if it does not respond. */
export async function connectEngine(): Promise<Engine> {
  const docker = await clientAt(dockerAddress());
  try {
    const { Version: version } = await within(connectTimeoutMs, 'report its version', docker.version());
    return { docker, version };
  } catch (error) {
    if ((error as Error).message.includes('EACCES')) {
      throw new DockerForbidden(
        `this user may not access Docker's socket (${reasonOf(error)}): join the docker group with sudo usermod -aG docker $USER, and log in again`,
      );
    }
    throw new DockerFailed(
      `cannot connect to Docker (${reasonOf(error)}): start it, or run ${asTyped('ftest doctor')} for details`,
    );
  }
}

async function clientAt({ host, chosenBy, tls }: Address): Promise<Docker> {
  const { default: Client } = await import('dockerode');
  if (host === undefined) return new Client();
  const [, socketPath] = /^(?:unix|npipe):\/\/(.+)/.exec(host) ?? [];
  if (socketPath !== undefined) return new Client({ socketPath });
  const { hostname, port, protocol } = new URL(host.includes('://') ? host : `tcp://${host}`);
  if (protocol !== 'tcp:' || !(await isThisMachine(hostname))) {
    throw new DockerFailed(
      `Docker must run on this machine, but ${chosenBy} points to ${host}: select a local daemon with DOCKER_HOST or DOCKER_CONTEXT`,
    );
  }
  const encrypted = { protocol: 'https', agent: new Agent(tls) } as const;
  const options = { host: hostname, port: port || (tls ? 2376 : 2375), ...(tls ? encrypted : { protocol: 'http' }) };
  return new Client(options as Docker.DockerOptions);
}

/**
 * Whether a host name refers to this machine. A remote daemon cannot work: nodes are reached through 127.0.0.1, and the
 * containers of other machines' runs would be mistaken for leftovers.
 */
async function isThisMachine(hostname: string): Promise<boolean> {
  const { address } = await lookup(hostname).catch(() => ({ address: '' }));
  const localAddresses = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return address.startsWith('127.') || localAddresses.some((each) => each.address === address);
}

export const isResponsive = ({ docker }: Engine): Promise<boolean> =>
  within(pingTimeoutMs, 'respond', docker.ping()).then(
    () => true,
    () => false,
  );

/**
 * Awaits a request to Docker. Throws a DockerFailed if it fails or times out.
 *
 * @param action Completes the sentence "Docker could not …".
 */
export async function dockerRequest<Answer>(
  action: string,
  request: Promise<Answer>,
  timeoutMs: number = answerTimeoutMs,
): Promise<Answer> {
  try {
    return await within(timeoutMs, action, request);
  } catch (error) {
    throw error instanceof DockerFailed ? error : new DockerFailed(`Docker could not ${action}: ${reasonOf(error)}`);
  }
}

/** Like `dockerRequest`, but succeeds if the object is gone, is being removed, or is already in the requested state. */
export async function dockerRequestUnlessGone(action: string, request: Promise<unknown>): Promise<void> {
  const ignoredStatuses = [304, 404, 409];
  await dockerRequest(
    action,
    request.catch((error: { readonly statusCode?: number }) => {
      if (!ignoredStatuses.includes(error.statusCode ?? 0)) throw error;
    }),
  );
}

function within<Answer>(ms: number, action: string, request: Promise<Answer>): Promise<Answer> {
  const timeoutError = (): Error => new DockerTimeout(`Docker could not ${action} within ${ms / 1000} s`);
  return withTimeout(ms, () => request, timeoutError);
}

/** Extracts the daemon's error message, which dockerode puts in `json.message` or after an HTTP status code. */
export function reasonOf(error: unknown): string {
  const { json, message } = error as { readonly json?: { readonly message?: string }; readonly message?: string };
  return (json?.message ?? message ?? String(error)).replace(/^\(HTTP code \d+\) [^-]*- /, '').trim();
}
