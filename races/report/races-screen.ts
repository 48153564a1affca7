/** The result of a search for races on one screen. Its report and races-terminal.ts have the details. */

import { join } from 'node:path';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { displayMs, plural, truncate } from '../../history/display.ts';
import { largestFitting, writeList, writeVerdict } from '../../reports/terminal/screen.ts';
import { limitedToEnd, SummaryWriter, type Terminal } from '../../reports/terminal/summary-writer.ts';
import { isWarning, type RaceGap } from '../model/gaps.ts';
import { failedReplaysFile } from '../model/harvest/failed-replay.ts';
import type { RaceFinding } from '../model/results.ts';
import type { RaceResults } from '../model/verdict.ts';
import { isAllowance } from './allowance-gaps.ts';
import { describeFailedReplays, type RemediesOf } from './failed-replays.ts';
import { describeInList, problemLinesOf, renderRace, writeAccepted } from './races-terminal.ts';
import { describeJobs, describeRoutes, describeStale, describeTested, describeUse } from './races-text.ts';

const rowsMax = 40;
/** This leaves room for the progress and the shortest summary. */
const findingLinesMax = 25;
/** At size 0, the summary only counts its gaps. */
const entriesPerList = { min: 0, max: 9 };
const linesPerEntry = { findings: 2, problems: 1 };
const problemLinesMin = 18;
const textLengthMax = 400;
const subjectsListedMax = 3;
const numberWidth = 7;

interface ScreenContext {
  /** The command for a longer search with the same options. */
  readonly longerSearch: string;
  /** The rows of the progress and of any finding that share the screen. */
  readonly rowsUsed: number;
  readonly remediesOf?: RemediesOf | undefined;
}

export const renderRaceScreen = (finding: RaceFinding, terminal: Terminal): string =>
  renderRace(finding, terminal, findingLinesMax);

/** Renders the verdict, the most important gaps, the path of the report, and one command. */
export function renderRacesScreen(results: RaceResults, terminal: Terminal, context: ScreenContext): string {
  const { valid, reason, report, store, failedReplays } = results;
  const lists = listsOf(results, context.remediesOf);
  const render = (entriesMax: number): string => {
    const writer = new SummaryWriter(terminal);
    for (const line of limitedToEnd(problemLinesOf(results), problemLinesMin + linesPerEntry.problems * entriesMax))
      writer.line(truncate(line, textLengthMax));
    writeVerdict(writer, valid, truncate(reason, textLengthMax));
    writeFindings(writer, results, terminal, 1 + linesPerEntry.findings * entriesMax);
    writeExtent(writer, results);
    writeAccepted(writer, results);
    if (entriesMax === 0) writeCounts(writer, lists);
    else {
      for (const [title, entries] of Object.entries(lists)) writeList(writer, title, entries, entriesMax);
      writer.line();
      if (failedReplays !== undefined) writer.unwrappedField('log', join(store, failedReplaysFile));
    }
    writer.unwrappedField(report === null ? 'store' : 'report', report ?? store);
    writeCommand(writer, results, context.longerSearch);
    return writer.toString();
  };
  return largestFitting(render, entriesPerList, rowsMax - context.rowsUsed, terminal);
}

type Lists = Readonly<Record<string, readonly string[]>>;

function listsOf({ gaps, failedReplays, stale, acceptedFile }: RaceResults, remediesOf?: RemediesOf): Lists {
  const entryOf = (gap: RaceGap): string =>
    `[${gap.code}] ${truncate(describeUse(gap, subjectsListedMax), textLengthMax)} ${gap.remedy}`;
  const rankOf = (gap: RaceGap): number => (isWarning(gap) ? 0 : gap.code === 'time-limit' ? 1 : 2);
  const ranked = gaps.toSorted((a, b) => rankOf(a) - rankOf(b));
  const failures = describeFailedReplays(failedReplays, remediesOf).map(({ text, remedies }) =>
    [`Not replayed: ${truncate(text, textLengthMax).replace(/\.?$/, '.')}`, ...remedies].join(' '),
  );
  return {
    'Not tested': [...failures, ...ranked.filter((gap) => !isAllowance(gap)).map(entryOf)],
    'Allowed differences': ranked.filter(isAllowance).map(entryOf),
    'Stale entries': stale.map((entry) => describeStale(acceptedFile, entry)),
  };
}

function writeCounts(writer: SummaryWriter, lists: Lists): void {
  const counts = Object.entries(lists).flatMap(([title, { length }]) =>
    length === 0 ? [] : `${title.toLowerCase()} (${length})`,
  );
  if (counts.length > 0) writer.field('gaps', `see the report for: ${counts.join(', ')}`);
}

function writeFindings(writer: SummaryWriter, results: RaceResults, { columns }: Terminal, countMax: number): void {
  const { findings } = results;
  const lines = findings.map((finding) => describeInList(finding, results, columns - numberWidth));
  writer.numbered(lines.slice(0, countMax));
  if (lines.length > countMax) writer.line(`      ${lines.length - countMax} more in the report.`);
}

function writeExtent(writer: SummaryWriter, { counts, wallMs, interrupted }: RaceResults): void {
  const routes = describeRoutes(counts);
  if (routes !== undefined) writer.field('harvest', routes);
  const jobs = describeJobs(counts);
  if (jobs !== undefined) writer.field('jobs', jobs);
  const duration = `${displayMs(wallMs)}${interrupted ? ', until the interrupt' : ''}`;
  writer.field('tested', `${describeTested(counts)}; ${plural(counts.requests, 'request')}; ${duration}`);
}

function writeCommand(writer: SummaryWriter, results: RaceResults, longerSearch: string): void {
  const { findings, newlyAccepted, gaps, reproduce, interrupted } = results;
  const replay = findings[0]?.replay;
  if (replay && newlyAccepted === 0) writer.unwrappedField('replay', asTyped(replay));
  else if (!interrupted && gaps.some(({ code }) => code === 'time-limit'))
    writer.unwrappedField('next', asTyped(longerSearch));
  else if (reproduce !== null) writer.unwrappedField('repeat', asTyped(reproduce));
}
