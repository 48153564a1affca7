/** Reads the processes that a project declares in its Procfile, Compose file, and Dockerfile, and its add-ons. */

import { posix } from 'node:path';
import { parse } from 'yaml';
import { type Dockerfile, parseDockerfile } from '../../../../engine/spec/dockerfile.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { manifestName, type ProjectFiles } from './files.ts';
import type { Language } from './language.ts';
import { type Command, commandsIn, programOf, shellLineOf, withDefaultValues } from './shell-commands.ts';
import { isTask } from './tasks.ts';

export interface DeclaredProcess {
  readonly name: string;
  readonly purpose: 'web' | 'worker' | 'release';
  /** The file that declares it. */
  readonly source: string;
  /** Its commands in order. Their paths may be those of a container image. */
  readonly commands: readonly Command[];
}

export interface Declarations {
  readonly processes: readonly DeclaredProcess[];
  /** The variables of the application's services in the Compose file. */
  readonly variables: ReadonlyMap<string, string>;
  /** The first port that the Dockerfile exposes. */
  readonly port: number | undefined;
  /** Whether Heroku's app.json asks for PostgreSQL. */
  readonly hasPostgresAddOn: boolean;
}

interface ComposeService {
  readonly build?: unknown;
  readonly depends_on?: unknown;
  readonly image?: unknown;
  readonly entrypoint?: unknown;
  readonly command?: unknown;
  readonly environment?: object;
}

export const workerName = /worker|celery|sidekiq|queue|consumer|jobs|scheduler|beat|clock/i;

/** Administration tools, which depend on a database like an application does. */
const toolName = /admin(?:er)?\b|flower|exporter|commander|bouncer/;

export function readDeclarations(files: ProjectFiles, language: Language): Declarations {
  const composeFile = files.firstOf('compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml');
  const dockerfile = dockerfileOf(files, language);
  const image = parseDockerfile(files.text(dockerfile));
  const services = applicationServicesIn(files.text(composeFile));
  const procfileLines = [...files.text('Procfile').matchAll(/^([\w-]+): *(.+)/gm)];
  const scripts = [
    ...procfileLines.map(([, name, script]) => ({ name: name!, source: 'Procfile', script: script! })),
    ...services.map(([name, { entrypoint, command }]) => ({
      name,
      source: composeFile!,
      // Compose needs `$$` for a shell's `$`.
      script: scriptOf(entrypoint, command).replaceAll('$$', '$'),
    })),
    ...(dockerfile ? [{ name: 'web', source: dockerfile, script: scriptOfImage(image) }] : []),
  ];
  return {
    processes: scripts.map(({ name, source, script }) => ({
      name,
      source,
      purpose: purposeOf(name),
      commands: commandsIn(script).flatMap((command) => withScriptExpanded(command, files)),
    })),
    variables: new Map(services.toReversed().flatMap(([, { environment }]) => variablesOf(environment ?? {}))),
    port: image.ports[0],
    hasPostgresAddOn: files.text('app.json').includes('"heroku-postgresql'),
  };
}

/** A Dockerfile in another place may be that of a proxy or a worker, so it counts only if it starts a server of the project. */
function dockerfileOf(files: ProjectFiles, language: Language): string | undefined {
  const startsServer = (path: string): boolean =>
    purposeOf(path) === 'web' &&
    commandsIn(scriptOfImage(parseDockerfile(files.text(path))))
      .flatMap((command) => withScriptExpanded(command, files))
      .some((command) => !isTask(command) && language.localize(command) !== undefined);
  const isOfSubproject = (path: string): boolean =>
    path.includes('/') && files.namesIn(posix.dirname(path)).some((name) => manifestName.test(name));
  const others = files
    .matching(/(?:^|[/.])Dockerfile(?:\.[\w-]+)?$/)
    .filter((path) => !isOfSubproject(path) && startsServer(path));
  return (
    files.firstOf('Dockerfile', 'docker/Dockerfile') ??
    others.find((path) => parseDockerfile(files.text(path)).exposesPort) ??
    others[0]
  );
}

function purposeOf(name: string): DeclaredProcess['purpose'] {
  if (/release|migrat|seed|prestart|setup|init|install/.test(name)) return 'release';
  return workerName.test(name) ? 'worker' : 'web';
}

function applicationServicesIn(compose: string): readonly (readonly [string, ComposeService])[] {
  const services = orUndefined(() => parse(compose, { merge: true, logLevel: 'error' })?.services, 'any');
  return Object.entries<ComposeService>(services ?? {}).filter(
    ([name, service]) => (service?.build ?? service?.depends_on) && !toolName.test(`${name} ${service.image}`),
  );
}

function variablesOf(environment: object): readonly (readonly [string, string])[] {
  const pairs = Array.isArray(environment)
    ? environment.map((line) => String(line).split(/=(.*)/s))
    : Object.entries(environment);
  return pairs.map(([name, value]) => [name!, withDefaultValues(String(value ?? ''))]);
}

/** Joins an entrypoint and a command, each of which is a string or an array. */
const scriptOf = (...parts: readonly unknown[]): string =>
  parts.map((part) => (Array.isArray(part) ? shellLineOf(part.map(String)) : (part ?? ''))).join(' ');

const scriptOfImage = ({ entrypoint, command }: Dockerfile): string => scriptOf(entrypoint, command);

/** Replaces a shell script of the project with its commands. An entrypoint script ends by running its arguments. */
function withScriptExpanded(command: Command, files: ProjectFiles): readonly Command[] {
  const name = programOf(command);
  if (!/\.sh$|entrypoint|^start/.test(name)) return [command];
  const path = files.matching(/./).find((each) => programOf([each]) === name);
  const rest = command.slice(Math.max(0, command.indexOf('--')) + 1);
  return [...commandsIn(files.text(path)), ...(rest.length > 0 ? withScriptExpanded(rest, files) : [])];
}
