/** Collects the events on all nodes up to a violation, and ranks them. Each kind gets a share of the first ranks. */

import { groupBy } from '../../checkers/group-by.ts';
import type { ClusterEvent, ClusterTrace } from '../../harness/explanations/cluster-trace.ts';
import { lostFileSteps, mostRelevantLosses } from '../../harness/recording/lost-file-steps.ts';
import type { NodeEvent } from '../../harness/recording/node-event.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import type { NodeChange, NodeExit } from '../../harness/results/execution.ts';
import type { Results } from '../../harness/results/results.ts';
import { maskCredentials } from '../../harness/secrets/secrets.ts';
import { faultDescriptors, faultOpsOf } from '../../harness/spec/fault.ts';
import { truncate } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { type FaultWindow, readFaults } from '../explain/fault-windows.ts';
import { isRecord } from '../explain/field-text.ts';
import { describeRequest, describeResponse } from '../explain/op-text.ts';
import { describePromotion, instantNs, promotionsIn, titlesOf } from '../explain/roles.ts';
import { spansOf } from '../explain/spans.ts';
import { logChangesOf } from './log-changes.ts';
import { bodyOf } from './log-templates.ts';

type Event = Omit<ClusterEvent, 'rank'>;
type TracedResults = Pick<Results, 'headline' | 'checkers' | 'nodeChanges'>;

const eventsMax = 40;
const newMessagesMax = 18;
const unsyncedWritesMax = 3;
const textLengthMax = 600;

/** Gives the first event the rank `first`, and each further one `step` more. */
const ranked = (events: readonly Event[], first: number, step: number): readonly ClusterEvent[] =>
  events.map((event, index) => ({ ...event, rank: first + index * step }));

/** Returns the history indexes of the ops in a verdict. A list of examples contributes only its first. */
function opsIn(evidence: unknown, depth = 0): readonly number[] {
  const isOp = (each: unknown): each is { readonly index: number } =>
    isRecord(each) && typeof each.index === 'number' && 'process' in each && 'f' in each;
  if (isOp(evidence)) return [evidence.index];
  if (depth > 4 || typeof evidence !== 'object' || evidence === null) return [];
  const parts = Array.isArray(evidence)
    ? evidence.slice(0, isOp(evidence[0]) ? eventsMax : 1)
    : Object.values(evidence);
  return parts.flatMap((part) => opsIn(part, depth + 1));
}

function opEvents({ headline, checkers }: TracedResults, history: History): readonly Event[] {
  const indexes = headline?.ops?.length ? headline.ops : opsIn(checkers[headline?.checker ?? '']);
  return spansOf(history, indexes).map((span) => ({
    kind: 'op',
    atNs: span.endNs ?? span.startNs,
    ...(span.node !== undefined && { node: span.node }),
    text: `${describeRequest(span, 5)} ${describeResponse(span, 5)} (process ${span.process})`,
    op: span.index,
  }));
}

/** The end of a crash is left to the restarts of its nodes. */
function faultEvents({ f, label, detail, startNs, endNs, healed, isInterrupted }: FaultWindow): readonly Event[] {
  const start: Event = { kind: 'fault', atNs: startNs, text: detail === '' ? label : `${label}: ${detail}` };
  const descriptor = faultDescriptors.get(f);
  const hasEnd = healed && !isInterrupted && !descriptor?.endsUnseen && descriptor?.inverse !== 'start';
  return hasEnd ? [start, { kind: 'heal', atNs: endNs, text: `${label} ends` }] : [start];
}

function leaderEvents(changes: readonly NodeChange[]): readonly Event[] {
  const titleOf = titlesOf(changes);
  return promotionsIn(changes).map((change) => {
    const { node, time: atNs, term, isObserved } = change;
    if (isObserved) return { kind: 'leader', atNs, node, text: 'is observed to act as the leader', isObserved };
    const text = describePromotion(change, titleOf(change)).slice(node.length + 1);
    return { kind: 'leader', atNs, node, text, ...(term > 0 && { term }) };
  });
}

interface Restart {
  readonly node: string;
  readonly atNs: number;
  /** The new incarnation has logged the lines after this time. */
  readonly logsAfterNs: number;
}

/** A node leaves the role `down` only when it is ready, so the history has the better time, unless the node restarted by itself. */
function restartsOf(changes: readonly NodeChange[], history: History): readonly Restart[] {
  // Each fault has two lines, and the node may have exited again before the second.
  const invocations = faultOpsOf(history)
    .filter(({ f }) => f === 'start')
    .filter((_, i) => i % 2 === 0);
  const starts = invocations.flatMap(({ time, value }) =>
    value.f === 'start' ? value.nodes.map((node) => ({ node, time, role: 'started' })) : [],
  );
  const restarts: Restart[] = [];
  const downSinceNs = new Map<string, number>();
  for (const { node, time, role } of [...changes, ...starts].sort((a, b) => a.time - b.time)) {
    const downNs = downSinceNs.get(node);
    if (role === 'down' && time > 0) downSinceNs.set(node, time);
    else if (downNs !== undefined) {
      restarts.push({
        node,
        atNs: time,
        logsAfterNs: role === 'started' ? Math.max(downNs, time - instantNs) : downNs,
      });
      downSinceNs.delete(node);
    }
  }
  return restarts;
}

function logEvents(
  logs: readonly NodeEvent[],
  restarts: readonly Restart[],
  firstFaultNs: number,
): readonly ClusterEvent[] {
  const byNode = [...groupBy(restarts, ({ node }) => node)];
  const restartsNs = new Map(byNode.map(([node, all]) => [node, all.map(({ logsAfterNs }) => logsAfterNs)]));
  const changes = logChangesOf(logs, restartsNs, firstFaultNs);
  const eventsOf = (kind: keyof typeof changes): readonly Event[] =>
    changes[kind].slice(0, newMessagesMax).flatMap(({ change, ...raw }) => {
      const [line, earlier] = [shownLine(raw), change.earlier && shownLine(change.earlier)];
      // The lines may have differed only in a secret.
      return line.text === earlier?.text ? [] : { kind: 'log', ...line, change: { kind, ...(earlier && { earlier }) } };
    });
  return [
    ...ranked(eventsOf('lower'), 2, 14),
    ...ranked(eventsOf('replaced'), 7, 14),
    ...ranked(eventsOf('new'), 8, 2),
  ];
}

const shownLine = (line: NodeEvent): NodeEvent => ({
  ...line,
  text: truncate(shortened(bodyOf(maskCredentials(line.text)), Number.POSITIVE_INFINITY), textLengthMax),
});

const inTimeOrder = <Each extends Event>(events: readonly Each[]): readonly Each[] =>
  events.toSorted((a, b) => a.atNs - b.atNs);

/** @param logs In time order. */
export function clusterTraceOf(
  results: TracedResults,
  history: History,
  nodeIds: readonly string[],
  logs: readonly NodeEvent[],
): ClusterTrace {
  const { headline, nodeChanges, checkers } = results;
  const ops = inTimeOrder(opEvents(results, history));
  const exits = ((checkers.nodes?.exits ?? []) as readonly NodeExit[]).map(
    ({ node, time, code }): Event => ({ kind: 'exit', atNs: time, node, text: `exits with code ${code}` }),
  );
  const last = headline?.checker === 'nodes' ? exits[0] : ops.length > 1 ? ops.at(-1) : undefined;
  const endNs = last?.atNs ?? headline?.window?.toNs ?? Number.POSITIVE_INFINITY;
  // A write is usually lost soon after its reply, even if only a final read shows that.
  const focusNs =
    (headline?.effect === 'lost-data' ? ops.at(-2)?.atNs : undefined) ?? Math.min(endNs, Number.MAX_SAFE_INTEGER);
  const nearestFirst = (events: readonly Event[]): readonly Event[] =>
    events.filter(({ atNs }) => atNs <= endNs).sort((a, b) => Math.abs(a.atNs - focusNs) - Math.abs(b.atNs - focusNs));

  const { windows } = readFaults(history, nodeIds);
  const restarts = restartsOf(nodeChanges, history);
  const restartEvents = restarts.map(({ node, atNs }): Event => ({ kind: 'restart', atNs, node, text: 'restarts' }));
  const earlierLogs = logs.filter(({ node, atNs }) => atNs < endNs && nodeIds.includes(node));
  const firstFaultNs = windows[0]?.startNs ?? restarts[0]?.logsAfterNs;
  const all = [
    ...ranked(nearestFirst(leaderEvents(nodeChanges)), 1, 3),
    ...ranked(nearestFirst(windows.flatMap(faultEvents)), 1, 2),
    ...ranked(nearestFirst(restartEvents), 1, 1),
    ...(firstFaultNs === undefined ? [] : logEvents(earlierLogs, restarts, firstFaultNs)),
    ...ranked(nearestFirst(exits), 0, 5),
    ...ranked(ops.slice(-2), 0, 0),
    ...ranked(ops.slice(0, -2), 3, 3),
  ];
  const kept = new Set(all.toSorted((a, b) => a.rank - b.rank).slice(0, eventsMax));
  return { events: inTimeOrder(all.filter((event) => kept.has(event))), omitted: all.length - kept.size };
}

/** Adds the lost operations on files that their node later names in its log. Only a simulated run has these steps. */
export function withUnsyncedWrites(trace: ClusterTrace, steps: readonly ProgramStep[]): ClusterTrace {
  const relevance = lostFileSteps(steps);
  const last = trace.events.at(-1);
  const precedesEnd = ({ from, sentNs }: ProgramStep): boolean =>
    last !== undefined && sentNs <= last.atNs && (last.kind !== 'exit' || from === last.node);
  const named = [...relevance.keys()].filter((step) => relevance.get(step) === 'named' && precedesEnd(step));
  const writes = mostRelevantLosses(named, relevance, unsyncedWritesMax).map(
    ({ from, sentNs, text }): Event => ({
      kind: 'unsynced-write',
      atNs: Math.max(0, sentNs),
      node: from,
      text: shortened(text, textLengthMax),
    }),
  );
  return { ...trace, events: inTimeOrder([...trace.events, ...ranked(writes.toReversed(), 3, 8)]) };
}
