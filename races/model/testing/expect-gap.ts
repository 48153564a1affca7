/** Assertions on the gaps of a search. gaps.test.ts requires a call of `expectGap` for each code. */

import { expect } from 'vitest';
import type { GapCode } from '../gaps.ts';
import type { RaceSearchResults } from '../results.ts';

type Results = Pick<RaceSearchResults, 'gaps'>;

const subjectsOf = (code: GapCode, { gaps }: Results): readonly string[] =>
  gaps.filter((gap) => gap.code === code).flatMap(({ subjects }) => subjects);

/** Asserts that the gaps with this code have exactly these subjects. */
export function expectGap(code: GapCode, results: Results, subject: string, ...others: readonly string[]): void {
  expect(subjectsOf(code, results), code).toEqual([subject, ...others]);
}

export function expectNoGap(code: GapCode, results: Results): void {
  expect(subjectsOf(code, results), code).toEqual([]);
}
