/** When a run went wrong, and what is wrong then. */
import { checkSafely, type Verdict } from '../checkers/checker.ts';
import type { Headline } from '../harness/results.ts';
import { History } from '../history/history.ts';
import { headlineOf } from '../reports/explain/headline.ts';
import { casesOf, violationsOf, worstAnomaly } from '../reports/explain/verdict.ts';
import { registry } from './parts.ts';
import type { Tape } from './tape.ts';

export interface Breach {
  /** The place of the happening with which it was there. */
  readonly at: number;
  readonly headline: Headline;
  /** Invocations of the ops that contradict each other. */
  readonly told: ReadonlySet<number>;
}

/** Whether what has happened so far can be judged, and not only a whole run. */
export const judgesAnyOps = ({ test }: Tape): boolean =>
  registry.workloads.get(test.spec.workload)?.judgesAnyOps === true;

/**
 * The first moment at which clients have seen a contradiction, or else at which an invariant was broken; undefined where
 * there is none, and of a workload that judges whole runs only.
 */
export const firstBreach = (tape: Tape): Breach | undefined => seenByClients(tape) ?? brokenInvariant(tape);

function seenByClients(tape: Tape): Breach | undefined {
  const { test, history, results, happenings } = tape;
  // Of a beginning nothing is asked that only an end must have.
  const schedule = { file: '', options: [], faults: [], ...test.spec.schedule, ops: [] };
  const setting = { ...test, spec: { ...test.spec, schedule } };
  const checkers = registry.workloads.get(test.spec.workload)?.create(setting).checkers ?? [];
  if (!judgesAnyOps(tape) || !checkers.some(({ name }) => results.checkers[name]?.valid === false)) return undefined;
  const ops = [...history.ops()];
  const judge = (lines: number): Record<string, Verdict> => {
    const part = History.from(ops.slice(0, lines));
    return Object.fromEntries(checkers.map((checker) => [checker.name, checkSafely(checker, part)]));
  };
  const isBroken = (lines: number): boolean => Object.values(judge(lines)).some(({ valid }) => valid === false);
  // What has been contradicted stays so, whatever comes later.
  let [right, wrong] = [0, ops.length];
  while (wrong - right > 1) {
    const middle = Math.floor((right + wrong) / 2);
    if (isBroken(middle)) wrong = middle;
    else right = middle;
  }
  const verdicts = judge(wrong);
  const headline = headlineOf(
    { checkers: verdicts, nodeChanges: results.nodeChanges },
    History.from(ops.slice(0, wrong)),
  );
  const at = happenings.findIndex((happening) => happening.is === 'line' && happening.lines >= wrong);
  return headline === undefined || at < 0 ? undefined : { at, headline, told: contradicting(verdicts, history) };
}

function contradicting(checkers: Readonly<Record<string, Verdict>>, history: Tape['history']): ReadonlySet<number> {
  const [violation] = violationsOf({ checkers });
  if (violation !== undefined) {
    const { conflict, minimal, completion } = violation.failure;
    return new Set([...(conflict ?? minimal), history.invocationOf(completion)]);
  }
  for (const verdict of Object.values(checkers)) {
    const worst = worstAnomaly(verdict);
    if (worst !== undefined) return new Set(casesOf(worst.verdict, worst.anomaly)[0]?.ops);
  }
  return new Set();
}

function brokenInvariant({ results, happenings, history }: Tape): Breach | undefined {
  const [first] = results.brokenInvariants;
  if (first === undefined) return undefined;
  const { brokenInvariants, nodeChanges } = results;
  const { invariants } = results.checkers;
  const headline = invariants && headlineOf({ checkers: { invariants }, brokenInvariants, nodeChanges }, history);
  const at = happenings.findIndex((each) => each.is === 'step' && each.atNs === first.time && each.node === first.node);
  return headline === undefined || at < 0 ? undefined : { at, headline, told: new Set() };
}
