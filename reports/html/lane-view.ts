/** Embeds a lane viewer in a page. */

import type { LaneTrace } from './lane-trace.ts';
import { type Markup, markup } from './markup.ts';

export interface LaneView {
  /** The viewer's element. Without JavaScript, it lists the steps that are not folded. */
  readonly content: Markup;
  /** An entry for `Page.data`. */
  readonly data: readonly [id: string, bytes: Uint8Array];
}

export function laneView(id: string, trace: LaneTrace): LaneView {
  const items = trace.steps.map(({ isFolded, lane, label = '', summary }, index) =>
    isFolded ? null : markup`<li value="${index + 1}">${trace.lanes[lane]!}: ${label} <code>${summary}</code></li>`,
  );
  return {
    content: markup`<div class="lane-viewer" id="${id}"><ol>${items}</ol></div>`,
    data: [`${id}-data`, Buffer.from(JSON.stringify(trace))],
  };
}
