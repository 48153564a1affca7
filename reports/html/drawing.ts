/** Selects the ops to draw and lays them out. The output's size is bounded for any history. */

import { explanationOf } from '../../checkers/explained.ts';
import { countEach } from '../../checkers/group-by.ts';
import type { KeyFailure, Linearization } from '../../checkers/linearizable/evidence.ts';
import { displayTime } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { type Value, valueKey } from '../../history/value.ts';
import type { FaultWindow } from '../explain/fault-windows.ts';
import {
  describeOutcome,
  describeSpan,
  describeWhen,
  type Lines,
  linesOfSpans,
  readSpans,
  type Span,
} from '../explain/spans.ts';
import { type Bars, placeBars } from './bars.ts';
import type { Drawing, DrawnOp, DrawnOrder } from './drawing-data.ts';
import type { Backdrop } from './evidence-picture.ts';
import { faultColor } from './fault-color.ts';
import { round } from './page.ts';

/** The maximum number of ops in one drawing. */
export const drawnMax = 1_000;

/** The number of ops before the window that are drawn for context, and how many entries to scan for them. */
const contextOps = 30;
const contextLines = 20_000;

/** The minimum width of a point on a path. */
const pointWidth = 15;

/** An order to draw. Each step has an invocation index and the resulting state. */
interface Order {
  readonly skipped: number;
  readonly start: string;
  readonly steps: readonly { readonly op: number; readonly state: string }[];
  readonly end: string | null;
}

/** The specification of one drawing. */
export interface DrawingSpec {
  readonly id: string;
  readonly key: Value;
  /** Whether to include ops on all keys. */
  readonly everyKey: boolean;
  /** All ops on the key that are invoked in this index range are included. `window` is the range of the violation. */
  readonly from: number;
  readonly to: number;
  readonly window: { readonly from: number; readonly to: number } | null;
  /** The invocation indexes of ops to include even outside the range, most important first. */
  readonly requiredOps: readonly number[];
  readonly conflictingOps: ReadonlySet<number>;
  readonly orders: readonly Order[];
  /** The history index of the impossible completion, or -1. */
  readonly impossible: number;
  readonly contradiction: string;
}

/** A drawing and the number of ops that did not fit in it. */
export interface Drawn {
  readonly drawing: Drawing;
  readonly leftOut: number;
}

/** Specifies the drawing of a counterexample. Evidence stored by earlier versions has no `window` or `paths`. */
export function subjectOf(id: string, lines: Lines, failure: KeyFailure): DrawingSpec {
  const conflictingOps = new Set(failure.conflict ?? failure.minimal);
  const everyKey = failure.key === null && [...conflictingOps].some((line) => lines.op(line).key !== undefined);
  const paths = failure.paths ?? [];
  const window = failure.window ?? { from: Math.min(failure.completion, ...conflictingOps), to: failure.completion };
  const pending = failure.configurations.flatMap((configuration) => configuration.pending);
  const orders: Order[] =
    paths.length > 0
      ? paths.map(({ skipped, start, steps, dies }) => ({ skipped, start, steps, end: dies.why }))
      : [{ skipped: 0, start: '', steps: failure.prefix.map((op) => ({ op, state: '' })), end: '' }];
  return {
    id,
    key: failure.key,
    everyKey,
    from: contextBefore(lines, keyMatcher(failure.key, everyKey), window.from),
    to: window.to,
    window,
    requiredOps: [
      ...conflictingOps,
      ...(paths[0] === undefined ? [] : [paths[0].dies.op]),
      ...orders.flatMap(opsOf),
      ...pending,
    ],
    conflictingOps,
    orders,
    impossible: failure.completion,
    contradiction: explanationOf(failure).at(-1) ?? '',
  };
}

const opsOf = ({ steps }: Order): number[] => steps.map(({ op }) => op).reverse();

/** Specifies the drawing of a linearization, truncated to its first `drawnMax` ops. */
export function subjectOfOrder(id: string, { key, order, states }: Linearization): DrawingSpec {
  const steps = order.slice(0, drawnMax).map((op, index) => ({ op, state: states[index] ?? '' }));
  return {
    id,
    key,
    everyKey: false,
    from: 0,
    to: -1,
    window: null,
    requiredOps: steps.map(({ op }) => op),
    conflictingOps: new Set(),
    orders: [{ skipped: 0, start: '', steps, end: null }],
    impossible: -1,
    contradiction: '',
  };
}

/** Returns the index of the matching invocation `contextOps` ops before `line`, or of the earliest one found. */
function contextBefore(lines: Lines, isOfKey: (op: Op) => boolean, line: number): number {
  let from = line;
  for (let at = line - 1, ops = 0; at >= 0 && line - at < contextLines && ops < contextOps; at--) {
    const op = lines.op(at);
    if (op.type !== 'invoke' || !isOfKey(op)) continue;
    from = at;
    ops++;
  }
  return from;
}

function keyMatcher(key: Value, everyKey: boolean): (op: Op) => boolean {
  const text = valueKey(key);
  return (op) => everyKey || (op.key === undefined ? key === null : op.key === key || valueKey(op.key) === text);
}

/** Lays out all drawings of a history in one pass over it. `faults` covers the whole history. */
function drawAll(lines: Lines, specs: readonly DrawingSpec[], faults: readonly FaultWindow[]): Drawn[] {
  const matchers = specs.map(({ key, everyKey, from, to, requiredOps }) => {
    const isOfKey = keyMatcher(key, everyKey);
    const set = new Set(requiredOps.slice(0, drawnMax));
    return (op: Op): boolean => set.has(op.index) || (from <= op.index && op.index <= to && isOfKey(op));
  });
  const spans = specs.length === 0 ? [] : readSpans(lines, (op) => matchers.some((matches) => matches(op)));
  const asOp = (span: Span): Op => ({ ...span, time: span.startNs, type: 'invoke', value: span.input });
  return specs.map((spec, i) => {
    const all = spans.filter((span) => matchers[i]!(asOp(span)));
    return draw(lines, spec, all, faults);
  });
}

function draw(lines: Lines, spec: DrawingSpec, all: readonly Span[], faults: readonly FaultWindow[]): Drawn {
  const ranks = new Map(spec.requiredOps.slice(0, drawnMax).map((line, rank) => [line, rank]));
  const rankOf = ({ index }: Span): number => ranks.get(index) ?? ranks.size + (spec.to - index);
  const spans = [...all]
    .sort((a, b) => rankOf(a) - rankOf(b))
    .slice(0, drawnMax)
    .sort((a, b) => a.index - b.index);
  const opIndexOf = new Map(spans.map(({ index }, place) => [index, place]));
  const eventLines = linesOfSpans(spans);
  const slots = spec.orders.map(({ steps }) => slotsOf(steps, eventLines, opIndexOf));
  const layout = placeBars(spans, spaceNeeded(slots, eventLines));
  const from = spans.find(({ index }) => index >= spec.from)?.index;
  const [first, last] = [eventLines[0] ?? 0, eventLines.at(-1) ?? 0];
  return {
    leftOut: all.length - spans.length,
    drawing: {
      id: spec.id,
      width: round(layout.width),
      lanes: layout.lanes,
      ops: layout.bars.map(
        ({ span, lane, x, width, next, label }): DrawnOp => ({
          line: span.index,
          lane,
          x: round(x),
          width: round(width),
          next: round(next),
          type: span.type,
          label,
          details: detailsOf(span, lines, spec),
          isConflicting: spec.conflictingOps.has(span.index),
          impossible: span.completion === spec.impossible,
        }),
      ),
      times: timesOf(layout),
      faults: faults
        .filter((fault) => fault.from <= last && fault.to >= first)
        .map(({ f, label, ...fault }) => ({
          color: faultColor(f),
          label,
          from: fault.from < first ? 0 : round(layout.xOf(fault.from)),
          to: round(layout.xOf(fault.to)),
        })),
      window:
        spec.window === null
          ? null
          : { from: round(layout.xOf(spec.window.from)), to: round(layout.xOf(spec.window.to)) },
      gaps: from !== undefined && from > first ? [round(layout.xOf(from))] : [],
      orders: spec.orders.map(({ skipped, start, steps, end }, index): DrawnOrder => {
        const firstDrawn = steps.findIndex(({ op }) => opIndexOf.has(op));
        return {
          skipped: skipped + steps.length - slots[index]!.length,
          start: firstDrawn <= 0 ? start : steps[firstDrawn - 1]!.state,
          steps: pointsOf(slots[index]!, eventLines, layout),
          end,
        };
      }),
    },
  };
}

/** A step of an order. Its point is drawn just after the history entry `line`. */
interface Slot {
  readonly place: number;
  readonly line: number;
  readonly state: string;
}

/** Places each step as early as possible: after the previous step and after its own invocation. Skips undrawn ops. */
function slotsOf(steps: Order['steps'], lines: readonly number[], opIndexOf: ReadonlyMap<number, number>): Slot[] {
  let line = lines[0] ?? 0;
  return steps.flatMap(({ op, state }) => {
    const place = opIndexOf.get(op);
    if (place === undefined) return [];
    line = Math.max(line, op);
    return [{ place, line, state }];
  });
}

const countByLine = (slots: readonly Slot[]): Map<number, number> => countEach(slots.map(({ line }) => line));

/** Returns the space needed after each entry to fit the points of any of the orders. */
function spaceNeeded(orders: readonly (readonly Slot[])[], lines: readonly number[]): Map<number, number> {
  const space = new Map<number, number>();
  for (const counts of orders.map(countByLine)) {
    for (const line of lines) {
      const points = counts.get(line) ?? 0;
      if (points > 0) space.set(line, Math.max(space.get(line) ?? 0, (points + 1) * pointWidth));
    }
  }
  return space;
}

function pointsOf(slots: readonly Slot[], lines: readonly number[], layout: Bars): DrawnOrder['steps'] {
  const counts = countByLine(slots);
  const nextLine = new Map(lines.map((line, i) => [line, lines[i + 1]]));
  const usedSlots = new Map<number, number>();
  return slots.map(({ place, line, state }) => {
    const nth = (usedSlots.get(line) ?? 0) + 1;
    usedSlots.set(line, nth);
    const from = layout.xOf(line);
    const next = nextLine.get(line);
    const width = (next === undefined ? layout.width : layout.xOf(next)) - from;
    // Spread the points evenly, but keep them close together in a wide gap.
    const step = Math.min(width / (counts.get(line)! + 1), pointWidth * 2);
    return [place, round(from + step * nth), state] as const;
  });
}

function detailsOf(span: Span, lines: Lines, { impossible, contradiction }: DrawingSpec): string {
  return [
    describeSpan(span),
    `process ${span.process}${span.node === undefined ? '' : ` on ${span.node}`}`,
    `${describeWhen(span, lines)}, ${describeOutcome(span)}`,
    ...(span.completion === impossible ? [`No valid order explains this op. ${contradiction}`] : []),
  ].join('\n');
}

function timesOf({ bars }: Bars): Drawing['times'] {
  const ends = bars.flatMap(({ span, x, width }) => [
    { x, ns: span.startNs },
    ...(span.endNs === undefined ? [] : [{ x: x + width, ns: span.endNs }]),
  ]);
  let nextLabelX = 0;
  let last = '';
  return ends
    .sort((a, b) => a.x - b.x)
    .flatMap(({ x, ns }) => {
      const text = displayTime(ns);
      if (x < nextLabelX || text === last || !Number.isFinite(ns)) return [];
      nextLabelX = x + 84;
      last = text;
      return [{ x: round(x), text }];
    });
}

/** The maximum total size of a page's drawings before compression. */
const bytesMax = 900_000;

/** Collects the drawings of a page while they fit in its budget. */
export class DrawingBudget {
  readonly #drawings: Drawing[] = [];
  #bytesLeft = bytesMax;

  /** Adds the subjects' drawings, and returns them. One that does not fit is undefined. */
  draw({ lines, faults }: Backdrop, specs: readonly DrawingSpec[]): (Drawn | undefined)[] {
    return drawAll(lines, specs, faults).map((drawn) => {
      const bytes = Buffer.byteLength(JSON.stringify(drawn.drawing));
      if (bytes > this.#bytesLeft) return undefined;
      this.#bytesLeft -= bytes;
      this.#drawings.push(drawn.drawing);
      return drawn;
    });
  }

  /** Serializes the drawings for the client script. */
  encode(): Uint8Array {
    return new TextEncoder().encode(JSON.stringify(this.#drawings));
  }
}
