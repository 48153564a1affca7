/** Classic three-phase commit bugs. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { ThreePhaseConfig } from './config.ts';

const paper = 'Skeen 1981';
const book = 'Bernstein, Hadzilacos, Goodman 1987';

const planted = [
  {
    name: 'no-precommit',
    summary: 'The coordinator skips the precommit phase and commits as soon as all sites vote yes.',
    source: `${paper}, the fundamental nonblocking theorem`,
  },
  {
    name: 'recovers-by-abort',
    summary: 'A recovering site aborts undecided transactions instead of asking for the decision.',
    source: `${paper}, failure transitions; ${book}, §7.5 (recovery)`,
  },
  {
    name: 'wait-not-durable',
    summary: 'A site does not log its yes vote, so it forgets the vote in a crash.',
    source: `${book}, §7.5 (DT log)`,
  },
  {
    name: 'precommit-aborts',
    summary: 'The new coordinator aborts even if a site is in precommit.',
    source: `${paper}, termination protocol (decision rule for backup coordinators)`,
  },
  {
    name: 'commits-from-wait',
    summary: 'The new coordinator commits even if all operational sites are in wait.',
    source: `${paper}, termination protocol (decision rule for backup coordinators)`,
  },
  {
    name: 'impatient',
    summary: 'Sites are presumed failed after 10 ms, although messages and syncs can take longer.',
    source: `${paper}, the assumption that failures are detected`,
    config: { bug: null, tickMs: 10, answerTicks: 1, silenceTicks: 2, terminationTicks: 5 },
  },
] as const satisfies readonly PlantedBug<ThreePhaseConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<ThreePhaseConfig>(planted);
