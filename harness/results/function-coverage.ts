/** The function coverage of native programs: the messages between a search and its workers, and the result. */

export interface FunctionRequest {
  /** Unique to a search, because workers remember the functions that its runs have reached. */
  readonly searchId: string;
  /** The executables whose function names the search already has. */
  readonly knownDigests: readonly string[];
  /** Whether the run measures only the program's own functions. */
  readonly skipsDependencies?: boolean;
}

export interface PackageFunctions {
  readonly name: string;
  readonly isDependency: boolean;
  readonly functions: readonly string[];
}

interface MeasuredExecutable {
  readonly path: string;
  readonly digest: string;
  /** A bit for each function of each package, in Base64. The lowest bit of a byte comes first. */
  readonly reachedBits: string;
  /** Absent if the digest is known. */
  readonly packages?: readonly PackageFunctions[];
}

/** An executable without function coverage. */
interface UnmeasuredExecutable {
  readonly path: string;
  readonly reason: string;
}

export type ExecutableReport = MeasuredExecutable | UnmeasuredExecutable;

/** The coverage of a Go package, a Rust module, a C++ namespace, or a C source file. */
export interface PackageCoverage {
  readonly name: string;
  readonly isDependency: boolean;
  /** The number of its functions. */
  readonly functions: number;
  /** The names of those that no run reached. For a dependency, only the runs of `dependencyRuns` count. */
  readonly unreached: readonly string[];
}

/** The coverage of one executable, without its language's runtime and standard library. */
export interface ExecutableCoverage {
  /** The path on a node. */
  readonly path: string;
  /** The program's own packages come first, and then those with more unreached functions. */
  readonly packages: readonly PackageCoverage[];
  /** The numbers of reached functions whenever they grew, and at the end of the search. */
  readonly timeline: readonly { readonly afterS: number; readonly own: number; readonly dependencies: number }[];
}

/** The functions of native programs that a search reached. */
export interface FunctionCoverage {
  readonly executables: readonly ExecutableCoverage[];
  /** The other executables that nodes ran. */
  readonly unmeasured: readonly UnmeasuredExecutable[];
  /** The number of runs that measured the dependencies too, and the number of all runs. Absent if they are equal. */
  readonly dependencyRuns?: { readonly measured: number; readonly total: number };
  /** The path of the HTML page, if one was written. */
  readonly report?: string;
}
