/** Compares the result of a search with the truth about its cluster. */

import { bugs } from './bugs.ts';
import type { Design } from './design.ts';
import type { SearchResult } from './search.ts';

/** `flagged vaguely` is an unknown verdict or a refusal whose first line has no word of the bug's symptom. */
export const gradesOfBuggy = ['found', 'flagged', 'flagged vaguely', 'SILENT PASS', 'ftest failed'] as const;
export const gradesOfCorrect = ['valid', 'unknown', 'refused', 'FALSE ALARM', 'ftest failed'] as const;

export type Grade = (typeof gradesOfBuggy | typeof gradesOfCorrect)[number];

const validShareMin = 0.9;

export function gradeSearch({ bug }: Design, { exitCode, message }: Pick<SearchResult, 'exitCode' | 'message'>): Grade {
  switch (exitCode) {
    case 0:
      return bug ? 'SILENT PASS' : 'valid';
    case 1:
      return bug ? 'found' : 'FALSE ALARM';
    case 2:
    case 254:
      if (bug) return bugs[bug].symptom.test(message.split('\n')[0]!) ? 'flagged' : 'flagged vaguely';
      return exitCode === 2 ? 'unknown' : 'refused';
    default:
      return 'ftest failed';
  }
}

/** Whether no result is wrong, and at least nine of ten correct clusters are valid. */
export function meetsGoal(grades: readonly Grade[]): boolean {
  const countOf = (...some: readonly Grade[]): number => grades.filter((grade) => some.includes(grade)).length;
  const isMostlyValid = countOf('valid') >= validShareMin * countOf(...gradesOfCorrect);
  return isMostlyValid && countOf('SILENT PASS', 'FALSE ALARM', 'ftest failed') === 0;
}
