/** The coverage view: what the run did and did not exercise, which qualifies its verdict. */

import { describeLoad } from '../../harness/results/load.ts';
import type { Results } from '../../harness/results/results.ts';
import { describeSkipped } from '../../harness/results/skipped-checks.ts';
import { displayCount, displayMs, displayText, plural } from '../../history/display.ts';
import { asSentence } from '../explain/field-text.ts';
import type { Measurements } from '../explain/throughput.ts';
import { describeCost, describeCoverage, describeFaults } from '../explain/verdict.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { section, table } from './page.ts';
import { facts, type Pane } from './shell.ts';
import { outcomeMeanings } from './summary.ts';
import type { Timeline } from './timeline-view.ts';

export const coverageView = (results: Results, timeline: Timeline): Pane => ({
  id: 'coverage',
  label: 'Coverage',
  content: [
    exercised(results, timeline),
    statistics(timeline.measured),
    markup`<div class="columns">${coveragePoints(results)}${messageTypes(results)}</div>`,
  ],
});

const withSpaces = (name: string): string => name.replaceAll('-', ' ');

function exercised(results: Results, { concurrency, nodes }: Timeline): Part {
  const { tested, faults, coveragePoints, warnings = [], checkers, stats, load } = results;
  if (tested === undefined) return null;
  const hasFaults = Object.values(faults).some((count) => count > 0);
  const exercisedItems = [
    `${plural(stats.ok, 'successful op')} from ${plural(concurrency, 'client')} on ${plural(nodes.length, 'node')}`,
    ...(hasFaults ? [describeFaults(faults)] : []),
    ...Object.keys(coveragePoints)
      .filter((name) => (coveragePoints[name] ?? 0) > 0 && !tested.coveragePointsNotReached.includes(name))
      .map(withSpaces),
  ];
  const unexercisedItems = [
    ...warnings,
    ...describeSkipped(results.skippedChecks),
    ...Object.keys(checkers).flatMap((name) => (checkers[name]?.valid === 'unknown' ? [`${name}: undecided`] : [])),
    ...(hasFaults ? [] : ['faults of any kind']),
    ...tested.coveragePointsNotReached.map(withSpaces),
  ];
  const list = (style: string, items: readonly string[]): Markup =>
    markup`<ul class="tags ${style}">${items.map((item) => markup`<li>${displayText(item)}</li>`)}</ul>`;
  const cost = describeCost(results);
  return section(
    'exercised',
    'Coverage',
    markup`<p>${asSentence(describeCoverage(results))}${cost === '' ? null : ` Cost: ${cost}.`}${load === undefined ? null : ` Load: ${describeLoad(load)}.`}</p><h3>Not exercised, so not covered by the verdict</h3>${
      unexercisedItems.length === 0
        ? markup`<p>Nothing: the run reached all of the target's coverage points.</p>`
        : list('missed', unexercisedItems)
    }<h3>Exercised in this run</h3>${list('reached', exercisedItems)}`,
  );
}

export function statistics({ latencies }: Measurements): Markup {
  const rows = latencies.map(({ f, invoke, ok, refused, fail, info, quantilesNs }) => [
    markup`<code>${f}</code>`,
    ...[invoke, ok, refused, fail, info].map(displayCount),
    ...(['p50', 'p95', 'p99', 'max'] as const).map((name) => (quantilesNs ? displayMs(quantilesNs[name] / 1e6) : '')),
  ]);
  const head = ['Op', 'Invoked', 'Ok', 'Refused', 'Fail', 'Info', 'Median', 'p95', 'p99', 'Max'];
  return section(
    'statistics',
    'Statistics',
    table('Statistics', head, rows, 1),
    markup`<div class="key">${facts([...Object.entries(outcomeMeanings), ['latencies', 'Cover only ok ops.']])}</div>`,
  );
}

/** Renders message counts by type, in total and per op. The per-op figure is the one to compare designs by. */
function messageTypes({ messages }: Results): Part {
  if (messages === undefined || messages.count === 0) return null;
  const rows = [['all', messages.count] as const, ...Object.entries(messages.byType)].map(([type, count]) => [
    markup`<code>${type}</code>`,
    displayCount(count),
    (count / Math.max(1, messages.ops)).toFixed(2),
  ]);
  return section(
    'messages',
    'Messages',
    table('Messages', ['Type', 'Messages', 'Per op'], rows, 1),
    markup`<p class="hint">Counts messages between nodes, and between nodes and services. Client messages are excluded.</p>`,
  );
}

function coveragePoints({ coveragePoints }: Results): Part {
  const rows = Object.entries(coveragePoints).map(([name, count]) => [withSpaces(name), displayCount(count)]);
  return rows.length === 0
    ? null
    : section('marks', 'Coverage points', table('Coverage points', ['Coverage point', 'Count'], rows, 1));
}
