/** Renders the findings and the summary of a search for races as text. */

import { join } from 'node:path';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { displayMs, displayText, plural, truncate, wrap } from '../../history/display.ts';
import { causeLines, screenLines } from '../../reports/application/cause-text.ts';
import { writeVerdict } from '../../reports/terminal/screen.ts';
import { limited, limitedToEnd, SummaryWriter, type Terminal } from '../../reports/terminal/summary-writer.ts';
import { abridged, isWarning } from '../model/gaps.ts';
import { failedReplaysFile } from '../model/harvest/failed-replay.ts';
import { describePair } from '../model/names.ts';
import type { RaceFinding } from '../model/results.ts';
import type { RaceResults, ReportedRace } from '../model/verdict.ts';
import { confirmationOf } from './confirmation.ts';
import { describeFailedReplays, type RemediesOf } from './failed-replays.ts';
import { groupsOf, prominentOf } from './finding-groups.ts';
import {
  describeJobs,
  describeLeftOut,
  describeRequestCounts,
  describeRequests,
  describeRoutes,
  describeStale,
  describeTested,
  describeUse,
  formerLimitsOf,
} from './races-text.ts';

const detailLinesMin = 3;
const headlineLinesMax = 5;
const explanationLinesMax = 15;
const subjectWidthMax = 24;
const pairsListedMax = 3;
const placesListedMax = 8;
const numberWidth = 7;
const gapsListedMax = 20;

/** Renders a finding with a trailing newline. Without `linesMax`, it has every step of its cause, even if they fill the screen. */
export function renderRace(finding: RaceFinding, terminal: Terminal, linesMax?: number): string {
  const { headline, details, explanation, cause } = finding;
  const wrapped = (text: string, first: string, indent: number): readonly string[] =>
    wrap(displayText(text), terminal.columns, first, ' '.repeat(indent)).map((line) =>
      truncate(line, terminal.columns),
    );
  const width = Math.min(subjectWidthMax, Math.max(...details.map(({ subject }) => subject.length)));
  const head = limited(wrapped(headline, '', 0), headlineLinesMax);
  const rows = details.flatMap(({ subject, text }) =>
    wrapped(text, `  ${displayText(subject).padEnd(width)}   `, width + 5),
  );
  const room = (linesMax ?? screenLines) - head.length;
  const causeRoom = room - Math.min(rows.length, detailLinesMin);
  const reasons = cause
    ? limitedToEnd(causeLines(cause, terminal, causeRoom), linesMax === undefined ? Infinity : causeRoom)
    : limited(
        explanation.flatMap((sentence) => wrapped(sentence, '  ', 4)),
        explanationLinesMax,
      );
  const shownRows = limited(rows, Math.max(detailLinesMin, room - reasons.length));
  const gap = cause && shownRows.length + reasons.length < room ? [''] : [];
  const writer = new SummaryWriter(terminal);
  for (const line of head) writer.line(writer.styled('bold', line));
  for (const line of [...shownRows, ...gap, ...reasons]) writer.line(line);
  return writer.toString();
}

/** Ends each problem with an empty line, and leaves out one that the verdict's line already has. */
export const problemLinesOf = ({ problems, reason }: RaceResults): readonly string[] =>
  problems
    .filter((problem) => problem.replace(/\.$/, '') !== reason)
    .flatMap((problem) => [...problem.trimEnd().split(/\r?\n/), ''])
    .map((line) => displayText(line.replaceAll('\t', '  ')));

/** Renders the verdict, the list of findings, the extent of the search, and the next commands. */
export function renderRacesSummary(results: RaceResults, terminal: Terminal, remediesOf?: RemediesOf): string {
  const { valid, reason } = results;
  const writer = new SummaryWriter(terminal);
  for (const line of problemLinesOf(results)) writer.line(line);
  writeVerdict(writer, valid, reason);
  writeFindings(writer, results, terminal);
  writer.line();
  writeExtent(writer, results);
  writeFailedReplays(writer, results, remediesOf);
  writeAccepted(writer, results);
  for (const entry of results.stale) writer.field('stale', describeStale(results.acceptedFile, entry));
  writer.line();
  writeCommands(writer, results);
  return writer.toString();
}

/** Shortens the places to fit `lengthMax`, but keeps the note on the exit code. */
export function describeInList(finding: ReportedRace, { newlyAccepted }: RaceResults, lengthMax = Infinity): string {
  const { kind, places, alsoWith, fails } = finding;
  const location = places.length === 0 ? '' : `: ${abridged(places, placesListedMax)}`;
  const others =
    alsoWith.length === 0 ? '' : ` (also with ${abridged(alsoWith.map(describeRequests), pairsListedMax, '; ')})`;
  const effect = fails || newlyAccepted > 0 ? '' : ' (fails only with --strict)';
  const change = finding.changedRequests ? ' (new or changed)' : '';
  return truncate(`${kind}  ${describePair(finding)}${change}${location}${others}`, lengthMax - effect.length) + effect;
}

function writeFindings(writer: SummaryWriter, results: RaceResults, { columns }: Terminal): void {
  const prominent = prominentOf(results.findings);
  const lineOf = (finding: ReportedRace): string => {
    const text = describeInList(finding, results);
    return prominent.includes(finding) ? text : truncate(text, columns - numberWidth);
  };
  for (const { title, start, findings } of groupsOf(results.findings)) {
    if (title !== undefined) writer.line(writer.styled('bold', `  ${title}`));
    writer.numbered(findings.map(lineOf), start);
  }
  if (prominent.length < results.findings.length) writer.line('  The report and --json explain every finding.');
}

function writeExtent(writer: SummaryWriter, results: RaceResults): void {
  const { counts, gaps = [], wallMs, interrupted } = results;
  const routes = describeRoutes(counts);
  if (routes !== undefined) writer.field('harvest', routes);
  writer.field('requests', describeRequestCounts(counts));
  const jobs = describeJobs(counts);
  if (jobs !== undefined) writer.field('jobs', jobs);
  const cost = `${plural(counts.runs, 'run')} in ${displayMs(wallMs)}${interrupted ? ', until the interrupt' : ''}`;
  writer.field('tested', `${describeTested(counts)}; ${cost}`);
  const leftOut = describeLeftOut(results);
  if (leftOut !== undefined) writer.field('left out', leftOut);
  if (results.gaps === undefined) for (const limit of formerLimitsOf(results)) writer.field('warning', limit);
  for (const gap of gaps.slice(0, gapsListedMax))
    writer.field(isWarning(gap) ? 'warning' : 'gap', `[${gap.code}] ${describeUse(gap)} ${gap.remedy}`);
  if (gaps.length > gapsListedMax)
    writer.field('gap', `${gaps.length - gapsListedMax} more; the report and --json have all`);
}

function writeFailedReplays(
  writer: SummaryWriter,
  { failedReplays, store }: RaceResults,
  remediesOf?: RemediesOf,
): void {
  if (failedReplays === undefined) return;
  for (const { text, remedies } of describeFailedReplays(failedReplays, remediesOf)) {
    writer.field('failed', text);
    for (const remedy of remedies) writer.field('remedy', remedy);
  }
  writer.unwrappedField('log', join(store, failedReplaysFile));
}

export function writeAccepted(writer: SummaryWriter, results: RaceResults): void {
  const { acceptedFile, accepted, newlyAccepted } = results;
  if (accepted.length > 0) writer.field('accepted', `${plural(accepted.length, 'difference')}, by ${acceptedFile}`);
  const caveat = describeLeftOut(results) === undefined ? '' : '. A search that gets further may have more findings';
  if (newlyAccepted > 0)
    writer.field(
      'added',
      `${plural(newlyAccepted, 'finding')} to ${acceptedFile}; review and commit that file${caveat}`,
    );
}

function writeCommands(writer: SummaryWriter, results: RaceResults): void {
  const { report, store, reproduce, findings, newlyAccepted } = results;
  writer.unwrappedField(report === null ? 'store' : 'report', report ?? store);
  if (reproduce === null) return;
  const replay = findings[0]?.replay;
  if (!replay || newlyAccepted > 0) {
    writer.unwrappedField('repeat', asTyped(reproduce));
    return;
  }
  writer.unwrappedField('replay', asTyped(replay));
  const confirmation = confirmationOf(results);
  if (confirmation !== undefined && !findings[0]?.jobs)
    writer.field('confirm', `add ${confirmation.flag} to that command, to use ${confirmation.means}`);
  writer.field('keep', 'each finding has such a file: copy it into your repository, and replay it after the fix');
  writer.unwrappedField('accept', asTyped(`${reproduce} --accept`));
}

/** Renders the prominent findings, and then the summary. */
export const renderRaces = (results: RaceResults, terminal: Terminal): string =>
  [
    ...prominentOf(results.findings).map((finding) => renderRace(finding, terminal)),
    renderRacesSummary(results, terminal),
  ].join('\n');
