/** Renders a counterexample: its explanation, the conflicting ops, and a frame for the interactive drawing. */

import { explanationOf } from '../../checkers/explained.ts';
import type { KeyFailure } from '../../checkers/linearizable/evidence.ts';
import { displayCount, displayText, displayValue } from '../../history/display.ts';
import { spansOf } from '../explain/spans.ts';
import { annotate } from './evidence-notes.ts';
import { type Backdrop, renderOps } from './evidence-picture.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { explanationItems } from './page.ts';
import { conflictOf } from './problems.ts';
import { panes } from './shell.ts';

export interface Counterexample {
  /** A name that is unique within the page, used in element IDs. */
  readonly name: string;
  readonly title: string;
  readonly failure: KeyFailure;
  /** The faults and leader changes during the violation, one phrase each. */
  readonly between?: readonly string[];
  /** Set if the page includes a drawing of the surrounding ops. `leftOut` counts those that did not fit. */
  readonly drawn: { readonly leftOut: number } | undefined;
}

export const drawingId = (name: string): string => `drawing-${name}`;

/** Returns a counterexample's heading, such as `Key 5 is not linearizable`. */
export const titleOf = (checker: string, failure: KeyFailure): string =>
  failure.key === null ? `Not ${checker}` : `Key ${displayValue(failure.key, 60)} is not ${checker}`;

const drawingHint = markup`<details><summary>How to read the drawing</summary><p class="hint">Ops appear in history order, and time is not to scale. Overlapping bars are concurrent ops, which may take effect in either order. The numbered points show one possible order. Hover over an op for details.</p></details>`;

/** Renders the container that the client script draws into. */
export const drawingFrame = (name: string, title: string): Markup =>
  markup`<div class="drawing" id="${drawingId(name)}"><div class="tools"></div><div class="frame" tabindex="0" role="group" aria-label="${title}" aria-describedby="help"><p class="hint">This drawing requires JavaScript.</p></div><p class="said" aria-live="polite"></p></div>${drawingHint}`;

/** Whether the drawing's dead end already conveys the only final configuration. */
const isCoveredByDrawing = ({ configurations, paths = [] }: KeyFailure): boolean =>
  configurations.length === 1 && paths[0]?.dies.why === configurations[0]?.whyDead;

function configurations({ configurations, basis }: KeyFailure): Part {
  if (configurations.length === 0) return null;
  const rows = configurations.map(
    ({ state, pending, whyDead }) =>
      markup`<li data-pending="${pending.join(' ')}" tabindex="0"><code>${displayText(state.slice(0, 200))}</code><span>${displayText(whyDead)}</span></li>`,
  );
  const title =
    basis === 'core'
      ? 'Possible states before the impossible op, given only these ops, and why each fails'
      : 'Possible states before the impossible op, and why each fails';
  return markup`<h4>${title}</h4><ul class="configurations">${rows}</ul>`;
}

const basisHints = {
  history: 'These orders cover the whole history up to this point.',
  window: 'These orders start at the highlighted window and assume nothing about earlier ops.',
  core: 'These orders cover only the conflicting ops.',
} as const;

/** Renders a pane for each counterexample. */
export const renderCounterexamples = (examples: readonly Counterexample[], backdrop: Backdrop): Markup =>
  panes(
    `Counterexamples from ${examples[0]?.name}`,
    'row',
    examples.map((example) => ({
      id: `example-${example.name}`,
      label: example.failure.key === null ? example.title : `Key ${displayValue(example.failure.key, 24)}`,
      content: renderCounterexample(example, backdrop),
    })),
  );

function renderCounterexample(
  { name, title, failure, between = [], drawn }: Counterexample,
  backdrop: Backdrop,
): Markup {
  const conflict = annotate(spansOf(backdrop.lines, conflictOf(failure)), { impossible: failure.completion });
  const id = `violation-${name}`;
  const drawingTitle = 'Surrounding ops and the longest valid orders';
  return markup`<article aria-labelledby="${id}"><h3 id="${id}">${title}</h3><ol class="story">${explanationItems(explanationOf(failure).map(displayText))}</ol>${
    between.length === 0
      ? null
      : markup`<h4>Faults and node events during these ops</h4><ul class="between">${between.map((event) => markup`<li>${event}</li>`)}</ul>`
  }${conflict.length === 0 ? null : markup`<h4>Conflicting ops</h4>${renderOps(conflict, backdrop)}`}${
    drawn === undefined
      ? null
      : markup`<h4>${drawingTitle}</h4>${drawingFrame(name, drawingTitle)}<p class="hint">${basisHints[failure.basis] ?? basisHints.history}${
          drawn.leftOut > 0
            ? ` The drawing is limited to ${displayCount(1000)} ops and omits ${displayCount(drawn.leftOut)} more.`
            : ''
        }</p>`
  }${drawn !== undefined && isCoveredByDrawing(failure) ? markup`<noscript>${configurations(failure)}</noscript>` : configurations(failure)}</article>`;
}
