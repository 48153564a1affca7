/** The program that makes one search for bugs.ts. Takes a `SearchRequest` and prints a `SearchResult`, both as JSON. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { getOrInsert } from '../../checkers/group-by.ts';
import type * as Library from '../../index.ts';
import { bugOf, ingredientsOf, type Sighting, type Symptoms } from './bug-symptoms.ts';
import { treeCpuSeconds } from './cpu-time.ts';

export interface SearchRequest {
  /** The built checkout whose search is measured. */
  readonly build: string;
  /** With `keepGoing`, findings with a half-open connection do not count. */
  readonly options: { readonly target: string; readonly config?: string; readonly [option: string]: string | boolean };
  /** The search ends when it has found all of these bugs. If there is none, it goes on until its limit. */
  readonly wanted: readonly string[];
  /** If absent, any finding counts as the one wanted bug. */
  readonly symptoms?: Symptoms | undefined;
  readonly seed: number;
  readonly limitS: number;
  /** The time limit for shrinking. At 0, nothing is shrunk, explained, or stored. */
  readonly shrinkS: number;
  /** The folder that keeps the schedules of findings. By default they are deleted. */
  readonly store?: string | undefined;
}

export interface Effort {
  /** The CPU time of all threads and servers. */
  readonly cpuS: number;
  readonly runs: number;
}

export interface TimedFinding extends Effort {
  readonly checker: string;
  readonly reason: string;
}

/** A run with a violation, and how the search had chosen it. */
export interface FailedRun extends TimedFinding {
  /** The bug whose symptom it has, or else its kind of violation. */
  readonly symptom: string;
  readonly strategy: string | undefined;
  readonly situation: string | undefined;
  readonly nodes: number | undefined;
  readonly ingredients: readonly string[];
}

export interface SearchResult extends Effort {
  readonly failedRuns: readonly FailedRun[];
  /** The first finding of each wanted bug. */
  readonly found: Readonly<Record<string, TimedFinding>>;
  /** The first finding of each kind that has none of the symptoms. */
  readonly unmatched: readonly TimedFinding[];
  /** The commands that reproduce findings, and the result of shrinking. */
  readonly notes: readonly string[];
  /** Why the search did not work. */
  readonly problem: string | undefined;
}

const request: SearchRequest = JSON.parse(process.argv[2]!);
const { build, options, wanted, symptoms, seed, limitS, shrinkS } = request;
const keepGoing = options.keepGoing === true || symptoms !== undefined;

// The library's own bundle starts workers and loads config files, as it does for users.
const { explore, replay }: typeof Library = await import(pathToFileURL(join(build, 'dist/index.js')).href);

const reasonLengthMax = 300;
const cpuPollMs = 500;

/** Thrown into `explore`, which then cleans up without shrinking or storing anything. */
const searchEnded = new Error('the search has ended');

class MeasuredSearch {
  readonly #stop = new AbortController();
  readonly #found = new Map<string, TimedFinding>();
  readonly #unmatched = new Map<string, TimedFinding>();
  readonly #failedRuns: FailedRun[] = [];
  readonly #notes: string[] = [];
  #runs = 0;
  #validRuns = 0;

  async run(store: string): Promise<SearchResult> {
    process.once('SIGINT', () => this.#stop.abort());
    setInterval(() => !this.#hasFoundAll && treeCpuSeconds() > limitS && this.#stop.abort(), cpuPollMs).unref();
    const problem = await this.#explore(store).catch((error: Error) => this.#problemAfter(error));
    return {
      ...this.#effort(),
      failedRuns: this.#failedRuns,
      found: Object.fromEntries(this.#found),
      unmatched: [...this.#unmatched.values()],
      notes: this.#notes.map((note) => (request.store ? note : note.replace(` --store ${store}`, ''))),
      problem,
    };
  }

  get #hasFoundAll(): boolean {
    return wanted.length > 0 && this.#found.size === wanted.length;
  }

  #effort(): Effort {
    return { cpuS: Number(treeCpuSeconds().toFixed(2)), runs: this.#runs };
  }

  /** Resolves with the problem, if there is one. */
  async #explore(store: string): Promise<string | undefined> {
    const { findings, reason } = await explore({
      ...options,
      ...(shrinkS > 0 && { shrinkForMs: shrinkS * 1000 }),
      keepGoing,
      seed,
      store,
      workers: 1,
      forMs: 86_400_000,
      report: false,
      signal: this.#stop.signal,
      onProgress: (event) => this.#observe(event),
    });
    if (!this.#hasFoundAll || findings[0] === undefined) return reason ?? 'the search ended before its limit';
    const { shrunk, schedule } = findings[0];
    if (shrunk === null) return undefined;
    this.#notes.push(`shrunk to ${shrunk.stats.invoke} ops and the faults ${JSON.stringify(shrunk.faults)}`);
    const replayed = await replay({ run: schedule, config: options.config });
    return 'valid' in replayed && replayed.valid === false ? undefined : 'its schedule does not reproduce it';
  }

  #problemAfter(error: Error): string | undefined {
    if (error === searchEnded)
      return this.#validRuns + this.#found.size + this.#unmatched.size === 0 ? 'no run was valid' : undefined;
    this.#record({ violation: { checker: 'error', kind: '', reason: error.message, isVisible: true } });
    return this.#hasFoundAll ? undefined : error.message;
  }

  #observe(event: Library.ProgressEvent): void {
    if (event.type === 'found') this.#record(event.finding);
    if (event.type === 'reproducible' && (symptoms === undefined || request.store)) this.#notes.push(event.reproduce);
    if (event.type === 'search') this.#runs = event.snapshot.shortRuns + event.snapshot.longRuns;
    if (event.type !== 'searched') return;
    this.#runs = event.progress.shortRuns + event.progress.longRuns;
    this.#validRuns = event.progress.validWhole;
    if (!this.#stop.signal.aborted) return;
    // The count of a finding is that of the latest snapshot, but the exact count of the last finding is known now.
    const last = [...this.#found].at(-1);
    if (last && this.#hasFoundAll) this.#found.set(last[0], { ...last[1], runs: this.#runs });
    throw searchEnded;
  }

  #record(sighting: Sighting): void {
    const { checker, kind, reason, hasHalfOpenConnection } = sighting.violation;
    const finding = { ...this.#effort(), runs: this.#runs + 1, checker, reason: reason.slice(0, reasonLengthMax) };
    if (finding.cpuS > limitS) {
      if (!this.#hasFoundAll) this.#stop.abort();
      return;
    }
    if (options.keepGoing === true && hasHalfOpenConnection) return;
    const bug = bugOf(symptoms ?? { [wanted[0]!]: {} }, sighting);
    const { spec, strategy, situation, violation } = sighting;
    const symptom = bug ?? [checker, kind, violation.effect].filter(Boolean).join(' ');
    const ingredients = spec === undefined ? [] : ingredientsOf(spec);
    this.#failedRuns.push({ ...finding, symptom, strategy, situation, nodes: spec?.nodes, ingredients });
    if (bug === undefined) getOrInsert(this.#unmatched, `${checker} ${kind}`, () => finding);
    else if (wanted.includes(bug)) getOrInsert(this.#found, bug, () => finding);
    if (this.#hasFoundAll && (shrinkS === 0 || keepGoing)) this.#stop.abort();
  }
}

const store = request.store ?? mkdtempSync(join(tmpdir(), 'ftest-bugs-'));
try {
  console.log(JSON.stringify(await new MeasuredSearch().run(store)));
} finally {
  if (request.store === undefined) rmSync(store, { recursive: true, force: true });
}
