/** The part of a search's summary that says which situations it has reached. */

import { displayText, plural } from '../../history/display.ts';

interface SituationRow {
  readonly situation: string;
  readonly isReached: boolean;
  readonly sites: number;
  readonly crashedSites: number;
}

function outcomeOf({ isReached, sites, crashedSites }: SituationRow): string {
  if (!isReached) return 'never reached';
  return sites === 0
    ? 'reached, with no file operation to crash at'
    : `crashed at ${crashedSites} of ${plural(sites, 'file operation')}`;
}

/** Returns lines with a final newline, or nothing if the search had no situations. */
export function describeSituations(rows: readonly SituationRow[] = []): string {
  if (rows.length === 0) return '';
  const names = rows.map(({ situation }) => displayText(situation));
  const width = Math.max(...names.map(({ length }) => length));
  const lines = rows.map((row, index) => `  ${names[index]!.padEnd(width)}  ${outcomeOf(row)}\n`);
  const reached = rows.filter(({ isReached }) => isReached).length;
  return `The runs reached ${reached} of ${plural(rows.length, 'situation')}:\n${lines.join('')}`;
}
