/** The part of a search's summary that says which situations it has reached. */

import { displayText, plural } from '../../history/display.ts';

interface SituationRow {
  readonly situation: string;
  readonly isReached: boolean;
  readonly sites: number;
  readonly crashedSites: number;
  readonly hasViolation?: boolean;
  readonly isWithoutCrashes?: boolean;
  readonly lacks?: keyof typeof lackTexts;
  readonly needs?: string;
  readonly hasInstalledSnapshot?: boolean;
}

interface UntriedRow {
  readonly situation: string;
  readonly needs: readonly string[];
}

const lackTexts = {
  run: 'not tried: needs a longer search',
  failover: 'not reached: no other node was seen to take over',
  snapshot: 'not reached: no snapshot was seen',
};

function coverageOf({ isReached, sites, crashedSites, hasViolation, isWithoutCrashes, lacks }: SituationRow): string {
  if (lacks !== undefined) return lackTexts[lacks];
  if (!isReached) return hasViolation ? 'not completed' : 'never reached';
  if (sites > 0) return `crashed at ${crashedSites} of ${plural(sites, 'file operation')}`;
  return hasViolation || isWithoutCrashes ? 'reached' : 'reached, with no file operation to crash at';
}

function outcomeOf(row: SituationRow): string {
  const { needs, hasInstalledSnapshot, hasViolation } = row;
  const clauses = [
    coverageOf(row),
    needs !== undefined && `search longer, or lower its threshold with ${needs}`,
    hasInstalledSnapshot === true && 'the node installed a snapshot',
    hasInstalledSnapshot === false && 'its files do not show whether the node got a snapshot',
    hasViolation && 'a run had a violation',
  ];
  return clauses.filter(Boolean).join('; ');
}

export const situationRowsOf = (
  planned: readonly SituationRow[] = [],
  untried: readonly UntriedRow[] = [],
): readonly (readonly [situation: string, outcome: string])[] => [
  ...planned.map((row) => [displayText(row.situation), outcomeOf(row)] as const),
  ...untried.map(({ situation, needs }) => [situation, `not tried: needs ${needs.join(', and ')}`] as const),
];

/** Returns lines with a final newline, or nothing if the nodes are not a cluster. */
export function describeSituations(planned: readonly SituationRow[] = [], untried: readonly UntriedRow[] = []): string {
  const rows = situationRowsOf(planned, untried);
  if (rows.length === 0) return '';
  const width = Math.max(...rows.map(([name]) => name.length));
  const lines = rows.map(([name, outcome]) => `  ${name.padEnd(width)}  ${outcome}\n`);
  const reached = planned.filter(({ isReached }) => isReached).length;
  return `The runs reached ${reached} of ${plural(rows.length, 'situation')}:\n${lines.join('')}`;
}
