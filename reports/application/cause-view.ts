/** Renders the cause of a failure in a report. */

import { type Cause, type CauseStep, letterOf } from '../../harness/explanations/application-trace.ts';
import { displayText } from '../../history/display.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { describeFrames } from './cause-text.ts';

export const withCodeSpans = (sentence: string): Part =>
  displayText(sentence)
    .split(/`([^`]*)`/)
    .map((part, index) => (index % 2 === 0 ? part : markup`<code>${part}</code>`));

/** The heading already says "Cause". */
const withoutLabel = (summary: string): string =>
  summary.replace(/^Cause: (request|the)\b/, (_, word: string) => word[0]!.toUpperCase() + word.slice(1));

/** @param viewerId the lane viewer to which the steps link, if the page has one */
export function causeView(
  { isConfirmed, summary, steps, evidence, fixes }: Cause,
  viewerId: string | undefined,
): Markup {
  const items = steps.map((step, position) => stepView(step, letterOf(position), viewerId));
  return markup`<div class="cause">${[
    markup`<h3>${isConfirmed ? 'Cause' : 'What happened'}</h3><p>${withCodeSpans(withoutLabel(summary))}</p>`,
    markup`<ol>${items}</ol>`,
    markup`<p>${withCodeSpans(evidence)} ${fixes === undefined ? null : fixesView(fixes)}</p>`,
  ]}</div>`;
}

function stepView(
  { index, actor, text, result, frames }: CauseStep,
  letter: string,
  viewerId: string | undefined,
): Markup {
  const name = markup`<b>(${letter})</b> ${displayText(actor)}`;
  const hasLink = index !== undefined && viewerId !== undefined;
  return markup`<li>${hasLink ? markup`<a href="#${viewerId}?step=${index + 1}">${name}</a>` : markup`<span>${name}</span>`}<div>${[
    markup`<code>${displayText(text)}${result === undefined ? null : markup` <b>→ ${displayText(result)}</b>`}</code>`,
    frames.length === 0 ? null : markup`<small>at ${describeFrames(frames).join(' ← ')}</small>`,
  ]}</div></li>`;
}

const fixesView = (page: string): Markup =>
  markup`Usual fixes: <code>${displayText(page)}</code> in the ftest package.`;
