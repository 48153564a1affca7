/** Projects with a package.json, for Node.js or Bun. */
import { posix } from 'node:path';
import type { ProjectFiles } from '../files.ts';
import { type Language, type LanguageReader, pinnedVersionOf, type Step, type Toolchain } from '../language.ts';
import { makeRecipesOf } from '../makefile.ts';
import { type Command, commandsIn, programOf } from '../shell-commands.ts';
import { indirectPackagesOf, installedFor } from './nodejs-dependencies.ts';

interface Manifest {
  readonly main: string;
  readonly type: string;
  readonly scripts: Readonly<Record<string, string>>;
  readonly dependencies: object;
  readonly devDependencies: object;
  readonly engines: { readonly node?: string };
  readonly packageManager: string;
  readonly prisma: { readonly seed?: string };
}

const lockFiles = {
  npm: ['package-lock.json', 'npm-shrinkwrap.json'],
  pnpm: ['pnpm-lock.yaml'],
  yarn: ['yarn.lock'],
  bun: ['bun.lock', 'bun.lockb'],
} as const;

type PackageManager = keyof typeof lockFiles;

const managers = Object.keys(lockFiles) as PackageManager[];
const usualEntryPoints = ['src/', ''].flatMap((folder) =>
  ['main', 'server', 'index', 'app'].map((name) => folder + name),
);
const preloadOption = /^(?:-r|--require|--import)$/;
/** Programs that run an entry point, or other scripts. */
const runners =
  /^(?:node(?:mon|js|-dev)?|ts-?n(?:ode|d).*|tsx|babel-node|pm2.*|forever|fastify|bun|concurrently|npm-run-all)$/;
const scriptDepthMax = 5;
/** ftest runs on the same Node.js as the application. */
const nodeMajorMin = 20;

/** Whether a command runs the output of a build, which may be missing or stale. */
export const runsCompiledOutput = (command: Command): boolean => command.some((word) => /^(?:dist|build)\//.test(word));

export const readNodejs: LanguageReader = (files) => (files.has('package.json') ? new Nodejs(files) : undefined);

export class Nodejs implements Language {
  readonly name = 'Node.js';
  readonly sourcePath = /\.(?:[cm]?[jt]s|prisma)$|^bin\/www$/;
  readonly defaultPort = 3000;
  readonly dependencies: readonly string[];
  readonly #files: ProjectFiles;
  readonly #manifest: Partial<Manifest>;
  readonly #scripts: ReadonlyMap<string, string>;

  constructor(files: ProjectFiles) {
    this.#files = files;
    this.#manifest = files.json<Manifest>('package.json');
    const { dependencies, devDependencies, scripts } = this.#manifest;
    this.dependencies = Object.keys({ ...dependencies, ...devDependencies });
    this.#scripts = new Map(Object.entries(scripts ?? {}).filter(([, text]) => typeof text === 'string'));
  }

  indirectDependencies(): readonly string[] {
    return indirectPackagesOf(this.#files, installedFor(this.#manifest));
  }

  get toolchain(): Toolchain {
    const manager = this.manager;
    const hasLockFile = this.#hasLockFile(manager, '.') || this.#hasLockFile(manager, this.#workspace);
    const version = this.#nodeVersion;
    const setUp: Step[] = [];
    if (version !== undefined) setUp.push({ uses: 'actions/setup-node@v6', with: { 'node-version': version } });
    if (manager === 'pnpm' || manager === 'yarn') setUp.push({ run: 'npm install --global --force corepack' });
    if (manager === 'bun' || this.startScripts[0]?.[0] === 'bun') setUp.push({ uses: 'oven-sh/setup-bun@v2' });
    return {
      setUp,
      install: manager === 'npm' && hasLockFile ? 'npm ci' : `${manager} install`,
      build: this.#scripts.has('build') ? `${manager} run build` : undefined,
    };
  }

  /** The prefix that runs a program of a dependency, without downloading anything. */
  get executor(): string {
    return { npm: 'npx --no --', pnpm: 'pnpm exec', yarn: 'yarn run', bun: 'bun run' }[this.manager];
  }

  /** Returns the path of a file in node_modules. A workspace installs most packages in a folder above the project. */
  locate(path: string): string {
    return this.#files.firstOf(path, `../${path}`, `../../${path}`) ?? path;
  }

  get startScripts(): readonly Command[] {
    return ['start', 'dev', 'start:dev', 'start:prod']
      .map((name) => this.#commandOfScript(name, 0))
      .filter((command) => command !== undefined);
  }

  get conventionalStart(): Command | undefined {
    const runner = this.manager === 'bun' ? ['bun'] : [];
    const commands = [String(this.#manifest.main ?? ''), ...usualEntryPoints]
      .map((path) => this.#reduce([...runner, path], '.'))
      .filter((command) => command !== undefined);
    // ts-node's hook for require cannot load an ES module.
    if (
      this.#manifest.type === 'module' &&
      this.startScripts.length > 0 &&
      commands.flat().includes('ts-node/register')
    )
      return undefined;
    return commands.find((command) => !runsCompiledOutput(command)) ?? commands[0] ?? this.#startInMakefile();
  }

  #startInMakefile(): Command | undefined {
    const recipes = makeRecipesOf(this.#files);
    return ['start', 'run', 'serve', 'dev']
      .flatMap((name) => commandsIn(recipes.get(name) ?? '').slice(-1))
      .map((command) => this.localize(command))
      .find(Boolean);
  }

  get worker(): Command | undefined {
    const name = this.#scriptNamed(/^(?:start[:-])?workers?(?:[:-]start)?$/);
    return name === undefined ? undefined : this.#commandOfScript(name, 0);
  }

  get migrate(): Command | undefined {
    const name = /^(?:db[:-])?migrat(?:e|ions?)(?:[:-](?:up|run|latest|deploy))?$/;
    const script = this.#scriptNamed(name, /(?:node-pg-migrate|:make|create|generate)\s*$|docker|prisma|env-cmd/);
    if (script === undefined) return undefined;
    // Some scripts only give the tool its options.
    const needsAction = /\b(?:db|node-pg)-migrate\b(?!.*\bup\b)[^&;|]*$/.test(this.#scripts.get(script)!);
    return [...this.#run(script)!, ...(needsAction ? ['up'] : [])];
  }

  get seed(): Command | undefined {
    const name = this.#scriptNamed(/^(?:db[:-])?seeds?(?:[:-]run)?$/, /docker|prisma db|env-cmd/);
    return this.#run(name) ?? commandsIn(String(this.#manifest.prisma?.seed ?? ''))[0];
  }

  localize(command: Command): Command | undefined {
    const script = this.#scriptCalledBy(command);
    if (script !== undefined) return this.#commandOfScript(script, 0);
    return runners.test(programOf(command)) ? this.#reduce(command, '.') : undefined;
  }

  localizeTask(command: Command): Command | undefined {
    return this.#run(this.#scriptCalledBy(command)) ?? this.localize(command);
  }

  testCommand(): Command | undefined {
    const unsuitable = /docker|cypress|playwright|--watch/;
    const endToEnd = this.#scriptNamed(/^(?:test[:-](?:e2e|api|integration)|e2e)$/, unsuitable);
    return this.#run(endToEnd ?? this.#scriptNamed(/^test$/, unsuitable));
  }

  get manager(): PackageManager {
    return (
      managers.find((name) => String(this.#manifest.packageManager).startsWith(`${name}@`)) ??
      managers.find((name) => this.#hasLockFile(name, '.')) ??
      managers.find((name) => this.#hasLockFile(name, this.#workspace)) ??
      'npm'
    );
  }

  /** The root of the workspace that contains the project, or otherwise the project itself. */
  get #workspace(): string {
    const isRoot = (folder: string): boolean =>
      this.#files.has(`${folder}/pnpm-workspace.yaml`) ||
      this.#files.text(`${folder}/package.json`).includes('"workspaces"');
    return this.#files.foldersAbove.find(isRoot) ?? '.';
  }

  #hasLockFile(manager: PackageManager, folder: string): boolean {
    return lockFiles[manager].some((name) => this.#files.has(`${folder}/${name}`));
  }

  get #nodeVersion(): string | undefined {
    const pinned = pinnedVersionOf(this.#files, 'nodejs', '.nvmrc', '.node-version');
    const version = pinned ?? /\d+/.exec(this.#manifest.engines?.node ?? '')?.[0];
    return version && (Number.parseInt(version, 10) > nodeMajorMin ? version : String(nodeMajorMin));
  }

  /** npm also runs the scripts of pnpm and Yarn, whose launchers may try to download a release. */
  #run(script: string | undefined): Command | undefined {
    if (script === undefined) return undefined;
    return [/\bbunx? /.test(this.#scripts.get(script)!) ? 'bun' : 'npm', 'run', script];
  }

  #scriptNamed(pattern: RegExp, unsuitable?: RegExp): string | undefined {
    return [...this.#scripts].find(([name, text]) => pattern.test(name) && !unsuitable?.test(text))?.[0];
  }

  #scriptCalledBy([program = '', ...args]: Command): string | undefined {
    const name = args[args[0] === 'run' ? 1 : 0] ?? '';
    return Object.hasOwn(lockFiles, program) && this.#scripts.has(name) ? name : undefined;
  }

  /** Uses the last command of a script, because earlier ones usually build or migrate. */
  #commandOfScript(name: string, depth: number): Command | undefined {
    const commands = commandsIn(this.#scripts.get(name) ?? '');
    const last = commands.at(-1);
    if (last === undefined || depth > scriptDepthMax) return undefined;
    const called = this.#scriptCalledBy(last);
    if (called !== undefined) return this.#commandOfScript(called, depth + 1);
    const program = programOf(last);
    const isServerPackage = Object.hasOwn(this.#manifest.dependencies ?? {}, program) && !runners.test(program);
    const ofPackage =
      isServerPackage && name === 'start' ? [`node_modules/.bin/${program}`, ...last.slice(1)] : undefined;
    if (ofPackage !== undefined && program.endsWith('server')) return ofPackage;
    return this.#reduce(last, commands.find(([each]) => each === 'cd')?.[1] ?? '.') ?? ofPackage;
  }

  /** Reduces a command to its entry point, because the simulator runs no watchers or builds. */
  #reduce(command: Command, folder: string): Command | undefined {
    const all = command.flatMap((word) => word.split(/[\s'"]+|(?<=^--(?:require|import))=/)).filter(Boolean);
    const isPreload = (i: number): boolean => preloadOption.test(all[i]!) || preloadOption.test(all[i - 1] ?? '');
    const preloads = all.filter((_, i) => isPreload(i));
    const words = all.filter((_, i) => !isPreload(i));
    const file = words.map((word) => this.#entryPointAt(posix.join(folder, word))).findLast(Boolean);
    if (file === undefined) return undefined;
    if (words[0] === 'bun') return ['bun', 'run', file];
    if (words.includes('fastify')) return ['node', 'node_modules/fastify-cli/cli.js', 'start', '-a', '0.0.0.0', file];
    // Libraries such as @fastify/autoload recognize this runner, but not its hook.
    if (words.includes('tsx') && !words.includes('node'))
      return [this.locate('node_modules/.bin/tsx'), ...preloads, file];
    const hasLoader = words.includes('node') && preloads.length > 0;
    return ['node', ...(file.endsWith('ts') && !hasLoader ? this.#typeScriptLoader(words) : []), ...preloads, file];
  }

  #typeScriptLoader(words: Command): Command {
    const [hasTsNode, hasTsx] = ['ts-node', 'tsx'].map((name) => this.dependencies.includes(name));
    // Only ts-node emits the decorator metadata that Nest and TypeORM need.
    const needsMetadata = /^\s*"emitDecoratorMetadata":\s*true/m.test(this.#files.text('tsconfig.json'));
    if (needsMetadata || words.some((word) => word.includes('ts-node')) || (hasTsNode && !hasTsx))
      return ['--require', 'ts-node/register'];
    return words.includes('node') && !hasTsx ? [] : ['--import', 'tsx'];
  }

  #entryPointAt(path: string): string | undefined {
    const candidates = ['', '.js', '.mjs', '.ts']
      .map((extension) => `${path}${extension}`)
      .filter((file) => /\.[cm]?[jt]s$|^bin\/\w+$/.test(file));
    const willBeBuilt = runsCompiledOutput([path]) && this.#scripts.has('build');
    return this.#files.firstOf(...candidates) ?? (willBeBuilt ? candidates[0] : undefined);
  }
}
