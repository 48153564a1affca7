/** The findings view of a run: the summary, and a pane for each checker that has more to show than one line. */

import type { Verdict } from '../../checkers/checker.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import type { Results } from '../../harness/results/results.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { displayCount, displayList, displayText, displayTime } from '../../history/display.ts';
import { renderClusterTrace } from '../cluster/cluster-view.ts';
import { eventsBetween } from '../explain/recent-events.ts';
import type { Outcome } from '../explain/spans.ts';
import type { Measurements } from '../explain/throughput.ts';
import { describeValidRun } from '../explain/valid-run.ts';
import {
  checkerSummary,
  describeExpected,
  describeFaults,
  describeVerdict,
  isTransactional,
  violationsOf,
} from '../explain/verdict.ts';
import { renderQuotes } from '../quotes/quotes-view.ts';
import { renderCounterexamples, titleOf } from './counterexample.ts';
import { hasDetails, renderDetails } from './details.ts';
import type { Drawn } from './drawing.ts';
import { renderRoles } from './evidence-picture.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { section, table } from './page.ts';
import { type Pane, panes, signed, verdictLabel, withCount } from './shell.ts';
import {
  actions,
  figures,
  limitsView,
  outcomeMeanings,
  renderClusterCause,
  renderEvidence,
  renderHeadline,
  renderOverview,
  renderTrace,
  reproduceView,
} from './summary.ts';
import { hasMessages, type Timeline, timelineLink } from './timeline-view.ts';
import { ByteBudget, renderTransactional } from './transactional.ts';

/** @param drawn The drawing for each of the run's counterexamples, if it fits on the page. */
export function findingsView(
  results: Results,
  spec: TestSpec,
  timeline: Timeline,
  drawn: readonly (Drawn | undefined)[],
  hasLogs: boolean,
): Pane {
  const budget = new ByteBudget();
  const details = new Map<string, Pane>();
  const names = Object.keys(results.checkers);
  for (const [name, verdict] of worstCheckersFirst(results)) {
    const number = names.indexOf(name) + 1;
    const content =
      counterexamples(name, results, timeline, drawn) ??
      checkerDetails(`findings-${number}`, name, results, timeline, budget);
    if (content !== null) details.set(name, { id: `check-${number}`, label: signed(verdict.valid, name), content });
  }
  const broken = invariants(results, timeline);
  if (broken !== null)
    details.set('invariants', { id: 'check-invariants', label: signed(false, 'invariants'), content: broken });
  const failed = Object.values(results.checkers).filter(({ valid }) => valid === false).length;
  return {
    id: 'findings',
    label: failed === 0 ? 'Findings' : withCount('Findings', displayCount(failed)),
    content: panes('Findings', 'side', [
      { id: 'summary', label: 'Summary', content: summary(results, spec, timeline, details, hasLogs) },
      ...[...details].sort(([a], [b]) => rankOf(a, results) - rankOf(b, results)).map(([, pane]) => pane),
    ]),
  };
}

/** Ranks the headline's checker first, followed by the other invalid, the unknown, and the valid ones. */
function rankOf(name: string, { checkers, headline }: Results): number {
  const valid = checkers[name]?.valid ?? false;
  return name === headline?.checker ? 0 : valid === false ? 1 : valid === true ? 3 : 2;
}

const worstCheckersFirst = (results: Results): [string, Verdict][] =>
  Object.entries(results.checkers).sort(([a], [b]) => rankOf(a, results) - rankOf(b, results));

function summary(
  results: Results,
  spec: TestSpec,
  timeline: Timeline,
  details: ReadonlyMap<string, Pane>,
  hasLogs: boolean,
): Markup {
  const { valid, warnings = [] } = results;
  const validRun = valid === true ? describeValidRun(results, timeline.lines) : undefined;
  const expected = describeExpected(results);
  const [worst] = worstCheckersFirst(results);
  const hasProblems = timeline.problems.length > 0;
  const untested = validRun?.untested ?? [];
  const caveats = warnings
    .filter((warning) => !untested.includes(warning))
    .map((warning) => markup`<p class="warning">Warning: ${warning}</p>`);
  return markup`${renderHeadline('headline', validRun?.line ?? describeVerdict(results), results)}${valid === false ? null : [renderOverview(timeline), caveats]}${limitsView(untested)}${valid === false ? renderEvidence('summary', results, timeline) : null}${renderQuotes(results)}${renderClusterTrace(results, nodeIdsOf(spec))}${renderClusterCause(results)}${renderTrace(results)}${actions(
    [
      [valid !== true && details.get(worst?.[0] ?? '')?.id, 'Full explanation'],
      ['op-timeline', hasProblems ? 'Show in the timeline' : 'Open the timeline'],
      [hasProblems && hasMessages(timeline) && 'message-diagram', 'Show the messages'],
      [valid === false && hasLogs && 'node-logs', 'Show the logs'],
      [valid === true && 'coverage', 'See the coverage'],
    ],
  )}${valid === false ? caveats : null}${expected === undefined ? null : markup`<p class="expected">${expected}</p>`}${reproduceView(results)}${playground(results, spec)}${section(
    'outcomes',
    'Ops',
    outcomes(timeline.measured),
  )}${checkers(results, details)}`;
}

/** Points to the playground, which is generated on demand. The script reveals the link under `ftest serve`. */
function playground({ store }: Results, { runtime, config, simulator }: TestSpec): Part {
  if (store === null || simulator !== undefined || !capabilitiesOf(runtime).deterministic) return null;
  const link = config === undefined ? markup`<a href="playground.html" hidden>the playground</a>` : null;
  return markup`<p class="playground">Step through this run, or change it: ${link}<code>${asTyped(`ftest playground ${shellWord(store)}`)}</code></p>`;
}

/** Counts from the history, because the results of earlier versions include refused ops in `fail`. */
function outcomes({ latencies }: Measurements): Markup {
  const total = (field: Outcome | 'invoke'): number => latencies.reduce((sum, ofOneF) => sum + ofOneF[field], 0);
  const [invoke, ok, refused, fail] = [total('invoke'), total('ok'), total('refused'), total('fail')];
  // An op that never completed is indeterminate too.
  const counts = { ok, refused, fail, info: invoke - ok - refused - fail };
  const share = (count: number): string => (count * 1000 <= invoke ? '' : `, ${((100 * count) / invoke).toFixed(1)} %`);
  return figures(
    (['ok', 'refused', 'fail', 'info'] as const).map((outcome) => [
      displayCount(counts[outcome]),
      `${outcome}${share(counts[outcome])}`,
      outcomeMeanings[outcome],
    ]),
  );
}

function checkers(results: Results, details: ReadonlyMap<string, Pane>): Markup {
  const rows = worstCheckersFirst(results).map(([name, verdict]) => [
    details.has(name) ? markup`<a href="#${details.get(name)!.id}">${name}</a>` : name,
    verdictLabel(verdict.valid),
    checkerSummary(name, verdict, results) || summaryWithoutCounts(name, results),
  ]);
  return section('checkers', 'Checkers', table('Checkers', ['Checker', 'Verdict', 'Findings'], rows));
}

/** Summarizes the `faults` and `invariants` checkers, whose verdicts have no counts. */
function summaryWithoutCounts(name: string, { faults, checkers }: Results): string {
  if (name === 'faults') return `${describeFaults(faults)} injected`;
  const watched = checkers[name]?.watched;
  return Array.isArray(watched) && watched.length > 0 ? `${displayText(displayList(watched.map(String)))} held` : '';
}

function counterexamples(
  name: string,
  results: Results,
  timeline: Timeline,
  drawn: readonly (Drawn | undefined)[],
): Markup | undefined {
  const examples = violationsOf(results).flatMap(({ checker, failure }, i) => {
    if (checker !== name) return [];
    const between = eventsBetween(failure, timeline.faults, results.nodeChanges, timeline.lines);
    return [{ name: `${i + 1}`, title: titleOf(checker, failure), failure, between, drawn: drawn[i] }];
  });
  const [first] = examples;
  if (first === undefined) return undefined;
  return section(
    first.name === '1' ? 'violations' : `violations-${first.name}`,
    examples.length === 1 ? 'Counterexample' : `${examples.length} counterexamples`,
    renderCounterexamples(examples, timeline),
  );
}

/** Checkers whose results are rendered separately. */
const shownElsewhere: ReadonlySet<string> = new Set(['stats', 'faults', 'invariants']);

const tooLarge = markup`<p class="hint">The details are too large for this page. See results.json.</p>`;

function checkerDetails(
  id: string,
  name: string,
  { checkers, headline }: Results,
  timeline: Timeline,
  budget: ByteBudget,
): Markup | null {
  const verdict = checkers[name]!;
  if (isTransactional(verdict)) {
    const anomalies = renderTransactional(id, verdict, timeline.lines, budget, headline?.code);
    return section(id, `Transactions: ${name}`, anomalies);
  }
  if (shownElsewhere.has(name) || !hasDetails(verdict)) return null;
  return section(id, `Details: ${name}`, budget.fit(renderDetails(id, verdict, timeline)) ?? tooLarge);
}

function invariants({ brokenInvariants }: Results, timeline: Timeline): Part {
  const [first] = brokenInvariants;
  if (first === undefined) return null;
  const rows = brokenInvariants.map(({ name, time, node, reason }) => [
    name,
    timelineLink(displayTime(time), time),
    node,
    reason,
  ]);
  return section(
    'invariants',
    'Invariant violations',
    table('Invariant violations', ['Invariant', 'First violated', 'Node', 'Reason'], rows),
    renderRoles(first.time, [first.node], first.name, timeline),
  );
}
