/** The terminal summary of a run. It starts with the verdict and ends with the command that reproduces the run. */

import type { Validity } from '../../checkers/checker.ts';
import { explanationOf } from '../../checkers/explained.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { describeLoad } from '../../harness/results/load.ts';
import type { Results } from '../../harness/results/results.ts';
import { describeSkipped } from '../../harness/results/skipped-checks.ts';
import { describeNemeses, nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { displayText, displayTime, plural, truncate } from '../../history/display.ts';
import { renderApplicationSummary } from '../application/application-terminal.ts';
import { screenLines } from '../application/cause-text.ts';
import { describeTime, isApplicationRun } from '../application/run-text.ts';
import { describeCluster } from '../cluster/cluster-text.ts';
import { describeAnomaly } from '../explain/anomaly-definitions.ts';
import { readFaults } from '../explain/fault-windows.ts';
import { alignColumns, listAtMost } from '../explain/field-text.ts';
import { nodesIn, traceOfFinding } from '../explain/finding-trace.ts';
import { sentencesOf } from '../explain/headline.ts';
import { eventsBetween } from '../explain/recent-events.ts';
import { describeSchemas } from '../explain/schemas.ts';
import { describeOutcome, describeSpan, describeWhen, type Lines, type Span, spansOf } from '../explain/spans.ts';
import { describeValidRun } from '../explain/valid-run.ts';
import {
  casesOf,
  checkerSummary,
  describeCost,
  describeCounts,
  describeCoverage,
  describeExpected,
  describeFaults,
  describeMessages,
  describePropagation,
  describeServers,
  describeVerdict,
  isTransactional,
  mainViolationOf,
  verdictSign,
  verdictWord,
  violationsOf,
  whyNotLinearizable,
  worstAnomaly,
} from '../explain/verdict.ts';
import { clusterLinesMinWithQuotes, describeQuotes } from '../quotes/quotes-text.ts';
import { largestFitting } from './screen.ts';
import { limited, type Style, SummaryWriter, styleOf, type Terminal } from './summary-writer.ts';

export interface Summary {
  readonly results: Results;
  readonly spec: TestSpec;
  /** The source of the ops in a counterexample. */
  readonly history: Lines;
}

function writeOps(writer: SummaryWriter, spans: readonly Span[], impossibleCompletion: number, columns: number): void {
  const rows = spans.map((span) => [
    `${span.process}`,
    displayText(span.node ?? ''),
    displayTime(span.startNs),
    span.endNs === undefined ? '…' : displayTime(span.endNs),
    truncate(displayText(describeSpan(span)), 48),
    describeOutcome(span),
  ]);
  const header = ['process', 'node', 'from', 'to', 'op', 'outcome'];
  const [headerLine = '', ...lines] = alignColumns([header, ...rows]);
  writer.line();
  writer.line(writer.styled('dim', truncate(`    ${headerLine}`, columns)));
  lines.forEach((line, i) => {
    const isImpossible = spans[i]?.completion === impossibleCompletion;
    const text = truncate(`  ${isImpossible ? '✗' : ' '} ${line}`, columns);
    writer.line(isImpossible ? writer.styled('red', text) : text);
  });
}

function writeViolations(writer: SummaryWriter, { results, history }: Summary, columns: number): void {
  const first = mainViolationOf(results);
  if (first === undefined) return;
  const { failure } = first;
  writer.heading(whyNotLinearizable(failure));
  writer.numbered(explanationOf(failure));
  if (results.clusterTrace !== undefined) return;
  const between = eventsBetween(failure, readFaults(history, nodesIn(history)).windows, results.nodeChanges, history);
  if (between.length > 0) writer.heading('Faults and node events during these ops');
  for (const event of between) writer.paragraph(event, '    ', '      ');
  const conflict = (failure.conflict ?? failure.minimal).flatMap((index) => spansOf(history, [index]));
  if (conflict.length > 0) writeOps(writer, conflict, failure.completion, columns);
  const others = violationsOf(results).length - 1;
  if (others > 0) {
    writer.line();
    writer.line(`  ${plural(others, 'more counterexample')} in the report.`);
  }
}

/** Limits for the terminal. The HTML report shows more. */
const sentencesMax = 6;
const sentenceMax = 500;
const opsMax = 6;
const opMax = 200;
const modelsMax = 8;

/** Lists the ops behind the headline, for checkers that have no explanation of their own. */
function writeEvidence(writer: SummaryWriter, { results, history }: Summary, columns: number): void {
  const { checker = '', ops = [] } = results.headline ?? {};
  const verdict = results.checkers[checker];
  if (verdict === undefined || ops.length === 0 || isTransactional(verdict)) return;
  if (violationsOf(results).some((each) => each.checker === checker)) return;
  writeOps(writer, spansOf(history, ops.slice(0, opsMax)), -1, columns);
  if (ops.length > opsMax) writer.line(`    ${plural(ops.length - opsMax, 'more op')} in the report.`);
}

/** Explains the anomaly that the headline names, or otherwise the worst one. */
function writeAnomaly(writer: SummaryWriter, { results, history }: Summary): void {
  const [worst] = Object.values(results.checkers).flatMap((verdict) => worstAnomaly(verdict) ?? []);
  if (worst === undefined) return;
  const { code = '' } = results.headline ?? {};
  const [headlineExample] = worst.verdict.anomalies.includes(code) ? casesOf(worst.verdict, code) : [];
  const first = headlineExample === undefined ? worst : { ...worst, anomaly: code, evidence: headlineExample };
  const { verdict, anomaly } = first;
  const meaning = describeAnomaly(anomaly);
  writer.heading(anomaly);
  if (meaning !== undefined) writer.paragraph(meaning, '  ');
  const { ops } = first.evidence;
  const explanation = explanationOf(first.evidence);
  [...new Set(ops.slice(0, opsMax))].forEach((line, i) => {
    const [span] = spansOf(history, [line]);
    if (span === undefined) return;
    const nodeSuffix = span.node === undefined ? '' : ` on ${span.node}`;
    const origin = `process ${span.process}${nodeSuffix}, ${describeWhen(span, history)}: `;
    writer.hanging(`   T${i + 1}: `, 7, `${origin}${truncate(describeSpan(span), opMax)}`);
  });
  writer.numbered(explanation.slice(0, sentencesMax).map((sentence) => truncate(sentence, sentenceMax)));
  if (explanation.length > sentencesMax)
    writer.line(`      ${plural(explanation.length - sentencesMax, 'more sentence')} in the report.`);
  const others = verdict.anomalies.length - 1;
  writer.line();
  writer.field('ruled out', listAtMost(verdict.not, modelsMax));
  if (verdict.alsoNot.length > 0) writer.field('and hence', listAtMost(verdict.alsoNot, modelsMax));
  if (others > 0) writer.line(`  ${plural(others, 'more kind')} of anomaly in the report.`);
}

/** Writes the trace of the first finding that has one. */
function writeTrace(writer: SummaryWriter, { results, history }: Summary): void {
  const findings = Object.values(results.checkers)
    .filter(({ valid }) => valid === false)
    .flatMap(({ findings }) => (Array.isArray(findings) ? (findings as readonly Finding[]) : []));
  const finding = findings.find((each) => explanationOf(each).length > 0);
  const trace = finding === undefined ? [] : traceOfFinding(finding, history);
  if (finding === undefined || trace.length === 0) return;
  writer.heading(`Trace: ${finding.kind}`);
  writer.numbered(trace.map((sentence) => truncate(sentence, sentenceMax)));
}

function writeExplanation(writer: SummaryWriter, summary: Summary, terminal: Terminal): void {
  writeViolations(writer, summary, terminal.columns);
  if (summary.results.clusterTrace === undefined) writeEvidence(writer, summary, terminal.columns);
  writeAnomaly(writer, summary);
  writeTrace(writer, summary);
}

/** Returns the checkers' reasoning, as the summary shows it. */
export function explanationLinesOf(summary: Summary, terminal: Terminal): readonly string[] {
  const writer = new SummaryWriter(terminal);
  writeExplanation(writer, summary, terminal);
  return writer.lineCount === 0
    ? []
    : writer
        .toString()
        .replace(/^\n|\n$/g, '')
        .split('\n');
}

/**
 * @param isBrief whether the checkers that passed share one line
 * @param columns if given, each of the others has only one line of this length
 */
function writeCheckers(
  writer: SummaryWriter,
  results: Results,
  isBrief: boolean,
  columns = Number.POSITIVE_INFINITY,
): void {
  const signOf = (valid: Validity): string => writer.styled(styleOf(valid), verdictSign(valid));
  const all = Object.entries(results.checkers);
  const listed = all.filter(([, { valid }]) => !isBrief || valid !== true);
  const width = Math.max(0, ...listed.map(([name]) => name.length));
  for (const [name, verdict] of listed) {
    const text = truncate(checkerSummary(name, verdict, results), Math.max(checkerTextMin, columns - width - 6));
    writer.hanging(`  ${signOf(verdict.valid)} ${name.padEnd(width)}  `, width + 6, text);
  }
  const passed = all.filter((entry) => !listed.includes(entry)).map(([name]) => name);
  if (passed.length > 0) writer.hanging(`  ${signOf(true)} `, 4, passed.join(', '));
}

/** This leaves four of a screen's 40 rows for the progress lines, and for a long command. */
const rowsMax = 36;
const sectionSizes = { min: 4, max: 20 };
/** From this size of a section downwards, the checkers' summaries are cut too. */
const tightLinesMax = 10;
const checkerTextMin = 30;

/** Renders the summary, with a trailing newline. If it quotes replies, it drops details until it fits on one screen. */
export function renderSummary(summary: Summary, terminal: Terminal): string {
  if (isApplicationRun(summary)) return renderApplicationSummary(summary, terminal);
  const hasQuotes = describeQuotes(summary.results, terminal.columns).length > 0;
  if (!hasQuotes) return renderSections(summary, terminal);
  const render = (size: number): string =>
    renderSections(summary, terminal, size < sectionSizes.max ? size : undefined);
  return largestFitting(render, sectionSizes, rowsMax, terminal);
}

/** @param linesMax if given, it limits each section, and the summary omits statistics and the details of passed checks */
function renderSections(summary: Summary, terminal: Terminal, linesMax?: number): string {
  const { results, spec } = summary;
  const isBrief = linesMax !== undefined;
  const writer = new SummaryWriter(terminal);
  const style = styleOf(results.valid);
  writer.line(
    writer.styled([style, 'bold'].flat() as Style, `${verdictWord(results.valid)} ${verdictSign(results.valid)}`),
  );
  const { headline, clusterTrace } = results;
  const valid = results.valid === true ? describeValidRun(results, summary.history) : undefined;
  const line = valid?.line ?? describeVerdict(results);
  writer.paragraph(`${line}.`, '  ', '  ', (headline ?? valid) && 'bold');
  for (const sentence of valid?.untested ?? (headline ? sentencesOf(headline, clusterTrace !== undefined) : []))
    writer.paragraph(sentence, '  ');
  // With --strict, the verdict already quotes the warnings.
  const warnings = results.warnings?.filter((warning) => !`${line}.`.includes(warning)) ?? [];
  for (const warning of warnings) writer.paragraph(`Warning: ${warning}`, '  ', '  ', 'yellow');
  const expected = describeExpected(results);
  if (expected !== undefined) writer.paragraph(expected, '  ', '  ', 'yellow');
  writer.line();
  const cluster = isBrief
    ? describeCluster(clusterTrace, linesMax, terminal.columns, clusterLinesMinWithQuotes)
    : describeCluster(clusterTrace, screenLines - writer.lineCount, terminal.columns);
  for (const section of [cluster, describeQuotes(results, terminal.columns, linesMax)])
    for (const line of section.length === 0 ? [] : [...section, '']) writer.line(line);
  const bug = results.bug === null ? '' : `, bug ${results.bug}`;
  writer.field(
    'test',
    `${results.target}, ${results.workload}, ${spec.nemesis.length > 0 ? 'nemesis ' : ''}${displayText(describeNemeses(spec))}${bug}, ${plural(nodeIdsOf(spec).length, 'node')}, ${plural(spec.concurrency, 'client')}, seed ${results.seed}`,
  );
  if (results.servers !== undefined) writer.field('server', describeServers(results));
  for (const line of describeSchemas(results)) writer.field('schema', line);
  writer.field('time', describeTime(results));
  writer.field('ops', describeCounts(results.stats));
  writer.field('faults', describeFaults(results.faults));
  for (const [label, text] of [
    ['load', results.load === undefined ? '' : describeLoad(results.load)],
    ['coverage', describeCoverage(results)],
    ['skipped', describeSkipped(results.skippedChecks).join('; ')],
    ['cost', describeCost(results)],
    ['messages', describeMessages(results)],
    ['elements', describePropagation(results)],
  ] as const) {
    if (text !== '' && (!isBrief || label === 'skipped')) writer.field(label, text);
  }
  const broken = results.brokenInvariants[0];
  if (broken !== undefined) {
    writer.field(
      'invariant',
      `${broken.name} violated on ${broken.node} at ${displayTime(broken.time)}: ${broken.reason}`,
    );
  }
  writer.line();
  writeCheckers(writer, results, isBrief, isBrief && linesMax <= tightLinesMax ? terminal.columns : undefined);
  if (isBrief) {
    const explanation = limited(explanationLinesOf(summary, terminal), linesMax);
    for (const line of explanation.length === 0 ? [] : ['', ...explanation]) writer.line(line);
  } else writeExplanation(writer, summary, terminal);
  writer.line();
  if (results.store !== null && results.trace !== undefined)
    writer.unwrappedField('trace', `${results.store}/trace.txt`);
  if (results.report !== null) writer.field('report', results.report);
  else if (results.store !== null) writer.field('store', results.store);
  // The command is not wrapped, so that it can be copied.
  writer.line(`  ${writer.styled('dim', 'reproduce'.padEnd(10))}${asTyped(results.reproduce)}`);
  return writer.toString();
}
