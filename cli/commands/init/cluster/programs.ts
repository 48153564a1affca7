/** Adapts a command to the project's top folder, and finds the step that builds its program. */
import { posix } from 'node:path';
import type { ProjectFiles } from '../project/files.ts';
import { goOutput } from '../project/languages/go.ts';
import type { Command } from '../project/shell-commands.ts';
import type { Document } from './documents.ts';
import { lineOf } from './draft.ts';
import { here, pathFrom, type ShownCommand } from './script-reader.ts';

export interface LocalCommand extends ShownCommand {
  /** A line for the project's top folder. */
  readonly build?: string | undefined;
}

type Program = Pick<LocalCommand, 'words' | 'build'>;

const valueAfter = (words: Command, ...flags: readonly string[]): string | undefined =>
  words.find((_, i) => flags.includes(words[i - 1] ?? ''));

const inFolder = (folder: string, words: Command): string =>
  posix.relative('.', folder) === '' ? lineOf(words) : `(${lineOf(['cd', folder])} && ${lineOf(words)})`;

const isPlain = (word: string): boolean => /^[\w =,.*/-]*$/.test(word);

const conventionalBuilds = [
  ['pom.xml', 'mvn package -DskipTests'],
  ['gradlew', './gradlew assemble'],
  ['CMakeLists.txt', 'cmake -B build && cmake --build build'],
] as const;

export class Programs {
  readonly #files: ProjectFiles;
  readonly #goBuilds: readonly ShownCommand[];

  constructor(files: ProjectFiles, documents: readonly Document[]) {
    this.#files = files;
    this.#goBuilds = documents.flatMap(({ commands }) =>
      commands.filter(({ words }) => words[0] === 'go' && words[1] === 'build'),
    );
  }

  localize(command: ShownCommand): LocalCommand {
    const { words, build } = this.#programOf(command);
    const rebased = (path: string): string =>
      this.#files.has(pathFrom(command.folder, path)) ? pathFrom(command.folder, path) : path;
    const rest = words
      .slice(1)
      .map((word) => (command.folder === '.' ? word : word.replace(/(?<=^|=)[^=/][^=]*$/, rebased)));
    return { ...command, words: [words[0]!, ...rest], build };
  }

  #programOf(command: ShownCommand): Program {
    const [program = '', ...rest] = command.words;
    if (program === 'go' && rest[0] === 'run') return this.#goRun(command.folder, rest.slice(1));
    if (program === 'cargo' && rest[0] === 'run') return this.#cargoRun(command.folder, rest.slice(1));
    const { words, build } = this.#builtByGo(program, command.folder) ?? this.#otherProgram(program, command.folder);
    return { words: [...words, ...rest], build };
  }

  /** Returns the nearest folder at or above `folder` that has one of the files, or the top one. */
  #folderWith(folder: string, ...names: readonly string[]): string {
    const isFound = folder === '.' || names.some((name) => this.#files.has(`${folder}/${name}`));
    return isFound ? folder : this.#folderWith(posix.dirname(folder), ...names);
  }

  #goRun(shownFolder: string, words: Command): Program {
    const start = words.findIndex(
      (word, i) => !word.startsWith('-') && !/^-(?:tags|\w+flags|mod)$/.test(words[i - 1] ?? ''),
    );
    let end = start + 1;
    while (words[end]?.endsWith('.go')) end++;
    const sources = words.slice(0, end).map((word) => word.replace(/^(?:\.\/)?(.*)\*\.go$/, './$1'));
    const source = sources[start] ?? '.';
    const path = pathFrom(shownFolder, source);
    const folder = this.#files.has(path) || this.#files.namesIn(path).length > 0 ? shownFolder : '.';
    const name = /\w[\w-]*$/.exec(pathFrom(folder, source).replace(/(?:\/?main)?\.go$|\/$/, ''))?.[0] ?? 'server';
    const binary = `./${goOutput}/${name}`;
    const build = inFolder(folder, ['go', 'build', '-o', posix.relative(folder, binary), ...sources]);
    return { words: [binary, ...words.slice(end)], build: sources.every(isPlain) ? build : undefined };
  }

  #builtByGo(program: string, folder: string): Program | undefined {
    const name = posix.basename(program);
    const nearestFirst = this.#goBuilds.toSorted((a, b) => Number(b.folder === folder) - Number(a.folder === folder));
    for (const { words, folder: buildFolder } of nearestFirst) {
      const output = valueAfter(words, '-o');
      if (output === undefined || posix.basename(output) !== name) continue;
      if (words.every(isPlain) && !output.startsWith('/') && !this.#hasOnlyScripts(buildFolder))
        return { words: [`./${pathFrom(buildFolder, output)}`], build: inFolder(buildFolder, words) };
      return this.#goRun(buildFolder, [words.at(-1) === output ? '.' : words.at(-1)!.replace(here, '.')]);
    }
    if (!/^[\w-]+$/.test(name) || !this.#files.nearest('go.mod')) return undefined;
    const isMain = (each: string): boolean =>
      this.#files
        .namesIn(each)
        .some((file) => file.endsWith('.go') && /^package main\b/m.test(this.#files.text(`${each}/${file}`)));
    const isModule = this.#files.capture('go.mod', /^module (?:\S*\/)?(\S+)/m) === name;
    const source = [`cmd/${name}`, ...(program.startsWith('./') || isModule ? [folder] : [])].find(isMain);
    if (source === undefined) return undefined;
    const binary = program.startsWith('./') ? pathFrom(folder, program) : `${goOutput}/${name}`;
    return {
      words: [`./${binary}`],
      build: lineOf(['go', 'build', '-o', binary, source === '.' ? '.' : `./${source}`]),
    };
  }

  /** The scripts in such a folder are started from the top of the project. */
  #hasOnlyScripts(folder: string): boolean {
    return this.#files.namesIn(folder).every((name) => /\.(?:\w*sh|ps1|bat|py)$/.test(name));
  }

  #cargoRun(shownFolder: string, words: Command): Program {
    const takesValue = /^(?:--(?:bin|example|package|features)|-[pF])$/;
    const split = words.flatMap((word) => (takesValue.test(word.split('=')[0]!) ? word.split('=') : word));
    const end = [...split, '--'].findIndex(
      (word, i) => word === '--' || !(word.startsWith('-') || takesValue.test(split[i - 1] ?? '')),
    );
    const options = split.slice(0, end);
    const folder = this.#folderWith(shownFolder, 'Cargo.toml');
    const manifest = this.#files.toml(`${folder}/Cargo.toml`);
    const example = valueAfter(options, '--example');
    const name =
      valueAfter(options, '--bin') ??
      valueAfter(options, '-p', '--package') ??
      manifest.strings('package.default-run', 'bin.*.name', 'package.name')[0];
    const profile = options.includes('--release') || options.includes('-r') ? 'release' : 'debug';
    // A workspace would otherwise decide where the binary goes.
    const target =
      folder === '.' && !this.#files.foldersAbove.some((each) => this.#files.has(`${each}/Cargo.toml`))
        ? []
        : ['--target-dir', 'target'];
    const binary = posix.join(folder, 'target', profile, example ? `examples/${example}` : (name ?? 'server'));
    return {
      words: [`./${binary}`, ...split.slice(split[end] === '--' ? end + 1 : end)],
      build: options.every(isPlain) ? inFolder(folder, ['cargo', 'build', ...options, ...target]) : undefined,
    };
  }

  #otherProgram(program: string, folder: string): Program {
    const isRelative = /^[^/~].*\//.test(program);
    const isAtTop =
      !program.startsWith('..') &&
      !this.#files.has(pathFrom(folder, program)) &&
      (this.#files.has(program) || this.#hasOnlyScripts(folder));
    const path = isRelative ? `./${pathFrom(isAtTop ? '.' : folder, program)}` : program;
    const [, profile, examples] = /\btarget\/(debug|release)\/(examples\/)?/.exec(path) ?? [];
    if (profile === undefined)
      return { words: [path], build: conventionalBuilds.find(([file]) => this.#files.has(file))?.[1] };
    const options = [...(profile === 'release' ? ['--release'] : []), ...(examples ? ['--examples'] : [])];
    return { words: [path], build: inFolder(this.#folderWith(folder, 'Cargo.toml'), ['cargo', 'build', ...options]) };
  }
}
