/**
 * Builds the headline of a violation: its common name and its nodes, followed by the evidence and the faults in its time
 * window. It states only what the history and the nodes' reports show. The terminal, HTML, JUnit, GitHub, and JSON outputs all use it.
 */

import type { Verdict } from '../../checkers/checker.ts';
import { explanationOf } from '../../checkers/explained.ts';
import type { Clash, KeyFailure } from '../../checkers/linearizable/evidence.ts';
import type { ConvergenceVerdict } from '../../checkers/properties/convergence.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import type { ViolationKind } from '../../checkers/properties/headlines.ts';
import type { Outage } from '../../checkers/properties/outages.ts';
import { type AssertionsVerdict, describeViolation } from '../../harness/assertions.ts';
import { inverses } from '../../harness/fault.ts';
import type { NodeChange } from '../../harness/ports.ts';
import type { Headline, Results } from '../../harness/results.ts';
import { haproxyId } from '../../harness/systems/haproxy.ts';
import { displayList, displayMs, displayText, displayTime, displayValue, truncate } from '../../history/display.ts';
import { isArray, type Value, valuesEqual } from '../../history/value.ts';
import { describeAnomaly, partsOf } from './anomaly-definitions.ts';
import { describeContext, faultsWithin } from './fault-clause.ts';
import { readFaults } from './fault-windows.ts';
import { nodesIn } from './finding-trace.ts';
import { missedWrite } from './missed-write.ts';
import { describeRecentEvents, type TimeRange } from './recent-events.ts';
import { certainUntilNs, instantNs, primariesAt, titlesOf } from './roles.ts';
import { invocationOf, type Lines, lastLineAt, linesOfSpans, readSpans, type Span, spansOf } from './spans.ts';
import { casesOf, isTransactional, violationsOf } from './verdict.ts';
import {
  failedWriteSeen,
  lostUpdate,
  lostWrite,
  missingAfterRestart,
  noCausalOrder,
  notLinearizable,
  phantomRead,
  rankOfAnomaly,
  staleRead,
  tooOld,
  violationKindOf,
  violationKindOfAnomaly,
} from './violation-kinds.ts';

/** The results that a headline needs. An imported history has only `checkers`. */
export type CheckedResults = Pick<Results, 'checkers'> & Partial<Pick<Results, 'brokenInvariants' | 'nodeChanges'>>;

/** A violation before its nodes and faults are resolved. */
interface Candidate {
  readonly violationKind: ViolationKind;
  readonly checker: string;
  readonly code?: string;
  readonly evidence: string;
  /** A fact that helps to investigate, never a guess at the cause. */
  readonly advice?: string;
  /** The history indexes of the evidence, ascending. */
  readonly lines: readonly number[];
  /** The index at which the time window ends, if that is before the last of `lines`. */
  readonly firstShown?: number | undefined;
  /** The invocation indexes of further ops that the proof needs. They may precede the time window. */
  readonly premises?: readonly number[];
  /** Overrides the nodes derived from `lines`. */
  readonly nodes?: readonly string[];
  /** Overrides the time derived from `lines`. Null if the violation has no single point in time. */
  readonly timeNs?: number | null;
  /** Whether the evidence also depends on the rest of the history, if only on what is absent from it. */
  readonly needsRest?: boolean;
}

const evidenceMax = 400;

/** Returns the headline, or undefined if there is no violation. Linear in the length of the history. */
export function headlineOf(results: CheckedResults, lines: Lines): Headline | undefined {
  const found = simplestViolation(results, lines);
  if (found === undefined) return undefined;
  const { violationKind: violation, checker, code, evidence } = found;
  const ops = opsOf(found, lines);
  const nodes = found.nodes ?? nodesOf(found, ops);
  // An invariant or a divergence usually involves several nodes, which are already named.
  const namesNodes =
    checker !== 'invariants' && checker !== 'convergence' && nodes.length > 0 && nodes.length <= nodesMax;
  // The node on which a loss was noticed need not be the one that lost the data.
  const observed = violation.at === 'missing' ? ' observed' : '';
  const nodeSuffix = namesNodes
    ? `${observed} ${nodes.every((node) => node === haproxyId) ? 'behind' : 'on'} ${displayText(displayList(nodes))}`
    : '';
  // Include the Adya or Elle name of the anomaly for readers who know it.
  const anomalySuffix = code !== undefined && /^G/.test(code) ? ` (${code})` : '';
  const [from, to] = [violation.isOld === true ? 0 : found.lines[0], found.firstShown ?? found.lines.at(-1)];
  const { windows } = readFaults(lines, nodesIn(lines));
  const hasWindow = from !== undefined && to !== undefined;
  const context = hasWindow && windows.length > 0 && describeContext(faultsWithin(windows, from, to));
  const timeRange = timeRangeOf(found, lines);
  const certainNs =
    timeRange && (found.timeNs ?? certainUntilNs(lines, Math.max(0, lastLineAt(lines, timeRange.toNs))));
  const before = timeRange && describeRecentEvents(nodes, timeRange, results.nodeChanges ?? [], windows, certainNs);
  return {
    line: `${violation.name}${anomalySuffix}${nodeSuffix}`,
    evidence: truncate(displayText(evidence), evidenceMax),
    ...(context && { context }),
    ...(before === undefined ? {} : { before }),
    advice: found.advice ?? '',
    checker,
    ...(code === undefined ? {} : { code }),
    nodes,
    ops: [...new Set([...ops.map(({ index }) => index), ...(found.premises ?? [])])].sort((a, b) => a - b),
    ...(timeRange && { window: { ...timeRange, ...(violation.isOld && { fromNs: 0 }) } }),
  };
}

/** Returns the client ops of the evidence, in order of invocation. */
const opsOf = (candidate: Candidate, lines: Lines): readonly Span[] =>
  candidate.timeNs === undefined ? spansOf(lines, candidate.lines) : [];

/**
 * Returns the history indexes behind the headline and the time at which the evidence is complete. `endNs` is undefined
 * if the whole run is needed.
 */
export function evidenceExtent(
  results: CheckedResults,
  lines: Lines,
): { readonly lines: readonly number[]; readonly endNs: number | undefined } | undefined {
  const found = simplestViolation(results, lines);
  if (found === undefined) return undefined;
  if (found.timeNs !== undefined) return { lines: [], endNs: found.timeNs ?? undefined };
  const ops = opsOf(found, lines);
  // The evidence for a lost write names only the write, so the later reads are needed too.
  const needsWholeRun = found.needsRest === true || ops.length <= (found.violationKind.at === 'missing' ? 1 : 0);
  const endNs = Math.max(...ops.map((op) => op.endNs ?? op.startNs));
  return { lines: found.lines, endNs: needsWholeRun ? undefined : endNs };
}

/** Returns the time span of the evidence, or undefined if there is none or the history has no times. */
function timeRangeOf(
  { timeNs, lines: shown, firstShown = Number.POSITIVE_INFINITY }: Candidate,
  lines: Lines,
): TimeRange | undefined {
  if (timeNs !== undefined) return timeNs === null ? undefined : { fromNs: timeNs, toNs: timeNs };
  const known = shown.filter((line) => line >= 0 && line < lines.length && line <= firstShown);
  const [fromNs, toNs] = [known[0], known.at(-1)].map((line) => (line === undefined ? 0 : lines.op(line).time));
  return fromNs === undefined || !toNs ? undefined : { fromNs, toNs };
}

/** Returns the paragraphs that follow the headline. */
export const sentencesOf = ({ evidence, cause, context, onDisk, before, advice }: Headline): readonly string[] =>
  [evidence, cause ?? context, onDisk, before, advice].filter((sentence): sentence is string => Boolean(sentence));

/** Adds a headline to invalid results. It replaces a stored headline, except for what only shrinking could find. */
export function withHeadline(results: Results, lines: Lines): Results {
  const headline = results.valid === false ? headlineOf(results, lines) : undefined;
  if (headline === undefined) return results;
  const { cause, onDisk } = results.headline?.line === headline.line ? results.headline : headline;
  return { ...results, headline: { ...headline, ...(cause && { cause }), ...(onDisk && { onDisk }) } };
}

/** The headline omits the nodes if there are more than this. */
const nodesMax = 3;

/**
 * Picks the violation that is easiest to understand: diverged replicas first, because they explain wrong reads, then
 * client-visible anomalies, then invariants, then the remaining checks.
 */
function simplestViolation(results: CheckedResults, lines: Lines): Candidate | undefined {
  const bad = Object.entries(results.checkers).filter(([, { valid }]) => valid === false);
  return (
    fromDivergence(results) ??
    first(bad, ([checker, verdict]) => (secondaryCheckers.has(checker) ? undefined : fromFindings(checker, verdict))) ??
    first(bad, ([checker, verdict]) => fromTransactions(checker, verdict, results, lines)) ??
    fromLinearizability(results, lines) ??
    first(bad, ([checker, verdict]) => fromStaleness(checker, verdict, results, lines)) ??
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

/** Picks the simplest anomaly that the requested models prohibit. */
function fromTransactions(
  checker: string,
  verdict: Verdict,
  results: CheckedResults,
  lines: Lines,
): Candidate | undefined {
  if (verdict.valid !== false || !isTransactional(verdict)) return undefined;
  const orders = verdict.anomalies.map((anomaly) => partsOf(anomaly).order);
  const ordering = orders.includes(2) ? 'realtime' : orders.includes(1) ? 'process' : undefined;
  const candidates = verdict.anomalies.flatMap((anomaly) => {
    const [shown] = casesOf(verdict, anomaly);
    const missed = shown === undefined || ordering === undefined ? undefined : missedWrite(shown, ordering, lines);
    return shown === undefined ? [] : [{ anomaly, shown, missed }];
  });
  // A missed write that had already completed explains most other anomalies, so it outranks all but the simplest.
  const rankOf = ({ anomaly, missed }: (typeof candidates)[number]): number => {
    const { base, order } = partsOf(anomaly);
    const rank = rankOfAnomaly(base) + 100 * order;
    return missed === undefined ? rank : Math.min(rank, missed.isLost ? 0.5 : 1.5);
  };
  const [simplest] = candidates.sort((a, b) => rankOf(a) - rankOf(b));
  if (simplest === undefined) return undefined;
  const { anomaly, shown, missed } = simplest;
  if (missed !== undefined && rankOf(simplest) > 0) {
    const { isLost, isUnseen, evidence, writer, reader } = missed;
    const nodes = [reader.node].filter((node) => node !== undefined);
    const proofLines = [writer.completion ?? writer.index, reader.completion ?? reader.index];
    const isMissingAfterRestart = isUnseen && isRestartBetween(writer, reader, results, lines);
    const violation = isLost ? lostWrite : isMissingAfterRestart ? missingAfterRestart : staleRead;
    return { violationKind: violation, checker, code: anomaly, evidence, lines: proofLines, nodes };
  }
  const { base } = partsOf(anomaly);
  const opLines = linesOfSpans(spansOf(lines, shown.ops));
  const key = shown.key === undefined ? '' : `Key ${displayValue(shown.key as never, 40)}: `;
  // A transactional model may also check single register ops, which need different wording.
  if (shown.ops.every((line) => ['read', 'write', 'cas'].includes(lines.op(line).f)) && base !== 'garbage-read') {
    const [violation, sentence] = registerAnomalies[base] ?? [noCausalOrder, noOrderSentence];
    const evidence = `${key}${sentence}`;
    return { violationKind: violation, checker, code: anomaly, evidence, lines: opLines, needsRest: true };
  }
  const evidence = `${key}${describeAnomaly(anomaly)?.replace(/^[^:.]+: (\w)/, (_, letter) => letter.toUpperCase()) ?? explanationOf(shown).at(-1) ?? anomaly}`;
  const violation = violationKindOfAnomaly(base, shown.steps);
  // The version order may have been inferred from any later read.
  return { violationKind: violation, checker, code: anomaly, evidence, lines: opLines, needsRest: true };
}

const noOrderSentence = 'No order of the writes respects causality and explains these reads.';

/** The register anomalies that have a specific headline, with their evidence sentences. */
const registerAnomalies: Readonly<Record<string, readonly [ViolationKind, string]>> = {
  G1a: [failedWriteSeen, 'A read returned the value of a write that failed.'],
  'causality-violation': [
    violationKindOfAnomaly('causality-violation'),
    'A read missed a write that causally precedes it.',
  ],
};

/** Describes a linearizability violation. It gets a specific name if the checker identified the conflicting ops. */
function fromLinearizability(results: CheckedResults, lines: Lines): Candidate | undefined {
  const { checkers, nodeChanges = [] } = results;
  const [first] = violationsOf({ checkers });
  if (first === undefined || explanationOf(first.failure).length === 0) return undefined;
  const { checker, failure } = first;
  const { clash, completion, key } = failure;
  const keyPrefix = key === null ? '' : `Key ${displayValue(key, 40)}: `;
  const firstLine = clash?.by ?? clash?.op ?? invocationOf(lines, completion) ?? completion;
  const premises = failure.conflict ?? failure.minimal;
  const common = { checker, lines: [firstLine, completion].sort((a, b) => a - b), premises };
  const evidence = `${keyPrefix}${explanationOf(failure).at(-1)}`;
  const node = completion < 0 ? undefined : (lines.op(completion).node ?? lines.op(clash?.op ?? completion).node);
  const nodes = node === undefined ? [] : [node];
  if (clash === undefined) return { ...common, violationKind: notLinearizable, evidence, nodes };
  if (clash.kind === 'never-written') return { ...common, violationKind: phantomRead, evidence, nodes };
  if (clash.kind === 'failed-write') return { ...common, violationKind: failedWriteSeen, evidence, nodes };
  const violation = kindOfOverwritten(clash, failure, results, lines);
  const splitBrain = violation === staleRead ? describeSplitBrain(nodeChanges, lines, completion) : '';
  return { ...common, violationKind: violation, evidence: `${evidence}${splitBrain}`, nodes };
}

/** The roles that only one node should have at a time, unlike a coordinator or a proposer. */
const exclusiveRoles: ReadonlySet<string> = new Set(['leader', 'primary', 'master', 'active']);

/** Returns a sentence with a leading space if several nodes claimed an exclusive role at a history line. */
function describeSplitBrain(changes: readonly NodeChange[], lines: Lines, line: number): string {
  const primaries = primariesAt(changes, certainUntilNs(lines, line));
  const [title = '', ...others] = new Set(primaries.map(titlesOf(changes)));
  if (primaries.length < 2 || others.length > 0 || !exclusiveRoles.has(title)) return '';
  // A system that has several leaders before any fault has one for each shard.
  const [fault] = readFaults(lines, []).windows;
  if (fault !== undefined && primariesAt(changes, fault.startNs).length > 1) return '';
  const all = primaries.length === 2 ? 'both' : 'all';
  return ` ${displayList(primaries.map(({ node }) => node))} ${all} believed they were the ${title} (split brain).`;
}

/**
 * Classifies an op that observed an overwritten value. The newer write is considered lost if later ops built on the old
 * value or the last reads still return it. Otherwise the read was merely stale.
 */
function kindOfOverwritten(
  { op, by }: Clash,
  { key }: KeyFailure,
  results: CheckedResults,
  lines: Lines,
): ViolationKind {
  const spans = readSpans(lines, (line) => valuesEqual(line.key ?? null, key));
  const overwriter = spans.find(({ index }) => index === by);
  const impossible = spans.find(({ index }) => index === op);
  if (overwriter?.completion === undefined || impossible === undefined) return staleRead;
  const [seen, newer] = [valueSeenBy(impossible), valueAfter(overwriter)];
  const buildsOnOldValue = ({ f, input, type }: Span): boolean =>
    type === 'ok' && f === 'cas' && isArray(input) && valuesEqual(input[0]!, seen);
  if (buildsOnOldValue(impossible)) return buildsOnOldValue(overwriter) ? lostUpdate : lostWrite;
  // If the old value is written again, later ops may legitimately observe it.
  const rewrite = spans.find(
    ({ index, f, input, type }) =>
      index > by! &&
      type !== 'fail' &&
      f !== 'read' &&
      valuesEqual(f === 'cas' && isArray(input) ? input[1]! : input, seen),
  );
  const end = rewrite?.index ?? Number.POSITIVE_INFINITY;
  const later = spans.filter(({ index, type }) => index > overwriter.completion! && index < end && type === 'ok');
  if (later.some(buildsOnOldValue)) return lostWrite;
  const reads = later.filter(({ input }) => input === null);
  const isNewerSeen = reads.some(({ output }) => valuesEqual(output, newer));
  // The nodes have converged by the final reads, so one of those is conclusive.
  const readsNeeded = op > finalReadsIn(lines) ? 1 : 2;
  const isOldToTheEnd =
    reads.length >= readsNeeded && reads.slice(-readsNeeded).every(({ output }) => valuesEqual(output, seen));
  if (!isNewerSeen && isOldToTheEnd) return lostWrite;
  const isSeenLater = reads.some(({ index, output }) => index > op && valuesEqual(output, newer));
  return !isSeenLater && isRestartBetween(overwriter, impossible, results, lines) ? missingAfterRestart : staleRead;
}

/**
 * Whether a node that should have had the write restarted before the op that missed it completed. That covers the nodes
 * that served the two ops and the leaders. Returns false during a split brain, which explains the miss by itself.
 */
function isRestartBetween(write: Span, missing: Span, { nodeChanges = [] }: CheckedResults, lines: Lines): boolean {
  const [fromNs, toNs] = [write.endNs ?? write.startNs, missing.endNs ?? missing.startNs];
  const leaders = leadersAt(nodeChanges, toNs);
  if (leaders.length > 1) return false;
  const informedNodes = new Set([write.node, missing.node, ...leadersAt(nodeChanges, fromNs), ...leaders]);
  const { windows } = readFaults(lines, []);
  const killed = windows.filter(({ f, healed, to, from }) => {
    const isBetween = from > write.index && to < (missing.completion ?? missing.index);
    return healed && isBetween && inverses.start?.some((name) => name === f);
  });
  // In a shrunk run, healing restarts nodes just after the last response but within the same instant. Exclude those.
  const past = nodeChanges.filter(({ time }) => time >= write.startNs && time + instantNs <= toNs);
  const crashed = new Set<string>();
  const restarted = past.filter(({ node, role }) => (role === 'down' ? !crashed.add(node) : crashed.has(node)));
  return [...killed.flatMap(({ nodes }) => nodes), ...restarted.map(({ node }) => node)].some((node) =>
    informedNodes.has(node),
  );
}

/** Describes a bounded-staleness violation. The verdict names only the read, so this searches for the missed write. */
function fromStaleness(
  checker: string,
  verdict: Verdict,
  results: CheckedResults,
  lines: Lines,
): Candidate | undefined {
  const { completion, staleMsMax } = verdict;
  if (typeof completion !== 'number' || typeof staleMsMax !== 'number' || completion >= lines.length) return undefined;
  const { key = null } = lines.op(completion);
  const spans = readSpans(lines, (op) => valuesEqual(op.key ?? null, key));
  const read = spans.find((span) => span.completion === completion);
  if (read === undefined) return undefined;
  const common = { checker, nodes: read.node === undefined ? [] : [read.node] };
  const source = spans.find(({ f, input }) => f === 'write' && valuesEqual(input, read.output));
  const write = spans.find(
    ({ f, type, index, endNs = Number.POSITIVE_INFINITY }) =>
      f === 'write' &&
      type === 'ok' &&
      (source === undefined ? read.output === null : index > (source.completion ?? lines.length)) &&
      endNs < read.startNs - staleMsMax * 1e6,
  );
  if (write?.endNs === undefined) {
    const { evidence } = fromReason(checker, verdict, lines);
    return { ...common, violationKind: tooOld, evidence, lines: [read.index, completion] };
  }
  const keyPrefix = key === null ? '' : `Key ${displayValue(key, 40)}: `;
  const [old, newer] = [read.output, write.input].map((value) => displayValue(value, 60));
  const age = displayMs((read.startNs - write.endNs) / 1e6);
  const evidence = `${keyPrefix}Process ${read.process} read ${old} at ${displayTime(read.endNs ?? read.startNs)}, but the write of ${newer} had completed ${age} before the read began. The staleness bound is ${displayMs(staleMsMax)}.`;
  const isSeenLater = spans.some(
    ({ index, f, output }) => index > read.index && f === 'read' && valuesEqual(output, write.input),
  );
  const violation = !isSeenLater && isRestartBetween(write, read, results, lines) ? missingAfterRestart : tooOld;
  return { ...common, violationKind: violation, evidence, lines: [write.index, completion] };
}

const valueSeenBy = ({ f, input, output }: Span): Value => (f === 'cas' && isArray(input) ? input[0]! : output);

/** Returns the register's value after the op. */
const valueAfter = ({ f, input, output }: Span): Value =>
  f === 'cas' && isArray(input) ? input[1]! : input === null ? output : input;

/** Returns the index at which the final reads start, or the history's length if there are none. */
function finalReadsIn(lines: Lines): number {
  for (let index = lines.length - 1; index >= 0; index--) {
    const { process, f, value } = lines.op(index);
    if (process === 'nemesis' && f === 'phase' && value === 'final-reads') return index;
  }
  return lines.length;
}

/** Returns the nodes that believed they were the leader at `timeNs`. */
const leadersAt = (changes: readonly NodeChange[], timeNs: number): readonly string[] =>
  primariesAt(changes, timeNs).map(({ node }) => node);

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
  commands: 'Test command failed',
  'final-checks': 'Final check failed',
  stats: 'Requests never succeeded',
  'final-reads': 'Final reads failed',
};

/** Describes the earliest violation of an assertion in the system's own code or in a test command. */
function fromAssertions({ checkers }: CheckedResults): Candidate | undefined {
  const [violation] = (checkers.assertions as Partial<AssertionsVerdict> | undefined)?.violated ?? [];
  if (violation === undefined) return undefined;
  const name = `Assertion "${truncate(displayText(violation.message), 100)}" violated`;
  return {
    violationKind: { name, at: 'none' },
    advice: `The output of ${displayText(violation.node)} is in the run's folder.`,
    checker: 'assertions',
    evidence: `${describeViolation(violation)}.`,
    lines: [],
    timeNs: null,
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
  const { reason = '' } = verdict;
  const evidence = `${reason.charAt(0).toUpperCase()}${reason.slice(1).replace(/\.$/, '')}.`;
  if (checker === 'thresholds') {
    const advice = 'See the charts in the report for when ops failed or were slow.';
    return {
      violationKind: { name: 'Performance threshold not met', at: 'none' },
      advice,
      checker,
      evidence,
      lines: [],
      nodes: [],
    };
  }
  const name =
    checker === 'recovery'
      ? nameOfFailedRecovery(verdict)
      : checker === 'availability'
        ? nameOfUnavailability(verdict)
        : reasonHeadlines[checker];
  if (name === undefined) return fromCustomVerdict(checker, verdict, evidence, lines);
  const advice = "The nodes' logs are in the run's folder.";
  return { violationKind: { name, at: 'none' }, advice, checker, evidence, lines: [], timeNs: null, nodes: [] };
}

const customNameMax = 120;

/** Uses the reason of a custom checker as the headline, and its `ops`, which are calls or indexes, as the evidence. */
function fromCustomVerdict(checker: string, { reason, ops }: Verdict, sentence: string, lines: Lines): Candidate {
  const name = reason ? truncate(displayText(sentence.slice(0, -1)), customNameMax) : `The ${checker} check failed`;
  const indexes = (Array.isArray(ops) ? ops : []).map((op) => op?.index ?? op);
  return {
    violationKind: { name, at: 'none' },
    checker,
    evidence: reason && sentence.length > customNameMax ? sentence : '',
    lines: linesOfSpans(spansOf(lines, indexes)),
    nodes: [],
    needsRest: true,
  };
}

/** Returns the distinct nodes that the evidence involves. */
function nodesOf({ violationKind: { at }, evidence }: Candidate, ops: readonly Span[]): readonly string[] {
  // Extract the node names from the evidence sentence.
  if (at === 'none') return [...new Set([...evidence.matchAll(/\bnode (\S+) had\b/gi)].map(([, node]) => node!))];
  if (at === 'all') return [...new Set(ops.flatMap(({ node }) => node ?? []))];
  const last = ops.toSorted((a, b) => (a.completion ?? a.index) - (b.completion ?? b.index)).at(-1);
  return last?.node === undefined || (at === 'missing' && last.f === ops[0]?.f) ? [] : [last.node];
}
