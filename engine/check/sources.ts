/** Expands the arguments of `ftest check` into files, stdin, and stored runs. */

import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { isClientFolder, operationFilesIn, reportOf } from '../../history/formats/etcd/report.ts';
import { NotARun, type RecordedRun, readRun } from '../../reports/store/recorded-run.ts';
import { exampleHint } from '../example-hint.ts';
import { searchKindOf } from '../search-kinds.ts';

/** One history to check. */
export interface Source {
  /** The name to display, based on the caller's argument. */
  readonly name: string;
  /** The path to read, or a byte stream. */
  readonly input: string | AsyncIterable<Uint8Array>;
  /** With `--merge`, the files that form this history. */
  readonly logs?: readonly Source[];
  /** The stored run that it belongs to. */
  readonly run?: RecordedRun;
  /**
   * False if the caller named the file. Otherwise it was found in a folder, and is skipped if it is not a history.
   * `by-content` means that its extension does not suggest a history either, so an error on its first line also skips
   * it.
   */
  readonly found: false | 'by-name' | 'by-content';
}

const historyFile = /\.(?:edn|json|jsonl|ndjson|csv)(?:\.(?:gz|zst))?$/i;

/**
 * Returns the histories that an argument names. `-` is stdin, and a folder with a test.json is a run. Any other folder
 * is searched recursively, without hidden names and links to folders such as store/latest. Throws a BadInput if the
 * path does not exist or contains no files.
 */
export function sourcesOf(path: string): readonly Source[] {
  if (path === '-') return [{ name: 'stdin', input: process.stdin, found: false }];
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) {
    throw BadInput.fileAccess(
      `${path} does not exist: expected a history, a run's folder, or a folder of histories${exampleHint(path)}`,
    );
  }
  if (!stat.isDirectory()) return [{ name: path, input: path, found: false }];
  const sources = searchKindOf(path) ? [runIn(path, false)] : sourcesWithin(path);
  if (sources.length > 0) return sources;
  throw BadInput.fileAccess(`${path} is empty: expected histories, or a run with a test.json`);
}

/** A folder that is still to be searched. */
interface Folder {
  readonly path: string;
  /** Whether it is below the folder of a Jepsen run, where files other than history.edn are the logs of nodes. */
  readonly isInJepsenRun: boolean;
}

/** Searches depth first, in the order of names. */
function sourcesWithin(root: string): readonly Source[] {
  const sources: Source[] = [];
  const stack: (Source | Folder)[] = [{ path: root, isInJepsenRun: false }];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    if (!('path' in next)) sources.push(next);
    else if (existsSync(join(next.path, 'test.json'))) sources.push(runIn(next.path, next.path !== root));
    else if (!searchKindOf(next.path)) for (const item of contentsOf(next).toReversed()) stack.push(item);
  }
  return sources;
}

function contentsOf({ path: folder, isInJepsenRun }: Folder): readonly (Source | Folder)[] {
  const entries = entriesOf(folder)
    .filter(({ name }) => !name.startsWith('.'))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const isReport = operationFilesIn(folder).length > 0;
  const isJepsen = entries.some(({ name }) => jepsenHistory.test(name));
  const contents = entries.flatMap((entry): readonly (Source | Folder)[] => {
    const { name } = entry;
    const path = join(folder, name);
    if (isReport && (isClientFolder(name) || etcdSideFiles.test(name))) return [];
    if (entry.isDirectory()) return [{ path, isInJepsenRun: isInJepsenRun || isJepsen }];
    const isFile = entry.isFile() || (entry.isSymbolicLink() && statSync(path, { throwIfNoEntry: false })?.isFile());
    if (!isFile || (isJepsen && jepsenSideFiles.has(name))) return [];
    if (isInJepsenRun && !name.startsWith('history.'))
      return [{ name: path, input: emptyInput(), found: 'by-content' }];
    return [{ name: path, input: path, found: historyFile.test(name) ? 'by-name' : 'by-content' }];
  });
  return isReport ? [reportIn(folder), ...contents] : contents;
}

/** An empty input, for a file that should only be listed as skipped. */
async function* emptyInput(): AsyncGenerator<Uint8Array, void, void> {}

const jepsenHistory = /^history\.edn(?:\.gz)?$/;

/** The files that Jepsen writes next to history.edn: copies of the ops, and its results. */
const jepsenSideFiles = new Set(['history.txt', 'jepsen.log', 'test.jepsen', 'results.edn', 'test.fressian']);

/** The parts of an etcd report that no client recorded: data folders, the visualization, and settings. */
const etcdSideFiles = /^(?:server-.*|history\.html|traffic\.json)$/;

const reportIn = (folder: string): Source => ({
  name: join(folder, 'client-*/operations.json'),
  input: folder,
  found: false,
});

function entriesOf(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw BadInput.fileAccess(`cannot read the folder ${folder} (${code})`);
  }
}

/**
 * Opens a run. If a damaged run was found in a folder, its error is deferred so that the other histories are checked.
 */
function runIn(folder: string, isFound: boolean): Source {
  const found = isFound ? 'by-name' : false;
  try {
    const run = readRun(folder);
    return { name: folder, input: run.historyPath, run, found };
  } catch (error) {
    if (!isFound || !(error instanceof NotARun)) throw error;
    return { name: folder, input: failingInput(error.message), found };
  }
}

/** An input that fails when it is read. */
const failingInput = (message: string): AsyncIterable<Uint8Array> => ({
  [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(BadInput.notARun(message)) }),
});

/** Combines several logs into one source. */
export function mergedSource(paths: readonly string[], logs: readonly Source[]): Source {
  const reports = logs.map(({ input }) => (typeof input === 'string' ? reportOf(input) : undefined));
  const [report] = reports;
  const isWholeReport =
    report !== undefined && reports.every((one) => one === report) && operationFilesIn(report).length === logs.length;
  return isWholeReport ? reportIn(report) : { name: paths.join(', '), input: '', logs, found: false };
}

/** Formats base names as `a, b, and 3 more`. */
export function namesOf(paths: readonly string[], countMax = 40): string {
  const names = paths.slice(0, countMax).map((path) => basename(path));
  return paths.length > countMax ? `${names.join(', ')}, and ${paths.length - countMax} more` : names.join(', ');
}
