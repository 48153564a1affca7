import type { Excerpts } from '../../reports/html/lane-trace.ts';
import type { RunOrigin } from '../../reports/store/recorded-run.ts';
import type { RaceResults } from '../model/verdict.ts';

/** The contents of race-search.json, apart from its format. */
export interface StoredRaces extends Omit<RunOrigin, 'spec'> {
  readonly results: RaceResults;
  /** The source code as it was at the end of the search. */
  readonly excerpts: Excerpts;
}
