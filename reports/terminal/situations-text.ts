/** The part of a search's summary that says which situations it has reached. */

import { displayText, plural } from '../../history/display.ts';

interface SituationRow {
  readonly situation: string;
  readonly isReached: boolean;
  readonly sites: number;
  readonly crashedSites: number;
  readonly hasViolation?: boolean;
  readonly isWithoutCrashes?: boolean;
}

function coverageOf({ isReached, sites, crashedSites, hasViolation, isWithoutCrashes }: SituationRow): string {
  if (!isReached) return hasViolation ? 'not completed' : 'never reached';
  if (sites > 0) return `crashed at ${crashedSites} of ${plural(sites, 'file operation')}`;
  return hasViolation || isWithoutCrashes ? 'reached' : 'reached, with no file operation to crash at';
}

const outcomeOf = (row: SituationRow): string =>
  `${coverageOf(row)}${row.hasViolation ? '; a run had a violation' : ''}`;

/** Returns lines with a final newline, or nothing if the search had no situations. */
export function describeSituations(rows: readonly SituationRow[] = []): string {
  if (rows.length === 0) return '';
  const names = rows.map(({ situation }) => displayText(situation));
  const width = Math.max(...names.map(({ length }) => length));
  const lines = rows.map((row, index) => `  ${names[index]!.padEnd(width)}  ${outcomeOf(row)}\n`);
  const reached = rows.filter(({ isReached }) => isReached).length;
  return `The runs reached ${reached} of ${plural(rows.length, 'situation')}:\n${lines.join('')}`;
}
