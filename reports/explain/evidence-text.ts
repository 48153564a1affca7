/** Explains a verdict in a few lines of plain text. */

import type { Verdict } from '../../checkers/checker.ts';
import { explanationOf } from '../../checkers/explained.ts';
import type { KeyFailure, LinearizableVerdict } from '../../checkers/linearizable/evidence.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import { displayText, displayValue } from '../../history/display.ts';
import { describeAnomaly } from './anomaly-definitions.ts';
import { worstAnomaly } from './verdict.ts';

const findingsMax = 6;

/** Returns the verdict's reason, followed by an explanation of its worst finding. */
export function evidenceOf(verdict: Verdict): string {
  const reason = verdict.reason === undefined ? [] : [verdict.reason];
  return [...reason, ...explanationLines(verdict)].map(displayText).join('\n');
}

function explanationLines(verdict: Verdict): readonly string[] {
  const worst = worstAnomaly(verdict);
  if (worst !== undefined) {
    const { anomaly, evidence } = worst;
    const meaning = describeAnomaly(anomaly);
    return [meaning === undefined ? anomaly : `${anomaly}: ${meaning}`, ...numbered(explanationOf(evidence))];
  }
  const { failures = [], findings } = verdict as Partial<LinearizableVerdict> & Verdict;
  const [failure] = failures;
  if (failure !== undefined) return [`${whyNotLinearizable(failure)}:`, ...numbered(explanationOf(failure))];
  if (!Array.isArray(findings)) return [];
  return numbered((findings as readonly Finding[]).slice(0, findingsMax).map(({ sentence }) => sentence));
}

const numbered = (sentences: readonly string[]): string[] => sentences.map((one, i) => `  ${i + 1}. ${one}`);

/** Returns the title of a counterexample's explanation. */
export const whyNotLinearizable = ({ key }: KeyFailure): string =>
  `Why ${key === null ? 'the history' : `key ${displayValue(key, 40)}`} is not linearizable`;
