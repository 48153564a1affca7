/** Renders the report of a search for races as one self-contained file. */

import type { Validity } from '../../checkers/checker.ts';
import { capitalize, displayCount, displayMs, displayText, plural } from '../../history/display.ts';
import { laneView, laneViewKeys } from '../../reports/html/lane-view.ts';
import { type Markup, markup, type Part } from '../../reports/html/markup.ts';
import {
  builtAssets,
  classOf,
  type PageAssets,
  renderPage,
  section,
  table,
  truncationHint,
  wordOf,
} from '../../reports/html/page.ts';
import { facts, panes, renderShell, withCount } from '../../reports/html/shell.ts';
import { figures } from '../../reports/html/summary.ts';
import { abridged, describeGap } from '../model/gaps.ts';
import { describePair } from '../model/names.ts';
import type { RaceFinding, RacePair } from '../model/results.ts';
import { areSameRequests, type RaceResults, type ReportedRace } from '../model/verdict.ts';
import { isAllowance } from './allowance-gaps.ts';
import { confirmationOf } from './confirmation.ts';
import { describeFailedReplays } from './failed-replays.ts';
import { groupsOf, prominentOf } from './finding-groups.ts';
import { commandView, detailsView, findingView, kindBadge } from './finding-view.ts';
import { traceOf } from './race-trace.ts';
import {
  describeJobs,
  describeLeftOut,
  describeRequests,
  describeRoutes,
  describeStale,
  formerLimitsOf,
} from './races-text.ts';
import type { StoredRaces } from './stored-races.ts';

const pairsShownMax = 2000;
const placesShownMax = 3;
const subjectsShownMax = 30;

/** In the order of the table of pairs. */
const statuses: Readonly<Record<RacePair['status'], readonly [label: string, tone: Validity]>> = {
  finding: ['differs', false],
  'not-tested': ['not tested', 'unknown'],
  accepted: ['accepted', true],
  passed: ['passed', true],
  'left-out': ['left out', 'unknown'],
};

export function renderRacesPage(search: StoredRaces, assets: PageAssets = builtAssets()): string {
  const { results, excerpts } = search;
  const { valid, target, seed, findings } = results;
  const lanes = findings.map((finding, index) => laneView(`steps-${index + 1}`, traceOf(finding, excerpts)));
  const findingPanes = findings.map((finding, index) => ({
    id: `finding-${index + 1}`,
    label: markup`${index + 1} ${kindBadge(finding)}`,
    content: findingView(finding, lanes[index]!, confirmationOf(results)),
  }));
  const findingsView = {
    id: 'findings',
    label: withCount('Findings', `${findings.length}`),
    content: panes('Findings', 'row', findingPanes),
  };
  const views = [
    { id: 'races', label: 'Summary', content: summaryView(results) },
    ...(findings.length === 0 ? [] : [findingsView]),
    { id: 'setup', label: 'Setup', content: setupView(search) },
  ];
  return renderPage(
    {
      title: `${wordOf[`${valid}`]}: races in ${target}`,
      ...renderShell({ valid, identity: [target, 'races', `seed ${seed}`], views, keys: laneViewKeys }),
      data: new Map(lanes.map(({ data }) => data)),
    },
    assets,
  );
}

function summaryView(results: RaceResults): Part {
  const { reason, problems, findings, counts, wallMs } = results;
  return [
    markup`<h2 class="headline">${capitalize(displayText(reason))}</h2>`,
    markup`<p class="context">A finding is an outcome that the application did not produce when it got the same requests one after the other. Whether it is harmful depends on your application.</p>`,
    problems.map((problem) => markup`<pre class="race-problem">${problem}</pre>`),
    findingListView(findings),
    nextStepsView(results),
    figures([
      [
        displayCount(counts.requests),
        'Requests',
        `${counts.writingRequests} with writes, ${counts.distinctRequests} of those distinct`,
      ],
      [
        `${displayCount(counts.pairsTested)} of ${displayCount(counts.pairs)}`,
        'Pairs tested',
        'Two requests, or one with a fault or its job',
      ],
      [displayCount(counts.orders), 'Orders compared', `${plural(counts.runs, 'run')} in ${displayMs(wallMs)}`],
    ]),
    limitsView(results),
    allowedView(results),
    pairsView(results),
    acceptedView(results),
  ];
}

function findingListView(all: readonly ReportedRace[]): Part {
  const prominent = prominentOf(all);
  const itemOf = (finding: ReportedRace, number: number): Markup => {
    const linkOf = (text: string): Markup =>
      markup`${kindBadge(finding)} <a href="#finding-${number}">${displayText(text)}</a>`;
    return prominent.includes(finding)
      ? markup`<li>${linkOf(finding.headline)}${detailsView(finding)}</li>`
      : markup`<li class="brief">${linkOf(describePair(finding))} ${displayText(abridged(finding.places, placesShownMax))}</li>`;
  };
  return groupsOf(all).map(({ title, start, findings }) => [
    title === undefined ? null : markup`<h3>${title}</h3>`,
    markup`<ol class="race-list" start="${start}">${findings.map((each, index) => itemOf(each, start + index))}</ol>`,
  ]);
}

function nextStepsView({ findings, newlyAccepted, reproduce }: RaceResults): Part {
  if (findings.length === 0 || newlyAccepted > 0 || reproduce === null) return null;
  return markup`<p class="context">To keep a finding as a test, copy its file into your repository, and replay it after the fix. To accept all findings, run ${commandView(`${reproduce} --accept`)}</p>`;
}

function limitsView(results: RaceResults): Part {
  const { gaps, interrupted }: Partial<RaceResults> = results;
  const [leftOut, routes] = [describeLeftOut(results), describeRoutes(results.counts)];
  const jobs = describeJobs(results.counts);
  const sentences = [
    interrupted && 'The search was interrupted.',
    routes !== undefined && `Harvest: ${routes}.`,
    ...describeFailedReplays(results.failedReplays).flatMap(({ text, remedies }) => [
      `Not replayed: ${text}`,
      ...remedies,
    ]),
    jobs !== undefined && `Background work: ${jobs}.`,
    leftOut !== undefined && `Left out: ${leftOut}.`,
    ...(gaps === undefined ? formerLimitsOf(results) : []),
  ];
  const items = [
    ...sentences.flatMap((sentence) => (sentence ? markup`<li>${displayText(sentence)}</li>` : [])),
    ...(gaps ?? [])
      .filter((gap) => !isAllowance(gap))
      .map(
        (gap) =>
          markup`<li><code>${gap.code}</code> ${displayText(describeGap(gap, subjectsShownMax))} ${gap.remedy}</li>`,
      ),
  ];
  return items.length === 0
    ? null
    : markup`<div class="untested"><h3>Limits of this search</h3><ul>${items}</ul></div>`;
}

/** Searches that were stored by version 0.4 have no gaps. */
function allowedView({ gaps = [] }: RaceResults): Part {
  const entries = gaps.filter(isAllowance).map((gap) => {
    const { code, count, example, remedy } = gap;
    const rows: (readonly [string, Part])[] = [['Reason', displayText(describeGap(gap, subjectsShownMax))]];
    if (count !== undefined) rows.push(['Count', plural(count, 'pair')]);
    if (example !== undefined) rows.push(['Example', displayText(example)]);
    return markup`<h3><code>${code}</code></h3>${facts([...rows, ['Remedy', remedy]])}`;
  });
  return entries.length === 0 ? null : section('allowed', 'Allowed differences', entries);
}

function pairsView({ pairs, findings }: RaceResults): Part {
  if (pairs.length === 0) return null;
  const sorted = Object.keys(statuses).flatMap((status) => pairs.filter((pair) => pair.status === status));
  const rows = sorted
    .slice(0, pairsShownMax)
    .map((pair) => [
      displayText(describePair(pair)),
      resultView(pair, findings),
      displayText(
        pair.tests?.join(', ') ??
          `${pair.scenario ?? pair.recording ?? ''} #${[...new Set(pair.requestNumbers)].join(', #')}`,
      ),
      pair.ordersLeftOut === 0 ? pair.orders : `${pair.orders} of ${pair.orders + pair.ordersLeftOut}`,
    ]);
  const content = table('Pairs', ['Requests', 'Result', 'Position in the test', 'Orders'], rows, 3);
  return section('pairs', 'Pairs', content, truncationHint(rows.length, pairs.length));
}

function resultView(pair: RacePair, findings: readonly RaceFinding[]): Markup {
  const isPartial = pair.status === 'passed' && pair.ordersLeftOut > 0;
  const [label, tone] = isPartial ? (['partly tested', 'unknown'] as const) : statuses[pair.status];
  const hasPair = ({ form, requests, alsoWith }: RaceFinding): boolean =>
    pair.status === 'finding' &&
    (form === pair.form || requests.length === 2) &&
    [requests, ...alsoWith].some((names) => areSameRequests(names, pair.requests));
  const links = findings.map((finding, index) =>
    hasPair(finding) ? markup` <a href="#finding-${index + 1}">finding ${index + 1}</a>` : null,
  );
  const reason = pair.reason === undefined ? null : `, because ${displayText(pair.reason)}`;
  return markup`<span class="verdict ${classOf[`${tone}`]}">${label}</span>${reason}${links}`;
}

function acceptedView({ accepted, stale, acceptedFile }: RaceResults): Part {
  if (accepted.length + stale.length === 0) return null;
  const rows = accepted.map(({ kind, requests, places }) =>
    [describeRequests(requests), kind, places.join(', ')].map(displayText),
  );
  return section(
    'accepted',
    `Accepted in ${acceptedFile}`,
    stale.map((entry) => markup`<p class="warning">Stale: ${displayText(describeStale(acceptedFile, entry))}.</p>`),
    rows.length === 0 ? null : table('Accepted differences', ['Requests', 'Kind', 'Tables and columns'], rows),
  );
}

function setupView({ results, versions, startedAt }: StoredRaces): Markup {
  const { target, runtime, seed, reproduce } = results;
  const rows: (readonly [string, Part])[] = [
    ['target', target],
    ['runtime', runtime],
    ['seed', seed],
    ['started', startedAt],
    ['versions', `ftest ${versions.ftest}, Node.js ${versions.node}`],
  ];
  if (reproduce !== null) rows.push(['repeat', commandView(reproduce)]);
  return section('settings', 'Setup', facts(rows));
}
