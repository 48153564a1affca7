/** A simulated run that has ended early, because its servers sent or retried without a pause. */

import { checkSafely, type Verdict } from '../../checkers/checker.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import { properties } from '../../checkers/properties/index.ts';
import { lineOfPhase } from '../../checkers/properties/phases.ts';
import { displayCount, displayList, displayText } from '../../history/display.ts';
import { History } from '../../history/history.ts';
import { nsAsSeconds } from '../../history/time-units.ts';
import { specOptions, withDefaultOptions } from '../options/spec-options.ts';
import { pauseBetweenRoundsMs } from '../parts/recovery-phases.ts';
import type { Test } from '../parts/test.ts';
import { maskCredentials } from '../secrets/secrets.ts';
import type { TestSpec } from '../spec/spec.ts';
import { quoteLogBriefly } from './log-tail.ts';
import { type RunGap, runGapKinds } from './run-gap-kinds.ts';

export interface Flood {
  /** The time at which the run ended. */
  readonly atNs: number;
  /** The busiest node comes first. Its work is in the units of `RunCost`. */
  readonly nodes: readonly { readonly node: string; readonly work: number; readonly sinceNs: number }[];
  /** The last lines of that node's log. */
  readonly log: readonly string[];
}

const defaultFloodLimit = 200_000;

/** Returns 0 if there is no limit. A schedule has none by default, because its violation may show only after a flood. */
export const floodLimitOf = (spec: TestSpec): number =>
  specOptions(spec).floodLimit ?? (spec.schedule === undefined ? defaultFloodLimit : 0);

/** Gives a schedule that a search has planned the same limit as its other runs. */
export const withFloodLimit = (spec: TestSpec): TestSpec =>
  spec.simulator === undefined ? spec : withDefaultOptions(spec, { floodLimit: defaultFloodLimit });

export const isFlood = ({ code }: RunGap): boolean => code === 'flood';

export function floodGapOf({ atNs, nodes, log }: Flood): RunGap {
  const amounts = nodes.map(
    ({ node, work, sinceNs }) =>
      `${node} made ${displayCount(work)} calls from ${nsAsSeconds(sinceNs)} to ${nsAsSeconds(atNs)}`,
  );
  const quotation = log.length === 0 ? '' : ` ${quoteLogBriefly(log, `${nodes[0]!.node}'s`)}`;
  const example = displayText(maskCredentials(`${displayList(amounts)}.${quotation}`));
  const subjects = nodes.map(({ node }) => node).sort();
  return { code: 'flood', subjects, ...runGapKinds.flood, count: 1, example, preventsPass: true };
}

/** Without the phase `final-reads`, these checkers take the last reads of the history for final ones. */
const assumingFinalReads = ['set', 'eventual-counter', 'final-reads'];

/** Any other checker of a workload may be the user's, and may assume that the history is complete. */
const isBuiltIn = (name: string): boolean =>
  ['linearizable', 'list-append', 'rw-register'].includes(name) ||
  properties.some(({ checker }) => checker({}).name === name);

/** Keeps the violations that the history already shows. Those that the rest of the run might have refuted become unknown. */
export function withoutPrematureVerdicts(
  verdicts: Readonly<Record<string, Verdict>>,
  { spec, system, checkers }: Test,
  history: History,
): Record<string, Verdict> {
  const finalLine = lineOfPhase(history, 'final-reads');
  const recoveryLine = lineOfPhase(history, 'recovery') ?? history.length;
  const haveProbesEnded = history.nemesisLines().some((line) => line > recoveryLine + 1);
  // Unless the system reports that it has settled, a later round of final reads may still differ.
  const hasFinalState = finalLine !== undefined && pauseBetweenRoundsMs(spec, system) === undefined;
  const needsFinalReads = (name: string): boolean => {
    const checker = checkers.find((each) => each.name === name);
    if (finalLine === undefined || checker === undefined || name === 'linearizable') return false;
    return checkSafely(checker, History.from([...history.ops()].slice(0, finalLine + 2))).valid !== false;
  };
  const isPremature = (name: string, { valid, findings }: Verdict): boolean => {
    if (name === 'recovery') return valid === true || (valid === false && !haveProbesEnded);
    if (valid !== false) return false;
    if (name === 'stats') return true;
    if (checkers.some((each) => each.name === name) && !isBuiltIn(name)) return true;
    if (hasFinalState) return false;
    if (!assumingFinalReads.includes(name)) return needsFinalReads(name);
    return !(findings as readonly Finding[] | undefined)?.some(({ kind }) => kind === 'unexpected');
  };
  const premature: Verdict = { valid: 'unknown', reason: 'the run ended before this could be decided' };
  return Object.fromEntries(
    Object.entries(verdicts).map(([name, verdict]) => [name, isPremature(name, verdict) ? premature : verdict]),
  );
}
