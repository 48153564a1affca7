/**
 * Lays out ops as bars in history order, with one lane per process. The time axis is not to scale: it stretches to fit
 * the labels and preserves only which ops overlap.
 */
import { truncate } from '../../history/display.ts';
import { describeSpan, linesOfSpans, type Span } from '../explain/spans.ts';

export interface Bar {
  readonly span: Span;
  readonly label: string;
  readonly lane: number;
  readonly x: number;
  readonly width: number;
  /** Whether the op may take effect after its bar ends. */
  readonly open: boolean;
  /** The x of the next bar in the lane, or the total width if there is none. */
  readonly next: number;
}

export interface Bars {
  readonly bars: readonly Bar[];
  /** The lane labels. */
  readonly lanes: readonly string[];
  readonly width: number;
  /** Returns the x of a history entry. An entry that is not drawn gets the x of the next one that is. */
  xOf(line: number): number;
}

const charWidth = 7.3;
const gap = 16;
const labelLengthMax = 30;

/** With more processes than this, those whose lifetimes do not overlap share a lane. */
const dedicatedLanesMax = 16;

/**
 * @param spans The ops, in invocation order.
 * @param spaceAfter The minimum space after an entry, by history index.
 */
export function placeBars(spans: readonly Span[], spaceAfter: ReadonlyMap<number, number> = new Map()): Bars {
  const labels = spans.map((span) => truncate(describeSpan(span), labelLengthMax));
  const lines = linesOfSpans(spans);
  const xs = placeLines(spans, labels, lines, spaceAfter);
  const starts = spans.map(({ index }, i) => xs.get(index)! + labelWidth(labels[i]!));
  const width = Math.max(200, ...xs.values(), ...starts) + gap;
  const { laneOf, lanes } = placeLanes(spans);
  const nextBarX: number[] = [];
  const bars: Bar[] = [];
  for (let i = spans.length - 1; i >= 0; i--) {
    const span = spans[i]!;
    const lane = laneOf.get(span.process)!;
    const x = xs.get(span.index)!;
    const next = nextBarX[lane] ?? width;
    const end = span.completion === undefined ? next : xs.get(span.completion)!;
    nextBarX[lane] = x;
    bars.push({ span, label: labels[i]!, lane, x, width: Math.max(8, end - x), open: span.type === 'info', next });
  }
  bars.reverse();
  return { bars, lanes, width, xOf: (line) => xs.get(line) ?? xs.get(lines.find((one) => one >= line) ?? -1) ?? width };
}

const labelWidth = (label: string): number => label.length * charWidth + 14;

/** Assigns each invocation and completion the smallest x that preserves their order and fits the labels. */
function placeLines(
  spans: readonly Span[],
  labels: readonly string[],
  lines: readonly number[],
  spaceAfter: ReadonlyMap<number, number>,
): Map<number, number> {
  const endingAt = new Map(spans.flatMap((span, i) => (span.completion === undefined ? [] : [[span.completion, i]])));
  const xs = new Map<number, number>();
  let x = 8;
  for (const line of lines) {
    const ending = endingAt.get(line);
    if (ending !== undefined) x = Math.max(x, xs.get(spans[ending]!.index)! + labelWidth(labels[ending]!));
    xs.set(line, x);
    x += Math.max(gap, spaceAfter.get(line) ?? 0);
  }
  return xs;
}

function placeLanes(spans: readonly Span[]): { laneOf: ReadonlyMap<number, number>; lanes: string[] } {
  const lifetimes = new Map<number, { first: number; last: number }>();
  for (const { process, index, completion } of spans) {
    const lifetime = lifetimes.get(process) ?? { first: index, last: index };
    lifetimes.set(process, { first: lifetime.first, last: Math.max(lifetime.last, completion ?? index) });
  }
  const sharesLanes = lifetimes.size > dedicatedLanesMax;
  const lanes: { last: number; processes: number[] }[] = [];
  const laneOf = new Map<number, number>();
  for (const [process, { first, last }] of lifetimes) {
    let lane = sharesLanes ? lanes.findIndex((one) => one.last < first) : -1;
    if (lane < 0) lane = lanes.push({ last, processes: [] }) - 1;
    lanes[lane]!.last = last;
    lanes[lane]!.processes.push(process);
    laneOf.set(process, lane);
  }
  const nameOf = (processes: readonly number[]): string =>
    processes.length === 1
      ? `process ${processes[0]}`
      : `${processes.slice(0, 2).join(', ')}${processes.length > 2 ? ' …' : ''}`;
  return { laneOf, lanes: lanes.map(({ processes }) => nameOf(processes)) };
}
