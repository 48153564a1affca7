/** Finds the evidence that a run has set aside, and decides whether it prevents a pass. */

import type { Verdict } from '../../checkers/checker.ts';
import { checkSafely } from '../../checkers/checker.ts';
import { groupBy } from '../../checkers/group-by.ts';
import { countFaults } from '../../checkers/properties/faults.ts';
import { isOutage } from '../../checkers/properties/majority-served.ts';
import { lineOfPhase } from '../../checkers/properties/phases.ts';
import type { TotalQueueVerdict } from '../../checkers/properties/total-queue.ts';
import { capitalize, displayText, plural, truncate } from '../../history/display.ts';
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
import { describeEvidenceGap, type EvidenceGap } from './gaps.ts';
import { quoteLogBriefly } from './log-tail.ts';
import { isUnexplainedStart, retriedStartsOf } from './node-exits.ts';
import type { SkippedCheck } from './skipped-checks.ts';

/** The rules under which a run sets evidence aside. Each reason is a clause, and each remedy a sentence. */
export const runGapKinds = {
  'unexpected-read': {
    reason: 'a read got a reply that is neither an error nor a known answer, and was counted as failed',
    remedy: 'If such a reply is a refusal, add "refusal: TEXT" to the cluster file, with text that only refusals have.',
  },
  'unexpected-change': {
    reason: 'a change got a reply that is neither an error nor a known acknowledgment, so its outcome is unknown',
    remedy:
      'If that reply promises that a write is stored, add "ok: TEXT" to the cluster file. If it is a refusal, add "refusal: TEXT".',
  },
  'presumed-refusal': {
    reason: 'a read got a reply without data, or reads and changes got the same reply, which was taken as a refusal',
    remedy: 'If such a reply means that the key is missing, add "missing: TEXT" to the cluster file.',
  },
  'declared-refusal': {
    reason: 'a reply matched "refusal" in the cluster file, so its op was taken to have had no effect',
    remedy: 'Check that the server never applies a request to which it gives this reply.',
  },
  'refused-final-read': {
    reason: 'a node that serves reads refused final reads that others answered, so its data was not checked',
    remedy:
      'If this reply means that the key is missing, add "missing: TEXT" to the cluster file. If the node may refuse, add "refusal: TEXT".',
  },
  'excused-loss': {
    reason: 'acknowledged elements were never dequeued, but dequeues with an unknown outcome may have taken them',
    remedy: 'If this reply means that nothing was dequeued, add "refusal: TEXT" to the cluster file.',
    caveat: 'some acknowledged elements were never dequeued',
  },
  'isolated-node': {
    reason: 'a node exchanged no data with any other node during the run, and served no request',
    remedy:
      'Correct the address at which it joins. To wait until it has joined, add "setUp: REQUEST => TEXT" to the cluster file.',
    caveat: 'some nodes took no part',
  },
  'unconfirmed-node': {
    reason: 'a node served no request, and only the simulator shows whether it replicates',
    remedy: 'Run the test once with --runtime sim, or let the node answer reads.',
    caveat: 'some nodes were not seen to take part',
  },
  'unreached-node': {
    reason: 'a node received no data at all, although the history has ops of it',
    remedy: 'Put {ip}:{port} where the request lines have an address.',
  },
  'retried-start': {
    reason: 'a node exited while it started, and ftest started it again, as a service manager would',
    remedy: 'Check that its log names a missing peer as the reason.',
  },
  'unexplained-start': {
    reason: 'a node exited while it started, before it had tried to reach any peer, and only a later start worked',
    remedy:
      'Fix the error in its log. If it needs a step before each start, such as removing a lock file, add that to its start line.',
  },
  'excused-exit': {
    reason: 'a node exited after a fault of its disk or of a system call, which excuses that',
    remedy: 'Check that its log names that fault as the reason.',
  },
  'replica-not-compared': {
    reason: 'the data of a replica was not compared with that of the others',
    remedy: 'Give the target digests, or let the node answer reads.',
  },
  'skipped-check': {
    reason: 'a check that the target declares could not be made',
    remedy: 'Run the test once in a way that allows this check.',
  },
  'fault-not-fired': {
    reason: 'a scheduled fault had no effect, because its node was down or its trigger did not occur',
    remedy: 'The verdict does not cover it.',
  },
} as const;

export type RunGap = EvidenceGap<keyof typeof runGapKinds>;

/** The summary of a run has other lines for the remaining kinds, or the user has asked for them. */
const warnedKinds: readonly RunGap['code'][] = [
  'unexpected-read',
  'unexpected-change',
  'isolated-node',
  'unconfirmed-node',
];

/** Whether nearly every run with faults has this kind of gap, so that only reports list it. */
export const isRoutineGap = ({ code }: EvidenceGap): boolean =>
  ['presumed-refusal', 'declared-refusal', 'fault-not-fired'].includes(code);

export const warningsOfGaps = (gaps: readonly RunGap[] = []): readonly string[] =>
  gaps
    .filter(({ code, preventsPass }) => !preventsPass && warnedKinds.includes(code))
    .map((gap) => capitalize(describeEvidenceGap(gap)));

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
function unexpectedReplies({ test, history, checkers }: CheckedRun, completions: readonly Op[]): readonly RunGap[] {
  const failedReads = completions.filter((op) => isFailedRead(op) && hasErrorReply(op) && !isDeclaredRefusal(op.error));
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
function excusedLoss({ history, checkers }: CheckedRun, completions: readonly Op[]): readonly RunGap[] {
  const { valid, missingCount = 0 }: Partial<TotalQueueVerdict> = checkers['total-queue'] ?? {};
  if (valid !== true || missingCount === 0) return [];
  const unknown = completions.filter(({ type, f }) => type === 'info' && f === 'dequeue');
  const refusals = repeatedRefusals(history, completions);
  const refused = unknown.filter((op) => refusals.has(op));
  const preventsPass = !hasFaults(history) || missingCount > unknown.length - refused.length;
  const examples = (preventsPass && refused.length > 0 ? refused : unknown).map(ofOp);
  return gapOf('excused-loss', examples, preventsPass).map((gap) => ({ ...gap, count: missingCount }));
}

/** A deposed leader replies to its pending requests late, and has served or been silent before. */
const refusalNsMax = 50 * nsPerMs;

const hasErrorReply = ({ error }: Op): boolean => error !== undefined && !isOutage(error);

/** Returns the ops to which a node that was already refusing has promptly replied with an error. At face value, they had no effect. */
function repeatedRefusals(history: History, completions: readonly Op[]): ReadonlySet<Op> {
  const refusals = new Set<Op>();
  const latest = new Map<string | undefined, Op>();
  for (const op of completions.toSorted((a, b) => a.index - b.index)) {
    const previous = latest.get(op.node);
    const invokedNs = history.time(history.invocationOf(op.index));
    const isPrompt = op.time - invokedNs < refusalNsMax;
    if (
      isPrompt &&
      hasErrorReply(op) &&
      previous !== undefined &&
      hasErrorReply(previous) &&
      previous.time <= invokedNs
    )
      refusals.add(op);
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
  return [
    // A run without faults claims nothing about replication.
    ...gapOf('isolated-node', idle, hasFaults(history)),
    ...gapOf('unconfirmed-node', execution.contacts === undefined ? firstRefusalsOf(nodes) : []),
    ...gapOf(
      'unreached-node',
      unreached.map((node) => ({
        subject: node,
        quote: () => `The history has ${plural(opsOf(node).length, 'op')} of ${node}.`,
      })),
      true,
    ),
    ...gapOf('refused-final-read', refusedFinalReads(history, nodes, completions).map(ofOp), true),
  ];
}

/**
 * If some node refuses reads even without faults, any node may do so after a change of the leader. A refusal then counts only if its
 * node answers other final reads, and several nodes return the key, because the nodes may hold different shards.
 */
function refusedFinalReads(history: History, nodes: readonly string[], completions: readonly Op[]): readonly Op[] {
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
    if (op.type !== 'fail' || isOutage(op.error) || isDeclaredRefusal(op.error)) return false;
    const holders = present.get(keyOf(op))?.length ?? 0;
    return haveAllServed ? holders > 0 : holders > 1 && servingAtLast.has(op.node);
  });
}
