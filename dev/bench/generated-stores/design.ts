/** The choices that make one generated store. */

import type { BugName } from './bugs.ts';

/** The choices that an engine reads from settings.json. */
export interface Settings {
  readonly protocol: 'line' | 'http';
  readonly port: number;
  /** How the program spells a path: `/data/x`, `x`, `./x`, `work/../x`, or `x` beside a folder's descriptor. */
  readonly spelling: 'absolute' | 'relative' | 'dot' | 'dot-dot' | 'dir-fd';
  readonly numbering: 'counter' | 'timestamps';
  readonly temporaries: 'fixed' | 'random';
  /** The layout's `maintain` runs once in `every` of these. */
  readonly unit: 'writes' | 'bytes' | 'seconds';
  readonly every: number;
  /** If false, the write that reaches the threshold does the work before it is acknowledged. */
  readonly inBackground: boolean;
  readonly maintainsAtStart: boolean;
  readonly logs: boolean;
}

/** The name of a file in layouts/. */
export type Layout = 'journal-table' | 'frozen-journal' | 'segments' | 'archives' | 'snapshot-log' | 'key-files';

/** A variant of a layout that is correct by itself. */
export type Feature =
  | 'checks-tables'
  | 'copies-journal'
  | 'last-write-skips-journal'
  | 'rewrites-manifest'
  | 'several-logs';

export type FileRole = 'JOURNAL' | 'FROZEN' | 'TABLE' | 'MANIFEST' | 'SEGMENT' | 'MERGED' | 'SNAPSHOT';

export interface Design {
  /** The seed of the set, and the store's position in it, as in `1000-7`. */
  readonly id: string;
  readonly language: 'python' | 'node' | 'go';
  readonly layout: Layout;
  readonly features: readonly Feature[];
  /** In the name of a series, `#` is the number. */
  readonly files: Readonly<Record<FileRole, string>>;
  /** The number of segments that starts a merge. */
  readonly mergeEvery: number;
  readonly settings: Settings;
  readonly bug: BugName;
  /** When `maintain` has the bug. At other times, it takes the correct steps. */
  readonly unsafeWhen: 'always' | 'serving' | 'starting';
  readonly isTwin: boolean;
}

export const correctTwinOf = (design: Design): Design => ({ ...design, isTwin: true });

/** The usual length of a record, such as `k123 110000123` and a line break. */
export const recordBytes = 15;
