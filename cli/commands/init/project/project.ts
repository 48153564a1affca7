/**
 * Recognizes an application from its files, without running any of its code. The project's declarations come first, then
 * the table of frameworks, and then the conventions of its language.
 */
import { posix } from 'node:path';
import { locationsOf, type SampleConfig, uncopiedSamplesOf } from './config-files.ts';
import { databasesOf } from './databases.ts';
import { type Declarations, type DeclaredProcess, readDeclarations } from './declarations.ts';
import { manifestName, ProjectFiles, type Warn } from './files.ts';
import { type DatabaseName, type Framework, frameworks, sqlMigrationsOf } from './frameworks.ts';
import { httpTestsOf } from './http-tests.ts';
import { inProcessTestsOf } from './in-process-tests/index.ts';
import type { Language } from './language.ts';
import { readGo } from './languages/go.ts';
import { readJava } from './languages/java.ts';
import { Nodejs, readNodejs, runsCompiledOutput } from './languages/nodejs.ts';
import { readPhp } from './languages/php.ts';
import { readPython } from './languages/python.ts';
import { readRuby } from './languages/ruby.ts';
import { nodeConfigOf, type Setting } from './node-config.ts';
import { type PostmanTests, postmanTestsOf } from './postman.ts';
import { type Command, withoutOptions } from './shell-commands.ts';
import { type SqlServer, sqlServerFor, sqlServers } from './sql-servers.ts';
import { databaseStepsOf, installationWords, isTask, migrationWords, seedWords } from './tasks.ts';
import { type Variables, variablesOf } from './variables.ts';

export interface Start {
  readonly command: Command;
  /** The file that declares the command. Undefined if it is inferred. */
  readonly source?: string;
}

/** The source of the project's tables. The commands run in order. */
export type ProjectMigration = { readonly schema: string } | { readonly commands: readonly Command[] } | 'at start';

const readers = [readNodejs, readPython, readGo, readRuby, readJava, readPhp];

const nestedManifest = new RegExp(`^(?:[^/]+/){1,2}${manifestName.source.slice(1)}`);
const subfoldersMax = 50;

const addressOption = /^(?:-[bpoH]|--(?:bind(?:ing)?|host(?:name)?|port))$/;
const portInSource =
  /\.listen\(\s*(?:\{[^}]*?port:\s*)?(\d+)|\bPORT\s*=\s*(\d+)|\.(?:ListenAndServe|Run|Start|Listen)\("[\d.]*:(\d+)/;

/** Returns undefined if the folder has no manifest of a known language. */
export function recognizeProject(folder: string, warn?: Warn): Project | undefined {
  const files = new ProjectFiles(folder, warn);
  const projects = readers.flatMap((read) => read(files) ?? []).map((language) => new Project(files, language));
  // Beside another manifest, package.json usually belongs to the front end, or only installs ftest.
  return (
    projects.find(({ start, hasSupportedDatabase }) => start && hasSupportedDatabase) ??
    projects.find(({ start, databases }) => start && databases.length > 0) ??
    projects.findLast(({ start }) => start) ??
    projects.at(-1)
  );
}

/** Lists the subfolders that have an application with a supported database, the shallowest first. */
export function applicationsBelow(folder: string): readonly string[] {
  const folders = new Set(new ProjectFiles(folder).matching(nestedManifest).map((path) => posix.dirname(path)));
  return [...folders].slice(0, subfoldersMax).filter((each) => {
    const project = recognizeProject(posix.join(folder, each));
    return project?.start !== undefined && project.hasSupportedDatabase;
  });
}

/** Treats a folder without a manifest as a Node.js project, so that the user gets a template to fill in. */
export function blankProject(folder: string): Project {
  const files = new ProjectFiles(folder);
  return new Project(files, new Nodejs(files));
}

/** A package such as a CMS may bring the web framework too. That counts if the project has no other, and its source imports it. */
function frameworksOf(files: ProjectFiles, language: Language): readonly Framework[] {
  const among = (names: readonly string[]): readonly Framework[] =>
    frameworks[language.name].filter(({ dependency }) => names.some((name) => dependency.test(name)));
  const hasServer = (names: readonly string[]): boolean => among(names).some(({ start }) => start !== undefined);
  const isImported = (name: string): boolean =>
    files.find(language.sourcePath, new RegExp(String.raw`^[ \t]*(?:import|from|require) ['"]?${name}\b`, 'm')) !==
    undefined;
  const indirect = hasServer(language.dependencies) ? [] : (language.indirectDependencies?.() ?? []);
  return among([
    ...language.dependencies,
    ...indirect.filter((name) => /^\w+$/.test(name) && hasServer([name]) && isImported(name)),
  ]);
}

export class Project {
  readonly language: Language;
  /** The databases that the project uses, including those that ftest cannot run. */
  readonly databases: readonly DatabaseName[];
  readonly start: Start | undefined;
  readonly #files: ProjectFiles;
  readonly #declarations: Declarations;
  readonly #frameworks: readonly Framework[];
  #variables: Variables | undefined;
  #frameworkVariables: Readonly<Record<string, string>> | undefined;

  constructor(files: ProjectFiles, language: Language) {
    this.language = language;
    this.#files = files;
    this.#declarations = readDeclarations(files, language);
    this.#frameworks = frameworksOf(files, language);
    this.databases = databasesOf(files, language, this.#declarations);
    this.start = this.#findStart();
  }

  get frameworkNames(): readonly string[] {
    return this.#frameworks.flatMap(({ name }) => name ?? []);
  }

  get addressHints(): readonly string[] {
    return this.#frameworks.flatMap(({ addressHint }) => addressHint ?? []);
  }

  /** The SQL server that the target gets. */
  get sqlServer(): SqlServer | undefined {
    return sqlServerFor(this.databases, this.language, this.#files);
  }

  get usesRedis(): boolean {
    return this.databases.includes('Redis');
  }

  get hasSupportedDatabase(): boolean {
    return this.sqlServer !== undefined || this.usesRedis;
  }

  /** The shell command that must run before the application can start, if any. */
  get build(): string | undefined {
    const commands = [this.start?.command ?? [], ...this.workers.values()];
    const runsSource = (command: Command): boolean =>
      !runsCompiledOutput(command) && !command.some((word) => /^(?:node_modules\/\.bin|\.output)\//.test(word));
    return this.language instanceof Nodejs && commands.every(runsSource) ? undefined : this.language.toolchain.build;
  }

  /** The commands of the workers, by role. */
  get workers(): ReadonlyMap<string, Command> {
    const declared = this.#declaredServers('worker');
    // A Procfile and a Compose file may declare the same worker under two names.
    const ofFirstFile = declared.filter(({ source }) => source === declared[0]!.source);
    if (ofFirstFile.length > 0) return new Map(ofFirstFile.map(({ name, command }) => [roleNameOf(name), command]));
    const command = this.language.worker ?? this.#frameworkCommand('worker');
    return new Map(command && [['worker', command]]);
  }

  get migration(): ProjectMigration | undefined {
    const framework = this.#frameworks.find(({ migration }) => migration?.(this.#files, this.sqlServer));
    const known = framework?.migration?.(this.#files, this.sqlServer);
    const { migrate } = this.language;
    const declared = migrate ? [migrate] : this.#declaredSteps(migrationWords);
    if (declared !== undefined && framework?.prefersDeclared !== false) return { commands: declared };
    if (known === undefined) {
      const installation = this.#declaredSteps(installationWords);
      return installation ? { commands: installation } : this.#sqlSchema();
    }
    if (known === 'at start' || 'schema' in known) return known;
    return { commands: [this.#adapt(known.command) ?? known.command] };
  }

  /** A command or a SQL file that adds initial rows after the migration. */
  get seed(): Command | string | undefined {
    const { migration } = this;
    if (migration === undefined || migration === 'at start') return undefined;
    const command = this.#declaredTask(seedWords) ?? this.language.seed ?? this.#frameworkCommand('seed');
    if ('commands' in migration) return migration.commands.map(String).includes(String(command)) ? undefined : command;
    return command ?? this.#files.matching(/\bseeds?\.sql$/).find((path) => !path.startsWith(migration.schema));
  }

  get variables(): Variables {
    this.#variables ??= new Map([
      ...variablesOf(this.#files, this.language, this.#declarations),
      ...Object.entries(this.frameworkVariables),
    ]);
    return this.#variables;
  }

  /** The variables that the language and the frameworks need. */
  get frameworkVariables(): Readonly<Record<string, string>> {
    this.#frameworkVariables ??= Object.fromEntries([
      ...Object.entries(this.language.variables ?? {}),
      ...this.#frameworks.flatMap(({ variables }) => Object.entries(variables?.(this.#files, this.sqlServer) ?? {})),
    ]);
    return this.#frameworkVariables;
  }

  /** The settings that the variable NODE_CONFIG can override. */
  get nodeConfig(): readonly Setting[] {
    return this.language instanceof Nodejs && this.language.dependencies.includes('config')
      ? nodeConfigOf(this.#files)
      : [];
  }

  get uncopiedSamples(): readonly SampleConfig[] {
    return uncopiedSamplesOf(this.#files);
  }

  /** The lines that give localhost as the address of a database. */
  get localAddresses(): readonly string[] {
    return locationsOf('localhost', this.#files, this.language.sourcePath);
  }

  /** The lines that require TLS for a database. */
  get tlsRequirements(): readonly string[] {
    return locationsOf('tls', this.#files, this.language.sourcePath);
  }

  get port(): number {
    const source = this.#files.text(this.#files.find(this.language.sourcePath, portInSource));
    const candidates = [
      portInSource.exec(source)?.slice(1).join(''),
      this.variables.get('PORT'),
      this.variables.get('APP_PORT'),
      this.#declarations.port,
    ];
    const isUsable = (port: number): boolean =>
      Number.isInteger(port) && port > 0 && port < 65_536 && ![3306, 5432, 6379].includes(port);
    return candidates.map(Number).find(isUsable) ?? this.language.defaultPort;
  }

  /** The shell command of the tests that call the application in their own process. */
  get inProcessTests(): string | undefined {
    return inProcessTestsOf(this.#files, this.language);
  }

  /** The shell command of the tests that call a running server. */
  get tests(): string | undefined {
    return httpTestsOf(this.#files, this.language) ?? this.postmanTests?.command;
  }

  /** The Postman collection that serves as those tests, because the project has no others. */
  get postmanTests(): PostmanTests | undefined {
    return httpTestsOf(this.#files, this.language) === undefined ? postmanTestsOf(this.#files, this.port) : undefined;
  }

  #findStart(): Start | undefined {
    const { startScripts = [], conventionalStart } = this.language;
    const inferred = this.#frameworkCommand('start') ?? conventionalStart;
    const candidates: readonly Start[] = [
      ...startScripts.map((command) => ({ command, source: 'package.json' })),
      ...this.#declaredServers('web'),
      ...(inferred ? [{ command: inferred }] : []),
    ];
    const start = candidates.find(({ command }) => !runsCompiledOutput(command)) ?? candidates[0];
    return start && { ...start, command: this.#listeningEverywhere(start.command) };
  }

  /** Replaces the address in the command of a known server, and removes its file watcher. */
  #listeningEverywhere(command: Command): Command {
    const listen = this.#frameworks.find((each) => each.listen?.[0].test(command.join(' ')))?.listen;
    if (listen === undefined) return command;
    const [, ...args] = listen;
    const isReplaced = (word: string, i: number, words: Command): boolean =>
      /^--(?:no)?reload$|^[\d.]+:(?:\d+|\$PORT)$/.test(word) || (words[i - 1] === 'runserver' && !word.startsWith('-'));
    return [...withoutOptions(command, addressOption).filter((...each) => !isReplaced(...each)), ...args];
  }

  /** Returns the last command of each process that runs a program of the project, and is not a preparation. */
  #declaredServers(purpose: DeclaredProcess['purpose']): readonly (Required<Start> & { readonly name: string })[] {
    return this.#declarations.processes
      .filter((each) => each.purpose === purpose)
      .flatMap(({ name, source, commands }) => {
        const command = commands
          .filter((each) => !isTask(each))
          .map((each) => this.language.localize(each))
          .findLast(Boolean);
        const isUsable = command && !hasVariable(command, purpose === 'web' ? '$PORT' : '');
        return isUsable ? [{ name, source, command }] : [];
      });
  }

  #declaredTask(words: RegExp): Command | undefined {
    return this.#declarations.processes
      .flatMap(({ commands }) => commands)
      .filter((command) => words.test(command.join(' ')))
      .map((command) => this.#localizeTask(command))
      .find(Boolean);
  }

  /** Returns all steps that prepare the database, of the first process in which one of them matches. */
  #declaredSteps(words: RegExp): readonly Command[] | undefined {
    for (const process of this.#declarations.processes) {
      const steps = databaseStepsOf(process, (command) => this.#localizeTask(command));
      if (steps.some(({ declared }) => words.test(declared))) return steps.map(({ command }) => command);
    }
    return undefined;
  }

  #localizeTask(command: Command): Command | undefined {
    if (hasVariable(command)) return undefined;
    return this.language.localizeTask ? this.language.localizeTask(command) : this.language.localize(command);
  }

  #frameworkCommand(part: 'start' | 'worker' | 'seed'): Command | undefined {
    const command = this.#frameworks.map((framework) => framework[part]?.(this.#files)).find(Boolean);
    return command && this.#adapt(command);
  }

  #adapt(command: Command): Command | undefined {
    return this.language instanceof Nodejs ? command : this.language.localize(command);
  }

  #sqlSchema(): ProjectMigration | undefined {
    const { rivals } = this.sqlServer ?? sqlServers.postgres;
    const paths = this.#files.matching(
      new RegExp(`^(?!.*\\b(?:${rivals}|sqlite|h2|clickhouse|query|queries)\\b).*\\.sql$`),
    );
    const numbered = paths.find((path) => /\/V?\d[^/]*$/.test(path));
    const schema =
      sqlMigrationsOf(this.#files, this.sqlServer) ??
      (numbered && posix.dirname(numbered)) ??
      paths.find((path) => /\b(?:schema|structure|init|tables|database|db)\.sql$/.test(path)) ??
      paths[0];
    return schema === undefined ? undefined : { schema };
  }
}

/** Whether a command depends on a shell variable, whose value is unknown. */
const hasVariable = (command: Command, except = ''): boolean =>
  command.some((word) => word.replaceAll(except, '').includes('$'));

/** The name of a role starts and ends with a letter. */
const roleNameOf = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/^[^a-z]+|-$/g, '')
    .replace(/\d$/, '$&-node');
