/** Combines the report of a trial with the results of the checks that apply to every run. */

import type { AssertionsVerdict } from '../../harness/results/assertions.ts';
import type { Results } from '../../harness/results/results.ts';
import type { TrialReport } from '../model/trial.ts';

export interface Violations {
  /** The names of the audit's rules and the application's assertions that were violated, and a description. */
  readonly brokenRules?: { readonly names: readonly string[]; readonly reason: string };
  /** Describes the exit of a node that ftest did not kill. */
  readonly exit?: string;
  /** Set if the failure is not the test's own, as with an audit that cannot run. */
  readonly isFatal?: true;
}

export type CheckedReport = TrialReport & Violations;

export function reportOf({ trial, checkers, warnings = [] }: Results): CheckedReport {
  const { nodes, audit } = checkers;
  const assertions = checkers.assertions as AssertionsVerdict | undefined;
  const failed = trial === undefined ? Object.values(checkers).find(({ valid }) => valid !== true) : audit;
  return {
    ...(trial ?? { hints: warnings }),
    ...(failed && { failure: String(failed.reason), isFatal: true }),
    ...(nodes?.valid === false && { exit: String(nodes.reason) }),
    ...(assertions?.valid === false && {
      brokenRules: { names: assertions.violated.map(({ message }) => message), reason: String(assertions.reason) },
    }),
  };
}
