/**
 * Renders the trace of a shrunk run: its faults, terms, and ops, and the nodes' steps in the causal past of the
 * violation. A long trace loses its least relevant events.
 */
import { displayText, displayTime } from '../../history/display.ts';
import { describeResponse } from './op-text.ts';
import { type TraceEvent, weights } from './trace-event.ts';
import { eventsOf, type TracedRun } from './trace-events.ts';

/** The number of events of one kind that keep their priority, by that priority. */
const keptOfKind: Readonly<Record<number, number>> = { [weights.typical]: 1, [weights.notable]: 3 };

export interface RunTrace {
  readonly lines: readonly string[];
  /** The number of events that `lines` leaves out. */
  readonly omitted: number;
}

/**
 * Returns a timestamped line for each event, followed by indented details.
 *
 * @param eventsMax The usual number of events. Faults, terms, and the evidence may take up to twice as many.
 * @param scale A factor for the limits on the length of values, which suit a terminal.
 */
export function traceOfRun(run: TracedRun, eventsMax: number, scale = 1): RunTrace {
  const all = eventsOf(run);
  const kept = selectEvents(all, eventsMax);
  const width = displayTime(all.reduce((last, { atNs }) => Math.max(last, atNs), 0)).length;
  const lines: string[] = [];
  const write = (time: string, [sentence = '', ...details]: readonly string[]): void => {
    lines.push(`${time.padStart(width)}  ${displayText(sentence)}`);
    for (const detail of details) lines.push(`${' '.repeat(width + 4)}${displayText(detail)}`);
  };
  const steps = new Set<unknown>(kept.map((at) => all[at]!.step));
  const shown = kept.filter((at) => all[at]!.replacedBy === undefined || !steps.has(all[at]!.replacedBy));
  for (let i = 0; i < shown.length; i++) {
    const first = all[shown[i]!]!;
    while (i + 1 < shown.length && continues(first, all[shown[i + 1]!]!)) i++;
    write(displayTime(first.atNs), joined(first, all[shown[i]!]!, scale));
  }
  return { lines, omitted: all.length - kept.length };
}

/** A response joins the request just before it, and a series of new terms is one line too. */
const continues = (first: TraceEvent, later: TraceEvent): boolean =>
  first.span === undefined ? first.term !== undefined && later.term !== undefined : later.span === first.span;

function joined(first: TraceEvent, last: TraceEvent, scale: number): readonly string[] {
  if (first === last) return first.lines(scale);
  if (first.span !== undefined) return [`${first.lines(scale)[0]} It ${describeResponse(first.span, scale)}.`];
  return [`Terms ${first.term} to ${last.term} begin, the last at ${displayTime(last.atNs)}.`];
}

/** Returns the indexes of the events to show, ascending. Among equals it prefers the later ones. */
function selectEvents(events: readonly TraceEvent[], eventsMax: number): readonly number[] {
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
    return { event, weight: Math.min(weight, step?.changes.length === 0 ? weights.routine : weights.change) };
  });
  const units = new Set<object>();
  let optionalCount = 0;
  for (const { event, weight } of ranked.sort((a, b) => b.weight - a.weight)) {
    const isMandatory = weight === weights.always;
    const fits = isMandatory ? units.size < 2 * eventsMax : units.size < eventsMax || optionalCount < eventsMax / 2;
    if (!fits || units.has(unitOf(event))) continue;
    units.add(unitOf(event));
    if (!isMandatory) optionalCount++;
  }
  return events.flatMap((event, i) => (units.has(unitOf(event)) ? i : []));
}
