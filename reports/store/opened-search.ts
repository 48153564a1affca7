/** A stored search, as commands and the server see it. The engine opens it, because only its kind knows the results. */

import type { Validity } from '../../checkers/checker.ts';

export interface OpenedSearch {
  /** The search's folder, with symlinks resolved. */
  readonly path: string;
  readonly startedAt: string;
  readonly valid: Validity;
  /** Empty if the search is valid. */
  readonly reason: string;
  readonly seed: number;
  readonly summary: SearchSummary;
  renderPage(options: PageOptions): Promise<string>;
  renderJunit(): string;
}

/** The row of a search in the list of runs. */
export interface SearchSummary {
  readonly target: string;
  readonly workload: string;
  readonly runtime: string;
  /** The figures whose trends are shown, by their titles. */
  readonly measures: Readonly<Record<string, number>>;
}

export interface PageOptions {
  /** Whether the page shows the stored excerpts of the source code. */
  readonly source: boolean;
}

/** Resolves with undefined unless the folder is a stored search. Throws NotARun if it is damaged. */
export type OpenSearch = (folder: string) => Promise<OpenedSearch | undefined>;
