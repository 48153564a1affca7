/** Decides which findings are shown in full, and groups their list, so that a hundred routes do not give a wall of text. */

import type { RaceFinding } from '../model/results.ts';
import { symptoms } from '../model/symptoms.ts';

/** A search with no more findings than this shows all of them in full. */
const fewFindingsMax = 5;
export const prominentFindingsMax = 10;

/** Stored searches may lack the symptom. */
export const hasStrongEvidence = ({ symptom }: RaceFinding): boolean =>
  symptom === undefined || symptoms[symptom].weight === 'strong';

/** Takes all findings of a search, in the order of its results. */
export const prominentOf = <Finding extends RaceFinding>(findings: readonly Finding[]): readonly Finding[] =>
  findings.length <= fewFindingsMax
    ? findings
    : findings.filter((each, index) => index === 0 || hasStrongEvidence(each)).slice(0, prominentFindingsMax);

export interface FindingGroup<Finding> {
  /** Undefined if the list is too short to need headings. */
  readonly title: string | undefined;
  /** The number of its first finding, from 1. */
  readonly start: number;
  readonly findings: Finding[];
}

const titleOf = ({ symptom, changedRequests }: RaceFinding): string | undefined =>
  symptom && `${symptoms[symptom].title}${changedRequests ? ' (new or changed routes)' : ''}`;

export function groupsOf<Finding extends RaceFinding>(findings: readonly Finding[]): readonly FindingGroup<Finding>[] {
  const groups: FindingGroup<Finding>[] = [];
  for (const [index, finding] of findings.entries()) {
    const title = findings.length > fewFindingsMax ? titleOf(finding) : undefined;
    if (index === 0 || groups.at(-1)!.title !== title) groups.push({ title, start: index + 1, findings: [] });
    groups.at(-1)!.findings.push(finding);
  }
  return groups;
}
