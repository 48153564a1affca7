/** The pane of one finding in the report of a search for races. */

import type { Reply } from '../../application/http/http-messages.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { displayText, plural, truncate } from '../../history/display.ts';
import type { Json } from '../../history/value.ts';
import { causeView, withCodeSpans } from '../../reports/application/cause-view.ts';
import type { LaneView } from '../../reports/html/lane-view.ts';
import { type Markup, markup, type Part } from '../../reports/html/markup.ts';
import { scrollable, table } from '../../reports/html/page.ts';
import { facts } from '../../reports/html/shell.ts';
import { forms } from '../model/forms.ts';
import type { ReportedRace } from '../model/verdict.ts';
import type { Row, RowDifference, TableDifference } from '../serial/outcome.ts';
import type { Confirmation } from './confirmation.ts';
import { describeRequests } from './races-text.ts';

const valueLengthMax = 2000;
const unfoldedLengthMax = 90;

export const kindBadge = ({ kind, fails }: ReportedRace): Markup =>
  markup`<span class="count${fails ? ' wrong' : ''}">${kind}</span>`;

export const commandView = (command: string): Markup => markup`<code class="command">${asTyped(command)}</code>`;

export const detailsView = ({ details }: ReportedRace): Markup =>
  markup`<dl class="race-details">${details.map(
    ({ subject, text }) => markup`<dt><code>${displayText(subject)}</code></dt><dd>${displayText(text)}</dd>`,
  )}</dl>`;

export function findingView(finding: ReportedRace, viewer: LaneView, confirmation: Confirmation | undefined): Markup {
  const { headline, explanation, differences, form, cause } = finding;
  const { runName } = forms[form];
  return markup`<article class="race">${[
    markup`<h2>${displayText(headline)}</h2>`,
    detailsView(finding),
    cause
      ? causeView(cause, viewer.id)
      : explanation.map((sentence) => markup`<p class="lead">${withCodeSpans(sentence)}</p>`),
    markup`<h3>Steps</h3>${viewer.content}`,
    markup`<h3>Differences from the most similar serial run</h3>`,
    differences.map((difference) => differenceView(difference, runName)),
    repliesView(finding, runName),
    markup`<h3>Check it again</h3>`,
    originView(finding, confirmation),
  ]}</article>`;
}

function valueView(value: Json | undefined): Part {
  if (value === undefined) return null;
  const text = displayText(truncate(JSON.stringify(value), valueLengthMax));
  if (text.length <= unfoldedLengthMax) return markup`<code>${text}</code>`;
  return markup`<details><summary><code>${truncate(text, unfoldedLengthMax / 2)}</code></summary><code>${text}</code></details>`;
}

function differenceView({ table: name, inserted, rows }: TableDifference, runName: string): Markup {
  const all = rows.flatMap(({ before, actual, serial }) => Object.keys({ ...before, ...actual, ...serial }));
  // The columns that differ must be visible without scrolling.
  const columns = [
    ...new Set([...all.filter((column) => column === 'id'), ...rows.flatMap((row) => row.columns), ...all]),
  ];
  const head = ['Run', ...columns].map((column) => markup`<th scope="col">${displayText(column)}</th>`);
  const counts =
    inserted.actual === inserted.serial ? '' : `: ${plural(inserted.actual, 'new row')} instead of ${inserted.serial}`;
  return markup`<h4><code>${displayText(name)}</code>${counts}</h4>${scrollable(
    `Rows of ${name} that differ`,
    markup`<table class="race-rows"><thead><tr>${head}</tr></thead>${rows.map((row) => versionsView(row, columns, runName))}</table>`,
  )}`;
}

/** Renders one row as it was before the requests, after the serial run, and after the run of the finding. */
function versionsView(difference: RowDifference, columns: readonly string[], runName: string): Markup {
  const { before, serial, actual, columns: differing } = difference;
  const version = (label: string, row: Row | null, tone: string): Markup => {
    const cell = (column: string): Markup =>
      tone !== '' && differing.includes(column)
        ? markup`<td class="${tone}"><strong>${valueView(row?.[column])}</strong></td>`
        : markup`<td>${valueView(row?.[column])}</td>`;
    const cells = row === null ? markup`<td colspan="${columns.length}">no such row</td>` : columns.map(cell);
    return markup`<tr class="${differing.length === 0 ? tone : ''}"><th scope="row">${label}</th>${cells}</tr>`;
  };
  return markup`<tbody>${before && version('Before', before, '')}${version('Serial', serial, 'serial')}${version(runName, actual, 'actual')}</tbody>`;
}

function replyView(reply: Reply | null | undefined): Part {
  if (!reply) return 'not sent';
  return reply.status === undefined ? 'no reply' : markup`${reply.status} (${reply.kind}) ${valueView(reply.body)}`;
}

function repliesView({ form, requests, jobs = [], replies, serialReplies }: ReportedRace, runName: string): Part {
  if (jobs.length === requests.length) return null;
  const sent = (all: ReportedRace['replies']): Part =>
    all.map((reply) => reply && markup`<div>${replyView(reply)}</div>`);
  const rows =
    form === 'crash'
      ? [['Reply', sent(serialReplies), sent(replies)]]
      : replies.map((reply, index) => [`Request ${index + 1}`, replyView(serialReplies[index]), replyView(reply)]);
  const head = ['Request', 'Serial', form === 'crash' ? 'Retry after the crash' : runName];
  return markup`<h4>Replies</h4><div class="race-replies">${table('Replies', head, rows.slice(jobs.length))}</div>`;
}

function describePosition({ scenario, recording, tests, requestNumbers }: ReportedRace): string {
  if (tests !== undefined) return `harvested from ${tests.filter(Boolean).join(' and ') || 'the suite'}`;
  const source = recording ? `the recording ${recording}` : scenario ? `the scenario ${scenario}` : 'the test command';
  return `request ${[...new Set(requestNumbers)].join(' and ')} of ${source}`;
}

function originView(finding: ReportedRace, confirmation: Confirmation | undefined): Markup {
  const { order, alsoWith, file, replay } = finding;
  const rows: (readonly [string, Part])[] = [['position', describePosition(finding)]];
  if (!finding.jobs) rows.push(['copies of the application', order.copies]);
  if (alsoWith.length > 0) rows.push(['also seen, unconfirmed', alsoWith.map(describeRequests).join('; ')]);
  rows.push(replay === null ? ['file for replay', markup`<code>${file}</code>`] : ['replay', commandView(replay)]);
  if (replay !== null && confirmation && !finding.jobs)
    rows.push([`with ${confirmation.means}`, commandView(`${replay} ${confirmation.flag}`)]);
  return facts(rows);
}
