/** Runs the searches of `npm run bugs`, and records each result as soon as it is known. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import type { BugArguments } from './bug-arguments.ts';
import { NotInstalled, type PreparedVersion, type Version } from './bug-cases.ts';
import { type BugResult, isConclusive, readResults, recordResult } from './bug-results.ts';
import type { SearchRequest, SearchResult } from './bug-search.ts';
import { root } from './measured.ts';

/** The searches of one version, one for each seed. */
export interface Task {
  readonly version: Version;
  /** The id of each wanted bug's result, by the bug's name. */
  readonly ids: ReadonlyMap<string, string>;
  readonly seeds: readonly number[];
  readonly limitS: number;
}

export const commitOf = (cwd: string): string =>
  execaSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd, reject: false }).stdout || 'unknown';

/** Makes the search in a process of its own, so that it does not profit from the compiled code of another. */
export async function search(request: SearchRequest, cwd: string): Promise<SearchResult> {
  const args = [join(root, 'dist/dev/bench/bug-search.js'), JSON.stringify(request)];
  const { stdout, stderr, failed, exitCode, signal } = await execa(process.execPath, args, { cwd, reject: false });
  if (!failed) return JSON.parse(stdout);
  const problem = `the search ended with ${signal ?? exitCode}: ${stderr.slice(-1000)}`;
  return { cpuS: 0, runs: 0, failedRuns: [], found: {}, unmatched: [], notes: [], problem };
}

function print({ id, seed, cpuS, runs, found, checker, reason }: BugResult): void {
  console.log(
    `${id}: seed ${seed}, ${cpuS.toFixed(1)} s, ${runs} runs: ${found ? `${checker}: ${reason}` : 'not found'}`,
  );
}

export class Measurement {
  readonly #args: BugArguments;
  readonly #signal: AbortSignal;
  readonly #commit: string;

  constructor(args: BugArguments, signal: AbortSignal) {
    this.#args = args;
    this.#signal = signal;
    this.#commit = commitOf(args.build);
    if (this.#recorded().some(({ without }) => without !== args.without))
      throw new Error(`${args.label} was recorded with another --without: choose a new label`);
  }

  /** Returns the task's results, including those that were already recorded. */
  async run(task: Task): Promise<readonly BugResult[]> {
    const folder = mkdtempSync(join(tmpdir(), 'ftest-bugs-'));
    const results: BugResult[] = [];
    let prepared: PreparedVersion | undefined;
    try {
      for (const seed of task.seeds) {
        const known = this.#conclusiveResults(task, seed);
        const missing = new Map([...task.ids].filter(([, id]) => !known.some((each) => each.id === id)));
        results.push(...known);
        if (missing.size === 0) continue;
        prepared ??= task.version.prepare(folder, this.#args.build);
        results.push(...(await this.#measure({ ...task, ids: missing }, seed, prepared, folder)));
      }
    } catch (error) {
      if (!(error instanceof NotInstalled)) throw error;
      console.log(`${task.version.name}: not installed: ${error.message}`);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
    return results;
  }

  #recorded(): readonly BugResult[] {
    return readResults(this.#args.resultsFile).filter(({ label }) => label === this.#args.label);
  }

  #conclusiveResults({ ids, limitS }: Task, seed: number): readonly BugResult[] {
    const wanted = new Set(ids.values());
    return this.#recorded().filter((each) => wanted.has(each.id) && each.seed === seed && isConclusive(each, limitS));
  }

  async #measure(
    { version, ids, limitS }: Task,
    seed: number,
    prepared: PreparedVersion,
    folder: string,
  ): Promise<BugResult[]> {
    const { label, without, shrinkS, store, resultsFile } = this.#args;
    const build = prepared.build ?? this.#args.build;
    const options = { ...prepared.options, ...(without !== undefined && { without }) };
    const request = { build, options, wanted: [...ids.keys()], symptoms: version.symptoms, seed, limitS, shrinkS };
    const { found, unmatched, notes, problem, failedRuns: _, ...effort } = await search({ ...request, store }, folder);
    // An interrupted search is not a miss.
    this.#signal.throwIfAborted();
    const results = [...ids].map(
      ([name, id]): BugResult => ({
        label: label ?? 'found',
        id,
        seed,
        commit: this.#commit,
        without,
        limitS,
        found: name in found,
        ...(found[name] ?? effort),
        ...(unmatched.length > 0 && { unmatched }),
        problem,
      }),
    );
    if (label !== undefined) for (const result of results) recordResult(resultsFile, result);
    results.forEach(print);
    for (const note of notes) console.log(`  ${note}`);
    for (const { checker, reason } of unmatched) console.log(`  unmatched: ${checker}: ${reason}`);
    if (problem !== undefined) console.log(`  failed: ${problem}`);
    return results;
  }
}
