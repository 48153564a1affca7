/** The crash bugs, each with the crashes that expose it. The layouts mark the lines of each bug with its name. */

import type { Feature, FileRole, Layout, Settings } from './design.ts';

export const phases = ['compaction', 'rotation', 'snapshot', 'recovery'] as const;

/** A file operation. `create` makes a new file, `overwrite` opens one with `O_TRUNC`, and `.tmp` means a file's temporary copy. */
export type Operation =
  `${'create' | 'overwrite' | 'fsync' | 'ftruncate' | 'rename' | 'unlink'} ${FileRole}${'' | '.tmp'}`;

export interface Crash {
  readonly fault: 'kill' | 'lose-unfsynced';
  /** Without this, the crash comes between two runs of `maintain`. */
  readonly after?: Operation;
  /** The run of `maintain` since the latest start, the first run that merges, or the restart after the previous crash. */
  readonly during: 1 | 2 | 'merge' | 'recovery';
  /** An operation that is stalled first, so that writes overtake it. */
  readonly stall?: Operation;
}

export interface Bug {
  readonly phase: (typeof phases)[number];
  readonly layout: Layout;
  readonly crashes: readonly Crash[];
  readonly features?: readonly Feature[];
  readonly settings?: Partial<Settings>;
  /** The name of another bug, whose lines this one has only during a start. */
  readonly atStart?: string;
  /** Set if a second restart repairs the damage. */
  readonly isRepairedByRestart?: true;
  /** The most writes before the crash, if the bug loses only one old key, which sampled final reads would miss. */
  readonly writesMax?: number;
  /** Set if ext4 hides the bug. */
  readonly diskModel?: 'xfs';
}

const kill = (after: Operation, during: Crash['during'] = 1): Crash => ({ fault: 'kill', after, during });
const cutPower = (after: Operation, during: Crash['during'] = 1): Crash => ({ fault: 'lose-unfsynced', after, during });
const killAnywhere: Crash = { fault: 'kill', during: 1 };

/** The next start would otherwise repair the damage. */
const noWorkAtStart = { maintainsAtStart: false } as const;

const table = {
  'journal-removed-before-rename': { phase: 'compaction', layout: 'journal-table', crashes: [kill('unlink JOURNAL')] },
  'table-removed-before-rename': { phase: 'compaction', layout: 'journal-table', crashes: [kill('unlink TABLE', 2)] },
  'temporary-reused': {
    phase: 'compaction',
    layout: 'journal-table',
    settings: { ...noWorkAtStart, temporaries: 'fixed' },
    crashes: [kill('overwrite TABLE.tmp'), kill('unlink JOURNAL')],
  },
  'segments-removed-before-manifest': {
    phase: 'compaction',
    layout: 'segments',
    crashes: [kill('unlink SEGMENT', 'merge')],
  },
  'manifest-before-merged-segment': {
    phase: 'compaction',
    layout: 'segments',
    crashes: [kill('overwrite MERGED', 'merge')],
  },
  'merged-segment-synced-late': {
    phase: 'compaction',
    layout: 'segments',
    crashes: [cutPower('unlink SEGMENT', 'merge')],
  },
  'merged-into-oldest': { phase: 'compaction', layout: 'archives', crashes: [kill('unlink SEGMENT', 'merge')] },

  'manifest-before-segment': { phase: 'rotation', layout: 'segments', crashes: [kill('rename MANIFEST.tmp')] },
  'manifest-rewritten-in-place': { phase: 'rotation', layout: 'segments', crashes: [kill('overwrite MANIFEST')] },
  'manifest-not-synced': {
    phase: 'rotation',
    layout: 'segments',
    diskModel: 'xfs',
    crashes: [cutPower('create SEGMENT', 2)],
  },
  'sealed-segment-not-synced': {
    phase: 'rotation',
    layout: 'segments',
    settings: { inBackground: false },
    writesMax: 600,
    crashes: [cutPower('create SEGMENT', 2)],
  },
  'truncated-before-archive': {
    phase: 'rotation',
    layout: 'archives',
    features: ['copies-journal'],
    crashes: [kill('ftruncate JOURNAL')],
  },
  'archive-synced-late': {
    phase: 'rotation',
    layout: 'archives',
    features: ['copies-journal'],
    crashes: [cutPower('fsync JOURNAL')],
  },
  'missing-journal-means-new': {
    phase: 'rotation',
    layout: 'archives',
    isRepairedByRestart: true,
    crashes: [kill('rename JOURNAL')],
  },

  'snapshot-under-final-name': { phase: 'snapshot', layout: 'snapshot-log', crashes: [kill('overwrite SNAPSHOT', 2)] },
  'snapshot-synced-late': { phase: 'snapshot', layout: 'snapshot-log', crashes: [cutPower('unlink SNAPSHOT', 2)] },
  'old-snapshot-removed-first': { phase: 'snapshot', layout: 'snapshot-log', crashes: [kill('unlink SNAPSHOT', 2)] },
  'logs-removed-newest-first': {
    phase: 'snapshot',
    layout: 'snapshot-log',
    features: ['several-logs'],
    crashes: [kill('unlink SEGMENT', 'merge')],
  },
  'folder-not-synced': {
    phase: 'snapshot',
    layout: 'journal-table',
    features: ['last-write-skips-journal'],
    settings: { inBackground: false },
    crashes: [cutPower('create JOURNAL', 2)],
  },
  'truncated-before-index': { phase: 'snapshot', layout: 'key-files', crashes: [kill('ftruncate JOURNAL')] },
  'index-before-key-files': { phase: 'snapshot', layout: 'key-files', crashes: [kill('rename MANIFEST.tmp')] },

  'journal-repaired-in-place': {
    phase: 'recovery',
    layout: 'journal-table',
    crashes: [killAnywhere, kill('overwrite JOURNAL', 'recovery')],
  },
  'temporary-promoted': {
    phase: 'recovery',
    layout: 'journal-table',
    settings: { temporaries: 'fixed' },
    crashes: [kill('overwrite TABLE.tmp', 2)],
  },
  'frozen-removed-in-recovery': {
    phase: 'recovery',
    layout: 'frozen-journal',
    crashes: [kill('rename JOURNAL'), kill('unlink FROZEN', 'recovery')],
  },
  'frozen-replayed-last': {
    phase: 'recovery',
    layout: 'frozen-journal',
    settings: { inBackground: true },
    isRepairedByRestart: true,
    crashes: [{ ...kill('rename TABLE.tmp'), stall: 'fsync TABLE.tmp' }],
  },
  'frozen-overwritten': {
    phase: 'recovery',
    layout: 'frozen-journal',
    settings: noWorkAtStart,
    crashes: [kill('rename JOURNAL'), kill('rename JOURNAL')],
  },
  'manifest-removed-in-recovery': {
    phase: 'recovery',
    layout: 'segments',
    features: ['rewrites-manifest'],
    crashes: [killAnywhere, kill('unlink MANIFEST', 'recovery')],
  },
  'snapshot-synced-late-at-start': {
    phase: 'recovery',
    layout: 'snapshot-log',
    atStart: 'snapshot-synced-late',
    crashes: [killAnywhere, cutPower('unlink SNAPSHOT', 'recovery')],
  },
  'truncated-before-index-at-start': {
    phase: 'recovery',
    layout: 'key-files',
    atStart: 'truncated-before-index',
    crashes: [killAnywhere, kill('ftruncate JOURNAL', 'recovery')],
  },
} as const satisfies Record<string, Bug>;

export type BugName = keyof typeof table;
export const bugs: Readonly<Record<BugName, Bug>> = table;
export const bugNames = Object.keys(bugs) as readonly BugName[];

/** Returns how often `maintain` runs before the crash. */
export const cyclesOf = ({ during }: Crash, mergeEvery: number): number =>
  ({ 1: 1, 2: 2, merge: mergeEvery, recovery: 0 })[during];
