/** The interfaces through which a product stores, shows, and replays its searches. Every member is required. */

import type { Validity } from '../../checkers/checker.ts';
import type { PageOptions, SearchSummary } from '../../reports/store/opened-search.ts';
import type { GivenOptions } from '../options/table.ts';
import type { Session } from '../progress.ts';
import type { Parts } from '../spec/parts.ts';
import type { ReplayedSchedule } from './replayed-file.ts';

/** The contents of a search's store file, apart from its format. A kind may add fields. */
export interface StoredSearch {
  readonly results: { readonly valid: Validity; readonly seed: number; readonly reason?: string };
  /** An ISO 8601 timestamp in UTC, with milliseconds. */
  readonly startedAt: string;
}

export interface SearchKind<Search extends StoredSearch> {
  /** Whether the results in a store file have this kind's shape. */
  isResults(results: Readonly<Record<string, unknown>>): boolean;
  summaryOf(search: Search): SearchSummary;
  renderPage(search: Search, options: PageOptions): Promise<string>;
  renderJunit(search: Search): string;
}

/** The further part of a kind that has finding files of its own. */
export interface FindingKind {
  /** Throws a BadInput for an option that some file would silently ignore. It is also called if only `replayOption` is given. */
  checkReplay(request: ReplayRequest): void;
  /** Prepares what the kind's files share, and keeps it until `work` has ended. */
  withReplays<Result>(request: ReplayRequest, work: (replay: ReplayFinding) => Promise<Result>): Promise<Result>;
}

export interface ReplayRequest {
  /** The file or folder that the user has named. */
  readonly path: string;
  /** The finding files of this kind. */
  readonly files: readonly string[];
  /** The number of all files, including those of other kinds and schedules. */
  readonly allFiles: number;
  readonly options: GivenOptions<'replay'>;
  readonly parts: Parts;
  readonly session: Session;
}

/** Throws a BadInput if the file or its test is invalid. */
export type ReplayFinding = (file: string) => Promise<ReplayedSchedule>;
