/** Finds the variables that a stack's Compose files take from the shell or from `.env`, and its secrets. */

import { readFileSync, statSync } from 'node:fs';
import { registerCommand, registerEnvironment, registerSecret } from '../../harness/secrets/secrets.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { Variables } from '../../harness/systems/stack.ts';
import type { Config } from './command.ts';
import { type Environment, type Project, unescaped } from './project.ts';

/** Before interpolation, `environment` may still be a list. */
type Uninterpolated = { readonly environment?: readonly string[] | Readonly<Record<string, unknown>> };

/** Returns none if this version of Compose cannot print the files without interpolating them. */
export async function readVariables(config: Config): Promise<Variables> {
  const [files, environment] = await Promise.all([
    config('--no-interpolate', '--format=json'),
    config('--environment'),
  ]);
  if (files.failed) return {};
  const { services = {}, secrets = {}, configs = {} } = JSON.parse(files.stdout);
  const interpolated = [...files.stdout.matchAll(/\$(?:\$|\{?([A-Za-z_]\w*))/g)].flatMap(([, name]) => name ?? []);
  const passed = Object.values<Uninterpolated>(services).flatMap(({ environment }) =>
    Array.isArray(environment)
      ? environment.filter((entry) => !entry.includes('='))
      : Object.entries(environment ?? {}).flatMap(([name, value]) => (value === null ? name : [])),
  );
  const secretNames = [secrets, configs]
    .flatMap(Object.values<{ environment?: string }>)
    .flatMap(({ environment }) => environment ?? []);
  const names = [...interpolated, ...passed, ...secretNames].sort();
  const known = new Map([...environment.stdout.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]));
  return Object.fromEntries(names.map((name) => [name, process.env[name] ?? known.get(name)]));
}

/** A larger file is a key store or a database, which no log quotes. */
const fileBytesMax = 100_000;

/** Registers the secrets of a stack, so that they are masked in everything that ftest prints and stores. */
export function registerSecretsOf({ services, secrets = {} }: Project, variables: Variables): void {
  for (const { file, environment = '' } of Object.values(secrets)) {
    const content = (file === undefined ? variables[environment] : contentOf(unescaped(file))) ?? '';
    registerSecret(content);
    // A program prints a value rather than the whole line, if the content is a list of variables or JSON.
    registerCommand(content.replace(/"([\w-]+)"\s*:\s*/g, ' $1='));
  }
  const containers = Object.values(services).flatMap((service) => [
    service,
    ...[service.pre_start, service.post_start, service.pre_stop].flatMap((hooks) => hooks ?? []),
  ]);
  const environments = containers.flatMap(({ environment, build }) => [environment, build?.args].map(literal));
  // With all variables in view, a password that repeats another service's user name is recognized as such.
  const all = Object.assign({}, ...environments);
  for (const environment of [...environments, variables]) registerEnvironment({ ...all, ...environment });
  for (const { entrypoint, command } of containers) registerCommand(unescaped([entrypoint, command].flat().join(' ')));
}

const literal = (environment: Environment = {}): Environment =>
  Object.fromEntries(Object.entries(environment).map(([name, value]) => [name, value && unescaped(value)]));

/** Returns undefined if the file cannot be read. Compose reports that, if a service uses it. */
export function contentOf(path: string): string | undefined {
  const stats = orUndefined(() => statSync(path));
  return stats?.isFile() && stats.size <= fileBytesMax ? orUndefined(() => readFileSync(path, 'utf8')) : undefined;
}
