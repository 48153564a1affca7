/**
 * Renders a run's report, index.html, as one self-contained file. The verdict and its evidence are readable without
 * JavaScript. The script in client/ switches between the views, and draws the timeline and the interactive
 * counterexamples from data embedded in the page.
 */

import type { RecordedMessages } from '../../harness/recording/message-log.ts';
import type { Results } from '../../harness/results/results.ts';
import { describeNemeses, nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { renderApplicationPage } from '../application/application-page.ts';
import { isApplicationRun } from '../application/run-text.ts';
import { type FaultWindow, readFaults } from '../explain/fault-windows.ts';
import type { Lines } from '../explain/spans.ts';
import { violationsOf } from '../explain/verdict.ts';
import type { StoredSteps } from '../store/stored-steps.ts';
import { drawingId } from './counterexample.ts';
import { coverageView } from './coverage-view.ts';
import { DrawingBudget, subjectOf } from './drawing.ts';
import { findingsView } from './findings-view.ts';
import { aroundPeriod, type NodeLogs } from './node-logs.ts';
import { nodesView } from './nodes-view.ts';
import { builtAssets, type PageAssets, renderPage, wordOf } from './page.ts';
import type { PageProblem } from './page-data.ts';
import { problemsIn } from './problems.ts';
import { setupView } from './setup-view.ts';
import { renderShell } from './shell.ts';
import { embeddedOps, encodeTimeline, timelineOf, timelineView } from './timeline-view.ts';

export interface ReportInput extends StoredSteps {
  readonly results: Results;
  readonly spec: TestSpec;
  readonly history: Lines;
  /** The message log, if the runtime recorded one. */
  readonly messages?: RecordedMessages | undefined;
  readonly logs?: NodeLogs;
  /** The folder of the run's search, relative to the store. */
  readonly search?: string | undefined;
}

/** Returns the time of the most important problem, or otherwise of the first fault, in milliseconds. */
export const timeOfInterest = ({ results, spec, history }: ReportInput): number =>
  focusTimeOf(problemsIn(results, history), readFaults(history, nodeIdsOf(spec)).windows);

const focusTimeOf = ([problem]: readonly PageProblem[], [fault]: readonly FaultWindow[]): number =>
  problem?.atMs ?? (fault?.startNs ?? 0) / 1e6;

/** Renders the report, by default with the built assets. Linear in the length of the history. */
export function renderHtml(input: ReportInput, assets: PageAssets = builtAssets()): string {
  if (isApplicationRun(input)) return renderApplicationPage(input, assets);
  const { results, spec, history, messages } = input;
  const { valid, target, workload, seed, bug } = results;
  const nodes = nodeIdsOf(spec);
  const { concurrency } = spec;
  const timeline = timelineOf(history, results, { nodes, concurrency, opsTotal: results.stats.invoke, messages });
  const spans = embeddedOps(timeline);
  const isSampled = spans.length < timeline.opsTotal;
  const subjects = violationsOf(results).map(({ failure }, i) => subjectOf(drawingId(`${i + 1}`), history, failure));
  const drawings = new DrawingBudget();
  const drawn = drawings.draw(timeline, subjects);
  const focusMs = focusTimeOf(timeline.problems, timeline.faults);
  const logs = input.logs && aroundPeriod(input.logs, (timeline.problems[0]?.startMs ?? focusMs) * 1e6, focusMs * 1e6);
  const views = [
    findingsView(results, spec, timeline, drawn, Boolean(logs?.lines.length)),
    timelineView(timeline, isSampled),
    nodesView(timeline, { headlineNodes: results.headline?.nodes ?? [], spans: isSampled ? undefined : spans, logs }),
    coverageView(results, timeline),
    setupView(results, spec, spans.length),
  ];
  const identity = [target, workload, describeNemeses(spec), `seed ${seed}`, ...(bug === null ? [] : [`bug ${bug}`])];
  return renderPage(
    {
      title: `${wordOf[`${valid}`]}: ${target} ${workload}, seed ${seed}`,
      ...renderShell({ valid, identity, views, search: input.search }),
      data: new Map([
        ['data', encodeTimeline(timeline, spans)],
        ['drawings', drawings.encode()],
      ]),
      isPartial: isSampled || logs?.isAll === false,
    },
    assets,
  );
}

/** More messages would be illegible and would bloat the page. */
export const messagesShownMax = 10_000;

const columnNames = ['from', 'to', 'type', 'sentUs', 'tookUs', 'sentMeanwhile', 'op', 'process'] as const;

/** Returns up to `messagesShownMax` messages, centered on `atMs` as far as possible. */
export function messagesAround(messages: RecordedMessages, atMs: number): RecordedMessages {
  const { places, types, total, sentUs } = messages;
  const at = sentUs.findIndex((us) => us >= atMs * 1000);
  const middle = at < 0 ? sentUs.length : at;
  const begin = Math.max(0, Math.min(middle - messagesShownMax / 2, sentUs.length - messagesShownMax));
  const columns = columnNames.map((name) => [name, messages[name].slice(begin, begin + messagesShownMax)]);
  return { places: [...places], types: [...types], total, ...Object.fromEntries(columns) };
}
