/**
 * The registry of the searches that store a folder of their own. It is separate from registry.ts, because `check` and
 * `open` must not load any target.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { GivenOptions } from './options/table.ts';
import type { FindingKind, SearchKind, StoredSearch } from './searches/search-kind.ts';

/** The facts by which a kind is recognized before its code is loaded. */
export interface RegisteredSearch<Search extends StoredSearch = StoredSearch> {
  /** A noun phrase with its article. */
  readonly title: string;
  /** The file that its folder has in place of test.json and a history. */
  readonly storeFile: `${string}-search.json`;
  load(): Promise<SearchKind<Search>>;
}

/** A kind whose findings are files in its own format, instead of runs and schedules. */
export interface RegisteredFindings {
  /** The top-level key that distinguishes its finding files from schedule files. */
  readonly findingKey: string;
  /** The option of `replay` that applies only to its findings. */
  readonly replayOption: keyof GivenOptions<'replay'>;
  load(): Promise<FindingKind>;
}

export const searchKinds = {
  explore: {
    title: 'a search of a target',
    storeFile: 'explore-search.json',
    load: async () => (await import('./explore/kind.ts')).exploreKind,
  },
  races: {
    title: 'a search for races',
    storeFile: 'race-search.json',
    findingKey: 'race',
    replayOption: 'runtime',
    load: async () => (await import('../races/kind.ts')).racesKind,
  },
  suite: {
    title: 'a search of a suite',
    storeFile: 'suite-search.json',
    findingKey: 'suite',
    replayOption: 'suite',
    load: async () => (await import('../suite/kind.ts')).suiteKind,
  },
} as const satisfies Record<string, RegisteredSearch | (RegisteredSearch & RegisteredFindings)>;

const allSearchKinds: readonly RegisteredSearch[] = Object.values(searchKinds);

export const allFindingKinds: readonly RegisteredFindings[] = Object.values(searchKinds).filter(
  (kind) => 'findingKey' in kind,
);

/** Returns undefined unless the folder is a stored search. */
export const searchKindOf = (folder: string): RegisteredSearch | undefined =>
  allSearchKinds.find(({ storeFile }) => existsSync(join(folder, storeFile)));
