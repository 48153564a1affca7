/** Renders the report of an application's run: the failure, its cause, and the steps, followed by the logs and the setup. */

import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import { nodeIdsOf } from '../../harness/spec/spec.ts';
import { capitalize, displayText, displayTime } from '../../history/display.ts';
import { readFaults } from '../explain/fault-windows.ts';
import { evidenceExtent } from '../explain/headline.ts';
import { describeSchemas } from '../explain/schemas.ts';
import { untestedBy } from '../explain/valid-run.ts';
import { describeExpected, describeServers } from '../explain/verdict.ts';
import { type LaneView, laneView, laneViewKeys } from '../html/lane-view.ts';
import { markup, type Part } from '../html/markup.ts';
import { aroundPeriod, type NodeLogs, renderPlainLogs } from '../html/node-logs.ts';
import { type PageAssets, renderPage, section, table, truncationHint, wordOf } from '../html/page.ts';
import { code, nonEmptyFacts, otherOptionsOf } from '../html/setup-view.ts';
import { renderShell } from '../html/shell.ts';
import { limitsView, renderTrace, reproduceView } from '../html/summary.ts';
import type { StoredSteps } from '../store/stored-steps.ts';
import { causeView } from './cause-view.ts';
import { failureView } from './failure-view.ts';
import { failuresOf } from './failures.ts';
import { laneTraceOf, titlesOf } from './lanes.ts';
import { type ApplicationRun, describePass, describeTest, describeTime, describeWork, warningsOf } from './run-text.ts';
import { tablesWritten } from './transactions.ts';

const faultsListedMax = 200;

interface PageInput extends ApplicationRun, StoredSteps {
  readonly logs?: NodeLogs;
  readonly search?: string | undefined;
}

export function renderApplicationPage(input: PageInput, assets: PageAssets): string {
  const { valid, target, workload, seed } = input.results;
  const viewer = viewerOf(input);
  const views = [
    { id: 'summary', label: valid === false ? 'Failure' : 'Summary', content: summaryView(input, viewer) },
    { id: 'logs', label: 'Logs', content: logsView(input) },
    { id: 'setup', label: 'Setup', content: setupView(input) },
  ];
  const identity = [...describeTest(input.spec), `seed ${seed}`];
  return renderPage(
    {
      title: `${wordOf[`${valid}`]}: ${target} ${workload}, seed ${seed}`,
      ...renderShell({ valid, identity, views, keys: laneViewKeys, search: input.search }),
      data: new Map(viewer === undefined ? [] : [viewer.data]),
    },
    assets,
  );
}

function viewerOf({ results: { cause }, applicationTrace, excerpts = {} }: PageInput): LaneView | undefined {
  const { requests = [], steps = [] } = applicationTrace ?? {};
  if (steps.length === 0) return undefined;
  const isNotable = (step: ApplicationStep): boolean => step.kind === 'file' || tablesWritten(step).length > 0;
  return laneView('steps', laneTraceOf({ titles: titlesOf(requests), steps, cause, isNotable }, excerpts));
}

function summaryView(input: PageInput, viewer: LaneView | undefined): Part {
  const { results, excerpts = {} } = input;
  const { valid, cause } = results;
  const expected = describeExpected(results);
  return [
    valid === true ? markup`<h2 class="headline">${describePass(input)}</h2>` : null,
    failuresOf(input).map((failure) => failureView(failure, excerpts)),
    cause === undefined ? null : causeView(cause, viewer?.id),
    valid === true ? limitsView(untestedBy(results)) : null,
    warningsOf(results).map((warning) => markup`<p class="warning">Warning: ${displayText(warning)}</p>`),
    expected === undefined ? null : markup`<p class="expected">${expected}</p>`,
    viewer === undefined ? renderTrace(results) : markup`<h3>Steps</h3>${viewer.content}`,
    markup`<h3>This run</h3><p class="context">${capitalize(describeWork(results))}; ${describeTime(results)}.</p>`,
    reproduceView(results),
    faultsView(input),
  ];
}

function faultsView({ history, spec }: PageInput): Part {
  const { windows } = readFaults(history, nodeIdsOf(spec));
  if (windows.length === 0) return null;
  const rows = windows
    .slice(0, faultsListedMax)
    .map(({ label, detail, startNs, endNs, healed }) => [
      displayTime(startNs),
      healed ? displayTime(endNs) : 'the end',
      displayText(label),
      displayText(detail),
    ]);
  return [
    markup`<h3>Faults</h3>`,
    table('Faults', ['From', 'Until', 'Fault', 'Details'], rows),
    truncationHint(rows.length, windows.length),
  ];
}

function logsView({ results, spec, history, logs }: PageInput): Part {
  const { phases } = readFaults(history, nodeIdsOf(spec));
  const preparedNs = phases.findLast(({ name }) => name === 'faults')?.startNs ?? 0;
  const endNs = evidenceExtent(results, history)?.endNs ?? results.simulatedMs * 1e6;
  return renderPlainLogs(logs ? aroundPeriod(logs, preparedNs, endNs) : { lines: [], isAll: true }, nodeIdsOf(spec));
}

function setupView({ results, spec }: PageInput): Part {
  const rows = nonEmptyFacts([
    ['test', displayText(describeTest(spec).join(', '))],
    ['config', code(spec.config)],
    ['schedule', code(spec.schedule?.file)],
    ['runtime', results.runtime],
    ['nodes', displayText(nodeIdsOf(spec).join(', '))],
    ['server', describeServers(results)],
    ['schema', displayText(describeSchemas(results).join('; '))],
    ['seed', results.seed],
    ['other options', code(otherOptionsOf(spec))],
    ['folder', code(results.store)],
  ]);
  return section('test', 'Setup', rows);
}
