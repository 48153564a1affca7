/**
 * Renders the trace of a shrunk run: its faults, terms, and ops, and the nodes' steps in the causal past of the
 * violation. A long trace loses its least relevant events.
 */
import { displayText, displayTime, plural } from '../../history/display.ts';
import { describeResponse } from './op-text.ts';
import { type TraceEvent, weights } from './trace-event.ts';
import { eventsOf, type TracedRun } from './trace-events.ts';

/** The number of events of one kind that keep their priority, by that priority. */
const keptOfKind: Readonly<Record<number, number>> = {
  [weights.typical]: 1,
  [weights.notable]: 3,
  [weights.near]: 3,
  [weights.always]: 5,
};

/** The indentation of the second of two columns, and the limit for the last of more. */
const indents = { second: 24, last: 48 };

/** The trace of programs marks each place at which it omits at least this many events. */
const gapMin = 8;

export interface RunTrace {
  readonly lines: readonly string[];
  /** The number of events that `lines` leaves out. */
  readonly omitted: number;
}

/**
 * Returns a timestamped line for each event, followed by indented details.
 *
 * @param eventsMax The usual number of events. Faults and terms may take up to twice as many, and the evidence any number.
 * @param scale A factor for the limits on the length of values, which suit a terminal.
 */
export function traceOfRun(run: TracedRun, eventsMax: number, scale = 1): RunTrace {
  const all = eventsOf(run);
  const kept = selectEvents(all, eventsMax, scale === 1 ? weights.routine : weights.inFile);
  const steps = new Set<unknown>(kept.map(({ step }) => step));
  const shown = kept.filter(({ replacedBy }) => replacedBy === undefined || !steps.has(replacedBy));
  const width = displayTime(shown.reduce((last, { atNs }) => Math.max(last, atNs), 0)).length;
  const indentOf = columnsOf(shown);
  const places = new Map(all.map((event, i) => [event, i]));
  const lines: string[] = [];
  for (let i = 0; i < shown.length; i++) {
    const first = shown[i]!;
    const gap = places.get(first)! - (places.get(shown[i - 1]!) ?? -1) - 1;
    if (run.programSteps !== undefined && gap >= gapMin)
      lines.push(`${'⋮'.padStart(width)}  ${plural(gap, 'event')} omitted`);
    while (i + 1 < shown.length && continues(first, shown[i + 1]!)) i++;
    const [sentence = '', ...details] = joined(first, shown[i]!, scale);
    const indent = ' '.repeat(indentOf(first));
    lines.push(`${displayTime(first.atNs).padStart(width)}  ${indent}${displayText(sentence)}`);
    for (const detail of details) lines.push(`${' '.repeat(width + 4)}${indent}${displayText(detail)}`);
  }
  return { lines, omitted: all.length - kept.length };
}

/** Gives each lane the leftmost column that is free from its first event to its last. Returns an event's indentation. */
function columnsOf(events: readonly TraceEvent[]): (event: TraceEvent) => number {
  const lastEvents = new Map(events.map(({ lane }, i) => [lane, i]));
  const columns = new Map<string | undefined, number>([[undefined, 0]]);
  /** The last event in each column so far. */
  const ends: number[] = [];
  // A step that serves no known op must not seem to continue one.
  const servesOp = (i: number): boolean => /^(?:request|op) /.test(events[i]!.lane ?? '');
  for (const [i, { lane }] of events.entries()) {
    if (columns.has(lane)) continue;
    const column = [...ends, -1].findIndex((end) => end < 0 || (end < i && servesOp(end) === servesOp(i)));
    ends[column] = lastEvents.get(lane)!;
    columns.set(lane, column);
  }
  const width = Math.min(indents.second, Math.floor(indents.last / Math.max(1, ends.length - 1)));
  return ({ lane }) => width * columns.get(lane)!;
}

/** A response joins the request just before it, and a series of new terms is one line too. */
const continues = (first: TraceEvent, later: TraceEvent): boolean =>
  first.span === undefined ? first.term !== undefined && later.term !== undefined : later.span === first.span;

function joined(first: TraceEvent, last: TraceEvent, scale: number): readonly string[] {
  if (first === last) return first.lines(scale);
  if (first.span !== undefined) return [`${first.lines(scale)[0]} It ${describeResponse(first.span, scale)}.`];
  return [`Terms ${first.term} to ${last.term} begin, the last at ${displayTime(last.atNs)}.`];
}

/** Returns the events to show, in order. Among equals it prefers the later ones. */
function selectEvents(all: readonly TraceEvent[], eventsMax: number, weightMin: number): readonly TraceEvent[] {
  const events = all.filter(({ weight }) => weight >= weightMin);
  const unitsByKind = new Map<string, Set<object>>();
  // An op's request and response count as one event.
  const unitOf = (event: TraceEvent): object => event.span ?? event;
  const ranked = events.toReversed().map((event) => {
    const { kind, weight, step } = event;
    if (kind === undefined) return { event, weight };
    const unitsOfKind = unitsByKind.get(kind) ?? new Set();
    unitsByKind.set(kind, unitsOfKind);
    if (unitsOfKind.size < (keptOfKind[weight] ?? 0)) unitsOfKind.add(unitOf(event));
    if (unitsOfKind.has(unitOf(event))) return { event, weight };
    // A program's marked step must not rank below its ordinary neighbours, or it would seem not to have happened.
    if (event.lane !== undefined && event.span === undefined) return { event, weight: weights.near };
    return { event, weight: Math.min(weight, step?.changes.length === 0 ? weights.routine : weights.change) };
  });
  const units = new Set<object>();
  let optionalCount = 0;
  ranked.sort((a, b) => b.weight - a.weight || (a.event.distanceNs ?? 0) - (b.event.distanceNs ?? 0));
  const lanes = new Set<string | undefined>();
  for (const { event, weight } of ranked) {
    const isMandatory = weight >= weights.always;
    const fits = isMandatory ? units.size < 2 * eventsMax : units.size < eventsMax || optionalCount < eventsMax / 2;
    if ((!fits && weight < weights.evidence) || units.has(unitOf(event))) continue;
    units.add(unitOf(event));
    lanes.add(event.lane);
    if (!isMandatory) optionalCount++;
  }
  for (const event of inShortGaps(events, (each) => units.has(each))) {
    units.add(unitOf(event));
    lanes.add(event.lane);
  }
  return events.filter((event) => units.has(unitOf(event)) || (event.framesLane && lanes.has(event.lane)));
}

/** Returns the steps of programs in gaps that are too short to be marked. They would seem not to have happened. */
function inShortGaps(events: readonly TraceEvent[], isKept: (event: TraceEvent) => boolean): readonly TraceEvent[] {
  const steps = events.filter(({ lane, span }) => lane !== undefined && span === undefined);
  const kept = [-1, ...steps.flatMap((step, i) => (isKept(step) ? i : []))];
  return kept.slice(1).flatMap((end, i) => (end - kept[i]! <= gapMin ? steps.slice(kept[i]! + 1, end) : []));
}
