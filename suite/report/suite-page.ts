/** Renders the report of a suite's search as one self-contained file. */

import type { Validity } from '../../checkers/checker.ts';
import { capitalize, displayCount, displayList, displayText, plural } from '../../history/display.ts';
import { markup, type Part } from '../../reports/html/markup.ts';
import { builtAssets, renderPage, section, table, truncationHint, wordOf } from '../../reports/html/page.ts';
import { facts, signed, verdictLabel } from '../../reports/html/shell.ts';
import {
  type StoredSuite,
  type StoredSuiteFinding,
  type SuiteResults,
  type TestResult,
  type TestStatus,
  testStatuses,
} from '../model/results.ts';
import type { TestOutcome } from '../model/test-run.ts';
import { describeCounts } from '../model/verdict.ts';
import {
  describeRate,
  describeThreads,
  describeVariation,
  describeWithoutPlaces,
  explainFinding,
  headlineOf,
  outputLinesOf,
  testNamer,
} from './suite-text.ts';

const shownMax = { tests: 5000, details: 200, outputLines: 400 };

const statuses: Readonly<Record<TestStatus, readonly [label: string, tone: Validity]>> = {
  flaky: ['flaky', false],
  'always-fails': ['always fails', false],
  'fails-only-in-simulator': ['fails only in the simulator', 'unknown'],
  unsupported: ['cannot run in the simulator', 'unknown'],
  'not-reached': ['no verdict', 'unknown'],
  skipped: ['skipped', 'unknown'],
  passed: ['passed', true],
};

const block = (lines: readonly string[]): Part => markup`<pre class="trace" tabindex="0">${lines.join('\n')}</pre>`;

function endView({ output, threads }: Pick<TestOutcome, 'output' | 'threads'>): Part {
  const lines = output === '' ? [] : outputLinesOf(output);
  const half = shownMax.outputLines / 2;
  const gap = `… ${plural(lines.length - 2 * half, 'line')} omitted …`;
  const shown = lines.length > 2 * half ? [...lines.slice(0, half), gap, ...lines.slice(-half)] : lines;
  return [
    threads.length === 0 ? null : markup`<h4>Waiting threads</h4>${block(describeThreads(threads))}`,
    lines.length === 0
      ? null
      : markup`<details${threads.length === 0 ? markup` open` : null}><summary>Output</summary>${block(shown)}</details>`,
  ];
}

function findingView(finding: StoredSuiteFinding): Part {
  const changes = describeVariation(finding.variation).map((line) => markup`<li>${line}</li>`);
  return [
    markup`<h3>It ${displayText(headlineOf(finding))}</h3>`,
    changes.length === 0 ? null : markup`<ul>${changes}</ul>`,
    markup`<p>${explainFinding(finding).join(' ')}</p>`,
    block([displayText(finding.reproduce)]),
    endView(finding),
  ];
}

function testView(test: TestResult, name: string, id: string): Part {
  const { reason, example, findings } = test;
  const opening = findings.length > 0 ? describeRate(test) : capitalize(displayText(reason ?? '')).replace(/\.$/, '');
  return section(id, name, markup`<p>${opening}.</p>`, findings.map(findingView), example ? endView(example) : null);
}

function testsView(results: SuiteResults): Part {
  const nameOf = testNamer(results);
  const sorted = testStatuses.flatMap((status) => results.tests.filter((test) => test.status === status));
  const detailed = sorted.filter(({ findings, example }) => findings.length > 0 || example).slice(0, shownMax.details);
  const idOf = (test: TestResult): string => `test-${detailed.indexOf(test) + 1}`;
  const rows = sorted.slice(0, shownMax.tests).map((test) => {
    const [label, tone] = statuses[test.status];
    const needs = [...new Set(test.findings.map((finding) => finding.needs))].join(', ');
    const name = detailed.includes(test) ? markup`<a href="#${idOf(test)}">${nameOf(test)}</a>` : nameOf(test);
    return [name, signed(tone, label), needs, ...[test.failures, test.runs, test.places].map(displayCount)];
  });
  const head = ['Test', 'Status', 'Needs', 'Failures', 'Runs', 'Places'];
  return [
    section('tests', 'Tests', table('Tests', head, rows, 3), truncationHint(rows.length, sorted.length)),
    detailed.map((test) => testView(test, nameOf(test), idOf(test))),
  ];
}

export function renderSuitePage({ results, startedAt, versions }: StoredSuite): string {
  const { valid, suite, seed, runs, tests, warnings } = results;
  const body = [
    markup`<h1>${verdictLabel(valid)} ${displayText(suite)}</h1>`,
    markup`<p>${displayList(describeCounts(tests, testStatuses))}.</p>`,
    describeWithoutPlaces(results).map((line) => markup`<p class="context">${line}</p>`),
    warnings.map((warning) => block(`Warning: ${warning}`.split('\n').map(displayText))),
    facts([
      ['Runs', displayCount(runs)],
      ['Seed', seed],
      ['Started', displayText(startedAt)],
      ['ftest', displayText(versions.ftest)],
    ]),
    testsView(results),
  ];
  const title = `${wordOf[`${valid}`]}: ${displayText(suite)}`;
  return renderPage({ title, body, data: new Map() }, { script: '', style: builtAssets().style });
}
