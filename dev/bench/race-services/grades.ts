/** Compares the results of a search with the truth about one of its services. */

import { isWarning, type RaceGap } from '../../../races/model/gaps.ts';
import type { RaceResults } from '../../../races/model/verdict.ts';
import { type AnyDesign, isWorkflow } from './designs.ts';

export const grades = [
  'found',
  'missed with a notice',
  'passed silently',
  'passed',
  'left untested',
  'false alarm',
] as const;

export interface Graded {
  readonly design: AnyDesign;
  readonly grade: (typeof grades)[number];
  /** The findings, untested pairs, and gaps that name the service. */
  readonly notes: readonly string[];
}

interface Search extends Pick<RaceResults, 'findings' | 'pairs' | 'problems'> {
  /** Older builds have none. */
  readonly gaps?: readonly RaceGap[];
}

/**
 * A bug is found only by a failing finding of its own form, a race or a crash. Any finding in a correct service is a
 * false alarm, even one that fails only with `--strict`. A routine gap is not a notice, because correct services have those too.
 */
export function gradeService(design: AnyDesign, search: Search): Graded {
  const isOwn = (subject: string): boolean =>
    isWorkflow(design) || subject.includes(design.name) || new RegExp(`(?:^| )${design.table}\\b`).test(subject);
  const isNamedIn = (subjects: readonly string[]): boolean => subjects.some(isOwn);
  const hasOwnForm = ({ form }: { readonly form: string }): boolean =>
    isWorkflow(design) ? form === 'crash' : form === 'twice' || form === 'pair';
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

  if (design.hasBug) {
    if (findings.some((each) => each.fails && hasOwnForm(each) && isNamedIn(each.places))) return graded('found');
    const notices = [...findings, ...untested, ...gaps.filter(isWarning), ...search.problems];
    return graded(notices.length > 0 ? 'missed with a notice' : 'passed silently');
  }
  if (findings.length > 0) return graded('false alarm');
  // A request with a single transaction has no point for a crash.
  const needsPair = !isWorkflow(design) || design.runner !== 'request';
  const isTested = pairs.some((pair) => !needsPair || hasOwnForm(pair)) && !untested.some(hasOwnForm);
  return graded(isTested ? 'passed' : 'left untested');
}
