/** The panel of the lane viewer that describes the selected step. */

import type { CallingFrame, ResultRows } from '../../../harness/recording/decoded-request.ts';
import type { Excerpt, Excerpts, LaneTrace } from '../../html/lane-trace.ts';
import { button, element } from '../elements.ts';
import { clausesOf } from './sql-clauses.ts';

/** A longer clause, such as an ORM's list of columns, is cut off at first so that the condition is in sight. */
const clauseLengthMax = 240;

export function stepDetails({ steps, lanes, excerpts }: LaneTrace, index: number): readonly HTMLElement[] {
  const { lane, atMs, label, text, parameters = [], response, rows, facts, source, frames = [] } = steps[index]!;
  const parts: HTMLElement[] = [
    element('h4', {}, `Step ${index + 1} at ${atMs.toFixed(1)} ms${label === undefined ? '' : `: ${label}`}`),
    textView(text),
  ];
  const add = (title: string, content: HTMLElement): unknown => parts.push(element('h4', {}, title), content);
  if (parameters.length > 0) add('Parameters', parametersView(parameters));
  if (rows !== undefined && rows.values.length > 0 && rows.columns.length > 0) add(titleOf(rows), rowsView(rows));
  else if (response !== undefined && response !== text) add('Response', textView(response));
  const calls = frames.length === 0 && source !== undefined ? [{ location: source }] : frames;
  if (calls.length > 0) add('Source', framesView(calls, source, excerpts));
  const entries = [['lane', lanes[lane]], ...facts].map(([name, value]) =>
    element('div', {}, element('dt', {}, name), element('dd', {}, value)),
  );
  return [...parts, element('dl', { class: 'facts' }, ...entries)];
}

function textView(text: string): HTMLElement {
  const clauses = clausesOf(text).map((clause) =>
    element('span', { class: clause.length > clauseLengthMax && 'long' }, clause),
  );
  const code = element('pre', { class: 'clauses' }, ...clauses);
  if (code.querySelector('.long') === null) return code;
  const toggle = button('Show all', () => {
    toggle.textContent = code.classList.toggle('whole') ? 'Show less' : 'Show all';
  });
  return element('div', { class: 'expandable' }, code, toggle);
}

const valueCell = (value: string | undefined): HTMLElement => element('td', {}, value);

const tableView = (name: string, rows: readonly (readonly HTMLElement[])[]): HTMLElement =>
  element(
    'div',
    { class: 'scroll values', tabindex: 0, role: 'group', 'aria-label': name },
    element('table', {}, ...rows.map((cells) => element('tr', {}, ...cells))),
  );

const parametersView = (parameters: readonly string[]): HTMLElement =>
  tableView(
    'Parameters',
    parameters.map((value, index) => [element('th', { scope: 'row' }, `$${index + 1}`), valueCell(value)]),
  );

function titleOf({ values: rows, count }: ResultRows): string {
  if (count > rows.length) return `The first ${rows.length} of ${count} rows`;
  return count === 1 ? '1 row' : `${count} rows`;
}

/** The panel is narrow, so a single row is listed downwards. */
function rowsView({ columns, values: rows }: ResultRows): HTMLElement {
  const isSingle = rows.length === 1;
  const names = columns.map((name) => element('th', { scope: isSingle ? 'row' : 'col' }, name));
  const cells = isSingle
    ? names.map((name, column) => [name, valueCell(rows[0]![column])])
    : [names, ...rows.map((row) => row.map(valueCell))];
  return tableView('Rows', cells);
}

/** Each frame that has an excerpt can be opened. That of `source` is open at first. */
function framesView(frames: readonly CallingFrame[], source: string | undefined, excerpts: Excerpts): HTMLElement {
  const readable = frames.filter(({ location = '' }) => Object.hasOwn(excerpts, location));
  const opened = readable.find(({ location }) => location === source) ?? readable[0];
  const items = frames.map((frame) => {
    const title = [frame.name && element('b', {}, `${frame.name} `), frame.location?.replace(/.*node_modules\//, '')];
    if (!readable.includes(frame)) return element('li', {}, ...title);
    const content = [element('summary', {}, ...title), excerptView(excerpts[frame.location!]!)];
    return element('li', {}, element('details', { open: frame === opened }, ...content));
  });
  return element('ol', { class: 'frames' }, ...items);
}

function excerptView({ firstLine, line, lines }: Excerpt): HTMLElement {
  const indent = Math.min(...lines.map((text) => text.search(/\S/)).filter((column) => column >= 0));
  const rows = lines.map((text, offset) =>
    element(firstLine + offset === line ? 'mark' : 'span', { 'data-line': firstLine + offset }, text.slice(indent)),
  );
  return element('pre', { class: 'excerpt' }, ...rows);
}
