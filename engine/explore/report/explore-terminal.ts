/** The end of a search in the terminal. */

import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { withOutputMasked } from '../../../harness/secrets/secrets.ts';
import { plural, truncate } from '../../../history/display.ts';
import { listAtMost } from '../../../reports/explain/field-text.ts';
import { largestFitting, writeList, writeVerdict } from '../../../reports/terminal/screen.ts';
import { SummaryWriter, type Terminal } from '../../../reports/terminal/summary-writer.ts';
import type { ExploreResults } from '../explore-results.ts';
import {
  describeLimit,
  headlineOf,
  headlineOfFinding,
  type Limit,
  setAsideBy,
  testedBy,
  untestedBy,
} from './search-claims.ts';

/** This leaves eight of a screen's 40 rows for the progress. */
const rowsMax = 32;
const entriesPerList = { min: 1, max: 9 };
const textLengthMax = 400;
const namesListedMax = 3;

/** @param longerSearch the command for a longer search with the same options */
export function renderSearchScreen(given: ExploreResults, terminal: Terminal, longerSearch: string): string {
  const results = withOutputMasked(given);
  const { valid, findings } = results;
  const setAside = setAsideBy(results);
  const lists = {
    Found: findings.map((finding) => ({
      text: truncate(headlineOfFinding(finding), terminal.columns - 4),
      remedy: `(${finding.isUnshrunk ? 'not shrunk, ' : ''}${finding.shrunk?.store ?? finding.schedule})`,
    })),
    'Set aside': setAside,
    'Not tested': untestedBy(results),
  };
  const example = valid === 'unknown' ? setAside.find(({ reproduce }) => reproduce)?.reproduce : undefined;
  const render = (entriesMax: number): string => {
    const writer = new SummaryWriter(terminal);
    writeVerdict(writer, valid, truncate(headlineOf(results), textLengthMax));
    for (const [label, text] of testedBy(results)) writer.field(label, truncate(text, textLengthMax));
    for (const [title, limits] of Object.entries(lists)) writeList(writer, title, limits.map(entryOf), entriesMax);
    writer.line();
    writePath(writer, results, 'report');
    if (example !== undefined) writer.unwrappedField('reproduce', asTyped(example));
    else if (valid !== false) writer.unwrappedField('next', asTyped(longerSearch));
    return writer.toString();
  };
  return largestFitting(render, entriesPerList, rowsMax, terminal);
}

const entryOf = (limit: Limit): string => describeLimit({ ...limit, text: truncate(limit.text, textLengthMax) });

function writePath(writer: SummaryWriter, { path, report }: ExploreResults, label: string): void {
  if (path !== undefined) writer.unwrappedField(report === undefined ? 'search' : label, report ?? path);
}

/** The lines that follow the screen of the last finding, if the search has stopped at it. */
export function renderSearchFooter(results: ExploreResults, terminal: Terminal): string {
  const { findings, runs } = results;
  const others = findings
    .filter(({ isUnshrunk }) => isUnshrunk)
    .map(({ violation: { checker, effect } }) => (effect === 'stale-read' ? `${checker} (stale reads)` : checker));
  const setAside = setAsideBy(results).length;
  const clauses = [
    `after ${Math.min(...findings.map(({ foundAfterS }) => foundAfterS))} s, in a search of ${plural(runs, 'run')}`,
    others.length > 0 && `also violated: ${listAtMost([...new Set(others)], namesListedMax)}`,
    setAside > 0 && `${plural(setAside, 'kind')} of evidence set aside`,
  ];
  const writer = new SummaryWriter(terminal);
  writer.field('found', clauses.filter(Boolean).join('; '));
  writePath(writer, results, 'search');
  return writer.toString();
}
