/** The server's pages: a searchable list of runs, a test's trend, a comparison of two runs, and a run's progress. */

import type { Results } from '../../harness/results/results.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { displayCount, displayMs, displayText, plural, truncate } from '../../history/display.ts';
import { describeWork } from '../application/run-text.ts';
import { checkerSummary, describeCounts, describeFaults, describeVerdict, verdictSign } from '../explain/verdict.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { classOf, round, scrollable, section, table } from '../html/page.ts';
import { facts } from '../html/shell.ts';
import type { RunState, StoredRunSummary } from '../store/stored-runs.ts';
import type { ProgressSnapshot } from '../terminal/progress.ts';

/** A filter for the list of runs. An empty string matches everything. */
export interface Filter {
  /** Space-separated words, all of which must appear in a run's summary. */
  readonly words: string;
  readonly state: string;
  readonly target: string;
  readonly workload: string;
  /** The one-based page number. */
  readonly page: number;
}

const runsOnPage = 100;
const reasonLengthMax = 160;

const stateLabels: Readonly<Record<RunState, string>> = {
  true: 'valid',
  false: 'invalid',
  unknown: 'unknown',
  running: 'running',
  ended: 'no verdict',
};

const signOf = (state: RunState): string =>
  state === 'running' ? '…' : state === 'ended' ? '–' : verdictSign(state === 'unknown' ? state : state === 'true');

const classOfState = (state: RunState) => (state === 'true' || state === 'false' ? classOf[state] : 'unknown');

const stateLabel = (state: RunState): Markup =>
  markup`<span class="verdict ${classOfState(state)}"><span aria-hidden="true">${signOf(state)}</span> ${stateLabels[state]}</span>`;

/** Encodes each path segment separately, because names may contain any character. */
const pathTo = (name: string): string => name.split('/').map(encodeURIComponent).join('/');

export const runUrl = ({ name, state }: Pick<StoredRunSummary, 'name' | 'state'>): string =>
  state === 'running' || state === 'ended' ? `/progress/${pathTo(name)}` : `/runs/${pathTo(name)}/index.html`;

const whenOf = ({ startedAt }: StoredRunSummary): string => displayText(startedAt.slice(0, 19).replace('T', ' '));

export function matching(runs: readonly StoredRunSummary[], filter: Filter): readonly StoredRunSummary[] {
  const words = filter.words.toLowerCase().split(/\s+/).filter(Boolean);
  return runs.filter((run) => {
    if (filter.state !== '' && run.state !== filter.state) return false;
    if (filter.target !== '' && run.target !== filter.target) return false;
    if (filter.workload !== '' && run.workload !== filter.workload) return false;
    const { target, workload, nemesis, bug, seed, reason, runtime } = run;
    const text = [target, workload, nemesis, bug, `seed ${seed}`, reason, runtime, whenOf(run)].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

/** Renders the filtered, paginated list of runs. `runs` must be sorted newest first. */
export function runsPage(runs: readonly StoredRunSummary[], filter: Filter): Markup {
  const found = matching(runs, filter);
  const pages = Math.max(1, Math.ceil(found.length / runsOnPage));
  const page = Math.min(Math.max(1, filter.page), pages);
  const shown = found.slice((page - 1) * runsOnPage, page * runsOnPage);
  const count = (state: RunState): number => found.filter((run) => run.state === state).length;
  return markup`<header><h1>Runs</h1><p class="why">${plural(found.length, 'run')}: ${count('true')} valid, ${count('false')} invalid, ${count('unknown')} unknown${
    count('running') > 0 ? `, ${count('running')} running` : ''
  }</p></header>${searchForm(runs, filter)}${
    runs.length === 0
      ? markup`<p>This store has no runs yet.</p>`
      : markup`<form action="/compare" method="get">${runTable(shown)}<p><button class="field" type="submit">Compare the two selected runs</button></p></form>`
  }${pages > 1 ? pageLinks(filter, page, pages) : null}`;
}

function searchForm(runs: readonly StoredRunSummary[], { words, state, target, workload }: Filter): Markup {
  const choice = (
    name: string,
    title: string,
    selected: string,
    values: readonly (readonly [string, string])[],
  ): Markup =>
    markup`<label>${title} <select class="field" name="${name}"><option value="">all</option>${values.map(
      ([value, text]) =>
        markup`<option value="${value}"${value === selected ? markup` selected` : null}>${displayText(text)}</option>`,
    )}</select></label>`;
  const valuesOf = (field: 'target' | 'workload') =>
    [...new Set(runs.map((run) => run[field]))].sort().map((value) => [value, value] as const);
  return markup`<form class="search" action="/" method="get" role="search"><label>Search <input class="field" type="search" name="words" value="${words}"></label>${choice('state', 'Verdict', state, Object.entries(stateLabels))}${choice('target', 'Target', target, valuesOf('target'))}${choice('workload', 'Workload', workload, valuesOf('workload'))}<button class="field" type="submit">Filter</button></form>`;
}

const hasOps = ({ measures, isScenario }: StoredRunSummary): boolean => !measures && !isScenario;

/** The searches of different suites share a folder. */
const testUrl = ({ series, target, measures }: StoredRunSummary): string =>
  `/tests/${pathTo(series)}${measures ? `?${new URLSearchParams({ target })}` : ''}`;

function runTable(runs: readonly StoredRunSummary[]): Markup {
  const showsOps = runs.some(hasOps);
  const rows = runs.map((run) => [
    markup`<a href="${runUrl(run)}">${whenOf(run)}</a>`,
    stateLabel(run.state),
    markup`<a href="${testUrl(run)}">${displayText(`${run.target}, ${run.workload}`)}</a>`,
    displayText(run.bug === null ? run.nemesis : `${run.nemesis}, bug ${run.bug}`),
    truncate(displayText(run.reason), reasonLengthMax),
    run.measures
      ? null
      : markup`<input type="checkbox" name="run" value="${run.name}" aria-label="compare the run started at ${whenOf(run)}">`,
    markup`<a href="/runs/${pathTo(run.name)}/" aria-label="files of the run with seed ${run.seed}">${run.seed}</a>`,
    ...(showsOps
      ? [hasOps(run) ? displayCount(run.ok) : '', run.p99Ns === undefined ? '' : displayMs(run.p99Ns / 1e6)]
      : []),
  ]);
  return table(
    'Runs',
    ['Started (UTC)', 'Verdict', 'Test', 'Faults', 'Reason', 'Compare', 'Seed', ...(showsOps ? ['Ok ops', 'p99'] : [])],
    rows,
    6,
  );
}

function pageLinks({ words, state, target, workload }: Filter, page: number, pages: number): Markup {
  const pageLink = (number: number, text: string): Markup =>
    markup`<a href="/?${new URLSearchParams({ words, state, target, workload, page: `${number}` }).toString()}">${text}</a>`;
  return markup`<nav aria-label="Pages"><p>${page > 1 ? pageLink(page - 1, 'newer') : null} Page ${page} of ${pages} ${page < pages ? pageLink(page + 1, 'older') : null}</p></nav>`;
}

const backLink = markup`<p><a href="/">All runs</a></p>`;

/** Renders the trend charts and the runs of one test. `runs` must be sorted newest first. */
export function testPage(series: string, runs: readonly StoredRunSummary[]): Markup {
  const finishedRuns = runs.filter(({ state }) => state !== 'running' && state !== 'ended').toReversed();
  const chart = (
    title: string,
    format: (value: number) => string,
    measure: (run: StoredRunSummary) => number | undefined,
  ) =>
    renderTrend(
      title,
      finishedRuns.flatMap((run) => {
        const value = measure(run);
        if (value === undefined) return [];
        const label = `${whenOf(run)}, seed ${run.seed}, ${stateLabels[run.state]}: ${format(value)}`;
        return [{ value, name: label, url: runUrl(run), kind: classOfState(run.state) }];
      }),
      format,
    );
  const titles = Object.keys(runs.find(({ measures }) => measures)?.measures ?? {});
  const charts =
    titles.length > 0
      ? titles.map((title) => chart(title, displayCount, ({ measures }) => measures?.[title]))
      : runs.some(({ isScenario }) => isScenario)
        ? [
            chart('Requests', displayCount, ({ activity }) => activity?.requests),
            chart('Statements', displayCount, ({ activity }) => activity?.statements),
          ]
        : [
            chart('Ok ops', displayCount, ({ ok }) => ok),
            chart(
              'Success rate',
              (share) => `${share.toFixed(1)} %`,
              ({ ok, invoke }) => (invoke === 0 ? undefined : (100 * ok) / invoke),
            ),
            chart(
              'p99 latency',
              (ns) => displayMs(ns / 1e6),
              ({ p99Ns }) => p99Ns,
            ),
          ];
  const valid = finishedRuns.filter(({ state }) => state === 'true').length;
  return markup`${backLink}<header><h1>${displayText(series)}</h1><p class="why">${plural(finishedRuns.length, 'run')}, ${valid} valid</p></header>${section(
    'over-runs',
    'Trends',
    markup`<p class="hint">Each point is a run, with the newest on the right: ✓ valid, ✗ invalid, ? unknown.</p>`,
    charts,
  )}${section('runs', 'Runs', runTable(runs.slice(0, runsOnPage)))}`;
}

export interface ComparedRun {
  readonly summary: StoredRunSummary;
  readonly results: Results;
  readonly spec: TestSpec;
}

/** Renders two runs side by side and marks the rows that differ. */
export function comparePage(one: ComparedRun, other: ComparedRun): Markup {
  const both = [one, other] as const;
  const row = (name: string, cellOf: (run: ComparedRun) => Part): readonly Part[] => {
    const [left, right] = both.map(cellOf) as [Part, Part];
    const differs = markup`${left}`.text !== markup`${right}`.text;
    return [name, left, right, differs ? 'differs' : ''];
  };
  const workloadRows = [
    row('Nemesis', ({ summary }) => displayText(summary.nemesis)),
    row('Bug', ({ results }) => results.bug ?? ''),
    row('Clients', ({ spec }) => spec.concurrency),
    row('Time limit', ({ spec }) => displayMs(spec.timeLimitMs)),
    row('Ops', ({ results }) => describeCounts(results.stats)),
    row('Faults', ({ results }) => describeFaults(results.faults)),
    row('Median latency', ({ summary }) => (summary.p50Ns === undefined ? '' : displayMs(summary.p50Ns / 1e6))),
    row('p99 latency', ({ summary }) => (summary.p99Ns === undefined ? '' : displayMs(summary.p99Ns / 1e6))),
  ];
  const rows = [
    row('Verdict', ({ summary }) => stateLabel(summary.state)),
    row('Reason', ({ results }) =>
      results.valid === true ? '' : truncate(displayText(describeVerdict(results)), 2 * reasonLengthMax),
    ),
    row('Seed', ({ results }) => results.seed),
    row('Runtime', ({ results }) => results.runtime),
    row('Nodes', ({ spec }) => nodeIdsOf(spec).length),
    ...(both.every(({ spec }) => spec.isScenario)
      ? [row('Counts', ({ results }) => describeWork(results))]
      : workloadRows),
    row('Wall time', ({ results }) => displayMs(results.wallMs)),
  ];
  const names = [...new Set(both.flatMap(({ results }) => Object.keys(results.checkers)))];
  const checks = names.map((name) =>
    row(displayText(name), ({ results }) => {
      const verdict = results.checkers[name];
      if (verdict === undefined) return 'not checked';
      return `${verdictSign(verdict.valid)} ${truncate(displayText(checkerSummary(name, verdict, results)), 2 * reasonLengthMax)}`;
    }),
  );
  const head = [
    'Field',
    ...both.map(
      ({ summary }) =>
        markup`<a href="${runUrl(summary)}">${displayText(`${summary.target}, ${summary.workload}, ${whenOf(summary)}`)}</a>`,
    ),
    'Difference',
  ];
  return markup`${backLink}<header><h1>Compare runs</h1></header>${section('facts', 'Summary', table('Summary', head, rows))}${section('checks', 'Checks', table('Checks', head, checks))}`;
}

/** Renders the progress of a run that is still going, or that ended without a verdict. */
export function progressPage(run: StoredRunSummary, spec: TestSpec, snapshot: ProgressSnapshot): Markup {
  const { simulatedMs, counts, activeFaults, phase, throughputPerSecond } = snapshot;
  const { ok, refused, fail, info, pending } = counts;
  const rows: readonly (readonly [string, string])[] = [
    ['Time', `${displayMs(simulatedMs)} of ${displayMs(spec.timeLimitMs)}`],
    ['Phase', phase ?? 'start'],
    ['Active faults', activeFaults.length === 0 ? 'none' : activeFaults.join(', ')],
    [
      'Ops',
      `${displayCount(ok)} ok, ${displayCount(refused)} refused (precondition not met), ${displayCount(fail)} fail, ${displayCount(info)} info (outcome unknown), ${displayCount(pending)} pending`,
    ],
  ];
  const rates = throughputPerSecond.map((value, second) => ({
    value,
    name: `second ${second + 1}: ${value} ok`,
    kind: 'plain' as const,
  }));
  const content = spec.isScenario
    ? facts([['Active faults', displayText(activeFaults.join(', ') || 'none')]])
    : [
        facts(rows.map(([name, text]) => [name, displayText(text)])),
        section('rate', 'Throughput', renderTrend('Ok ops per second', rates, displayCount)),
      ];
  return markup`${backLink}<header class="unknown"><p class="identity">${displayText(run.target)}<span>${displayText(run.workload)}</span><span>${displayText(run.nemesis)}</span><span>seed ${run.seed}</span></p><h1>${run.state === 'running' ? 'Running' : 'Ended without a verdict'}</h1>${
    run.state === 'running'
      ? markup`<p class="hint">This page updates automatically and switches to the report when the run ends.</p>`
      : null
  }</header>${content}`;
}

export const filesPage = (run: StoredRunSummary, files: readonly string[]): Markup =>
  markup`${backLink}<header><h1>Files</h1><p class="why">${displayText(run.name)}</p></header><ul>${files.map(
    (file) => markup`<li><a href="/runs/${pathTo(run.name)}/${pathTo(file)}">${displayText(file)}</a></li>`,
  )}</ul>`;

export const messagePage = (text: string): Markup =>
  markup`${backLink}<h1>Cannot show this page</h1><p>${displayText(text)}</p>`;

interface TrendPoint {
  readonly value: number;
  readonly name: string;
  readonly url?: string;
  readonly kind: 'valid' | 'invalid' | 'unknown' | 'plain';
}

const [width, height, left, top] = [1080, 150, 100, 14];
const signs = { valid: '✓', invalid: '✗', unknown: '?', plain: '' } as const;
/** Only this many of the latest points are shown. */
const pointsMax = 300;

/** Renders a series of values as a static SVG chart whose points can be links. */
function renderTrend(title: string, all: readonly TrendPoint[], format: (value: number) => string): Markup {
  const points = all.slice(-pointsMax);
  if (points.length === 0) return markup`<h3>${title}</h3><p class="hint">No data yet.</p>`;
  const highest = Math.max(...points.map(({ value }) => value), Number.MIN_VALUE);
  const x = (position: number): number => round(left + ((position + 0.5) * (width - left)) / points.length);
  const y = (value: number): number => round(top + (1 - value / highest) * (height - top - 6));
  const line = points.map(({ value }, position) => `${x(position)},${y(value)}`).join(' ');
  const markers = points.map(({ value, name, url, kind }, position) => {
    const marker =
      kind === 'plain'
        ? markup`<circle class="trend-run" cx="${x(position)}" cy="${y(value)}" r="2"><title>${name}</title></circle>`
        : markup`<g><title>${name}</title><circle class="trend-${kind}" cx="${x(position)}" cy="${y(value)}" r="8"/><text class="trend-sign" x="${x(position)}" y="${y(value) + 4}">${signs[kind]}</text></g>`;
    return url === undefined ? marker : markup`<a href="${url}" aria-label="${name}">${marker}</a>`;
  });
  return markup`<h3>${title}</h3>${scrollable(title, markup`<svg class="trend" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="group" aria-label="${title}"><text class="trend-label" x="12" y="${top + 4}">${format(highest)}</text><text class="trend-label" x="12" y="${height - 4}">0</text><line class="trend-line" x1="${left}" x2="${width}" y1="${height - 6}" y2="${height - 6}"/><polyline class="trend-line" points="${line}"/>${markers}</svg>`)}`;
}
