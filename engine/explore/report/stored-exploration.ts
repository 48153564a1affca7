/** The store file of a search of a target. */

import type { StoredSearch } from '../../searches/search-kind.ts';
import type { ExploreResults } from '../explore-results.ts';

/** The coverage at the end of a round. */
export interface CoverageSample {
  /** Seconds since the search began. */
  readonly afterS: number;
  readonly coverageFeatures: number;
  /** The reached lines of Node.js programs. */
  readonly lines: number;
}

export interface StoredExploration extends StoredSearch {
  readonly results: ExploreResults;
  readonly runtime: string;
  /** The descriptions of the target's coverage points, by their names. */
  readonly coveragePoints: Readonly<Record<string, string>>;
  readonly timeline: readonly CoverageSample[];
  readonly commandLine?: string | undefined;
  readonly versions: { readonly ftest: string; readonly build?: string | undefined };
}
