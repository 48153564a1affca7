/** The account of evidence: what a run or a search has set aside, excused, or left unchecked, and the verdict that follows. */

import { type Validity, type Verdict, worst } from '../../checkers/checker.ts';
import { displayCount, displayList } from '../../history/display.ts';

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
  /** A clause that the headline of a pass must include, because it would otherwise claim too much. */
  readonly caveat?: string;
}

/** The name of the verdict that a run gets if a gap prevents its pass. */
export const evidenceChecker = 'evidence';

/** Describes a gap without its remedy. */
export function describeSetAside({ reason, subjects, count = 1, example }: EvidenceGap): string {
  const extent = [displayList(subjects), count > 1 && `${displayCount(count)} times`].filter(Boolean).join(', ');
  const quotation =
    example === undefined ? '' : ` ${count > 1 ? 'The first: ' : ''}${example.replace(/(?<![.!?])$/, '.')}`;
  return `${reason}${extent && ` (${extent})`}.${quotation}`;
}

export const describeEvidenceGap = (gap: EvidenceGap): string => `${describeSetAside(gap)} ${gap.remedy}`;

export interface Conclusion {
  readonly valid: Validity;
  /** The verdicts of the checks, with one more if a gap prevents a pass. */
  readonly checks: Readonly<Record<string, Verdict>>;
  /** For a pass, the claim with its caveats. Otherwise the reason of the first check that has decided the verdict. */
  readonly headline: string;
}

/**
 * Derives the verdict and the headline of a run or a search.
 *
 * @param gaps A gap that only limits the headline may be given as its caveat.
 * @param claim A clause that says what a pass has shown.
 */
export function conclude(
  given: Readonly<Record<string, Verdict>>,
  gaps: readonly (EvidenceGap | { readonly caveat: string })[],
  claim = 'every check passed',
): Conclusion {
  const open = gaps.find((gap): gap is EvidenceGap => 'preventsPass' in gap && gap.preventsPass === true);
  const evidence = open && ({ valid: 'unknown', reason: describeEvidenceGap(open).replace(/\.$/, '') } as const);
  const checks = evidence === undefined ? given : { ...given, [evidenceChecker]: evidence };
  const valid = worst(Object.values(checks).map((verdict) => verdict.valid));
  if (valid !== true) {
    const [name, { reason = `the ${name} check did not pass` }] = Object.entries(checks).find(
      ([, verdict]) => verdict.valid === valid,
    )!;
    return { valid, checks, headline: reason };
  }
  const caveats = [...new Set(gaps.flatMap(({ caveat }) => caveat ?? []))];
  return { valid, checks, headline: caveats.length === 0 ? claim : `${claim}, but ${caveats.join(' and ')}` };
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
