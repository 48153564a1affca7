/** The requests and replies of a report's violations. */

import type { QuotedOp } from '../../harness/explanations/quoted-op.ts';
import type { Results } from '../../harness/results/results.ts';
import { displayText, displayTime, plural } from '../../history/display.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { quotesIn } from './quoted-ops.ts';
import { nothingRecorded, quotesTitle } from './quotes-text.ts';

const withLineBreaks = (text: string): string => text.trim().split(/\r?\n/).map(displayText).join('\n');

function renderOp({ atNs, node, process, text, exchanges }: QuotedOp): Markup {
  const origin = displayText(`${displayTime(atNs)}, process ${process}${node === undefined ? '' : ` on ${node}`}`);
  const rows = exchanges.map(
    ({ request, reply }) =>
      markup`<dt>request</dt><dd><code>${withLineBreaks(request)}</code></dd><dt>reply</dt><dd><code>${withLineBreaks(reply)}</code></dd>`,
  );
  const content = rows.length === 0 ? markup` <small>(${nothingRecorded})</small>` : markup`<dl>${rows}</dl>`;
  return markup`<li><small>${origin}:</small> ${displayText(text)}${content}</li>`;
}

const renderList = (ops: readonly QuotedOp[]): Part =>
  ops.length === 0 ? null : markup`<ul class="quotes">${ops.map(renderOp)}</ul>`;

/** Shows the ops of the headline, and folds those of other violations. */
export function renderQuotes(results: Pick<Results, 'quotes'>): Part {
  const quotes = quotesIn(results);
  if (quotes.length === 0) return null;
  const others = quotes.filter(({ isInHeadline }) => !isInHeadline);
  const folded =
    others.length === 0
      ? null
      : markup`<details><summary>${plural(others.length, 'op')} of other violations</summary>${renderList(others)}</details>`;
  return markup`<h3>${quotesTitle}</h3>${renderList(quotes.filter(({ isInHeadline }) => isInHeadline))}${folded}`;
}
