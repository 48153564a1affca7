/** Compares the results of a search with the truth about one of its services. */

import { isWarning, type RaceGap } from '../../../harness/races/gaps.ts';
import type { RaceResults } from '../../../harness/races/verdict.ts';
import type { Design } from './service.ts';

export const grades = [
  'found',
  'missed with a notice',
  'passed silently',
  'passed',
  'left untested',
  'false alarm',
] as const;

export interface Graded {
  readonly design: Design;
  readonly grade: (typeof grades)[number];
  /** The findings, untested pairs, and gaps that name the service. */
  readonly notes: readonly string[];
}

interface Search extends Pick<RaceResults, 'findings' | 'pairs' | 'problems'> {
  /** Older builds have none. */
  readonly gaps?: readonly RaceGap[];
}

/**
 * A race is found only by a finding of concurrent requests that fails the search. Any finding in a correct service is a
 * false alarm, even one that fails only with `--strict`. A routine gap is not a notice, because correct services have those too.
 */
export function gradeService(design: Design, search: Search): Graded {
  const isNamedIn = (subjects: readonly string[]): boolean => subjects.some((each) => each.includes(design.name));
  const findings = search.findings.filter(({ requests, alsoWith }) => isNamedIn([...requests, ...alsoWith.flat()]));
  const pairs = search.pairs.filter(({ requests }) => isNamedIn(requests));
  const untested = pairs.filter(({ status }) => status === 'not-tested' || status === 'left-out');
  const gaps = search.gaps?.filter(({ subjects }) => isNamedIn(subjects)) ?? [];
  const notes = [
    ...findings.map(({ kind, form, places }) => `${kind} (${form}) ${places.join(', ')}`),
    ...untested.map(({ status, form, reason }) => `${status} (${form}) ${reason ?? ''}`),
    ...gaps.map(({ code }) => `gap ${code}`),
    ...search.problems,
  ];
  const graded = (grade: Graded['grade']): Graded => ({ design, grade, notes });

  if (design.hasRace) {
    if (findings.some((each) => each.fails && isConcurrent(each) && isNamedIn(each.places))) return graded('found');
    const notices = [...findings, ...untested, ...gaps.filter(isWarning), ...search.problems];
    return graded(notices.length > 0 ? 'missed with a notice' : 'passed silently');
  }
  if (findings.length > 0) return graded('false alarm');
  return graded(pairs.some(isConcurrent) && !untested.some(isConcurrent) ? 'passed' : 'left untested');
}

const isConcurrent = ({ form }: { readonly form: string }): boolean => form === 'twice' || form === 'pair';
