/** Finds the evidence that a run has set aside, and decides whether it prevents a pass. */

import type { Verdict } from '../../checkers/checker.ts';
import { checkSafely } from '../../checkers/checker.ts';
import { groupBy } from '../../checkers/group-by.ts';
import { countFaults } from '../../checkers/properties/faults.ts';
import { isOutage } from '../../checkers/properties/majority-served.ts';
import { lineOfPhase } from '../../checkers/properties/phases.ts';
import type { TotalQueueVerdict } from '../../checkers/properties/total-queue.ts';
import { displayText, plural, truncate } from '../../history/display.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { declaredRefusal, isDeclaredRefusal, isUnexpectedReply, unexpectedReply } from '../../history/refusal.ts';
import { nsAsSeconds, nsPerMs } from '../../history/time-units.ts';
import { valueKey } from '../../history/value.ts';
import type { Test } from '../parts/test.ts';
import { episodeFaultsOf } from '../schedule/episodes/episode-syntax.ts';
import { readTimedFault } from '../schedule/fault-syntax.ts';
import { maskCredentials } from '../secrets/secrets.ts';
import { beginsFault, faultOpsOf } from '../spec/fault.ts';
import { clientNodesOf } from '../systems/roles.ts';
import type { ServerDefinition } from '../systems/server-definition.ts';
import type { ExcusedExit, Execution, NodeExit } from './execution.ts';
import { floodGapOf } from './flood.ts';
import { quoteLogBriefly } from './log-tail.ts';
import { isUnexplainedStart, retriedStartsOf } from './node-exits.ts';
import { type RunGap, runGapKinds } from './run-gap-kinds.ts';
import type { SkippedCheck } from './skipped-checks.ts';

interface CheckedRun {
  readonly test: Test;
  readonly history: History;
  readonly execution: Execution;
  readonly checkers: Readonly<Record<string, Verdict>>;
  readonly skippedChecks: readonly SkippedCheck[];
}

/** Something that has happened, with a function that quotes it. */
interface Occurrence {
  /** Usually a node. */
  readonly subject: string;
  quote(): string;
}

const quotedLengthMax = 200;

/** Takes linear time, and checks the history a second time if it has unexpected replies to reads. */
export function gapsOfRun(run: CheckedRun): readonly RunGap[] {
  const { test, execution } = run;
  if (execution.startFailure !== undefined) return [];
  return [
    ...(execution.flood === undefined ? [] : [floodGapOf(execution.flood)]),
    ...(test.system.kind === 'server' ? serverGaps(run, test.system) : []),
    ...gapOf('excused-exit', (execution.excusedExits ?? []).map(ofExit)),
    ...skippedCheckGaps(run.skippedChecks),
    ...gapOf('fault-not-fired', unfiredFaults(run)),
  ];
}

function serverGaps(run: CheckedRun, { clusterFile }: ServerDefinition): readonly RunGap[] {
  const { test, history, execution } = run;
  const completions = [...history.clientInvocations()].flatMap((line) => {
    const completion = history.completionOf(line);
    return completion < 0 ? [] : [history.op(completion)];
  });
  const retried = retriedStartsOf(execution.exits ?? [], test, history);
  const unexplained = retried.filter((exit) => isUnexplainedStart(exit, test, history));
  return [
    ...(clusterFile === undefined ? [] : clusterGaps(run, completions)),
    ...unexpectedReplies(run, completions),
    ...excusedLoss(run, completions),
    ...gapOf('retried-start', retried.filter((exit) => !unexplained.includes(exit)).map(ofExit)),
    ...gapOf('unexplained-start', unexplained.map(ofExit), true),
    ...gapOf('declared-refusal', completions.filter(({ error }) => isDeclaredRefusal(error)).map(ofOp)),
  ];
}

/** Whether an op's error is a reply of its node. A client throws an error if a connection breaks. */
const hasErrorReply = ({ error }: Op, { thrownErrors = [] }: Execution): boolean =>
  error !== undefined && !isOutage(error) && !thrownErrors.includes(String(error));

const hasFaults = (history: History): boolean => Object.keys(countFaults(history)).length > 0;

function gapOf(code: RunGap['code'], occurrences: readonly Occurrence[], preventsPass = false): readonly RunGap[] {
  const [first] = occurrences;
  if (first === undefined) return [];
  const subjects = [...new Set(occurrences.map(({ subject }) => subject))].sort();
  const example = displayText(maskCredentials(first.quote()));
  return [
    { code, subjects, ...runGapKinds[code], count: occurrences.length, example, ...(preventsPass && { preventsPass }) },
  ];
}

const ofOp = ({ node = '', f, time, error }: Op): Occurrence => ({
  subject: node,
  quote() {
    const reply = truncate(
      maskCredentials(String(error).replace(unexpectedReply, '').replace(declaredRefusal, '')),
      quotedLengthMax,
    );
    return `${node} answered the ${f} at ${nsAsSeconds(time)} with "${reply}".`;
  },
});

const ofExit = ({ node, time, log }: NodeExit | ExcusedExit): Occurrence => ({
  subject: node,
  quote: () => `${node} exited at ${nsAsSeconds(time)}. ${quoteLogBriefly(log)}`,
});

function skippedCheckGaps(skipped: readonly SkippedCheck[]): readonly RunGap[] {
  const replicas = skipped.flatMap(({ nodes = [], reason }) =>
    nodes.map((node) => ({ subject: node, quote: () => `${reason}.` })),
  );
  const others = skipped
    .filter(({ nodes }) => nodes === undefined)
    .map(({ check, reason }) => ({ subject: check, quote: () => `${check}: ${reason}.` }));
  return [...gapOf('replica-not-compared', replicas), ...gapOf('skipped-check', others)];
}

/** The history does not say which entry a fault came from, so this compares their numbers for each kind. */
function unfiredFaults({ test: { spec, nodeIds }, history }: CheckedRun): readonly Occurrence[] {
  if (spec.schedule === undefined) return [];
  const timed = spec.schedule.faults.map((text) => readTimedFault(text, nodeIds, spec.roles));
  const injected = countFaults(history);
  const planned = [...timed, ...episodeFaultsOf(spec)].map(({ fault }) => fault.f).filter(beginsFault);
  return [...groupBy(planned, (f) => f)].flatMap(([f, entries]) => {
    const fired = injected[f] ?? 0;
    const quote = (): string => `${fired} of ${plural(entries.length, `scheduled ${f} fault`)} fired.`;
    return entries.slice(fired).map(() => ({ subject: f, quote }));
  });
}

const isFailedRead = ({ type, f }: Op): boolean => type === 'fail' && f === 'read';

/** Returns a reply without its numbers, which may be a key or a node. */
const formOf = ({ error }: Op): string => String(error).replace(unexpectedReply, '').replace(/\d+/g, '#');

/** A change with an unknown outcome hides nothing, because every checker allows for both. A failed read is dropped. */
function unexpectedReplies(run: CheckedRun, completions: readonly Op[]): readonly RunGap[] {
  const { test, history, execution, checkers } = run;
  const failedReads = completions.filter(
    (op) => isFailedRead(op) && hasErrorReply(op, execution) && !isDeclaredRefusal(op.error),
  );
  const unknownChanges = completions.filter(({ type, error }) => type === 'info' && isUnexpectedReply(error));
  // A protocol may have no way to mark an error. But neither data nor an acknowledgment would answer both kinds of op.
  const formsOfChanges = new Set(unknownChanges.map(formOf));
  const isRefusal = (op: Op): boolean => typeof op.value !== 'number' && formsOfChanges.has(formOf(op));
  const refusals = new Set(failedReads.filter((op) => !isUnexpectedReply(op.error) || isRefusal(op)));
  const formsOfRefusals = new Set([...refusals].map(formOf));
  const reads = failedReads.filter((op) => !refusals.has(op));
  const changes = unknownChanges.filter((op) => !formsOfRefusals.has(formOf(op)));
  const readLines = new Set(reads.map(({ index }) => index));
  const atFaceValue = (op: Op): Op => {
    const { error: _, ...others } = op;
    return readLines.has(op.index) ? { ...others, type: 'ok' } : op;
  };
  const taken = reads.length > 0 && History.from([...history.ops()].map(atFaceValue));
  const wouldFail =
    taken &&
    test.checkers.some((each) => checkers[each.name]?.valid === true && checkSafely(each, taken).valid === false);
  // A reply with a value is the better example.
  const valuesFirst = [...reads.filter(({ value }) => value !== null), ...reads.filter(({ value }) => value === null)];
  const isClusterFile = test.system.kind === 'server' && test.system.clusterFile !== undefined;
  return [
    ...gapOf('unexpected-read', valuesFirst.map(ofOp), wouldFail),
    ...gapOf('unexpected-change', changes.map(ofOp)),
    // Other clients classify their errors themselves.
    ...gapOf('presumed-refusal', isClusterFile ? [...refusals].map(ofOp) : []),
  ];
}

/** Only a fault explains why a server would take an element and not deliver it. */
function excusedLoss({ history, execution, checkers }: CheckedRun, completions: readonly Op[]): readonly RunGap[] {
  const { valid, missingCount = 0 }: Partial<TotalQueueVerdict> = checkers['total-queue'] ?? {};
  if (valid !== true || missingCount === 0) return [];
  const unknown = completions.filter(({ type, f }) => type === 'info' && f === 'dequeue');
  const refusals = repeatedRefusals(history, execution, completions);
  const refused = unknown.filter((op) => refusals.has(op));
  const preventsPass = !hasFaults(history) || missingCount > unknown.length - refused.length;
  const examples = (preventsPass && refused.length > 0 ? refused : unknown).map(ofOp);
  return gapOf('excused-loss', examples, preventsPass).map((gap) => ({ ...gap, count: missingCount }));
}

/** A deposed leader replies to its pending requests late, and has served or been silent before. */
const refusalNsMax = 50 * nsPerMs;

/** Returns the ops to which a node that was already refusing has promptly replied with an error. At face value, they had no effect. */
function repeatedRefusals(history: History, execution: Execution, completions: readonly Op[]): ReadonlySet<Op> {
  const refusals = new Set<Op>();
  const latest = new Map<string | undefined, Op>();
  for (const op of completions.toSorted((a, b) => a.index - b.index)) {
    const previous = latest.get(op.node);
    const invokedNs = history.time(history.invocationOf(op.index));
    const isPrompt = op.time - invokedNs < refusalNsMax;
    const wasRefusing = previous !== undefined && previous.time <= invokedNs && hasErrorReply(previous, execution);
    if (wasRefusing && isPrompt && hasErrorReply(op, execution)) refusals.add(op);
    latest.set(op.node, op);
  }
  return refusals;
}

/** The nodes of a cluster file are replicas, and only the user's lines say how they find each other and how clients reach them. */
function clusterGaps({ test, history, execution }: CheckedRun, completions: readonly Op[]): readonly RunGap[] {
  const nodes = clientNodesOf(test);
  if (nodes.length < 2) return [];
  const isolated = nodes.filter((node) => execution.contacts?.withPeers.includes(node) === false);
  const opsOf = (node: string): readonly Op[] => completions.filter((op) => op.node === node);
  const unreached = isolated.filter((node) => !execution.contacts!.withClients.includes(node));
  const firstRefusalsOf = (candidates: readonly string[]): readonly Occurrence[] =>
    candidates.map(opsOf).flatMap((ops) => (ops.every(({ type }) => type !== 'ok') ? ops.slice(0, 1).map(ofOp) : []));
  const idle = firstRefusalsOf(isolated.filter((node) => !unreached.includes(node)));
  const failed = failedFinalReads(history, nodes, completions);
  const broken = failed.filter((op) => !hasErrorReply(op, execution));
  // Each client's first request after a restart may find its connection closed.
  const refused = broken.length > test.spec.concurrency ? failed : failed.filter((op) => hasErrorReply(op, execution));
  const undeclared = refused.filter(({ error }) => !isDeclaredRefusal(error));
  return [
    // A run without faults claims nothing about replication.
    ...gapOf('isolated-node', idle, hasFaults(history)),
    ...gapOf(
      execution.contacts === undefined ? 'unconfirmed-node' : 'unread-node',
      firstRefusalsOf(nodes.filter((node) => !isolated.includes(node))),
    ),
    ...gapOf(
      'unreached-node',
      unreached.map((node) => ({
        subject: node,
        quote: () => `The history has ${plural(opsOf(node).length, 'op')} of ${node}.`,
      })),
      true,
    ),
    ...gapOf('refused-final-read', (undeclared.length > 0 ? undeclared : refused).map(ofOp), undeclared.length > 0),
  ];
}

/**
 * If some node refuses reads even without faults, any node may do so after a change of the leader. A refusal then counts only if its
 * node answers other final reads, and several nodes return the key, because the nodes may hold different shards.
 */
function failedFinalReads(history: History, nodes: readonly string[], completions: readonly Op[]): readonly Op[] {
  const finalLine = lineOfPhase(history, 'final-reads');
  if (finalLine === undefined) return [];
  const reads = completions.filter(({ f }) => f === 'read');
  const firstFaultNs = faultOpsOf(history)[0]?.time ?? history.time(finalLine);
  const servingNodesOf = (ops: readonly Op[]): ReadonlySet<string | undefined> =>
    new Set(ops.filter(({ type }) => type === 'ok').map(({ node }) => node));
  const servingAtFirst = servingNodesOf(reads.filter(({ time }) => time < firstFaultNs));
  const haveAllServed = nodes.every((node) => servingAtFirst.has(node));
  const finalReads = reads.filter(({ time }) => time >= history.time(finalLine));
  const lastReads = [...new Map(finalReads.map((op) => [valueKey([op.node ?? '', op.key ?? null]), op])).values()];
  const servingAtLast = servingNodesOf(lastReads);
  const keyOf = ({ key = null }: Op): string => valueKey(key);
  const present = groupBy(
    lastReads.filter(({ type, value }) => type === 'ok' && value !== null),
    keyOf,
  );
  return lastReads.filter((op) => {
    if (op.type !== 'fail' || isOutage(op.error)) return false;
    const holders = present.get(keyOf(op))?.length ?? 0;
    return haveAllServed ? holders > 0 : holders > 1 && servingAtLast.has(op.node);
  });
}
