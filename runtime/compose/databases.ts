/** Recognizes the services that run a known database, and finds their credentials. */
import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { statementsIn, unquoted } from '../../harness/support/shell-syntax.ts';
import { allDescriptors, type Database } from '../../harness/systems/databases.ts';
import type { ServerContainer } from '../../harness/systems/descriptors/descriptor.ts';
import type { NodePlan } from '../../harness/systems/server-definition.ts';
import { contentOf } from './variables.ts';

export interface ServiceDatabase {
  readonly kind: Database['kind'];
  readonly port: number;
  /** Returns the URL with the most privileges that the files reveal, given `host:port`. */
  urlAt(address: string): string;
  /** The variables that make such a URL possible. */
  readonly environment: Readonly<Record<string, string>>;
  /** The options to add to the command. Empty if a script starts it, which would not pass them on. */
  readonly arguments: readonly string[];
}

/** Reads a secret, a config, or a file of a bind mount. */
function mountedTextOf({ container }: NodePlan, path: string): string | undefined {
  const mount = container?.mounts.findLast(({ target }) => `${path}/`.startsWith(`${target}/`));
  if (mount?.kind === 'text') return mount.text;
  return mount?.kind === 'bind' ? contentOf(mount.source + path.slice(mount.target.length)) : undefined;
}

/** Replaces `$NAME`, its form with a default, and `$(cat FILE)`. */
function expand(word: string, plan: NodePlan): string {
  const ofVariable = (_: string, plain = '', braced = '', fallback = ''): string =>
    plan.environment?.[plain || braced] || fallback;
  return word
    .replace(/\$(?:(\w+)|\{(\w+)(?::?-([^}]*)|:?\?[^}]*)?\})/g, ofVariable)
    .replace(/\$\((?:cat |<)\s*([^\s)]+)\)/g, (_, path: string) => mountedTextOf(plan, path)?.trimEnd() ?? '');
}

/** Removes the quotes inside `${…}` and `$(…)`, at which the word would otherwise be split before it is expanded. */
const withPlainSubstitutions = (word: string): string =>
  word.replace(/\$(?:\{[^}]*\}|\([^)]*\))/g, (substitution) => substitution.replace(/["']/g, ''));

/** Splits a script into words too, with `;` after each statement. */
function wordsOf(plan: NodePlan): readonly string[] {
  const words = [...(plan.entrypoint ?? []), ...(plan.command ?? [])];
  const scriptAt = words.findIndex((_, i) => /^-\w*c$/.test(words[i - 1] ?? '') && /sh$/.test(words[i - 2] ?? ''));
  if (scriptAt < 0) return words;
  return statementsIn(words[scriptAt]!, 'script').flatMap((statement) => [
    ...statement.words.map((word) => unquoted(withPlainSubstitutions(word), (text) => expand(text, plan))),
    ';',
  ]);
}

/** Returns the mounted files that the command names, and those that MySQL reads by itself. */
function settingFilesOf(plan: NodePlan): readonly string[] {
  const mounted = (plan.container?.mounts ?? []).flatMap((mount) => {
    const names = mount.kind === 'bind' ? orUndefined(() => readdirSync(mount.source).sort()) : undefined;
    return names?.map((name) => `${mount.target}/${name}`) ?? mount.target;
  });
  const named = wordsOf(plan).filter((word) => word.endsWith('.conf'));
  return [...mounted.filter((path) => /^\/etc\/.*\.cnf$/.test(path)), ...named];
}

function describe(plan: NodePlan, environment: ServiceDatabase['environment']): ServerContainer {
  const words = wordsOf(plan);
  const files = settingFilesOf(plan).flatMap((path) => mountedTextOf(plan, path) ?? []);
  const lines = files.flatMap((text) => text.split(/\r?\n/)).map((line) => line.trim().split(/(?:\s*=\s*|\s+)(.*)/));
  return {
    variable: (name) =>
      environment[name] || mountedTextOf(plan, environment[`${name}_FILE`] ?? '')?.replace(/\n+$/, ''),
    setting(name) {
      const spellings = name.replace(/[-_]/g, '[-_]');
      const pattern = new RegExp(`^(?:--?${spellings}(?:[= ]|$)|${spellings}=)`);
      const at = words.findLastIndex((word) => pattern.test(word));
      if (at >= 0) return words[at]!.replace(pattern, '') || (words[at + 1] ?? '');
      return lines.findLast(([key]) => pattern.test(`${key}=`))?.[1]?.replace(/^(["'])(.*)\1$/, '$2');
    },
  };
}

/** Returns the programs that a container starts. The entry scripts of servers take a command that has only options or a file. */
function programsOf(plan: NodePlan): readonly string[] {
  const { command: [first = ''] = [], container } = plan;
  const words = wordsOf(plan);
  const implied = /^-|\.conf$/.test(first) ? container?.image.config.command[0] : first;
  const isProgram = (_: string, i: number): boolean => i === 0 || /^(?:exec|;)$|entrypoint\.sh$/.test(words[i - 1]!);
  return [implied ?? '', ...words.filter(isProgram)].map((word) => basename(word));
}

/** Returns undefined unless the plan starts a server that has all of its data, unlike a replica or a shard. */
export function databaseOfPlan(plan: NodePlan, isDisposable: boolean): ServiceDatabase | undefined {
  const programs = programsOf(plan);
  const descriptor = allDescriptors.find(({ container }) => container.programs.some((name) => programs.includes(name)));
  if (descriptor === undefined) return undefined;
  const given = describe(plan, plan.environment ?? {});
  const found = descriptor.container.recognize(given);
  if (found === undefined) return undefined;
  const { kind, port, environment = {}, disposableArguments = [] } = found;
  const server = describe(plan, { ...plan.environment, ...environment });
  const isDirect = descriptor.container.programs.includes(programs[0]!);
  return {
    kind,
    port: Number(port) || descriptor.port,
    urlAt: (address) => descriptor.container.urlOf(server, address),
    environment,
    arguments: isDirect ? [...(found.arguments ?? []), ...(isDisposable ? disposableArguments : [])] : [],
  };
}
