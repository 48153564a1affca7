/** Embeds a lane viewer in a page. */

import { getOrInsert } from '../../checkers/group-by.ts';
import { displayText } from '../../history/display.ts';
import type { LaneTrace, PackedTrace } from './lane-trace.ts';
import { type Markup, markup } from './markup.ts';
import type { KeyHelp } from './shell.ts';

/** The keys of a page with three views and a lane viewer. */
export const laneViewKeys: KeyHelp = [
  ['1 to 3', 'Switch between the views'],
  ['?', 'Open or close this help'],
  ['↑ ↓ Home End', 'Move between steps'],
  ['← →', 'Move between lanes'],
  ['n', 'Go to the next highlighted step'],
  ['/', 'Search the steps'],
  ['Enter', 'Open folded steps, or go to the first match'],
];

const listedStepsMax = 200;

/** Replaces the characters that could reorder or hide text. Line breaks and tabs stay. */
const printable = (_: string, value: unknown): unknown =>
  typeof value === 'string' ? value.replace(/[^\r\n\t]+/g, displayText) : value;

export interface LaneView {
  readonly id: string;
  /** The viewer's element. Without JavaScript, it lists the steps that are not folded. */
  readonly content: Markup;
  /** An entry for `Page.data`. */
  readonly data: readonly [id: string, bytes: Uint8Array];
}

export function laneView(id: string, trace: LaneTrace): LaneView {
  const items = trace.steps.flatMap(({ isFolded, lane, label = '', summary }, index) =>
    isFolded
      ? []
      : markup`<li value="${index + 1}">${trace.lanes[lane]!}: ${label} <code>${displayText(summary)}</code></li>`,
  );
  return {
    id,
    content: markup`<div class="lane-viewer" id="${id}"><ol>${items.slice(0, listedStepsMax)}</ol></div>`,
    data: [`${id}-data`, Buffer.from(JSON.stringify(pack(trace), printable))],
  };
}

function pack(trace: LaneTrace): PackedTrace {
  const shared: unknown[] = [];
  const indexes = new Map<string, number>();
  const share = (value: unknown): number => getOrInsert(indexes, JSON.stringify(value), () => shared.push(value) - 1);
  const steps = trace.steps.map(({ text, frames = [], facts, rows, ...rest }) => ({
    ...rest,
    text: share(text),
    frames: share(frames),
    facts: share(facts),
    rows: rows && { ...rows, columns: share(rows.columns) },
  }));
  return { ...trace, steps, shared };
}
