/** A shrunk finding on one screen. Its report and `describeFinding` have the details. */

import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { maskedEntry } from '../../harness/secrets/spec-secrets.ts';
import { nodeIdsOf } from '../../harness/spec/spec.ts';
import { displayText, plural, truncate, wrap } from '../../history/display.ts';
import { describeCluster } from '../../reports/cluster/cluster-text.ts';
import { describeClusterCause, hasOnlyNativeNodes } from '../../reports/explain/cluster-cause-text.ts';
import { sentencesOf } from '../../reports/explain/headline.ts';
import {
  describeExpected,
  describeServers,
  describeVerdict,
  verdictSign,
  verdictWord,
  worstAnomaly,
} from '../../reports/explain/verdict.ts';
import { clusterLinesMinWithQuotes, describeQuotes } from '../../reports/quotes/quotes-text.ts';
import { largestFitting } from '../../reports/terminal/screen.ts';
import { limited, limitedToEnd, SummaryWriter, styleOf, type Terminal } from '../../reports/terminal/summary-writer.ts';
import { explanationLinesOf } from '../../reports/terminal/terminal.ts';
import {
  commandFlagOf,
  conclusionsOf,
  describeApplicationFinding,
  describeFinding,
  isApplicationFinding,
  needsNoTrace,
} from './finding-text.ts';
import type { ShrunkFinding } from './shrink-finding.ts';

/** This leaves five of a screen's 40 rows for the end of a search. */
const rowsMax = 35;
/** This also leaves room for the progress. */
const applicationRowsMax = 32;
const violationLinesMax = 8;
const faultLinesMax = 4;
/** A longer trace is unlikely to fit. */
const wholeTraceLines = 20;
const detailedEvents = 4;
const sectionSizes = { min: 5, max: rowsMax };
/** The experiments are confirmed facts, so they are shortened only after the other sections. */
const causeLinesExtra = 12;

/** Returns the lines of a section, which has at most `linesMax`. */
type Section = (linesMax: number) => readonly string[];

export function renderFindingScreen(finding: ShrunkFinding, terminal: Terminal): string {
  const { violation } = finding.stored;
  if (violation === undefined) return '';
  if (violation.checker === 'determinism')
    return `${wrap(displayText(`determinism: ${violation.reason}`), terminal.columns).join('\n')}\n${describeFinding(finding, terminal)}`;
  if (isApplicationFinding(finding))
    return largestFitting(
      (size) => describeApplicationFinding(finding, terminal, undefined, size),
      sectionSizes,
      applicationRowsMax,
      terminal,
    );
  const quotes: Section = (linesMax) =>
    describeQuotes(finding.stored.outcome?.results ?? {}, terminal.columns, linesMax);
  const sections = [quotes, ...sectionsOf(finding, terminal)];
  const render = (size: number): string => {
    const writer = new SummaryWriter(terminal);
    writeViolation(writer, finding, terminal);
    for (const lines of sections.map((section) => section(size)))
      for (const line of lines.length === 0 ? [] : ['', ...lines]) writer.line(line);
    writer.line();
    writeFields(writer, finding);
    return writer.toString();
  };
  return largestFitting(render, sectionSizes, rowsMax, terminal);
}

function writeViolation(writer: SummaryWriter, finding: ShrunkFinding, { columns }: Terminal): void {
  const { outcome, violation } = finding.stored;
  const results = outcome?.results;
  const valid = results?.valid ?? false;
  const sentences =
    results === undefined
      ? [`The run ends in an error: ${violation!.reason}`]
      : [
          `${describeVerdict(results)}.`,
          ...(results.headline ? sentencesOf(results.headline, results.clusterTrace !== undefined) : []),
        ];
  writer.line(writer.styled('bold', writer.styled(styleOf(valid), `${verdictWord(valid)} ${verdictSign(valid)}`)));
  for (const line of limited(wrap(displayText(sentences.join(' ')), columns, '  '), violationLinesMax))
    writer.line(line);
  for (const remark of [...conclusionsOf(finding), results && describeExpected(results)])
    if (remark) writer.paragraph(remark, '  ');
}

function sectionsOf(
  { small, stored: { outcome, explanation } }: ShrunkFinding,
  terminal: Terminal,
): readonly Section[] {
  const { columns } = terminal;
  const { trace: events = [] } = explanation ?? {};
  const trace: Section = (linesMax) =>
    events.length === 0
      ? ['  The violation needs no ops and no faults.']
      : ['  Trace:', ...abridged(events, linesMax).map((line) => truncate(`    ${line}`, 3 * columns))];
  if (outcome === undefined) return [trace];
  const { results } = outcome;
  const causeLines = describeClusterCause(results).map((line) => `  ${line}`);
  const cause: Section = (linesMax) => limited(causeLines, linesMax + causeLinesExtra);
  const explanationLines = explanationLinesOf(outcome, terminal);
  const reasoning: Section = (linesMax) => limited(explanationLines, linesMax);
  const hasAnomaly = Object.values(results.checkers).some((verdict) => worstAnomaly(verdict));
  const isRealTime = small.hitRate !== undefined;
  const { schedule } = small.spec;
  const entries = [...(schedule?.faults ?? []), ...(schedule?.episodes?.flat() ?? [])].map(maskedEntry);
  const faults: Section = () =>
    limited(wrap(displayText(`Faults: ${entries.join('; ') || 'none'}.`), columns, '  '), faultLinesMax);
  const clusterLinesMin = results.quotes && clusterLinesMinWithQuotes;
  const cluster: Section = (linesMax) => describeCluster(results.clusterTrace, linesMax, columns, clusterLinesMin);
  if (isRealTime) return [faults, results.clusterTrace === undefined || hasAnomaly ? reasoning : cluster];
  if (needsNoTrace(outcome)) return [results.clusterTrace === undefined ? faults : cluster, cause];
  // An abridged trace may leave out the faults. That of a native server is then mostly its clients' retries.
  const isLong = events.length > wholeTraceLines;
  if (isLong && !hasAnomaly && results.clusterTrace !== undefined && hasOnlyNativeNodes(results))
    return [faults, cluster, cause];
  return [...(isLong && entries.length > 0 ? [faults] : []), ...(hasAnomaly ? [reasoning] : []), trace, cause];
}

/** Drops the indented details of all but the last events, and then the earlier events. */
function abridged(trace: readonly string[], linesMax: number): readonly string[] {
  if (trace.length <= linesMax) return trace;
  const isDetail = (line: string): boolean => /^ +[^ \d]/.test(line);
  const starts = trace.flatMap((line, index) => (isDetail(line) ? [] : index));
  const detailsFrom = starts.at(-detailedEvents) ?? 0;
  return limitedToEnd(
    trace.filter((line, index) => index >= detailsFrom || !isDetail(line)),
    linesMax,
  );
}

function writeFields(writer: SummaryWriter, { small, stored: { outcome, schedule } }: ShrunkFinding): void {
  const { spec, hitRate, isSmallest } = small;
  const isRealTime = hitRate !== undefined;
  const results = outcome?.results;
  const server = results?.servers === undefined ? [] : [describeServers(results)];
  const nodes = plural(nodeIdsOf(spec).length, 'node');
  writer.field('test', [spec.target, ...server, spec.workload, nodes, `seed ${spec.seed}`].join(', '));
  if (results?.store) {
    const { store, report, trace } = results;
    if (report === null && trace !== undefined) writer.unwrappedField('trace', `${store}/trace.txt`);
    else writer.unwrappedField(report === null ? 'store' : 'report', report ?? store);
    const resume = `ftest shrink ${shellWord(store)} --for ${isRealTime ? '20m' : '5m'}${commandFlagOf(small)}`;
    if (!isSmallest) writer.unwrappedField('shrink', asTyped(resume));
  }
  const target = spec.program === undefined ? `${shellWord(spec.target)} ` : '';
  const command = isRealTime
    ? `ftest replay ${shellWord(schedule)}${commandFlagOf(small)}`
    : `ftest ${target}--schedule ${shellWord(schedule)}`;
  writer.unwrappedField('reproduce', asTyped(command));
}
