/** Formats the results of campaigns as Markdown tables. */

import { displayCount } from '../../history/display.ts';
import { msAsSeconds } from '../../history/time-units.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { markdownTable } from '../docs/markdown.ts';
import type { Frequency, Tally } from './tally.ts';

/** Coverage points that the node host records for every target. */
const hostCoveragePoints: Readonly<Record<string, string>> = {
  'crash-between-write-and-sync': 'A node was killed with unsynced writes.',
  'crash-between-effects': 'A node was killed in the middle of a step.',
};

/** Returns the coverage points that a campaign must reach, with their descriptions. */
export const requiredCoveragePoints = (system: NodeSystem): Readonly<Record<string, string>> => ({
  ...system.coveragePoints,
  ...hostCoveragePoints,
});

/** Returns the required coverage points that no run reached. */
export const missedCoveragePoints = (system: NodeSystem, tally: Tally): readonly string[] =>
  Object.keys(requiredCoveragePoints(system)).filter((name) => tally.coveragePoint(name).total === 0);

const columnsOf = ({ total, runs }: Frequency): readonly string[] => [displayCount(total), displayCount(runs)];

function totalRows(tally: Tally): readonly (readonly string[])[] {
  const { ops, recoveryMs } = tally;
  return [
    ['runs', displayCount(tally.runs)],
    ['valid', displayCount(tally.valid)],
    ['invalid', displayCount(tally.invalid)],
    ['known limitation', displayCount(tally.knownLimitations)],
    ['unknown', displayCount(tally.unknown)],
    ['errors', displayCount(tally.errors)],
    ['simulated', `${(tally.simulatedMs / 3_600_000).toFixed(1)} h`],
    [
      'ops',
      `${displayCount(ops.invoke)} (${displayCount(ops.ok)} ok, ${displayCount(ops.fail)} fail, ${displayCount(ops.info)} info)`,
    ],
    ['recovery, median', recoveryMs === undefined ? 'none' : msAsSeconds(recoveryMs.p50, 2)],
    ['recovery, longest', recoveryMs === undefined ? 'none' : msAsSeconds(recoveryMs.max, 2)],
  ];
}

/** Returns three tables: totals, coverage points, and faults. */
export function campaignTables(system: NodeSystem, tally: Tally): string {
  const coveragePoints = Object.entries(requiredCoveragePoints(system));
  return [
    markdownTable([['total', ''], ...totalRows(tally)], [1]),
    markdownTable(
      [
        ['coverage point', 'description', 'count', 'runs'],
        ...coveragePoints.map(([name, meaning]) => [name, meaning, ...columnsOf(tally.coveragePoint(name))]),
      ],
      [2, 3],
    ),
    markdownTable(
      [['fault', 'count', 'runs'], ...tally.faults.map(([name, frequency]) => [name, ...columnsOf(frequency)])],
      [1, 2],
    ),
  ].join('\n\n');
}

/** The stored summary of one campaign. */
export interface CampaignSummary {
  readonly target: string;
  /** The command that repeats the campaign. */
  readonly command: string;
  /** The day on which the campaign ended, as YYYY-MM-DD. */
  readonly date: string;
  readonly runs: number;
  readonly invalid: number;
  readonly unknown: number;
  readonly simulatedHours: number;
  readonly ops: number;
}

export const campaignsTable = (campaigns: readonly CampaignSummary[]): string =>
  markdownTable(
    [
      ['`npm run campaign --`', 'runs', 'invalid', 'unknown', 'simulated', 'ops'],
      ...campaigns.map(({ command, runs, invalid, unknown, simulatedHours, ops }) => [
        `\`${command.replace('npm run campaign -- ', '')}\``,
        ...[runs, invalid, unknown].map(displayCount),
        `${simulatedHours.toFixed(1)} h`,
        displayCount(ops),
      ]),
    ],
    [1, 2, 3, 4, 5],
  );
