/**
 * The frame of a report: a header with the verdict, and panes that the reader switches between. Without JavaScript and on
 * paper, all panes follow each other and the links scroll to them. client/router.ts shows one pane of each group.
 */
import type { Validity } from '../../checkers/checker.ts';
import { verdictSign } from '../explain/verdict.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { classOf, wordOf } from './page.ts';

export interface Pane {
  /** The element ID, which is also the pane's link. */
  readonly id: string;
  readonly label: Part;
  readonly content: Part;
}

const links = (name: string, list: readonly Pane[]): Markup =>
  markup`<nav aria-label="${name}">${list.map(({ id, label }) => markup`<a href="#${id}" data-pane="${id}">${label}</a>`)}</nav>`;

const contents = (list: readonly Pane[]): Markup =>
  markup`<div class="stack">${list.map(({ id, content }) => markup`<div class="pane" id="${id}">${content}</div>`)}</div>`;

/** Renders a group of panes, with their links in a column at the `side` or in a `row` above. One pane needs no links. */
export const panes = (name: string, layout: 'side' | 'row', list: readonly Pane[]): Markup =>
  list.length < 2 ? contents(list) : markup`<div class="panes ${layout}">${links(name, list)}${contents(list)}</div>`;

/** Renders a verdict's sign, followed by `text`. Screen readers get the verdict as a word. */
export const signed = (valid: Validity, text: Part): Markup =>
  markup`<span class="verdict ${classOf[`${valid}`]}" role="img" aria-label="${wordOf[`${valid}`]}">${verdictSign(valid)}</span> ${text}`;

/** Renders a verdict as its sign and its word. */
export const verdictLabel = (valid: Validity): Markup =>
  markup`<span class="verdict ${classOf[`${valid}`]}"><span aria-hidden="true">${verdictSign(valid)}</span> ${wordOf[`${valid}`].toLowerCase()}</span>`;

export const facts = (rows: readonly (readonly [Part, Part])[]): Markup =>
  markup`<dl class="facts">${rows.map(([name, text]) => markup`<div><dt>${name}</dt><dd>${text}</dd></div>`)}</dl>`;

export const withCount = (label: string, count: string): Markup => markup`${label} <span class="count">${count}</span>`;

export type KeyHelp = readonly (readonly [keys: string, effect: string])[];

const timelineKeys: KeyHelp = [
  ['1 to 5', 'Switch between the views'],
  ['?', 'Open or close this help'],
  ['+ − 0', 'Zoom the timeline or a chart in, out, or to the whole run'],
  ['← → ↑ ↓', 'Move between ops or messages, or pan a chart'],
  ['Esc', 'Clear the selection'],
  ['Drag', 'Pan the timeline, or zoom into a chart'],
  ['Ctrl+scroll', 'Zoom the timeline'],
  ['Double-click', 'Show the whole run'],
];

const help = (controls: KeyHelp): Markup =>
  markup`<details class="help"><summary>Keys</summary><div id="help">${facts(
    controls.map(([keys, effect]) => [markup`<kbd>${keys}</kbd>`, effect]),
  )}</div></details>`;

export interface Report {
  readonly valid: Validity;
  /** The names of the target and its settings, the most important first. */
  readonly identity: readonly string[];
  readonly views: readonly Pane[];
  /** Default: the keys of a run's report. */
  readonly keys?: KeyHelp;
  /** The folder of the search that has stored the run. */
  readonly search?: string | undefined;
}

/** Returns the address of another report of the same store. It is relative, so that it also works in a CI artifact and in `ftest serve`. */
export const addressOfReport = (folder: string): string =>
  `../../${folder.split(/[\\/]/).slice(-2).map(encodeURIComponent).join('/')}/index.html`;

const searchLink = (folder: string | undefined): Part =>
  folder === undefined ? null : markup`<a class="to-search" href="${addressOfReport(folder)}">Report of the search</a>`;

/** Returns the `banner` and the `body` of a report's page. */
export function renderShell({ valid, identity: [name = '', ...rest], views, keys = timelineKeys, search }: Report): {
  banner: Markup;
  body: Markup;
} {
  return {
    banner: markup`<header class="top ${classOf[`${valid}`]}"><h1><span class="sign" aria-hidden="true">${verdictSign(valid)}</span>${wordOf[`${valid}`]}</h1><p class="identity">${name}${rest.map((part) => markup`<span>${part}</span>`)}</p>${searchLink(search)}${links('Views', views)}${help(keys)}</header>`,
    body: contents(views),
  };
}
