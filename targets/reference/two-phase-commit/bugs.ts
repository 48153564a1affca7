/** Classic bugs in two-phase commit, locking, and recovery. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { CommitConfig } from './config.ts';

const book = 'Bernstein, Hadzilacos, Goodman 1987';
const presumedAbort = 'Mohan, Lindsay, Obermarck 1986';

const planted = [
  {
    name: 'unilateral-abort',
    summary: 'A prepared participant aborts if it gets no decision within half a second.',
    source: `${book}, §7.4 (uncertainty period)`,
  },
  {
    name: 'unilateral-commit',
    summary: 'A prepared participant commits if it gets no decision within half a second.',
    source: `${book}, §7.4 (uncertainty period)`,
  },
  {
    name: 'prepare-not-durable',
    summary: 'A participant votes yes without logging its prepared writes.',
    source: `${book}, §7.4, DT log rule 2`,
  },
  {
    name: 'decision-not-logged',
    summary: 'A coordinator announces a commit without logging it.',
    source: `${book}, §7.4, DT log rule 3`,
  },
  {
    name: 'commit-before-all-votes',
    summary: 'A coordinator commits as soon as a majority of participants has voted yes.',
    source: `${book}, §7.3, AC3`,
  },
  {
    name: 'early-lock-release',
    summary: 'A participant releases its locks when it votes, before it knows the decision.',
    source: `${book}, §3.5 (strict two-phase locking)`,
  },
  {
    name: 'forgets-prepared-on-restart',
    summary: 'A restarted participant forgets its prepared transactions.',
    source: `${book}, §7.4 (recovery)`,
  },
  {
    name: 'lost-decision-presumed-commit',
    summary: 'A coordinator presumes that an unknown transaction was committed.',
    source: `${presumedAbort}, §3 (presumed abort)`,
  },
  {
    name: 'ends-before-acknowledged',
    summary: 'A coordinator forgets a commit before it is acknowledged, and later presumes an abort.',
    source: `${presumedAbort}, §2.1 and §3 (presumed abort)`,
  },
  {
    name: 'votes-yes-when-unknown',
    summary: 'A participant votes yes on a transaction that it does not know.',
    source: `${presumedAbort}, §2.2 (2P and failures)`,
  },
  {
    name: 'no-read-locks',
    summary: 'Transactions take no read locks.',
    source: `${book}, §3.2 (two-phase locking)`,
  },
] as const satisfies readonly PlantedBug<CommitConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<CommitConfig>(planted);
