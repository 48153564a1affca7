/** Embeds a lane viewer in a page. */

import { displayText } from '../../history/display.ts';
import type { LaneTrace } from './lane-trace.ts';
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
    data: [`${id}-data`, Buffer.from(JSON.stringify(trace, printable))],
  };
}
