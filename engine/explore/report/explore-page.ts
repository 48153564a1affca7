/** Renders the report of a target's search as one self-contained file. */

import { describeError } from '../../../harness/results/errors-without-faults.ts';
import { capitalize, displayCount, displayText, plural } from '../../../history/display.ts';
import { functionCoverageView } from '../../../reports/html/functions-page.ts';
import { renderChart } from '../../../reports/html/latency-charts.ts';
import { markup, type Part } from '../../../reports/html/markup.ts';
import { builtAssets, renderPage, section, table, truncationHint, wordOf } from '../../../reports/html/page.ts';
import { addressOfReport, facts, signed, verdictLabel } from '../../../reports/html/shell.ts';
import { observationRowsOf } from '../../../reports/terminal/observations-text.ts';
import { situationRowsOf } from '../../../reports/terminal/situations-text.ts';
import type { ExploreFinding, ExploreResults } from '../explore-results.ts';
import { describeContext, describeCrashes, describeTriedPoints } from './crash-points-text.ts';
import {
  headlineOf,
  headlineOfFinding,
  type Limit,
  sentence,
  setAsideBy,
  testedBy,
  untestedBy,
} from './search-claims.ts';
import type { CoverageSample, StoredExploration } from './stored-exploration.ts';

const rowsMax = 1000;
const trendSamplesMin = 4;

const code = (text: string | undefined): Part => (text ? markup`<code>${displayText(text)}</code>` : null);

/** Renders the parts of a sentence that are between backticks as code. */
const withCode = (text: string): Part =>
  text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 1 ? code(part) : displayText(part)));

const command = (text: string): Part => markup`<pre class="trace command">${displayText(text)}</pre>`;

/** Renders nothing without rows. Strings may be the user's text. */
function titledTable(
  title: string,
  head: readonly string[],
  rows: readonly (readonly Part[])[],
  numbersFrom?: number,
): Part {
  if (rows.length === 0) return null;
  const shown = rows.slice(0, rowsMax).map((row) => row.map((at) => (typeof at === 'string' ? displayText(at) : at)));
  return [markup`<h3>${title}</h3>`, table(title, head, shown, numbersFrom), truncationHint(shown.length, rows.length)];
}

const runLink = (store: string, text: string): Part =>
  markup`<a href="${addressOfReport(store)}">${displayText(text)}</a>`;

function limitsView(title: string, limits: readonly Limit[]): Part {
  const items = limits.map(
    ({ text, remedy }) => markup`<li>${displayText(text)}${remedy ? [' ', withCode(remedy)] : null}</li>`,
  );
  return items.length === 0 ? null : markup`<h3>${title}</h3><ul>${items}</ul>`;
}

/** Several workloads can show violations that have the same headline. */
const workloadOf = ({ shrunk }: ExploreFinding): string =>
  shrunk?.workload ? displayText(`, in ${shrunk.workload}`) : '';

function overview(results: ExploreResults): Part {
  const findings = results.findings.map(
    (finding, index) =>
      markup`<li><a href="#finding-${index + 1}">${displayText(headlineOfFinding(finding))}</a>${workloadOf(finding)}</li>`,
  );
  const tested = testedBy(results).map(([label, text]) => [capitalize(label), displayText(text)] as const);
  return [
    section(
      'shown',
      'What the search showed',
      findings.length > 0 ? markup`<ol>${findings}</ol>` : null,
      facts(tested),
    ),
    section(
      'not-shown',
      'What it did not show',
      markup`<p class="context">A search tries only some of the possible runs, so it cannot prove that there is no other violation.</p>`,
      limitsView('Set aside', setAsideBy(results)),
      limitsView('Not tested', untestedBy(results)),
    ),
  ];
}

/** The points that have not been tried come first. */
function crashPointsView({ crashPoints = [] }: ExploreResults): Part {
  const rows = crashPoints
    .toSorted((a, b) => Number(a.isTried) - Number(b.isTried))
    .map((point) => [code(point.site), displayText(describeContext(point)), describeCrashes(point.crashes)]);
  const points = titledTable('Crash points', ['File operation', 'Context', 'Crashes'], rows);
  return (
    points && markup`<details><summary>${capitalize(describeTriedPoints(crashPoints))}</summary>${points}</details>`
  );
}

function faultsView(results: ExploreResults): Part {
  const { progress, situations, untriedSituations, observations, sites = [] } = results;
  const faults = Object.entries(progress.faults).sort(([, a], [, b]) => b - a);
  const counts = faults.map(([name, count]) => markup`<li>${displayText(name)} <b>${displayCount(count)}</b></li>`);
  const siteRows = sites
    .toSorted((a, b) => a.faults.length - b.faults.length)
    .map(({ site, faults }) => [code(site), faults.join(', ') || 'none']);
  const siteTable = titledTable('I/O sites', ['Site', 'Faults'], siteRows);
  return section(
    'faults',
    'Faults and situations',
    faults.length === 0
      ? markup`<p>No run had a fault.</p>`
      : markup`<h3>Injected faults</h3><ul class="fault-counts">${counts}</ul>`,
    titledTable(
      'Situations',
      ['Situation', 'Outcome'],
      situationRowsOf(situations, untriedSituations).map(([name, outcome]) => [name, withCode(outcome)]),
    ),
    titledTable('The cluster', ['Property', 'Observation'], observations ? observationRowsOf(observations) : []),
    crashPointsView(results),
    siteTable &&
      markup`<details><summary>The faults at ${plural(sites.length, 'I/O site')}</summary>${siteTable}</details>`,
  );
}

function chartOf(timeline: readonly CoverageSample[], field: 'coverageFeatures' | 'lines', title: string): Part {
  if (timeline.every((sample) => sample[field] === 0)) return null;
  const points = timeline.map((sample) => [sample.afterS * 1e9, sample[field]] as const);
  return renderChart({
    id: `chart-${field}`,
    title,
    series: [{ name: 'reached', style: 'first', points: [[0, 0], ...points] }],
    startNs: 0,
    endNs: points.at(-1)![0],
    logarithmic: false,
    textOf: displayCount,
  });
}

function coverageView({ results, timeline, coveragePoints }: StoredExploration): Part {
  const { unreached, unreachedCode = [], functionCoverage } = results;
  const files = unreachedCode
    .filter(({ ranges }) => ranges.length > 0)
    .sort((a, b) => b.unreachedLines - a.unreachedLines)
    .map(({ file, ranges, unreachedLines, lines }) => [
      code(file),
      ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(', '),
      displayCount(unreachedLines),
      displayCount(lines),
    ]);
  const points = unreached.map((name) => [name, Object.hasOwn(coveragePoints, name) ? coveragePoints[name]! : '']);
  return [
    section(
      'coverage',
      'Coverage and unreached code',
      markup`<p class="context">${timeline.length < trendSamplesMin ? 'The search was too short to show whether its coverage still rises.' : 'If a plot still rises at its end, search longer. If it is flat, add a workload, a fault, or an option.'}</p>`,
      markup`<div class="charts">${chartOf(timeline, 'coverageFeatures', 'Distinct states and events')}${chartOf(timeline, 'lines', 'Reached lines')}</div>`,
      titledTable('Unreached coverage points', ['Coverage point', 'Description'], points),
      titledTable('Unreached lines', ['File', 'Lines', 'Unreached', 'All'], files, 2),
    ),
    functionCoverage ? functionCoverageView(functionCoverage) : null,
  ];
}

function evidenceView(results: ExploreResults): Part {
  const { gaps = [], doubts, warnings = [], skippedWorkloads = [] } = results;
  const { abortedRuns = [], nearMisses = [], errorsWithoutFaults = [] } = results;
  const entry = (title: Part, rows: Readonly<Record<string, string | undefined>>, reproduce?: string): Part => [
    markup`<h3>${title}</h3>`,
    facts(Object.entries(rows).flatMap(([label, text]) => (text ? [[label, displayText(text)] as const] : []))),
    reproduce === undefined ? null : command(reproduce),
  ];
  const entries = [
    ...gaps.map(({ code: rule, reason, subjects, count, example, remedy, preventsPass, reproduce }) =>
      entry(
        preventsPass ? signed('unknown', `Prevents a pass: ${rule}`) : `Set aside: ${rule}`,
        {
          Reason: sentence(capitalize(reason)),
          Concerns: subjects.join(', '),
          Count: count === undefined ? undefined : displayCount(count),
          Example: example,
          Remedy: remedy,
        },
        reproduce,
      ),
    ),
    ...doubts.map(({ kind, checker, reason, limitation, reproduce }) =>
      entry(
        displayText(`${kind === 'limit' ? 'Known limitation' : 'Inconclusive run'}: ${checker}`),
        { Example: reason, Limitation: limitation },
        reproduce,
      ),
    ),
    ...abortedRuns.map(({ reason, store, reproduce }) =>
      entry('A run without a verdict', { Error: reason, Folder: store }, reproduce),
    ),
    ...errorsWithoutFaults.map((error) =>
      entry('An error before any fault', { Error: describeError(error) }, error.reproduce),
    ),
    ...nearMisses.map(({ reason, store }) => entry(runLink(store, 'A near miss'), { Reason: reason })),
    ...skippedWorkloads.map(({ workload, reason, reproduce }) =>
      entry(displayText(`Skipped workload: ${workload}`), { Reason: reason }, reproduce),
    ),
    ...warnings.map((warning) => markup`<p>Warning: ${displayText(warning)}</p>`),
  ];
  return section(
    'evidence',
    'Account of evidence',
    entries.length > 0 ? entries : markup`<p>Nothing was set aside.</p>`,
  );
}

function strategiesView({ strategies = [] }: ExploreResults): Part {
  const rows = strategies.map(({ strategy, runs, aimedFaults, newFeatures, whyUnavailable }) => [
    strategy,
    runs > 0 ? 'used' : displayText(`not used: ${whyUnavailable ?? 'the search ended first'}`),
    ...[runs, aimedFaults, newFeatures].map(displayCount),
  ]);
  const head = ['Strategy', 'Use', 'Runs', 'Aimed faults', 'New states and events'];
  return section('strategies', 'Strategies', table('Strategies', head, rows, 2));
}

function findingView(finding: ExploreFinding, index: number): Part {
  const { shrunk, violation, situation, foundAfterS, schedule, hitRate, isUnshrunk, reproduce } = finding;
  const run = isUnshrunk ? 'The report of the whole run' : 'The report of the shrunk run';
  const rows: (readonly [string, Part])[] = [
    ['Run', shrunk?.store ? runLink(shrunk.store, run) : 'It ends in an error, so it has no report.'],
    ['Found', displayText(`after ${foundAfterS} s${situation === undefined ? '' : `, in the situation ${situation}`}`)],
    ['First seen as', displayText(`${violation.checker}: ${violation.reason}`)],
    ['Schedule', code(schedule)],
  ];
  if (hitRate !== undefined) rows.push(['Reproduced', `in ${hitRate.hits} of ${plural(hitRate.runs, 'run')}`]);
  return [
    markup`<h3 id="finding-${index + 1}">${signed(false, displayText(`${index + 1}. ${headlineOfFinding(finding)}`))}${workloadOf(finding)}</h3>`,
    facts(rows),
    command(shrunk?.reproduce ?? reproduce),
  ];
}

export function renderExplorePage(search: StoredExploration, style: string = builtAssets().style): string {
  const { results, runtime, startedAt, versions, commandLine } = search;
  const { valid, target, seed, findings } = results;
  const body = markup`<div class="search-report">${[
    markup`<h1>${verdictLabel(valid)} ${displayText(target)}</h1>`,
    markup`<p>${displayText(sentence(capitalize(headlineOf(results))))}</p>`,
    overview(results),
    faultsView(results),
    coverageView(search),
    evidenceView(results),
    strategiesView(results),
    section('findings', 'Findings', findings.length > 0 ? findings.map(findingView) : markup`<p>There are none.</p>`),
    section(
      'search',
      'This search',
      facts([
        ['Runtime', displayText(runtime)],
        ['Seed', seed],
        ['Started', displayText(startedAt)],
        ['Version', displayText(`ftest ${versions.ftest}`)],
      ]),
      commandLine === undefined ? null : command(commandLine),
    ),
  ]}</div>`;
  const title = `${wordOf[`${valid}`]}: search of ${displayText(target)}`;
  return renderPage({ title, body, data: new Map() }, { script: '', style });
}
