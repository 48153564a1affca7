/** The evidence about the values that an application generates, and that therefore differ between equivalent runs. */

import type { BackgroundRows } from './background-rows.ts';

/**
 * The knowledge about the application's data that a comparison needs. A path is `TABLE.COLUMN`, followed by `."NAME"` for a field
 * of JSON, `[]` for the items of an array, and `{}` for the names of fields.
 */
export interface DataRules {
  /** The period from the making of the seed data to the end of the recording. Its times follow the clock, but are the same in all runs. */
  readonly recentMs: readonly [from: number, to: number];
  /** The places that are not compared: `TABLE` or `TABLE.COLUMN`, in which `*` stands for any text. */
  readonly ignored: readonly string[];
  /** The table whose integer primary key each `TABLE.COLUMN` holds, as that key itself or as a foreign key. */
  readonly idColumns: Readonly<Record<string, IdColumn>>;
  readonly background: readonly BackgroundRows[];
  /** The paths whose UUIDs, times, or JSON web tokens have varied, each with those that have not. */
  readonly varyingTokens: ReadonlyMap<string, ReadonlySet<string>>;
  /** The paths whose values have varied in any other way. */
  readonly generated: ReadonlyMap<string, GeneratedValues>;
  /** The paths of the arrays whose order has varied. */
  readonly unordered: ReadonlySet<string>;
  readonly balances: readonly Balance[];
  /** The tables whose keys may not be missing before they expire, because they are not a cache. */
  readonly keptKeys: readonly string[];
}

/** Without evidence, everything is compared exactly. */
export const exactRules: DataRules = {
  recentMs: [0, 0],
  ignored: [],
  idColumns: {},
  background: [],
  varyingTokens: new Map(),
  generated: new Map(),
  unordered: new Set(),
  balances: [],
  keptKeys: [],
};

/** Returns the same object if there are no places, because comparisons are cached by the identity of their rules. */
export const ignoring = (rules: DataRules, places: readonly string[]): DataRules =>
  places.length === 0 ? rules : { ...rules, ignored: [...rules.ignored, ...places] };

export interface GeneratedValues {
  /** Whether only some words of each text vary. The other fields then describe words. */
  readonly isByWord: boolean;
  /** The values that have not varied. */
  readonly constants: ReadonlySet<string>;
  /** The lengths of those that have. */
  readonly lengths: ReadonlySet<number>;
  /** Whether those are numbers, or times that do not follow the clock. */
  readonly hasNumbers: boolean;
  /** Whether they are compared up to renaming. Otherwise all are equal. */
  readonly areIds: boolean;
}

/** A column that changes by the sum of the random numbers at the path `amounts`, times `sign`. */
export interface Balance {
  readonly table: string;
  readonly column: string;
  readonly amounts: string;
  readonly sign: number;
}

export interface IdColumn {
  readonly table: string;
  readonly isPrimaryKey: boolean;
}

/**
 * Just before the requests, each sequence is moved to its own part of this range. The numbers that it issues can then be
 * recognized anywhere, even inside text or in a column without a foreign key.
 */
export const sequenceRange = { start: 730_000_000, perSequence: 10_000, sequences: 1000 };

/** Whether a text may be the name of a state, such as `pending` or `PaymentSettled`. */
export function isWords(text: string): boolean {
  const words = text.split(/[ _.-]+|(?<=[a-z])(?=[A-Z])/).filter(Boolean);
  return words.every((word) => /^[a-z]{1,14}$/i.test(word) && /[aeiouy]/i.test(word) && !/[^aeiouy]{5}/i.test(word));
}

/** Returns a test of whether a place matches one of the patterns, in which `*` stands for any text. */
export function matcherOf(patterns: readonly string[]): (place: string) => boolean {
  const sources = patterns.map((pattern) => pattern.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*'));
  const expression = new RegExp(`^(?:${sources.join('|')})$`, 's');
  return (place) => expression.test(place);
}
