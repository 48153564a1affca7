/** The Docker engine of this machine: one connection, loaded when it is asked for, whose failures say what to do. */

import { lookup } from 'node:dns/promises';
import { Agent } from 'node:https';
import { networkInterfaces } from 'node:os';
import type Docker from 'dockerode';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { RuntimeFailed } from '../failure.ts';
import { type Address, dockerAddress } from './context.ts';

/** An answer takes milliseconds; a machine under load may need seconds. */
const answerTimeoutMs = 30_000;
const pingTimeoutMs = 2000;
/** A daemon that has just been started takes its time. */
const connectTimeoutMs = 10_000;

/** Docker does not answer, or cannot do what is asked of it. `message` is one sentence for people. */
export class DockerFailed extends RuntimeFailed {}

/** It has not answered in time. */
export class EngineLate extends DockerFailed {}

export interface Engine {
  readonly docker: Docker;
  /** What it says of itself: `20.10.24`. */
  readonly version: string;
}

/** Throws a DockerFailed where none answers. */
export async function connectEngine(): Promise<Engine> {
  const docker = await clientAt(dockerAddress());
  try {
    const { Version: version } = await within(connectTimeoutMs, 'say its version', docker.version());
    return { docker, version };
  } catch (error) {
    throw new DockerFailed(
      `Docker must answer, and does not (${reasonOf(error)}): start it; ${asTyped('ftest doctor')} says more`,
    );
  }
}

async function clientAt({ host, chosenBy, tls }: Address): Promise<Docker> {
  const { default: Client } = await import('dockerode');
  if (host === undefined) return new Client();
  if (host.startsWith('unix://')) return new Client({ socketPath: host.slice('unix://'.length) });
  const { hostname, port, protocol } = new URL(host.includes('://') ? host : `tcp://${host}`);
  if (protocol !== 'tcp:' || !(await isThisMachine(hostname))) {
    throw new DockerFailed(
      `Docker must run on this machine, and ${chosenBy} names ${host}: choose another by DOCKER_HOST or DOCKER_CONTEXT`,
    );
  }
  const encrypted = { protocol: 'https', agent: new Agent(tls) } as const;
  const options = { host: hostname, port: port || (tls ? 2376 : 2375), ...(tls ? encrypted : { protocol: 'http' }) };
  return new Client(options as Docker.DockerOptions);
}

/** Nodes are reached on ports of 127.0.0.1, and what a run of another machine made would be taken for left over. */
async function isThisMachine(hostname: string): Promise<boolean> {
  const { address } = await lookup(hostname).catch(() => ({ address: '' }));
  const own = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return address.startsWith('127.') || own.some((each) => each.address === address);
}

export async function answers({ docker }: Engine): Promise<boolean> {
  try {
    await within(pingTimeoutMs, 'answer', docker.ping());
    return true;
  } catch {
    return false;
  }
}

/**
 * What Docker is asked to do, `what` as in "Docker could not …". Throws a DockerFailed, also when it takes too long.
 */
export async function ask<Answer>(
  what: string,
  answer: Promise<Answer>,
  timeoutMs: number = answerTimeoutMs,
): Promise<Answer> {
  try {
    return await within(timeoutMs, what, answer);
  } catch (error) {
    throw error instanceof DockerFailed ? error : new DockerFailed(`Docker could not ${what}: ${reasonOf(error)}`);
  }
}

/** As `ask`, where it is no failure that what is asked for is gone, or on its way. */
export async function askOfGone(what: string, answer: Promise<unknown>): Promise<void> {
  const gone = [304, 404, 409];
  await ask(
    what,
    answer.catch((error: { readonly statusCode?: number }) => {
      if (!gone.includes(error.statusCode ?? 0)) throw error;
    }),
  );
}

async function within<Answer>(ms: number, what: string, answer: Promise<Answer>): Promise<Answer> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new EngineLate(`Docker has not been able to ${what} within ${ms / 1000} s`)), ms);
  });
  try {
    return await Promise.race([answer, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Why Docker could not. Dockerode puts the engine's own words in `json.message`, or behind a status code. */
export function reasonOf(error: unknown): string {
  const { json, message } = error as { readonly json?: { readonly message?: string }; readonly message?: string };
  return (json?.message ?? message ?? String(error)).replace(/^\(HTTP code \d+\) [^-]*- /, '').trim();
}
