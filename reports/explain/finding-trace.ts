/** Builds the trace of a property checker's finding: its observations, interleaved with the faults. */

import { explanationOf } from '../../checkers/explained.ts';
import type { Finding, TraceEvent } from '../../checkers/properties/findings.ts';
import { haproxyId } from '../../harness/systems/haproxy.ts';
import { displayTime } from '../../history/display.ts';
import { readFaults } from './fault-windows.ts';
import type { Lines } from './spans.ts';

/** A longer trace is shortened by omitting its middle. */
const sentencesMax = 24;

/** Whether a finding from a verdict has a trace. */
export const hasTrace = (finding: { readonly [name: string]: unknown }): boolean => explanationOf(finding).length > 0;

/** Returns one phrase per event, timestamped if the history has times. Linear in the length of the history. */
export function traceOfFinding(finding: Pick<Finding, 'explanation' | 'story'>, lines: Lines): readonly string[] {
  const trace = explanationOf(finding).filter((event) => isTraceEvent(event, lines));
  const [first, last] = [trace[0], trace.at(-1)];
  if (first === undefined || last === undefined) return [];
  const faults = faultEvents(lines).filter(({ line }) => line < last.line);
  const before = faults.filter(({ line, ends }) => line < first.line && ends > first.line);
  const between = faults.filter(({ line }) => line > first.line);
  const events = [...before, ...trace, ...between].sort((a, b) => a.line - b.line);
  const omitted = events.length - sentencesMax;
  const format = ({ line, sentence }: TraceEvent): string => {
    const { time } = lines.op(line);
    return Number.isFinite(time) ? `${displayTime(time)}: ${sentence}` : sentence;
  };
  if (omitted <= 0) return events.map(format);
  const half = sentencesMax / 2;
  return [...events.slice(0, half).map(format), `… ${omitted} more`, ...events.slice(-half).map(format)];
}

/** Validates a scene, because stored verdicts are untrusted. */
const isTraceEvent = (event: unknown, lines: Lines): event is TraceEvent => {
  const { line, sentence } = (event ?? {}) as Partial<TraceEvent>;
  return Number.isInteger(line) && line! >= 0 && line! < lines.length && typeof sentence === 'string';
};

/** Returns a scene for the start and the end of each fault. `ends` is the index at which the fault ends. */
function faultEvents(lines: Lines): readonly (TraceEvent & { readonly ends: number })[] {
  return readFaults(lines, nodesIn(lines)).windows.flatMap(({ label, detail, from, to, healed }) => {
    const startEvent = { line: from, ends: to, sentence: detail === '' ? label : `${label}: ${detail}` };
    return healed ? [startEvent, { line: to, ends: to, sentence: `${label} ends` }] : [startEvent];
  });
}

/** Returns every node that received an op, in natural order (n2 before n10). */
export function nodesIn(lines: Lines): string[] {
  const nodes = new Set<string>();
  for (let index = 0; index < lines.length; index++) {
    const { node } = lines.op(index);
    if (node !== undefined && node !== haproxyId) nodes.add(node);
  }
  return [...nodes].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
}
