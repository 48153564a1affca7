/** The results of `explore --suite`. */
import type { Validity } from '../../checkers/checker.ts';
import type { TestId, TestOutcome, TestSettings, Variation } from './test-run.ts';

/** The failed runs among some runs. */
export interface FailureRate {
  readonly runs: number;
  readonly failures: number;
}

/** A run in which a test fails, although it passes in others. */
export interface SuiteFinding extends Pick<TestOutcome, 'ending' | 'reason' | 'symptom' | 'output' | 'threads'> {
  /**
   * What the smallest failing run needs:
   *
   * - `order`: stalls of at most 0.25 ms, which last less than 1 ms together.
   * - `delay`: longer stalls or delays. The cause may be a timeout that is too tight.
   * - `seed`: neither. The seed chooses the order of threads at their system calls, and all random numbers.
   */
  readonly needs: 'order' | 'delay' | 'seed';
  readonly variation: Variation;
  readonly settings: TestSettings;
  /** The hash of the run. */
  readonly digest: string;
  /** False if shrinking ran out of time, so that fewer or shorter stalls may suffice. */
  readonly isShrunk: boolean;
  /** Whether a repetition had the same system calls and output. Absent if an interrupt prevented it. */
  readonly repeatsExactly?: boolean;
  /** The failures of other seeds with these stalls and delays, and without them. Absent if there are none, or if time ran out. */
  readonly evidence?: { readonly with: FailureRate; readonly without: FailureRate };
}

export interface StoredSuiteFinding extends SuiteFinding {
  /** The path of the finding's file. */
  readonly file: string;
  /** The command that repeats the run. */
  readonly reproduce: string;
}

/** In the order in which reports list them. */
export const testStatuses = [
  'flaky',
  'always-fails',
  'fails-only-in-simulator',
  'unsupported',
  'not-reached',
  'skipped',
  'passed',
] as const;

export type TestStatus = (typeof testStatuses)[number];

/** What the search has shown about one test. */
export interface TestResult<Finding = StoredSuiteFinding> extends FailureRate {
  readonly test: TestId;
  readonly status: TestStatus;
  /** The runs that had no stall and no delay. */
  readonly plain: FailureRate;
  /** The runs that ended without a verdict. They are not among `runs`. */
  readonly abortedRuns: number;
  /** The number of places that its runs have reached after a second thread had started. */
  readonly places: number;
  /** Why a test has a status other than `flaky` or `passed`. */
  readonly reason?: string;
  /** The output of a run that shows this reason, and its threads if it has not ended. */
  readonly example?: Pick<TestOutcome, 'output' | 'threads'>;
  readonly findings: readonly Finding[];
}

/** The output of `ftest explore --suite --json`. */
export interface SuiteResults {
  /** False if a test is flaky or always fails. Otherwise unknown if some test has no verdict, or if none has passed. */
  readonly valid: Validity;
  /** Present unless `valid` is true. */
  readonly reason?: string;
  readonly suite: string;
  readonly seed: number;
  readonly runs: number;
  readonly tests: readonly TestResult[];
  /** The executables that had stalls only at system calls. */
  readonly withoutPlaces: readonly { readonly path: string; readonly reason: string }[];
  readonly warnings: readonly string[];
  /** The search's folder in the store. */
  readonly path: string;
  /** The path of the HTML report, unless that was turned off. */
  readonly report?: string;
}

/** The state of a search of a suite. */
export interface SuiteProgress {
  readonly tests: number;
  readonly testsReached: number;
  readonly testsFailed: number;
  readonly runs: number;
}

/** Names a test. The program is left out if its suite has no other. */
export const describeTest = ({ program, name }: TestId, hasOneProgram = false): string =>
  name === '' ? program : hasOneProgram ? name : `${program} ${name}`;

/** The run in which `replay` has seen a test fail again. */
export interface ReplayedFailure extends Pick<TestOutcome, 'output' | 'threads'> {
  readonly variation: Variation;
  /** Whether it had the same system calls and output as the stored run. */
  readonly isIdentical: boolean;
}

/** Returns how many more of the other seeds fail with a finding's stalls and delays than without them. */
export const effectOf = ({ evidence }: SuiteFinding): number =>
  evidence === undefined ? 0 : evidence.with.failures - evidence.without.failures;

/** A smaller effect could be chance. */
export const isConfirmed = (finding: SuiteFinding): boolean => effectOf(finding) >= 4;

/** The contents of suite-search.json, apart from its format. */
export interface StoredSuite {
  readonly results: SuiteResults;
  readonly startedAt: string;
  readonly commandLine: string | undefined;
  readonly versions: { readonly ftest: string; readonly build: string | undefined };
}
