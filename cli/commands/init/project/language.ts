/** The interface through which `init` reads the projects of one language. */
import type { ProjectFiles } from './files.ts';
import type { Command } from './shell-commands.ts';

export type LanguageName = 'Node.js' | 'Python' | 'Go' | 'Ruby' | 'Java' | 'PHP';

/** A step of a GitHub Actions job. */
export type Step =
  | { readonly run: string }
  | { readonly uses: string; readonly with?: Readonly<Record<string, string>> };

export interface Toolchain {
  /** The steps that install the language and its package manager in CI. */
  readonly setUp: readonly Step[];
  /** The shell command that installs the project's dependencies. */
  readonly install: string | undefined;
  /** The shell command that builds the project. */
  readonly build?: string | undefined;
}

/** One project, as seen through its language. */
export interface Language {
  readonly name: LanguageName;
  /** Matches the paths of the files that may read variables. */
  readonly sourcePath: RegExp;
  /** The names of the direct dependencies. */
  readonly dependencies: readonly string[];
  /** Lists the packages that those dependencies install. It may read large lock files. */
  indirectDependencies?(): readonly string[];
  readonly toolchain: Toolchain;
  readonly defaultPort: number;
  /** Variables that the language's servers or database clients need. */
  readonly variables?: Readonly<Record<string, string>>;
  /** The scripts of the manifest that may start the application, in order of preference. */
  readonly startScripts?: readonly Command[];
  /** The start command that follows from the language's conventions. */
  readonly conventionalStart?: Command | undefined;
  /** The worker, migration, and seed commands that follow from the manifest or from conventions. */
  readonly worker?: Command | undefined;
  readonly migrate?: Command | undefined;
  readonly seed?: Command | undefined;
  /** Adapts a declared command to this checkout. Returns undefined unless it runs a program of the project. */
  localize(command: Command): Command | undefined;
  /** Like `localize`, for a command that runs once, such as a migration. Default: `localize`. */
  localizeTask?(command: Command): Command | undefined;
  /** Returns the command that runs these test files. */
  testCommand(paths: readonly string[]): Command | undefined;
}

/** Returns undefined if the folder has no manifest of the language. */
export type LanguageReader = (files: ProjectFiles) => Language | undefined;

/** Returns the version of a tool that the project pins in its version file, or in `.tool-versions`. */
export const pinnedVersionOf = (
  files: ProjectFiles,
  tool: string,
  ...versionFiles: readonly string[]
): string | undefined =>
  files.capture(files.firstOf(...versionFiles), /(\d+(?:\.\d+)*)/) ??
  files.capture('.tool-versions', new RegExp(`^${tool} \\D*(\\d+(?:\\.\\d+)*)`, 'm'));
