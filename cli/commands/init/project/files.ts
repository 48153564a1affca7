/** The files of a project, from which `init` recognizes it. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix, relative, resolve, sep } from 'node:path';
import { TomlError } from 'smol-toml';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { depthInRepository } from '../../../../harness/support/repository.ts';
import { Toml } from './toml.ts';

const skippedFolders = /^(?:\.|(?:node_modules|vendor|__pycache__|dist|build|target|coverage|public|frontend)$)/;
const testPath = /(?:^|\/)(?:e2e|spec|cypress|testdata|_*tests?_*)\/|[._-](?:test|spec)\.\w+$|(?:^|\/)test_\w+\.py$/;

export const manifestName =
  /^(?:package\.json|pyproject\.toml|requirements\.txt|go\.mod|Gemfile|pom\.xml|build\.gradle(?:\.kts)?|composer\.json)$/;

/** Java's packages are nested deeply. */
const depthMax = 10;
/** Larger files are generated, or contain data. */
const fileBytesMax = 500_000;

const lockFile = { path: /[.-]lock(?:\.\w+)?$/, bytesMax: 20_000_000 };
/** Outside a repository, nothing marks the top of a workspace. */
const levelsAboveMax = 3;

/** Whether a file is a test, or supports tests. */
export const isTestPath = (path: string): boolean => testPath.test(path);

const depthOf = (path: string): number => path.split('/').length;

/** Receives the reason why a file is ignored. */
export type Warn = (message: string) => void;

/** All paths are relative to the project, with forward slashes. A file that cannot be read counts as empty. */
export class ProjectFiles {
  readonly #root: string;
  readonly #texts = new Map<string, string>();
  readonly #tomls = new Map<string, Toml>();
  readonly #warn: Warn | undefined;
  #paths: readonly string[] | undefined;

  constructor(root: string, warn?: Warn) {
    this.#root = root;
    this.#warn = warn;
  }

  has(path: string): boolean {
    return this.#sizeOf(path) !== undefined;
  }

  /** Returns the first of the files that exists. */
  firstOf(...paths: readonly string[]): string | undefined {
    return paths.find((path) => this.has(path));
  }

  /** The folders in which a workspace that contains the project may have its root, the nearest first. */
  get foldersAbove(): readonly string[] {
    const length = depthInRepository(this.#root) ?? levelsAboveMax;
    return Array.from({ length }, (_, i) => `..${'/..'.repeat(i)}`);
  }

  /** Returns the path of a file in the project, or otherwise in the nearest of `foldersAbove`. */
  nearest(path: string): string | undefined {
    return this.firstOf(path, ...this.foldersAbove.map((folder) => `${folder}/${path}`));
  }

  /** Returns the project's path, relative to one of `foldersAbove`. */
  pathFrom(folder: string): string {
    return relative(resolve(this.#root, folder), this.#root).replaceAll(sep, '/');
  }

  text(path: string | undefined): string {
    if (path === undefined) return '';
    if (!this.#texts.has(path)) {
      const size = this.#sizeOf(path);
      const isReadable = size !== undefined && size <= (lockFile.path.test(path) ? lockFile.bytesMax : fileBytesMax);
      const text = isReadable ? orUndefined(() => readFileSync(join(this.#root, path), 'utf8')) : undefined;
      this.#texts.set(path, text?.replace(/^\ufeff/, '').replaceAll('\r\n', '\n') ?? '');
    }
    return this.#texts.get(path)!;
  }

  /** Returns an empty object if the file is missing or invalid. */
  json<Content>(path: string): Partial<Content> {
    return orUndefined(() => JSON.parse(this.text(path))) ?? {};
  }

  /** A malformed file counts as empty, with one warning, because it may be a template or belong to another language's project. */
  toml(path: string | undefined): Toml {
    return getOrInsert(this.#tomls, posix.normalize(path ?? ''), () => {
      try {
        return new Toml(this.text(path));
      } catch (error) {
        if (!(error instanceof TomlError)) throw error;
        const reason = error.message.replace(/^Invalid TOML document: |\n.*/gs, '');
        this.#warn?.(
          `${posix.normalize(path!)}:${error.line} is not valid TOML (${reason}), so init ignores that file. Correct it, and run init again.`,
        );
        return new Toml('');
      }
    });
  }

  /** Returns the first group of `pattern` in a file. */
  capture(path: string | undefined, pattern: RegExp): string | undefined {
    return pattern.exec(this.text(path))?.[1];
  }

  /** Lists the matching files other than tests, the shallowest first. */
  matching(path: RegExp): readonly string[] {
    return this.#all.filter((each) => path.test(each) && !testPath.test(each));
  }

  /** Returns the shallowest file, other than a test, whose path and content match. */
  find(path: RegExp, content?: RegExp): string | undefined {
    return this.matching(path).find((each) => content?.test(this.text(each)) ?? true);
  }

  /** Lists the matching tests and their support files. */
  tests(path: RegExp): readonly string[] {
    return this.#all.filter((each) => path.test(each) && testPath.test(each));
  }

  /** Lists the names in one folder, even if searches skip it. */
  namesIn(folder: string): readonly string[] {
    return orUndefined(() => readdirSync(join(this.#root, folder)).sort()) ?? [];
  }

  get #all(): readonly string[] {
    this.#paths ??= this.#below('.').sort((a, b) => depthOf(a) - depthOf(b));
    return this.#paths;
  }

  #sizeOf(path: string): number | undefined {
    const stats = orUndefined(() => statSync(join(this.#root, path)));
    return stats?.isFile() ? stats.size : undefined;
  }

  #below(folder: string): string[] {
    const entries = orUndefined(() => readdirSync(join(this.#root, folder), { withFileTypes: true })) ?? [];
    return entries.flatMap((entry) => {
      const path = posix.join(folder, entry.name);
      if (entry.isFile()) return [path];
      if (!entry.isDirectory() || skippedFolders.test(entry.name) || depthOf(path) > depthMax) return [];
      const isVirtualEnvironment = existsSync(join(this.#root, path, 'pyvenv.cfg'));
      return isVirtualEnvironment || path === 'client' ? [] : this.#below(path);
    });
  }
}

/** Returns the first group of each match of a global pattern. */
export const capturesOf = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, group]) => group!);
