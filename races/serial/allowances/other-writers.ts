/** Finds the data that control runs have shown to change without the race or the fault. */

import { withReplies } from '../compare.ts';
import { changedPlacesOf, differencesOf } from '../differences.ts';
import { factsOf } from '../facts.ts';
import type { DataRules } from '../generated-values.ts';
import { type Effects, type Outcome, placesOf, replyTable } from '../outcome.ts';

/** Whether the requests and jobs under test write a table. */
type IsWritten = (table: string) => boolean;

/** @param restart A run with a restart, and without any request. */
export const placesOfRestart = (restart: Effects, rules: DataRules): readonly string[] =>
  changedPlacesOf(factsOf([restart], rules)[0]!);

/** A rare job may fall into only one of two equal runs. */
export const tablesOfRareWork = (one: Effects, again: Effects, rules: DataRules, isWritten: IsWritten): string[] =>
  differencesOf(one, again, rules).flatMap(({ table }) => (isWritten(table) ? [] : table));

/** A rare job, such as an hourly snapshot, rightly sees that an interrupted job has not finished yet. */
export const tablesOfOtherJobs = (jobs: readonly Effects[], isWritten: IsWritten): readonly string[] => [
  ...new Set(jobs.flatMap(({ changes }) => changes).flatMap(({ table }) => (isWritten(table) ? [] : table))),
];

export const varyingPlacesOfReplies = (one: Outcome, again: Outcome, rules: DataRules): readonly string[] =>
  placesOf(differencesOf(withReplies(one), withReplies(again), rules).filter(({ table }) => table === replyTable));
