/** Registers the secrets of a stack, so that they are masked in everything that ftest prints and stores. */
import { readFileSync, statSync } from 'node:fs';
import { registerCommand, registerEnvironment, registerSecret } from '../../../harness/secrets.ts';
import type { Variables } from '../../../harness/systems/stack.ts';
import { type Environment, type Project, unescaped } from './project.ts';

/** A larger file is a key store or a database, which no log quotes. */
const fileBytesMax = 100_000;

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
function contentOf(path: string): string | undefined {
  try {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= fileBytesMax ? readFileSync(path, 'utf8') : undefined;
  } catch {
    return undefined;
  }
}
