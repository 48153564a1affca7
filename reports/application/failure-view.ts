/** Renders a failure of an application in its report. */

import { displayText } from '../../history/display.ts';
import type { Excerpt, Excerpts } from '../html/lane-trace.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { table } from '../html/page.ts';
import { diffSideOf, type Failure, linesOf } from './failures.ts';
import { describeRows } from './run-text.ts';

export function failureView({ title, lines, rows, location = '', note }: Failure, excerpts: Excerpts): Markup {
  const quoted = lines.map((line) => markup`<span class="${diffSideOf(line, lines) ?? ''}">${line}\n</span>`);
  return markup`<div class="failure">${[
    markup`<h2 class="headline">${title}</h2>`,
    lines.length === 0 ? null : markup`<pre class="message" tabindex="0">${quoted}</pre>`,
    rows === undefined
      ? null
      : [markup`<p>${describeRows(rows)}:</p>`, table('Rows that violate the rule', rows.columns, rows.values)],
    note === undefined ? null : markup`<p>${displayText(note)}</p>`,
    Object.hasOwn(excerpts, location) ? excerptView(excerpts[location]!) : null,
  ]}</div>`;
}

function excerptView({ firstLine, line, lines }: Excerpt): Part {
  const rows = lines.map((text, offset) =>
    firstLine + offset === line
      ? markup`<mark data-line="${line}">${linesOf(text)}</mark>`
      : markup`<span data-line="${firstLine + offset}">${linesOf(text)}</span>`,
  );
  return markup`<details><summary>Source of the check</summary><pre class="excerpt">${rows}</pre></details>`;
}
