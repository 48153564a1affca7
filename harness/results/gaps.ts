/** The account of evidence: what a run or a search has set aside, excused, or left unchecked, and the verdict that follows. */

import type { Verdict } from '../../checkers/checker.ts';
import { displayList } from '../../history/display.ts';

/** Something that the verdict does not cover. */
export interface EvidenceGap<Code extends string = string> {
  /** A stable name for the rule under which it was set aside. */
  readonly code: Code;
  /** The nodes, requests, pairs, or places that it concerns. */
  readonly subjects: readonly string[];
  /** A clause that says what was left out, and why. */
  readonly reason: string;
  /** A sentence that says how to close the gap. */
  readonly remedy: string;
  /** How often it happened. Absent if that is not counted. */
  readonly count?: number;
  /** The first reply or log line, as a quotation with its node and time. */
  readonly example?: string;
  /** Set if it would be a violation at face value, and nothing excuses it. The verdict is then at best unknown. */
  readonly preventsPass?: true;
}

/** The name of the verdict that a run gets if a gap prevents its pass. */
export const evidenceChecker = 'evidence';

/** Describes a gap in whole sentences. */
export function describeEvidenceGap({ reason, subjects, count = 1, example, remedy }: EvidenceGap): string {
  const extent = [displayList(subjects), ...(count > 1 ? [`${count} times`] : [])].filter(Boolean).join(', ');
  const quotation = example === undefined ? [] : [`${count > 1 ? 'The first: ' : ''}${example}`];
  return [`${reason}${extent && ` (${extent})`}.`, ...quotation, remedy].join(' ');
}

/** Returns the verdicts of the checks, with one more if a gap prevents a pass. */
export function withEvidence(
  checks: Readonly<Record<string, Verdict>>,
  gaps: readonly EvidenceGap[],
): Readonly<Record<string, Verdict>> {
  const open = gaps.find(({ preventsPass }) => preventsPass);
  if (open === undefined) return checks;
  return { ...checks, [evidenceChecker]: { valid: 'unknown', reason: describeEvidenceGap(open).replace(/\.$/, '') } };
}

/** Adds up the gaps of many runs. Each keeps the example and any further fields of its first run. */
export class GapTally<Entry extends EvidenceGap> {
  readonly #entries = new Map<string, Entry>();

  add(...gaps: readonly Entry[]): void {
    for (const gap of gaps) {
      const key = `${gap.code} ${gap.preventsPass}`;
      const first = this.#entries.get(key);
      const subjects = [...new Set([...(first?.subjects ?? []), ...gap.subjects])].sort();
      this.#entries.set(key, { ...(first ?? gap), subjects, count: (first?.count ?? 0) + (gap.count ?? 1) });
    }
  }

  /** Those that prevent a pass come first. */
  get all(): readonly Entry[] {
    const entries = [...this.#entries.values()];
    return [...entries.filter((gap) => gap.preventsPass), ...entries.filter((gap) => !gap.preventsPass)];
  }
}
