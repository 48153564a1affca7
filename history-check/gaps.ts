/** Downgrades a verdict if unparsed or ambiguous parts of the input could change it. See history/gaps.ts. */
import type { Verdict } from '../checkers/checker.ts';
import type { Gap } from '../history/gaps.ts';

/** The gaps that could change this verdict. Every gap is relevant to an unknown verdict. */
const relevantGaps = (gaps: readonly Gap[], { valid }: Verdict): readonly Gap[] =>
  gaps.filter(({ blocks }) => valid === 'unknown' || blocks === 'both' || blocks === (valid ? 'valid' : 'invalid'));

/** Returns the verdict, or an unknown verdict that names the gaps that could change it. */
export function limitedByGaps(verdict: Verdict, gaps: readonly Gap[]): Verdict {
  const reasons = relevantGaps(gaps, verdict).map(({ reason }) => reason);
  if (reasons.length === 0) return verdict;
  const joinedReasons = reasons.join('; ');
  if (verdict.valid === 'unknown') {
    return { ...verdict, reason: verdict.reason === undefined ? joinedReasons : `${verdict.reason}; ${joinedReasons}` };
  }
  const summary = verdict.valid
    ? 'no violation was found, but the check is incomplete'
    : 'the history cannot be decided';
  return { ...withoutEvidence(verdict), valid: 'unknown', reason: `${summary}: ${joinedReasons}` };
}

/**
 * Removes the evidence from a withdrawn verdict, because it would explain something that may be false. Lists are
 * emptied and op counts are kept, so that the verdict keeps its type.
 */
function withoutEvidence(verdict: Verdict): object {
  const fields = Object.entries(verdict).flatMap(([name, value]) => {
    if (Array.isArray(value)) return [[name, []]];
    if (name === 'evidence') return [[name, {}]];
    return typeof value === 'number' && name !== 'failureCount' ? [[name, value]] : [];
  });
  return Object.fromEntries(fields);
}
