/** Names a violation of a consistency model by what clients observed, such as a stale read or a lost write. */

import type { Verdict } from '../../checkers/checker.ts';
import { explanationOf } from '../../checkers/explained.ts';
import type { Clash, KeyFailure } from '../../checkers/linearizable/evidence.ts';
import type { ViolationKind } from '../../checkers/properties/headlines.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import { inverses } from '../../harness/spec/fault.ts';
import { displayList, displayMs, displayTime, displayValue } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { isArray, type Value, valuesEqual } from '../../history/value.ts';
import { describeAnomaly, partsOf } from './anomaly-definitions.ts';
import { readFaults } from './fault-windows.ts';
import { asSentence } from './field-text.ts';
import type { Candidate, CheckedResults } from './headline.ts';
import { missedWrite } from './missed-write.ts';
import { certainUntilNs, instantNs, primariesAt, titlesOf } from './roles.ts';
import { invocationOf, type Lines, linesOfSpans, readSpans, type Span, spansOf } from './spans.ts';
import { casesOf, isTransactional, type Violation, violationsOf } from './verdict.ts';
import {
  failedWriteSeen,
  isLoss,
  lostUpdate,
  lostWrite,
  missingAfterRestart,
  noCausalOrder,
  notLinearizable,
  phantomRead,
  rankOfAnomaly,
  staleRead,
  tooOld,
  violationKindOfAnomaly,
} from './violation-kinds.ts';

/** Picks the simplest anomaly that the requested models prohibit. */
export function fromTransactions(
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

/** Computing and naming a counterexample is costly, except in comparison with a run of servers. */
const namedFailuresMax = 10;

/** Describes the first linearizability violation that is a lost write, or otherwise the first of all. */
export function fromLinearizability(results: CheckedResults, lines: Lines): Candidate | undefined {
  const isCostlyRun = (results.cost ?? results.load) !== undefined;
  const violations = violationsOf(results).slice(0, isCostlyRun ? namedFailuresMax : 1);
  const candidates = violations
    .filter(({ failure }) => explanationOf(failure).length > 0)
    .map((violation) => fromCounterexample(violation, results, lines));
  return candidates.find(isLoss) ?? candidates[0];
}

/** The violation gets a specific name if the checker identified the conflicting ops. */
function fromCounterexample({ checker, failure }: Violation, results: CheckedResults, lines: Lines): Candidate {
  const { nodeChanges = [] } = results;
  const { clash, completion, key } = failure;
  const keyPrefix = key === null ? '' : `Key ${displayValue(key, 40)}: `;
  const firstLine = clash?.by ?? clash?.op ?? invocationOf(lines, completion) ?? completion;
  const premises = failure.conflict ?? failure.minimal;
  const common = { checker, lines: [firstLine, completion].sort((a, b) => a - b), premises };
  const evidence = `${keyPrefix}${explanationOf(failure).at(-1)}`;
  const node = completion < 0 ? undefined : (lines.op(completion).node ?? lines.op(clash?.op ?? completion).node);
  const nodes = node === undefined ? [] : [node];
  const isStaleRead = checker === 'linearizable' && completion >= 0 && onlyReadsRegister(lines.op(completion));
  if (clash === undefined) return { ...common, violationKind: notLinearizable, evidence, nodes, isStaleRead };
  if (clash.kind === 'never-written') return { ...common, violationKind: phantomRead, evidence, nodes };
  if (clash.kind === 'failed-write') return { ...common, violationKind: failedWriteSeen, evidence, nodes };
  const violation = kindOfOverwritten(clash, failure, results, lines);
  const splitBrain = violation === staleRead ? describeSplitBrain(nodeChanges, lines, completion) : '';
  return { ...common, violationKind: violation, evidence: `${evidence}${splitBrain}`, nodes, isStaleRead };
}

const onlyReadsRegister = ({ f, type, value }: Op): boolean =>
  (f === 'read' && !isArray(value)) || (f === 'cas' && type === 'fail');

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
 * value or if it never reappears, and the old value remains in the final reads or on the nodes that had the write.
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
  if (reads.some(({ index, output }) => index > op && valuesEqual(output, newer))) return staleRead;
  const lastReads = reads.slice(reads.findLastIndex(({ output }) => !valuesEqual(output, seen)) + 1);
  const lastRead = lastReads.at(-1);
  // The nodes have converged by the final reads, so one of those is conclusive, unless another has the write.
  const finalReads = finalReadsIn(lines);
  const isInFinalReads = reads.some(({ index, output }) => index > finalReads && valuesEqual(output, newer));
  if (lastRead !== undefined && lastRead.index > finalReads) return isInFinalReads ? staleRead : lostWrite;
  const hasRestart = isRestartBetween(overwriter, impossible, results, lines);
  // Without a restart, even the writer's node may merely lag behind the one to which it has forwarded the write.
  const isGoneFromWriter = lastReads.some(({ node }) => node === overwriter.node && (hasRestart || node === undefined));
  if (lastReads.length > 1 && isGoneFromWriter) return lostWrite;
  if (isRolledBack(overwriter, impossible, spans, lines)) return lostWrite;
  return hasRestart ? missingAfterRestart : staleRead;
}

const rolledBackReadsMin = 3;

/**
 * Whether several nodes had a write, and all of them return the old value after the faults have ended, until a later write
 * replaces it. A replica that only lags never had the newer value.
 */
function isRolledBack(write: Span, missing: Span, spans: readonly Span[], lines: Lines): boolean {
  const faults = readFaults(lines, []).windows.filter(({ from }) => from < missing.index);
  if (faults.length === 0 || faults.some(({ to }) => to > missing.index)) return false;
  const reads = spans.filter(({ f, type }) => f === 'read' && type === 'ok');
  const later = reads.filter(({ index }) => index >= missing.index);
  const next = later.find(({ output }) => !valuesEqual(output, missing.output));
  const isCatchingUp = next && spans.some((op) => op.index < write.index && valuesEqual(valueAfter(op), next.output));
  const oldReads = later.filter(({ index }) => next === undefined || index < next.index);
  if (isCatchingUp || oldReads.length < rolledBackReadsMin) return false;
  const witnesses = [write, ...reads.filter(({ output }) => valuesEqual(output, valueAfter(write)))];
  const nodes = new Set(witnesses.map(({ node }) => node));
  return nodes.size > 1 && [...nodes].every((node) => oldReads.some((read) => read.node === node));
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
export function fromStaleness(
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
    const evidence = asSentence(verdict.reason ?? '');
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
