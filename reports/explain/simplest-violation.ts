/** Chooses the violation that the headline describes, and reads it from its checker's verdict. */

import type { Verdict } from '../../checkers/checker.ts';
import type { ConvergenceVerdict } from '../../checkers/properties/convergence.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import type { Outage } from '../../checkers/properties/outages.ts';
import { type AssertionsVerdict, describeViolation } from '../../harness/results/assertions.ts';
import type { NodeExit } from '../../harness/results/execution.ts';
import { quoteLog } from '../../harness/results/log-tail.ts';
import { displayList, displayMs, displayText, displayValue, truncate } from '../../history/display.ts';
import { fromLinearizability, fromStaleness, fromTransactions } from './consistency-violations.ts';
import { asSentence } from './field-text.ts';
import type { Candidate, CheckedResults } from './headline.ts';
import { type Lines, lastLineAt, linesOfSpans, spansOf } from './spans.ts';
import { isLoss, violationKindOf } from './violation-kinds.ts';

/**
 * Picks the violation that is easiest to understand: diverged replicas first, because they explain wrong reads, then
 * lost data, then other client-visible anomalies, then invariants, then the remaining checks.
 */
export function simplestViolation(results: CheckedResults, lines: Lines): Candidate | undefined {
  const bad = Object.entries(results.checkers).filter(([, { valid }]) => valid === false);
  const anomalies = [
    ...bad.map(([checker, verdict]) => (secondaryCheckers.has(checker) ? undefined : fromFindings(checker, verdict))),
    ...bad.map(([checker, verdict]) => fromTransactions(checker, verdict, results, lines)),
    fromLinearizability(results, lines),
    ...bad.map(([checker, verdict]) => fromStaleness(checker, verdict, results, lines)),
  ].filter((each) => each !== undefined);
  return (
    fromDivergence(results) ??
    anomalies.find(isLoss) ??
    anomalies[0] ??
    fromAssertions(results) ??
    first(bad, ([checker, verdict]) => (isCustom(checker) ? fromReason(checker, verdict, lines) : undefined)) ??
    fromInvariants(results, lines) ??
    first(
      nodesCheckerFirst(bad),
      ([checker, verdict]) => fromFindings(checker, verdict) ?? fromReason(checker, verdict, lines),
    )
  );
}

/** Describes diverged replicas. The headline names no fault, because the final state does not show when they diverged. */
function fromDivergence({ checkers }: CheckedResults): Candidate | undefined {
  const { sides, findings = [] } = (checkers.convergence ?? {}) as Partial<ConvergenceVerdict>;
  if (sides === undefined || findings[0] === undefined) return undefined;
  // A node that forwards reads to other replicas can be on several sides, which then say nothing about the replicas.
  const areDisjoint = new Set(sides.flat()).size === sides.flat().length;
  const name = `Replicas diverged${areDisjoint ? ` (${displayText(sides.map((side) => side.join(' ')).join(' | '))})` : ''}`;
  return {
    violationKind: { name, at: 'none' },
    checker: 'convergence',
    code: findings[0].kind,
    evidence: findings[0].sentence,
    lines: [],
    timeNs: null,
    nodes: [...new Set(sides.flat())],
  };
}

/** Sorts the `nodes` checker first, because a crashed node explains why clients were not served. */
const nodesCheckerFirst = (bad: readonly (readonly [string, Verdict])[]): typeof bad => [
  ...bad.filter(([checker]) => checker === 'nodes'),
  ...bad.filter(([checker]) => checker !== 'nodes'),
];

/** Checkers whose failures rank below an incorrect response. */
const secondaryCheckers: ReadonlySet<string> = new Set([
  'availability',
  'echo',
  'recovery',
  'faults',
  'stats',
  'nodes',
  'thresholds',
]);

const isCustom = (checker: string): boolean =>
  checker !== 'invariants' && !secondaryCheckers.has(checker) && !Object.hasOwn(reasonHeadlines, checker);

function first<Item, Found>(items: readonly Item[], find: (item: Item) => Found | undefined): Found | undefined {
  for (const item of items) {
    const found = find(item);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Picks a finding of a property checker, or of one of its keys. Only the kinds named in `reason` count, because the
 * others may be allowed.
 */
function fromFindings(checker: string, verdict: Verdict): Candidate | undefined {
  if (verdict.valid !== false) return undefined;
  const { findings, results, reason = '' } = verdict;
  const violatedKinds = [...reason.matchAll(/([\w-]+) \(\d+\)/g)].map(([, kind]) => kind);
  const reportedFindings = Array.isArray(findings) ? (findings as readonly Finding[]) : [];
  const found = first(violatedKinds, (kind) => reportedFindings.find((one) => one.kind === kind));
  if (found !== undefined) {
    const { kind, variant = kind, sentence: evidence, lines, firstShown } = found;
    return { violationKind: violationKindOf(checker, variant), checker, code: kind, evidence, lines, firstShown };
  }
  if (!Array.isArray(results)) return undefined;
  return first(
    results as readonly { readonly key: unknown; readonly verdict?: Verdict }[],
    ({ key, verdict: ofKey }) => {
      const one = ofKey === undefined ? undefined : fromFindings(checker, ofKey);
      return one && { ...one, evidence: `Key ${displayValue(key as never, 40)}: ${one.evidence}` };
    },
  );
}

/** Describes the first invariant violation, which is detected in the nodes' internal state. */
function fromInvariants({ checkers, brokenInvariants = [] }: CheckedResults, lines: Lines): Candidate | undefined {
  const [broken] = brokenInvariants;
  if (broken === undefined) return undefined;
  const { name, violationTitle, node, time, reason, rule } = broken;
  const failed = Object.keys(checkers).filter(
    (checker) => checker !== 'invariants' && checkers[checker]?.valid === false,
  );
  const otherChecks =
    failed.length === 0 ? 'No client observed an effect in this run.' : `The run also failed ${displayList(failed)}.`;
  const at = Math.max(0, lastLineAt(lines, time));
  return {
    violationKind: { name: violationTitle ?? `Invariant ${name} violated`, at: 'none' },
    advice: rule === undefined ? otherChecks : `The rule is: ${rule} ${otherChecks}`,
    checker: 'invariants',
    code: name,
    evidence: `${reason.replace(/^[a-z]+ /, (word) => word.charAt(0).toUpperCase() + word.slice(1)).replace(/\.$/, '')}.`,
    lines: [at],
    timeNs: time,
    nodes: [node],
  };
}

/** Headlines for checkers that report only a reason. */
const reasonHeadlines: Readonly<Record<string, string>> = {
  nodes: 'Node failed unexpectedly',
  'start-up': 'Copies of the application fail to start together',
  commands: 'Test command failed',
  'final-checks': 'Final check failed',
  stats: 'Requests never succeeded',
  thresholds: 'Performance threshold not met',
  'final-reads': 'Final reads failed',
};

/** Describes the earliest violation of an assertion in the system's own code or in a test command. */
function fromAssertions({ checkers }: CheckedResults): Candidate | undefined {
  const [violation] = (checkers.assertions as Partial<AssertionsVerdict> | undefined)?.violated ?? [];
  if (violation === undefined) return undefined;
  const name = `Assertion "${truncate(displayText(violation.message), 100)}" violated`;
  return {
    violationKind: { name, at: 'none' },
    advice: displayText(violation.explanation ?? `The output of ${violation.node} is in the run's folder.`),
    checker: 'assertions',
    evidence: `${describeViolation(violation)}.`,
    lines: [],
    timeNs: null,
    noticedNs: violation.timeNs,
    nodes: [],
  };
}

/** Names an availability failure. The verdict has no field for the outage limit, so it is read from the reason. */
function nameOfUnavailability({ reason = '', longestOutage }: Verdict): string {
  const outageNs = (longestOutage as Outage | undefined)?.durationNs;
  const limit = reason.match(/[\d.]+ m?s\b/g)?.at(-1);
  if (outageNs === undefined || limit === undefined) return 'Success rate below the required minimum';
  // The reason may have rounded a small limit down to zero.
  return `Outage of ${displayMs(outageNs / 1e6)}, above the limit${Number.parseFloat(limit) > 0 ? ` of ${limit}` : ''}`;
}

/** Names a recovery failure by how many clients were affected. */
function nameOfFailedRecovery({ reason = '' }: Verdict): string {
  const [, unrecoveredCount, all] = /^(\d+) of (\d+) clients /.exec(reason) ?? [];
  if (unrecoveredCount === undefined) return 'Nodes did not converge after the faults';
  if (unrecoveredCount !== all) return 'Some clients did not recover after the faults';
  return reason.includes('each kind')
    ? 'Some kinds of op did not recover after the faults'
    : 'No client recovered after the faults';
}

/** Describes a verdict that has only a reason, without findings or counterexamples. */
function fromReason(checker: string, verdict: Verdict, lines: Lines): Candidate {
  const evidence = asSentence(verdict.reason ?? '');
  const name =
    checker === 'recovery'
      ? nameOfFailedRecovery(verdict)
      : checker === 'availability'
        ? nameOfUnavailability(verdict)
        : reasonHeadlines[checker];
  if (name === undefined) return fromCustomVerdict(checker, verdict, evidence, lines);
  const advice =
    checker === 'thresholds'
      ? 'See the charts in the report for when ops failed or were slow.'
      : "The nodes' logs are in the run's folder.";
  const [exit] = (verdict.exits ?? []) as readonly NodeExit[];
  return {
    violationKind: { name, at: 'none' },
    advice: typeof verdict.advice === 'string' ? displayText(verdict.advice) : advice,
    checker,
    evidence,
    ...(exit?.log && withBriefQuote(verdict.reason ?? '', exit)),
    lines: [],
    timeNs: null,
    noticedNs: exit?.time,
    nodes: [],
  };
}

const briefQuoteMax = 300;

/** Quotes fewer lines of a crashed node's log than its verdict does, so that its last message is not cut. */
function withBriefQuote(reason: string, { log }: NodeExit): Partial<Pick<Candidate, 'evidence' | 'isWhole'>> {
  const quote = quoteLog(log);
  if (!reason.endsWith(quote)) return {};
  return { evidence: asSentence(reason.slice(0, -quote.length) + quoteLog(log, 'its', briefQuoteMax)), isWhole: true };
}

const customNameMax = 120;

/** Uses the reason of a custom checker as the headline, and its `ops`, which are calls or indexes, as the evidence. */
function fromCustomVerdict(
  checker: string,
  { reason, ops, advice }: Verdict,
  sentence: string,
  lines: Lines,
): Candidate {
  const name = reason ? truncate(displayText(sentence.slice(0, -1)), customNameMax) : `The ${checker} check failed`;
  const indexes = (Array.isArray(ops) ? ops : []).map((op) => op?.index ?? op);
  return {
    violationKind: { name, at: 'none' },
    checker,
    ...(typeof advice === 'string' && { advice: displayText(advice) }),
    evidence: reason && sentence.length > customNameMax ? sentence : '',
    lines: linesOfSpans(spansOf(lines, indexes)),
    nodes: [],
    needsRest: true,
  };
}
