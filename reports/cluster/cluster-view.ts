/** Draws a cluster's trace with a lane for each node. Time runs downwards, and a lane's edge shows the node's state. */

import type { ClusterTrace } from '../../harness/explanations/cluster-trace.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import type { Results } from '../../harness/results/results.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { displayText, truncate } from '../../history/display.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { omissionHint, scrollable } from '../html/page.ts';
import { timelineLink } from '../html/timeline-view.ts';
import { clusterTitle, type Row, rowsOf, timeOf } from './cluster-text.ts';

const textLengthMax = 160;

/** Highlights the words in which a log line differs from its counterpart. */
function contentOf({ label, text, counterpart }: Row): Markup {
  const others = counterpart?.split(' ');
  const words = (others ? text : truncate(text, textLengthMax)).split(' ').map((word, i) => {
    const shown = displayText(word);
    return others === undefined || word === others[i] ? markup`${shown} ` : markup`<mark>${shown}</mark> `;
  });
  return markup`${label ? markup`<small>${label}</small> ` : null}${words}`;
}

function stateOf(node: string, atNs: number, changes: readonly NodeChange[]): string {
  const last = changes.findLast((change) => change.node === node && change.time <= atNs);
  if (last?.primary) return 'lane-leader';
  return last?.role === 'down' || last?.role === 'paused' ? 'lane-stopped' : 'lane-running';
}

function renderLanes(
  { events, omitted }: ClusterTrace,
  nodeIds: readonly string[],
  changes: readonly NodeChange[],
): Markup {
  const rows = rowsOf(events);
  const nodes = [...new Set([...nodeIds, ...rows.flatMap(({ node }) => node ?? [])])];
  const cellsOf = (row: Row): Part => {
    const content = markup`<div class="event-${row.kind}">${contentOf(row)}</div>`;
    if (row.node === undefined) return markup`<td colspan="${nodes.length}">${content}</td>`;
    return nodes.map(
      (node) => markup`<td class="${stateOf(node, row.atNs, changes)}">${node === row.node ? content : null}</td>`,
    );
  };
  const head = ['Time', ...nodes].map((title) => markup`<th scope="col">${displayText(title)}</th>`);
  const body = rows.map(
    (row) => markup`<tr><th scope="row">${timelineLink(timeOf(row), row.atNs)}</th>${cellsOf(row)}</tr>`,
  );
  const table = markup`<table class="cluster-lanes"><thead><tr>${head}</tr></thead><tbody>${body}</tbody></table>`;
  const legend = markup`<p class="hint">A lane's edge is green while its node leads, and dotted while it is down, starting, or paused. These events need not be causes.</p>`;
  return markup`<h3>${clusterTitle}</h3>${scrollable(clusterTitle, table)}${legend}${omissionHint(omitted, 'event')}`;
}

/** Stored results are untrusted, so a malformed trace is left out. */
export function renderClusterTrace({ clusterTrace, nodeChanges }: Results, nodeIds: readonly string[]): Part {
  if (!clusterTrace?.events?.length) return null;
  return orUndefined(() => renderLanes(clusterTrace, nodeIds, nodeChanges), 'any') ?? null;
}
