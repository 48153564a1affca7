/** Tracks the functions that one thread's runs of a search have reached. Only the other functions get breakpoints. */
import { createHash } from 'node:crypto';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { ExecutableReport, FunctionRequest } from '../../../../harness/results/function-coverage.ts';
import type { Breakpoint } from '../breakpoint-link.ts';
import { realPathOf } from '../files/resolve-path.ts';
import { ElfFile, versionOf, withOpenFile } from './elf-file.ts';
import { orReason } from './function-entry.ts';
import { checkHasFunctions, type FunctionStart, type FunctionTable, functionTableOf } from './function-table.ts';

export class TrackedExecutable {
  readonly digest: string;
  readonly #table: FunctionTable;
  readonly #startsByOffset = new Map<number, FunctionStart>();
  readonly #reachedBits: Buffer;
  /** By the index of a function. */
  readonly #isDependency: readonly boolean[];
  /** By whether they skip the dependencies. */
  readonly #breakpoints = new Map<boolean, readonly Breakpoint[]>();

  constructor(digest: string, table: FunctionTable) {
    this.digest = digest;
    this.#table = table;
    for (const start of table.starts) this.#startsByOffset.set(start.offset, start);
    this.#isDependency = table.packages.flatMap(({ functions, isDependency }) => functions.map(() => isDependency));
    this.#reachedBits = Buffer.alloc(Math.ceil(table.functionCount / 8));
  }

  /** Sorted by offset. */
  breakpoints(skipsDependencies: boolean): readonly Breakpoint[] {
    const isUnreached = (index: number): boolean => (this.#reachedBits[index >> 3]! & (1 << (index & 7))) === 0;
    const isWanted = (index: number): boolean =>
      isUnreached(index) && !(skipsDependencies && this.#isDependency[index]);
    return getOrInsert(this.#breakpoints, skipsDependencies, () =>
      this.#table.starts.filter(({ functions }) => functions.some(isWanted)),
    );
  }

  /** Ignores an offset at which no function starts. */
  reach(offset: number): void {
    const start = this.#startsByOffset.get(offset);
    if (start === undefined) return;
    for (const index of start.functions) this.#reachedBits[index >> 3]! |= 1 << (index & 7);
    this.#breakpoints.clear();
  }

  report(path: string, knownDigests: readonly string[]): ExecutableReport {
    const names = !knownDigests.includes(this.digest) && { packages: this.#table.packages };
    return { path, digest: this.digest, reachedBits: this.#reachedBits.toString('base64'), ...names };
  }
}

function digestOf(elf: ElfFile): string {
  const hash = createHash('sha1');
  for (const section of elf.sectionsNamed('.text', '.symtab', '.strtab', '.gopclntab'))
    hash.update(elf.bytesOf(section));
  return hash.digest('hex');
}

export class FunctionTracker {
  /** Whether the current run measures only the programs' own functions. */
  skipsDependencies = false;
  readonly #executables: TrackedExecutable[] = [];
  /** A string is the reason why a file has no coverage. */
  readonly #byVersion = new Map<string, TrackedExecutable | string>();
  /** The paths and the reasons since the last report. */
  readonly #paths = new Map<TrackedExecutable, string>();
  readonly #reasons = new Map<string, string>();

  /**
   * Returns undefined if the executable has no coverage. Does not throw.
   *
   * @param place The path under which this process can open the file.
   */
  executed(pathInMachine: string, place: string): TrackedExecutable | undefined {
    const path = realPathOf(pathInMachine);
    const executable = orReason(() => this.#open(path, place));
    if (typeof executable === 'string') {
      this.#reasons.set(path, executable);
      return undefined;
    }
    this.#paths.set(executable, path);
    return executable;
  }

  /** Reports the executables since the last call. It includes the functions of earlier runs, whose reports may have been discarded. */
  takeReports(knownDigests: readonly string[]): readonly ExecutableReport[] {
    const measured = [...this.#paths].map(([executable, path]) => executable.report(path, knownDigests));
    const unmeasured = [...this.#reasons].map(([path, reason]) => ({ path, reason }));
    this.#paths.clear();
    this.#reasons.clear();
    return [...measured, ...unmeasured];
  }

  #open(path: string, place: string): TrackedExecutable | string {
    return withOpenFile(place, (fd) =>
      getOrInsert(this.#byVersion, `${path} ${versionOf(fd)}`, () => orReason(() => this.#track(new ElfFile(fd)))),
    );
  }

  #track(elf: ElfFile): TrackedExecutable {
    checkHasFunctions(elf);
    const digest = digestOf(elf);
    const known = this.#executables.find((each) => each.digest === digest);
    if (known !== undefined) return known;
    const executable = new TrackedExecutable(digest, functionTableOf(elf));
    this.#executables.push(executable);
    return executable;
  }
}

/** A worker of a queue may alternate between searches. */
const trackersMax = 4;
const trackers = new Map<string, FunctionTracker>();

/** Returns the tracker of a search, prepared for the run of this request. */
export function functionTrackerOf({ searchId, skipsDependencies = false }: FunctionRequest): FunctionTracker {
  if (!trackers.has(searchId) && trackers.size === trackersMax) trackers.delete([...trackers.keys()][0]!);
  const tracker = getOrInsert(trackers, searchId, () => new FunctionTracker());
  tracker.skipsDependencies = skipsDependencies;
  return tracker;
}
