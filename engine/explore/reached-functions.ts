/** Collects function coverage between a search and its workers. The search never sees it, so it cannot influence the runs. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { getOrInsert } from '../../checkers/group-by.ts';
import type { JobReport } from '../../explore/runs/job.ts';
import type {
  ExecutableCoverage,
  ExecutableReport,
  FunctionCoverage,
  PackageFunctions,
} from '../../harness/results/function-coverage.ts';
import { createUnlinkedFolder, replaceFile } from '../../reports/store/store.ts';
import type { Session } from '../progress.ts';
import type { PreparedTest } from '../spec/prepare-test.ts';
import type { Searchers } from './search.ts';

class ExecutableTally {
  readonly #path: string;
  readonly #packages: readonly PackageFunctions[];
  readonly #isDependency: readonly boolean[];
  readonly #reached = new Set<number>();
  readonly #counts = { own: 0, dependencies: 0 };
  readonly #timeline: ExecutableCoverage['timeline'][number][] = [];

  constructor(path: string, packages: readonly PackageFunctions[]) {
    this.#path = path;
    this.#packages = packages;
    this.#isDependency = packages.flatMap(({ functions, isDependency }) => functions.map(() => isDependency));
  }

  add(bits: Buffer, afterS: number): void {
    const before = this.#reached.size;
    for (let index = 0; index < this.#isDependency.length; index++) {
      if ((bits[index >> 3]! & (1 << (index & 7))) === 0 || this.#reached.has(index)) continue;
      this.#reached.add(index);
      this.#counts[this.#isDependency[index] ? 'dependencies' : 'own']++;
    }
    if (this.#reached.size > before) this.#timeline.push({ afterS, ...this.#counts });
  }

  coverage(afterS: number): ExecutableCoverage {
    let index = 0;
    const packages = this.#packages.map(({ functions, ...rest }) => ({
      ...rest,
      functions: functions.length,
      unreached: functions.filter(() => !this.#reached.has(index++)).sort(),
    }));
    packages.sort((a, b) => Number(a.isDependency) - Number(b.isDependency) || b.unreached.length - a.unreached.length);
    return { path: this.#path, packages, timeline: [...this.#timeline, { afterS, ...this.#counts }] };
  }
}

/** Each start copies every page of code that has an unreached function, and most such pages belong to dependencies. */
const dependenciesOneIn = 8;

const byPath = (a: { readonly path: string }, b: { readonly path: string }): number => (a.path < b.path ? -1 : 1);

export class ReachedFunctions {
  readonly #prepared: PreparedTest<'explore'>;
  readonly #searchId = randomUUID();
  readonly #startedAt = new Date().toISOString();
  readonly #beganMs = performance.now();
  readonly #byDigest = new Map<string, ExecutableTally>();
  readonly #reasonsByPath = new Map<string, string>();
  readonly #dependencyRuns = { measured: 0, total: 0 };
  #lastReportS = 0;

  constructor(prepared: PreparedTest<'explore'>) {
    this.#prepared = prepared;
  }

  /** Returns workers whose jobs also measure the coverage, if the search has any. */
  measuring(workers: Searchers): Searchers {
    const { spec, options } = this.#prepared;
    if (spec.simulator === undefined || options.without?.includes('function-coverage')) return workers;
    return {
      width: workers.width,
      close: () => workers.close(),
      ...(workers.ready && { ready: workers.ready.bind(workers) }),
      run: async ({ job }, signal) => {
        const skipsDependencies = job.before % dependenciesOneIn !== 0;
        const functions = { searchId: this.#searchId, knownDigests: [...this.#byDigest.keys()], skipsDependencies };
        const { executables = [], ...report } = (await workers.run(
          { job: { ...job, functions } },
          signal,
        )) as JobReport;
        for (const executable of executables) this.#add(executable);
        this.#dependencyRuns.total += report.runs;
        if (!skipsDependencies) this.#dependencyRuns.measured += report.runs;
        return report;
      },
    };
  }

  /** Returns the coverage, and stores its page. Returns undefined if no node has run a native program. */
  async finish({ emit }: Session): Promise<FunctionCoverage | undefined> {
    if (this.#byDigest.size + this.#reasonsByPath.size === 0) return undefined;
    const { measured, total } = this.#dependencyRuns;
    const coverage = {
      executables: [...this.#byDigest.values()].map((tally) => tally.coverage(this.#lastReportS)).sort(byPath),
      unmeasured: [...this.#reasonsByPath].map(([path, reason]) => ({ path, reason })).sort(byPath),
      ...(measured < total && { dependencyRuns: { measured, total } }),
    };
    if (this.#byDigest.size === 0 || !this.#prepared.options.report) return coverage;
    try {
      return { ...coverage, report: await this.#storePage(coverage) };
    } catch (error) {
      // The search must still report its verdict.
      emit({ type: 'warning', message: `cannot store the function coverage: ${(error as Error).message}` });
      return coverage;
    }
  }

  #add(report: ExecutableReport): void {
    this.#lastReportS = Math.round((performance.now() - this.#beganMs) / 100) / 10;
    if ('reason' in report) this.#reasonsByPath.set(report.path, report.reason);
    else {
      const tally = getOrInsert(
        this.#byDigest,
        report.digest,
        () => new ExecutableTally(report.path, report.packages!),
      );
      tally.add(Buffer.from(report.reachedBits, 'base64'), this.#lastReportS);
    }
  }

  async #storePage(coverage: FunctionCoverage): Promise<string> {
    const { spec, options } = this.#prepared;
    const { renderFunctionsPage } = await import('../../reports/html/functions-page.ts');
    const page = renderFunctionsPage(spec.target, coverage);
    const name = { series: 'function-coverage', startedAt: this.#startedAt, seed: spec.seed };
    const path = join(createUnlinkedFolder(options.store, name), 'index.html');
    replaceFile(path, page);
    return path;
  }
}
