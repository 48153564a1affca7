/** Progress events and cancellation for the command functions. */

import type { Finding } from '../explore/runs/job.ts';
import type { Progress } from '../explore/runs/progress.ts';
import { SpecError } from '../harness/diagnostics/bad-input.ts';
import type { Results } from '../harness/results/results.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { RaceCounts, RaceFinding } from '../races/model/results.ts';
import type { ScorecardRow } from '../reports/html/scorecard.ts';
import type { ProgressSnapshot } from '../reports/terminal/progress.ts';
import type { SearchSnapshot } from '../reports/terminal/search-progress.ts';
import type { Summary } from '../reports/terminal/terminal.ts';
import type { SuiteProgress } from '../suite/model/results.ts';
import type { JudgedHistory } from './check/check-source.ts';
import type { RefusedHistory } from './check/checked-history.ts';
import type { ExploreFinding } from './explore/explore-results.ts';
import type { ShrunkFinding } from './explore/shrink-finding.ts';
import type { ReplayedSchedule } from './searches/replayed-file.ts';

/** The first event of a command, sent after its input has been validated. */
export interface StartEvent {
  readonly type: 'start';
  /** The test, with the first seed. */
  readonly spec: TestSpec;
  /** For `runMany` and `merge`: the number of runs that were requested, if it is limited. */
  readonly runs?: number | undefined;
  readonly keepGoing?: boolean | undefined;
}

/** An event that `onProgress` receives. Later versions may add event types. */
export type ProgressEvent =
  /** The input is valid, and the work begins. If the callback returns a promise for this event, the work waits for it. */
  | StartEvent
  /** The work begins again with options that a program needs. Earlier runs no longer count. */
  | {
      readonly type: 'restart';
      readonly options?: {
        readonly supervised?: boolean | undefined;
        readonly yieldAt?: readonly string[] | undefined;
      };
    }
  /** Something may make the verdict unknown or less meaningful. */
  | { readonly type: 'warning' | 'notice'; readonly message: string }
  /** The runtime of a single run reports a step, such as building an image. Without `onProgress`, it goes to stderr. */
  | { readonly type: 'runtime'; readonly message: string }
  /** The state of a single run, about ten times a second. */
  | { readonly type: 'load'; readonly snapshot: ProgressSnapshot }
  /** An online check has detected a violation while a single run is in progress. */
  | { readonly type: 'violation'; readonly reason: string }
  /** One of many runs has ended. These events are in the order of the seeds. */
  | { readonly type: 'run'; readonly results: Results }
  /** The first failing run of `runMany` or `merge`, with its history. */
  | { readonly type: 'failure'; readonly run: Summary }
  /** The state of a search, about four times a second. */
  | { readonly type: 'search'; readonly snapshot: SearchSnapshot }
  /** A search has found a violation, which is not shrunk yet. */
  | { readonly type: 'found'; readonly finding: Finding }
  /** A violation of a search is the first of its kind. `reproduce` is its command, whose schedule file has been written. */
  | { readonly type: 'reproducible'; readonly violation: Finding['violation']; readonly reproduce: string }
  /** A search has ended. `coveragePoints` describes the target's coverage points. */
  | {
      readonly type: 'searched';
      readonly progress: Progress;
      readonly coveragePoints: Readonly<Record<string, string>>;
      /** @deprecated Use `coveragePoints`. */
      readonly marks: Readonly<Record<string, string>>;
    }
  /** A violation has been shrunk and stored. `finding` is its entry in the results of `explore`. */
  | { readonly type: 'shrunk'; readonly shrunk: ShrunkFinding; readonly finding?: ExploreFinding }
  /** The state of a search for races, about four times a second. `remainingMs` is an estimate: absent at first, and 0 if only confirmations remain. */
  | { readonly type: 'races'; readonly counts: RaceCounts; readonly remainingMs?: number | undefined }
  /** A race has been confirmed. In the results it may have further places, or a wider finding may have replaced it. */
  | { readonly type: 'race'; readonly finding: RaceFinding }
  /** The state of the search of a suite, about four times a second. */
  | { readonly type: 'suite'; readonly progress: SuiteProgress }
  /** A history is being read. The first such event for a file has 0 bytes. */
  | { readonly type: 'reading'; readonly file: string; readonly bytes: number }
  /** A history is being checked. `share` is the part that is done, from 0 to 1, if the checker knows it. */
  | { readonly type: 'checking'; readonly file: string; readonly lines: number; readonly share: number | undefined }
  /** A history has its verdict. */
  | ({ readonly type: 'checked' } & JudgedHistory)
  /** One of several histories cannot be checked. */
  | { readonly type: 'refused'; readonly refused: RefusedHistory }
  /** One row of a scorecard is complete. */
  | { readonly type: 'row'; readonly row: ScorecardRow }
  /** One schedule file has been replayed. */
  | { readonly type: 'replayed'; readonly schedule: ReplayedSchedule };

/** The fields that every command function takes besides its options. */
export interface Controls {
  /** Stops the work early. Faults are healed, and the function resolves with the results so far. */
  readonly signal?: AbortSignal | undefined;
  /** Receives progress events. */
  readonly onProgress?: ((event: ProgressEvent) => unknown) | undefined;
  /** The command line to record in stored runs. Default: the command that reproduces the run. */
  readonly commandLine?: string | undefined;
}

/** Controls with their defaults. */
export interface Session {
  readonly signal: AbortSignal;
  readonly emit: (event: ProgressEvent) => unknown;
  /** Whether the caller passed `onProgress`. */
  readonly isObserved: boolean;
  readonly commandLine: string | undefined;
  /** During a search, the path of its folder within the store. */
  readonly search?: string;
}

/** Separates the controls from the rest of a function's input. */
export function splitControls<Input extends Controls>(input: Input): readonly [Session, Omit<Input, keyof Controls>] {
  if (typeof input !== 'object' || input === null) throw SpecError.invalidValue('expected an object with the options');
  const { signal, onProgress, commandLine, ...rest } = input;
  if (signal && typeof signal.aborted !== 'boolean') {
    throw SpecError.invalidValue('signal must be an AbortSignal, such as controller.signal');
  }
  if (onProgress && typeof onProgress !== 'function') throw SpecError.invalidValue('onProgress must be a function');
  const emit = (event: ProgressEvent): unknown => {
    try {
      return onProgress?.(event);
    } catch (error) {
      // These events come from timers and cleanup code, where an exception would end the process or leave containers.
      if (!['load', 'search', 'races', 'suite', 'runtime'].includes(event.type)) throw error;
      return process.emitWarning(`onProgress threw ${String(error)}`, 'FtestWarning');
    }
  };
  return [{ signal: signal ?? new AbortController().signal, emit, isObserved: Boolean(onProgress), commandLine }, rest];
}
