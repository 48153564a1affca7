/** Fills in the template of an application's ftest.config.ts. */
import { environmentOf, exampleNamesOf } from './app-environment.ts';
import { keyOf, quoted, withConstant } from './init-files.ts';
import type { Language } from './project/language.ts';
import { Nodejs } from './project/languages/nodejs.ts';
import type { Project } from './project/project.ts';
import { type Command, shellLineOf } from './project/shell-commands.ts';

/** The lines that replace each line of the template, by the start of that line. They get its indentation. */
type Replacements = Readonly<Record<string, readonly string[] | undefined>>;

const packagePrograms = 'node_modules/.bin/';

function wordOf(word: string): string {
  if (!word.includes('$PORT')) return quoted(word);
  if (word === '$PORT') return 'String(ownPort)';
  return `\`${word.replace(/[`\\]|\$(?!PORT)/g, '\\$&').replaceAll('$PORT', `\${ownPort}`)}\``;
}

const listOf = (words: Command): string => `[${words.map(wordOf).join(', ')}]`;

export function appConfigOf(template: string, project: Project): string {
  const { sqlServer, usesRedis } = project;
  const exampleNames = exampleNamesOf(project);
  const variableLines = (areExamples: boolean): readonly string[] =>
    [...environmentOf(project)]
      .filter(([name]) => exampleNames.includes(name) === areExamples)
      .map(([name, value]) => `${keyOf(name)}: ${value},`);
  const replacements: Replacements = {
    ...commandLinesOf(project),
    'const db =': sqlServer ? undefined : [],
    'const redis =': usesRedis ? undefined : [],
    'PORT:': variableLines(false),
    'databases: {': [...defaultLinesOf(variableLines(true)), 'databases: {'],
    'DATABASE_URL:': [],
    'REDIS_URL:': [],
    'db: {': [
      ...(sqlServer ? sqlLinesOf(sqlServer.kind, project) : []),
      ...(usesRedis ? ["redis: { kind: 'redis' },"] : []),
    ],
  };
  const lines = template.split('\n').flatMap((line) => {
    const replacement = Object.entries(replacements).find(([prefix]) => line.trimStart().startsWith(prefix))?.[1];
    return replacement?.map((text) => line.replace(/\S.*/, () => text)) ?? [line];
  });
  return withConstant(lines.join('\n'), 'port', String(project.port));
}

const defaultLinesOf = (variables: readonly string[]): readonly string[] =>
  variables.length === 0
    ? []
    : [
        "// Edit: examples and placeholders. --harvest prefers your suite's values, except to those in environmentOf.",
        'defaultEnvironment: {',
        ...variables.map((line) => `  ${line}`),
        '},',
      ];

/** Makes the paths into node_modules point to the installed packages. */
const located = (command: Command, language: Language): Command =>
  command.map((word) =>
    language instanceof Nodejs && word.startsWith('node_modules/') ? language.locate(word) : word,
  );

function commandLinesOf({ start, workers, language }: Project): Replacements {
  const command = located(start?.command ?? ['node', 'server.js'], language);
  const takesPort = command.some((word) => word.includes('$PORT'));
  const definition = `const ${takesPort ? 'commandOf = (ownPort = port) =>' : 'command ='} ${listOf(command)};`;
  const use = takesPort ? 'commandOf(ports[port])' : 'command';
  if (workers.size === 0)
    return { 'const command =': [definition], 'command,': takesPort ? [`command: ${use},`] : undefined };
  return {
    'const command =': [
      definition,
      'const workers: Record<string, string[]> = {',
      ...[...workers].map(([role, words]) => `  ${keyOf(role)}: ${listOf(located(words, language))},`),
      '};',
    ],
    'clientPorts:': [
      'roles: {',
      '  app: { nodes: 2, quorum: false },',
      ...[...workers.keys()].map((role) => `  ${keyOf(role)}: { nodes: 1, clients: false },`),
      '},',
      'clientPorts: [port],',
      'clientPortsOf: (node) => (/^app\\d+$/.test(node) ? [port] : []),',
    ],
    'plan:': ['plan: ({ role, ports, urls }) => ({'],
    'command,': [`command: workers[role!] ?? ${use},`],
  };
}

function sqlLinesOf(kind: string, { migration, seed, language, usesRedis }: Project): readonly string[] {
  const schemas: string[] = [];
  const commands: Command[] = [];
  if (typeof migration === 'object') {
    if ('schema' in migration) schemas.push(migration.schema);
    else commands.push(...migration.commands);
  }
  if (typeof seed === 'string') schemas.push(seed);
  else if (seed !== undefined) commands.push(seed);

  const fields = [`kind: '${kind}'`];
  if (schemas.length > 0) fields.push(`schema: ${schemas.length === 1 ? quoted(schemas[0]!) : listOf(schemas)}`);
  const environment = `migrateEnvironment: ${usesRedis ? '(db, urls) => environmentOf({ ...urls, db })' : '(db) => environmentOf({ db })'}`;
  const hint =
    schemas.length === 0 ? [`// If a command creates the tables, add migrate: [COMMAND] and ${environment}.`] : [];
  if (commands.length === 0) return [...hint, `db: { ${fields.join(', ')} },`];
  fields.push(`migrate: ${listOf(asOneCommand(commands, language))}`, environment);
  return ['db: {', ...fields.map((field) => `  ${field},`), '},'];
}

function asOneCommand(commands: readonly Command[], language: Language): Command {
  const withPaths = commands.map(([program = '', ...args]) => {
    const isPackage = language instanceof Nodejs && !/^(?:npm|node|bun)$|\//.test(program);
    return located([isPackage ? `${packagePrograms}${program}` : program, ...args], language);
  });
  if (commands.length > 1) return ['sh', '-c', withPaths.map(shellLineOf).join(' && ')];
  // Unlike a shell, ftest looks for programs in the project's own node_modules.
  return withPaths[0]![0]!.startsWith(packagePrograms) ? commands[0]! : withPaths[0]!;
}
