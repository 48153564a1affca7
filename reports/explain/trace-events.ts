/** Lists the events of a run that a trace may show, each with its priority. */

import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import type { TimedStep } from '../../harness/schedule/step-syntax.ts';
import { isFaultOp } from '../../harness/spec/fault.ts';
import { scenarioService } from '../../harness/spec/spec.ts';
import { displayValue, truncate } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { valuesEqual } from '../../history/value.ts';
import { type CausalPast, clientOf, isDuring, positionOf } from './causal-past.ts';
import { type Receipt, receiptsOf } from './deliveries.ts';
import { describeCompletion, describeInvocation } from './op-text.ts';
import { distanceFrom, programEvents } from './program-events.ts';
import { anyPrimary, describePromotion, promotionsIn, titlesOf } from './roles.ts';
import { type Lines, readSpans, type Span } from './spans.ts';
import { isWrite, type LogEntry, type NodeStep } from './step-log.ts';
import {
  describeChanges,
  describeEffects,
  describeEvent,
  describeFault,
  describeLoss,
  describeWrite,
  isFromEarlierTerm,
  isTimer,
} from './step-text.ts';
import { type TraceEvent, weights } from './trace-event.ts';

export interface TracedRun {
  readonly history: Lines;
  readonly log: readonly LogEntry[];
  readonly past: CausalPast;
  readonly nodeIds: readonly string[];
  /** The steps of the run's schedule. */
  readonly steps?: readonly TimedStep[];
  readonly programSteps?: readonly ProgramStep[] | undefined;
}

/** Returns the events in order. Those after the end of the evidence have the weight `never`. */
export function eventsOf(run: TracedRun): readonly TraceEvent[] {
  const { history, past, programSteps } = run;
  const nemesis = [...(history.nemesisLines?.() ?? Array(history.length).keys())]
    .map((line) => history.op(line))
    .filter(({ process }) => process === 'nemesis');
  const lineOf = (phase: string): number =>
    nemesis.find(({ f, value }) => f === 'phase' && value === phase)?.index ?? history.length;
  const [heal, finalReads] = [lineOf('heal'), lineOf('final-reads')];
  const evidence = [...past.ops, ...past.premises];
  const spans = readSpans(history);
  const lastOfEvidence = past.ops.reduce((last, { index, completion = index }) => Math.max(last, completion), -1);
  // If the evidence needs the whole run, most messages arrive in the end, but too late to matter.
  const deadlines = [
    heal,
    ...nemesis.flatMap(({ f, index }, i) => (f === 'in-order' && i % 2 === 0 ? index : [])),
    lastOfEvidence,
  ];
  const routine = routineOps(spans, evidence, heal, finalReads, programSteps !== undefined);
  const causes = [
    ...opEvents(spans, evidence, routine),
    ...stepEvents(past, receiptsOf(run.log, spans, past.end, deadlines)),
  ];
  // Every run ends with a heal. Omit it unless something relevant follows.
  const lastRelevant = causes.reduce(
    (last, { position, weight }) => (weight < 0 ? last : Math.max(last, position)),
    Math.max(heal - 1, lastOfEvidence),
  );
  const end = past.end < Number.POSITIVE_INFINITY || past.ops.length === 0 ? past.end : lastRelevant;
  const events = [...causes, ...faultEvents(nemesis, run), ...clusterEvents(run), ...clockEvents(run)];
  const endNs = (programSteps && past.endNs) ?? Number.POSITIVE_INFINITY;
  return (programSteps?.length ? withProgramSteps(events, programSteps, history, evidence, endNs) : events)
    .map((event) => (event.position > end || event.atNs > endNs ? { ...event, weight: weights.never } : event))
    .sort((a, b) => (programSteps ? a.atNs - b.atNs : 0) || a.position - b.position);
}

/**
 * Returns the ops that add nothing to the evidence: those after the heal that repeat another one, and the probes of
 * recovery that cannot have affected it. The steps of state machines already show what a probe changed.
 */
function routineOps(
  spans: readonly Span[],
  evidence: readonly Span[],
  heal: number,
  finalReads: number,
  showsProbes: boolean,
): ReadonlySet<Span> {
  const textOf = ({ f, key, node, input, output, type }: Span): string =>
    displayValue([f, key ?? null, node ?? null, input, output, type], Number.POSITIVE_INFINITY);
  const seen = new Set(evidence.map(textOf));
  const overlapsEvidence = ({ index, completion = index }: Span): boolean =>
    evidence.some((op) => op.index < completion && index < (op.completion ?? op.index));
  const isRoutine = (span: Span): boolean =>
    seen.size === seen.add(textOf(span)).size || (!showsProbes && span.index < finalReads && !overlapsEvidence(span));
  return new Set(spans.filter((span) => span.index > heal && isRoutine(span)));
}

/** Adds the steps of programs. They and the ops then compete by their distance from the evidence. */
function withProgramSteps(
  events: readonly TraceEvent[],
  steps: readonly ProgramStep[],
  history: Lines,
  evidence: readonly Span[],
  endNs: number,
): readonly TraceEvent[] {
  const program = programEvents(steps, history, evidence, endNs);
  // A scenario does not say which of its requests went wrong, so its faults take their place.
  const faults = evidence[0]?.f === scenarioService ? events.filter(({ weight }) => weight === weights.always) : [];
  const distanceOf = distanceFrom([
    ...program.anchorsNs,
    ...faults.map(({ atNs }) => atNs),
    ...evidence.map((op) => (op.type === 'info' ? op.startNs : op.endNs!)),
    endNs,
  ]);
  const hidden = new Set(events.flatMap(({ span, weight }) => (span && weight < 0 ? `op ${span.index}` : [])));
  const withLane = ({ kind, ...event }: TraceEvent, span: Span): TraceEvent => ({
    ...event,
    lane: `op ${span.index}`,
    framesLane: true,
    weight: event.weight === weights.notable ? weights.near : event.weight,
  });
  return [
    ...events.map((event) => (event.span === undefined ? event : withLane(event, event.span))),
    ...program.events.map((event) => (hidden.has(event.lane!) ? { ...event, weight: weights.never } : event)),
  ].map((event) => ({ ...event, distanceNs: distanceOf(event.atNs) }));
}

const nodesOf = ({ value }: Op): readonly string[] | undefined =>
  (value as { readonly nodes?: readonly string[] } | null)?.nodes;

/** A fault is placed at its invocation, but only its completion lists the nodes that it affected. */
function faultEvents(nemesis: readonly Op[], { nodeIds, programSteps }: TracedRun): readonly TraceEvent[] {
  return nemesis.flatMap((invocation, i) => {
    const op = nemesis[i + 1] ?? invocation;
    // A state machine reports its restart at once, but a program runs for a while before it is ready.
    if (i % 2 === 1 || !isFaultOp(op) || (op.f === 'start' && programSteps === undefined)) return [];
    if (op.error !== undefined || nodesOf(op)?.length === 0) return [];
    return {
      position: invocation.index,
      atNs: invocation.time,
      // The headline counts a kill as ended only once the node is ready.
      lines: () => [op.f === 'start' ? `Restart of ${nodesOf(op)?.join(' ')}.` : describeFault(op, nodeIds)],
      weight: weights.always,
    };
  });
}

/** Clock jumps are the only scheduled steps that leave no entry in the log. */
function clockEvents({ steps = [], log }: TracedRun): readonly TraceEvent[] {
  return steps.flatMap(({ at, step }) => {
    const next = step.does === 'bump' ? log.find(({ atNs }) => atNs >= at) : undefined;
    if (step.does !== 'bump' || next === undefined) return [];
    const lines = (): string[] => [`${step.node}'s clock jumps by ${step.ms} ms.`];
    return { position: positionOf({ ...next, place: next.place - 0.5 }), atNs: at, lines, weight: weights.always };
  });
}

/** Crashes, restarts, leaders, terms, lost messages, and broken invariants. */
function clusterEvents({ log, past, programSteps }: TracedRun): readonly TraceEvent[] {
  const events: TraceEvent[] = [];
  const last = new Map<string, NodeChange>();
  const changes = log.flatMap((entry) => (entry.is === 'change' ? entry.change : []));
  const [titleOf, promotions] = [titlesOf(changes), new Set(promotionsIn(changes))];
  const received = new Set(
    log.flatMap((entry) => (entry.is === 'step' && entry.event.type === 'message' ? entry.event.message : [])),
  );
  let highestTerm = 0;
  for (const entry of log) {
    const add = (sentence: string, more: Partial<TraceEvent> = {}): void =>
      void events.push({
        position: positionOf(entry),
        atNs: entry.atNs,
        lines: () => [sentence],
        weight: weights.always,
        ...more,
      });
    if (entry.is === 'broken') {
      add(`The invariant ${entry.broken.name} is violated: ${entry.broken.reason.replace(/\.$/, '')}.`);
    } else if (entry.is === 'loss' && entry.sentBy !== undefined && past.steps.has(entry.sentBy)) {
      const { message, fate } = entry;
      // A fault explains why messages are cut off or find their receiver down.
      if (fate !== 'lost' && fate !== 'delayed') continue;
      const kind = `${fate} ${message.body.type}`;
      const article = fate === 'lost' && received.has(message) ? 'A copy of the' : 'The';
      add(`${article} ${describeLoss(message, fate)}.`, { weight: weights.notable, kind });
    }
    // A pause does not change the role that a node believes it has.
    if (entry.is !== 'change' || entry.change.role === 'paused') continue;
    const { node, role, term, primary } = entry.change;
    const before = last.get(node);
    last.set(node, entry.change);
    if (role === 'down') {
      const lost = (scale: number): string =>
        truncate(entry.unsynced.map((write) => describeWrite(write, scale)).join('; '), scale * 400);
      const previous = log[entry.place - 1];
      const isInStep = previous?.is === 'step' && previous.node === node && previous.atNs === entry.atNs;
      const crashes = `${node} crashes${isInStep ? ', possibly before the last effects of that step' : ''}`;
      const lines = (scale: number): string[] => [`${crashes}. These writes were not durable: ${lost(scale)}.`];
      add(`${crashes}.`, entry.unsynced.length === 0 ? {} : { lines });
      continue;
    }
    const replacedBy = log[entry.place - 1];
    if (before?.role === 'down')
      add(programSteps ? `ftest stops waiting for ${node} to start.` : `${node} restarts.`, { replacedBy });
    const title = titleOf(entry.change);
    const isPromoted = promotions.has(entry.change);
    if (primary && before === undefined) add(`${node} starts as ${title}.`);
    else if (isPromoted && title !== anyPrimary) add(`${describePromotion(entry.change, title)}.`);
    else {
      // In some systems every request makes a node a primary.
      const often = {
        weight: weights.notable,
        kind: 'primary',
        replacedBy: role === before?.role ? replacedBy : undefined,
      };
      if (term > highestTerm) add(`Term ${term} begins on ${node}.`, { term, replacedBy });
      if (isPromoted) add(`${describePromotion(entry.change, title)}.`, often);
      else if (!primary && before?.primary && titleOf(before) === anyPrimary)
        add(`${node} stops being ${anyPrimary}.`, often);
    }
    highestTerm = Math.max(highestTerm, term);
  }
  return events;
}

/** How many messages to follow back from a step at which the violation shows. */
const chainMax = 5;

function stepEvents(
  { steps, anchors, ops, end }: CausalPast,
  receipts: ReadonlyMap<NodeStep, readonly Receipt[]>,
): readonly TraceEvent[] {
  const near = new Set<NodeStep>();
  for (const anchor of anchors) {
    for (let [step, i] = [anchor.sentBy, 0]; step !== undefined && i < chainMax; step = step.sentBy, i++)
      near.add(step);
  }
  const receivesEvidence = (step: NodeStep): boolean =>
    ops.some((op) => step.event.type === 'message' && step.event.message.src === clientOf(op) && isDuring(op, step));
  return [...steps].flatMap((step) => {
    // The first start of a node is the same in every run.
    if (step.previous === undefined && !anchors.includes(step)) return [];
    const common = {
      position: positionOf(step),
      atNs: step.atNs,
      lines: (scale: number) => describeStep(step, receipts.get(step) ?? [], scale),
      step,
    };
    if (anchors.includes(step)) return { ...common, weight: weights.always };
    if (step.event.type === 'start') return { ...common, weight: weights.notable, kind: 'start' };
    if (step.event.type === 'timer' && step.changes.length === 0 && step.effects.every(isTimer)) return [];
    if (near.has(step) || receivesEvidence(step)) return { ...common, weight: weights.near };
    return { ...common, ...classify(step, end < Number.POSITIVE_INFINITY) };
  });
}

function describeStep(step: NodeStep, receipts: readonly Receipt[], scale: number): readonly string[] {
  const changes = step.previous === undefined ? '' : describeChanges(step.changes, scale);
  const since = step.event.type === 'start' && changes !== '' ? 'since the crash: ' : '';
  return [describeEvent(step, scale), `${since}${changes}`, describeEffects(step.effects, receipts, scale)].filter(
    (line) => line !== '',
  );
}

/** Steps are of one kind if nodes in one role handle the same type of event in the same way. */
function classify(step: NodeStep, isSafetyViolation: boolean): Pick<TraceEvent, 'weight' | 'kind'> {
  const { event, effects, changes, role, arrival } = step;
  const hasEffect = changes.length > 0 || effects.some(isWrite);
  const isUnusual = arrival === 'duplicate' || isFromEarlierTerm(step) || (arrival === 'late' && hasEffect);
  const coveragePoints = effects.flatMap((effect) => (effect.type === 'mark' ? effect.name : []));
  const name = event.type === 'message' ? event.message.body.type : event.type === 'timer' ? event.name : '';
  // A step that changes nothing can explain why the cluster is stuck, but rarely a wrong state.
  const isIdle = isSafetyViolation && !hasEffect && !isUnusual;
  const actions = effects.flatMap((effect) =>
    effect.type === 'send' ? effect.body.type : isWrite(effect) ? effect.type : [],
  );
  return {
    weight:
      coveragePoints.length > 0 || (isUnusual && hasEffect)
        ? weights.notable
        : isIdle
          ? weights.routine
          : weights.typical,
    kind: JSON.stringify([role, name, isUnusual, hasEffect, coveragePoints, [...new Set(actions)]]),
  };
}

function opEvents(
  spans: readonly Span[],
  evidence: readonly Span[],
  routine: ReadonlySet<Span>,
): readonly TraceEvent[] {
  return spans.flatMap((span): TraceEvent | readonly TraceEvent[] => {
    // The ops of a scenario only resume it. Its requests are steps, and the headline says how it failed.
    if (span.f === scenarioService) return [];
    const { index, completion, key = null, startNs, endNs } = span;
    const isOnKey = evidence.length === 0 || evidence.some((op) => valuesEqual(op.key ?? null, key));
    const priority = evidence.some((op) => op.index === index)
      ? { weight: weights.evidence }
      : routine.has(span)
        ? { weight: weights.never }
        : { weight: isOnKey ? weights.notable : weights.routine, kind: `${span.f} ${span.type} ${isOnKey}` };
    const requestLines = (scale: number): string[] => [describeInvocation(span, scale)];
    const request = { position: index, atNs: startNs, lines: requestLines, span, ...priority };
    if (completion === undefined || endNs === undefined) return [request];
    const responseLines = (scale: number): string[] => [describeCompletion(span, scale)];
    return [request, { ...request, position: completion, atNs: endNs, lines: responseLines }];
  });
}
