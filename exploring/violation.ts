/** What a run found, in a form that tells one finding from another. */
import type { Verdict } from '../checkers/checker.ts';
import type { Finding } from '../checkers/properties/findings.ts';
import type { RecoveryVerdict } from '../checkers/properties/recovery.ts';
import type { Results } from '../harness/results.ts';

export interface Violation {
  /** Who saw it: the name of a checker. */
  readonly checker: string;
  /** What it is: a kind of anomaly or of invariant, where the checker tells them apart. */
  readonly kind: string;
  readonly reason: string;
  /** Whether clients could see it: in their answers, or by having none for too long. */
  readonly isVisible: boolean;
  /** The target does not promise otherwise. A mistake is never made smaller into such a one. */
  readonly isLimit?: true;
}

/** These say how the system serves, or look inside of it; all others judge what clients were answered. */
const insiders = new Set(['invariants', 'recovery', 'availability', 'nodes', 'convergence']);

/** Whether it left clients without an answer for longer than it may. */
const isOutage = (checker: string, verdict: Verdict): boolean =>
  checker === 'availability' ||
  (checker === 'recovery' && ((verdict as Partial<RecoveryVerdict>).notRecovered ?? []).length > 0);

/**
 * Of several, what clients see comes first. Undefined where nothing was violated; also where it was only what the target
 * does not promise, unless limits count too.
 */
export function violationOf(
  { valid, expected, checkers, brokenInvariants }: Results,
  evenLimits = false,
): Violation | undefined {
  if (valid !== false || (expected === 'limit' && !evenLimits)) return undefined;
  const violated = Object.keys(checkers).filter((name) => checkers[name]?.valid === false);
  const outage = violated.find((name) => isOutage(name, checkers[name] as Verdict));
  const checker = violated.find((name) => !insiders.has(name)) ?? outage ?? violated[0];
  if (checker === undefined) return undefined;
  const verdict = checkers[checker] as Verdict;
  const { reason = '' } = verdict;
  const kind = (checker === 'invariants' ? brokenInvariants[0]?.name : kindOf(verdict)) ?? '';
  const isVisible = !insiders.has(checker) || checker === outage;
  return { checker, kind, reason, isVisible, ...(expected === 'limit' ? { isLimit: true } : {}) };
}

/** The same whether there is one key or several: else a run could never lose the last op on another key. */
function kindOf({ findings, results }: Verdict): string | undefined {
  if (Array.isArray(findings)) return (findings as readonly Finding[])[0]?.kind;
  const keys = Array.isArray(results) ? (results as readonly { readonly verdict?: Verdict }[]) : [];
  const wrong = keys.find(({ verdict }) => verdict?.valid === false)?.verdict;
  return wrong && kindOf(wrong);
}

/** The same for whoever reads it, though ops and nodes are others. */
export const isSameViolation = (a: Violation, b: Violation | undefined): boolean =>
  a.checker === b?.checker && a.kind === b.kind;
