/** What the arguments of `ftest check` stand for: files, standard input, runs, and all histories in a folder. */
import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { isClientFolder, operationFilesIn, reportOf } from '../../history/etcd-report.ts';
import { NotARun, type RecordedRun, readRun } from '../../reports/store/recorded-run.ts';

/** One history to judge. */
export interface Source {
  /** As the caller named it. */
  readonly name: string;
  /** The file to read, or what comes from standard input. */
  readonly input: string | AsyncIterable<Uint8Array>;
  /** With --merge: the files that are one history together. */
  readonly logs?: readonly Source[];
  /** The run of ftest that recorded it. */
  readonly run?: RecordedRun;
  /**
   * What is no history is passed over: it was found in a folder, not named by the caller. `by-content`: nor does its name say that it is
   * one, so what is wrong at its very beginning does not matter either.
   */
  readonly found: false | 'by-name' | 'by-content';
}

const historyFile = /\.(?:edn|json|jsonl|ndjson|csv)(?:\.(?:gz|zst))?$/i;

/**
 * The histories that an argument names. `-` is standard input. A folder with a test.json is a run; another one stands for all files and
 * runs in it, and in the folders below it, by name; links to folders, such as store/latest, and names that begin with a dot are left
 * out there. Refuses what is not there, and a folder without any.
 */
export function sourcesOf(path: string): readonly Source[] {
  if (path === '-') return [{ name: 'stdin', input: process.stdin, found: false }];
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) {
    throw new BadInput(
      `${path} should be a history, a run's folder, or a folder of histories, but there is nothing there`,
    );
  }
  if (!stat.isDirectory()) return [{ name: path, input: path, found: false }];
  const sources = within(path);
  if (sources.length > 0) return sources;
  throw new BadInput(`${path} should hold histories or be a run's folder with a test.json, but is empty`);
}

/** A folder that is still to be searched. */
interface Folder {
  readonly path: string;
  /** Whether it is below the folder of a Jepsen run, where files other than history.edn are the logs of nodes. */
  readonly isInJepsenRun: boolean;
}

/** Searches depth first, in the order of names. */
function within(root: string): readonly Source[] {
  const sources: Source[] = [];
  const stack: (Source | Folder)[] = [{ path: root, isInJepsenRun: false }];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    if (!('path' in next)) sources.push(next);
    else if (existsSync(join(next.path, 'test.json'))) sources.push(runIn(next.path, next.path !== root));
    else for (const item of contentsOf(next).toReversed()) stack.push(item);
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
    if (isReport && (isClientFolder(name) || besideClients.test(name))) return [];
    if (entry.isDirectory()) return [{ path, isInJepsenRun: isInJepsenRun || isJepsen }];
    const isFile = entry.isFile() || (entry.isSymbolicLink() && statSync(path, { throwIfNoEntry: false })?.isFile());
    if (!isFile || (isJepsen && besideHistory.has(name))) return [];
    if (isInJepsenRun && !name.startsWith('history.')) return [{ name: path, input: nothing(), found: 'by-content' }];
    return [{ name: path, input: path, found: historyFile.test(name) ? 'by-name' : 'by-content' }];
  });
  return isReport ? [reportIn(folder), ...contents] : contents;
}

/** The content of a file that is only named as skipped. */
async function* nothing(): AsyncGenerator<Uint8Array, void, void> {}

const jepsenHistory = /^history\.edn(?:\.gz)?$/;

/** What Jepsen writes beside history.edn: the same ops once more, and what its checkers said. */
const besideHistory = new Set(['history.txt', 'jepsen.log', 'test.jepsen', 'results.edn', 'test.fressian']);

/** The parts of an etcd report that no client recorded: data folders, the visualization, and settings. */
const besideClients = /^(?:server-.*|history\.html|traffic\.json)$/;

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
    throw new BadInput(`${folder} should be a folder that can be read, but is not (${code})`);
  }
}

/** A run that was found, not named, and is damaged is refused when its turn comes, so that the others are judged. */
function runIn(folder: string, isFound: boolean): Source {
  const found = isFound ? 'by-name' : false;
  try {
    const run = readRun(folder);
    return { name: folder, input: run.historyPath, run, found };
  } catch (error) {
    if (!isFound || !(error instanceof NotARun)) throw error;
    return { name: folder, input: refusing(error.message), found };
  }
}

/** What is refused gives nothing: to read it is the refusal. */
const refusing = (message: string): AsyncIterable<Uint8Array> => ({
  [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new BadInput(message)) }),
});

/** All of them as one history. */
export function mergedSource(paths: readonly string[], logs: readonly Source[]): Source {
  const reports = logs.map(({ input }) => (typeof input === 'string' ? reportOf(input) : undefined));
  const [report] = reports;
  const isWholeReport =
    report !== undefined && reports.every((one) => one === report) && operationFilesIn(report).length === logs.length;
  return isWholeReport ? reportIn(report) : { name: paths.join(', '), input: '', logs, found: false };
}

/** `a, b, and 3 more`, without the folders before the names. */
export function namesOf(paths: readonly string[], most = 40): string {
  const names = paths.slice(0, most).map((path) => basename(path));
  return paths.length > most ? `${names.join(', ')}, and ${paths.length - most} more` : names.join(', ');
}
