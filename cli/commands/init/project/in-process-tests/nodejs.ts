/** Finds the tests that use supertest, Fastify's `inject`, or a server in their own process, and the script that runs them. */
import { posix } from 'node:path';
import { capturesOf, isTestPath, type ProjectFiles } from '../files.ts';
import type { Language } from '../language.ts';
import { makeRecipesOf } from '../makefile.ts';
import { type Command, shellLineOf } from '../shell-commands.ts';

/** A file calls the application in its own process if it matches all patterns of a row. */
const signs: readonly (readonly RegExp[])[] = [
  // supertest also takes the URL of a running server.
  [/['"](?:supertest|chai-http)['"]/, /\b(?:request|supertest|agent|execute)\((?!['"`]|process\b|[\w.]*(?:url|host))/i],
  [/\.inject\(\s*[{'"`)]|\bgetHttpServer\(|\bcreateTestEnvironment\(/],
  [/\.listen\(/, /^(?![\s\S]*['"]msw\b)/],
  [/(?:from |require\(|import\(? ?)['"]\.[\w./-]*\/(?:app|server|index)(?:\.\w+)?['"]/, /\bfetch\(|\baxios\b/],
];

/** Projects separate their suites by these words, in the paths of the tests and in the names of their scripts. */
const suiteWords = ['integration', 'e2e', 'functional', 'acceptance', 'api', 'server', 'backend'];

const unsuitableName = /^(?:pre|post)|watch|debug|cov|lint|migrat|types?\b|\bui\b/;
const unsuitableText = /docker|cypress|playwright|--watch(?!\w*=false)|--inspect|no test specified|\bbun test/;
const runnerCall = /\b(?:jest|vitest|mocha)\b|--test\b/;

interface Script {
  readonly name: string;
  readonly text: string;
  readonly command: Command;
}

export function nodejsTestsOf(files: ProjectFiles, language: Language): string | undefined {
  const paths = files
    .tests(language.sourcePath)
    .filter((path) => !/@playwright\/test|\bcy\.|['"]bun:test/.test(files.text(path)))
    .filter(
      (path) =>
        signs.some((patterns) => patterns.every((pattern) => pattern.test(files.text(path)))) ||
        callsImportedServer(path, files),
    );
  if (paths.length === 0) return undefined;
  const command = scriptFor(paths, files)?.command ?? runnerFor(paths, files, language);
  return command && shellLineOf(command);
}

/** Returns the files of the project that a file imports. */
function importsOf(path: string, files: ProjectFiles): readonly string[] {
  const endings = ['', '.js', '.ts', '.mjs', '.cjs', '/index.js', '/index.ts'];
  return capturesOf(files.text(path), /(?:from |require\(|import\(? ?)['"](\.[^'"]*)['"]/g).flatMap((id) => {
    const stem = posix.join(posix.dirname(path), id);
    return files.firstOf(...endings.map((ending) => stem + ending), stem.replace(/js$/, 'ts')) ?? [];
  });
}

/** Whether a test imports a module that listens, and names localhost itself or in a module that it shares with other tests. */
function callsImportedServer(path: string, files: ProjectFiles): boolean {
  const imported = importsOf(path, files);
  const listens = (each: string): boolean => /\.listen\(/.test(files.text(each)) && !/['"]msw\b/.test(files.text(each));
  const sends = (each: string): boolean => isTestPath(each) && /\/\/(?:localhost|127\.0\.0\.1)/.test(files.text(each));
  const reached = [path, ...imported, ...imported.filter(isTestPath).flatMap((each) => importsOf(each, files))];
  return reached.some(listens) && reached.some(sends);
}

function scriptFor(paths: readonly string[], files: ProjectFiles): Script | undefined {
  const scripts = [...npmScriptsOf(files), ...makeTargetsOf(files)].filter(
    ({ name, text }) => /test|e2e/.test(name) && !unsuitableName.test(name) && !unsuitableText.test(text),
  );
  // A longer name, such as test-oidc-integration, selects a variant of the suite.
  const shortestFirst = scripts.toSorted((a, b) => a.name.length - b.name.length);
  return (
    suitesOf(paths).flatMap((word) => shortestFirst.filter(({ name }) => hasWord(name, word)))[0] ??
    scripts.find(({ name }) => name === 'test') ??
    scripts.find(({ name, text }) => runnerCall.test(text) && !hasWord(name, 'unit'))
  );
}

const hasWord = (text: string, word: string): boolean => text.split(/[^a-z\d]+/i).includes(word);

/** Lists the suites of these tests, the largest first. It omits a suite if more of the tests belong to none. */
function suitesOf(paths: readonly string[]): readonly string[] {
  const sizeOf = (word: string): number => paths.filter((path) => hasWord(path, word)).length;
  const otherCount = paths.filter((path) => !suiteWords.some((word) => hasWord(path, word))).length;
  return suiteWords.filter((word) => sizeOf(word) >= Math.max(1, otherCount)).sort((a, b) => sizeOf(b) - sizeOf(a));
}

/** npm also runs the scripts of pnpm and Yarn, whose launchers may try to download a release. */
function npmScriptsOf(files: ProjectFiles): readonly Script[] {
  const { scripts } = files.json<{ scripts: object }>('package.json');
  return Object.entries(scripts ?? {}).map(([name, text]) => ({
    name,
    text: String(text),
    command: name === 'test' ? ['npm', 'test'] : ['npm', 'run', name],
  }));
}

function makeTargetsOf(files: ProjectFiles): readonly Script[] {
  return [...makeRecipesOf(files)]
    .map(([name, text]) => ({ name, text, command: ['make', name] }))
    .filter(({ text }) => runnerCall.test(text));
}

function runnerFor(paths: readonly string[], files: ProjectFiles, { dependencies }: Language): Command | undefined {
  if (paths.some((path) => files.text(path).includes('node:test'))) return ['node', '--test'];
  const runners = [['vitest', 'run'], ['jest'], ['mocha', '--recursive', '--exit']];
  const [name, ...args] = runners.find(([each]) => dependencies.includes(each!)) ?? [];
  if (name === undefined) return undefined;
  const program = posix.join('node_modules/.bin', name);
  return [files.nearest(program) ?? program, ...args];
}
