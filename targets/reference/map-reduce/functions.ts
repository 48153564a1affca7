/**
 * The functions that jobs can run. Each has a map function and one reduce function per later stage, all deterministic.
 * The first two are examples from Dean and Ghemawat 2004, §2.3.
 */

import type { Json } from '../../../node-contract/message.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import { getOrInsert } from '../../shared/maps.ts';
import { digestOf } from '../../shared/replicated-log/state-digest.ts';

export type Pair = readonly [key: Scalar, value: Json];

export type Split = readonly Scalar[];

export interface JobFunction {
  /** @param number the split's zero-based index */
  map(split: Split, number: number): readonly Pair[];
  /** One function for each stage after the map stage. */
  readonly reduces: readonly ((key: Scalar, values: readonly Json[]) => Pair)[];
}

const count = (key: Scalar, ones: readonly Json[]): Pair => [key, ones.length];

const functions: Readonly<Record<string, JobFunction>> = {
  'word-count': { map: (split) => split.map((word) => [word, 1]), reduces: [count] },
  /** Lists the splits that contain each word, once per occurrence. */
  'inverted-index': {
    map: (split, number) => split.map((word) => [word, number]),
    reduces: [(word, numbers) => [word, (numbers as number[]).toSorted((a, b) => a - b)]],
  },
  /** Counts the words that occur once, twice, and so on. */
  histogram: {
    map: (split) => split.map((word) => [word, 1]),
    reduces: [(_, ones) => [ones.length, 1], count],
  },
};

export const functionNames = Object.keys(functions);

export const functionByName = (name: string): JobFunction => functions[name]!;

/** Assigns a pair to a partition by the hash of its key (§4.1). */
export const partitionOf = ([key]: Pair, partitions: number): number => (digestOf(key) >>> 0) % partitions;

const isBefore = (a: Scalar, b: Scalar): boolean => (typeof a === typeof b ? a < b : typeof a === 'number');

/** Reduces each key's values, in increasing key order (§4.2). The first reduce stage is stage 1. */
export function reducePairs(name: string, stage: number, pairs: readonly Pair[]): readonly Pair[] {
  const reduce = functionByName(name).reduces[stage - 1]!;
  const values = new Map<Scalar, Json[]>();
  for (const [key, value] of pairs) getOrInsert(values, key, () => []).push(value);
  return [...values.keys()].sort((a, b) => (isBefore(a, b) ? -1 : 1)).map((key) => reduce(key, values.get(key)!));
}

/** Computes one output partition by sequential execution (§4.7). */
export function sequentialOutput(
  name: string,
  splits: readonly Split[],
  partition: number,
  partitions: number,
): readonly Pair[] {
  const { map, reduces } = functionByName(name);
  let pairs = splits.flatMap(map);
  for (let stage = 1; stage <= reduces.length; stage++) {
    const input = stage < reduces.length ? pairs : pairs.filter((pair) => partitionOf(pair, partitions) === partition);
    pairs = [...reducePairs(name, stage, input)];
  }
  return pairs;
}
