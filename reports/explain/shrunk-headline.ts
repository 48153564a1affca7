/** The sentences of a headline that only a shrunk run supports: its cause, and where a missing write had been stored. */
import { isDeepStrictEqual } from 'node:util';
import type { Headline } from '../../harness/results/results.ts';
import { displayList, displayText, displayTime, plural } from '../../history/display.ts';
import { valuesEqual } from '../../history/value.ts';
import { clientOf, isDuring, isStep, positionOf } from './causal-past.ts';
import { readFaults } from './fault-windows.ts';
import { describeRequest } from './op-text.ts';
import { describeFault } from './recent-events.ts';
import { readSpans } from './spans.ts';
import type { NodeStep } from './step-log.ts';
import type { TracedRun } from './trace-events.ts';

const causesMax = 5;

/** @param isMinimal Whether shrinking has shown that the violation disappears without any one fault or step. */
export function shrunkFacts(run: TracedRun, isMinimal: boolean): Pick<Headline, 'cause' | 'onDisk'> {
  const causes = isMinimal ? faultsInPast(run) : [];
  const more = causes.length > causesMax ? [plural(causes.length - causesMax, 'more fault')] : [];
  const onDisk = describeStored(run);
  return {
    ...(causes.length > 0 && { cause: `Triggered by: ${[...causes.slice(0, causesMax), ...more].join('; ')}.` }),
    ...(onDisk && { onDisk: displayText(onDisk) }),
  };
}

/** A fault precedes the evidence if a node that it affected takes a later step that does. */
function faultsInPast({ history, past, nodeIds, steps = [] }: TracedRun): readonly string[] {
  const all = [...past.steps];
  const { windows } = readFaults(history, nodeIds);
  const injected = windows
    .filter(({ f }) => f !== 'any-order')
    .filter(({ nodes, from }) =>
      all.some(({ node, lines }) => lines > from && (nodes.length === 0 || nodes.includes(node))),
    )
    .map((window) => ({ atNs: window.startNs, text: describeFault(window) }));
  const scheduled = steps.flatMap(({ at, step }) => {
    if (step.does !== 'crash' && step.does !== 'bump') return [];
    // A node may restart in the instant of its crash.
    const follows = ({ atNs, event }: NodeStep): boolean => atNs > at || (atNs === at && event.type === 'start');
    if (!all.some((later) => later.node === step.node && follows(later))) return [];
    const faultName = step.does === 'crash' ? 'crash' : 'clock jump';
    return { atNs: at, text: displayText(`${faultName} of ${step.node} at ${displayTime(at)}`) };
  });
  // Only a scheduled duplicate is known to be needed. A packet fault causes many.
  const duplicateSteps =
    steps.length === 0 || injected.length > 0 ? [] : all.filter(({ arrival }) => arrival === 'duplicate');
  const duplicates = duplicateSteps.flatMap(({ event, node, atNs }) =>
    event.type === 'message'
      ? { atNs, text: displayText(`duplicate ${event.message.body.type} to ${node} at ${displayTime(atNs)}`) }
      : [],
  );
  return [...injected, ...scheduled, ...duplicates].sort((a, b) => a.atNs - b.atNs).map(({ text }) => text);
}

/** Names the nodes whose disks received a record with the first op's request. Other encodings go unnoticed. */
function describeStored({ history, log, past }: TracedRun): string | undefined {
  const [op, later] = past.ops;
  if (op === undefined || later === undefined || op.type !== 'ok' || op.input === null) return undefined;
  const similarOps = readSpans(history).filter(({ f, key = null }) => f === op.f && valuesEqual(key, op.key ?? null));
  if (similarOps.filter(({ input }) => valuesEqual(input, op.input)).length > 1) return undefined;
  const [request] = log.filter(isStep).flatMap((step) => {
    const { event } = step;
    return event.type === 'message' && event.message.src === clientOf(op) && isDuring(op, step)
      ? event.message.body
      : [];
  });
  const fields = Object.entries(request ?? {}).filter(([name]) => name !== 'msg_id');
  if (fields.length < 2) return undefined;
  const hasRequest = (value: unknown): boolean =>
    typeof value === 'object' &&
    value !== null &&
    (fields.every(([name, field]) => isDeepStrictEqual((value as Record<string, unknown>)[name], field)) ||
      Object.values(value).some(hasRequest));
  const end = Math.max(...past.ops.map(({ index, completion = index }) => completion));
  const nodes = new Set(
    log.flatMap((entry) =>
      entry.is === 'stored' && positionOf(entry) < end && hasRequest(entry.write) ? entry.node : [],
    ),
  );
  if (nodes.size === 0) return undefined;
  return `The op ${describeRequest(op)} had reached the ${nodes.size === 1 ? 'disk' : 'disks'} of ${displayList([...nodes].sort())}.`;
}
