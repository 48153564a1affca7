/** Offsets in a log: integers of any size. As everywhere in a history, those beyond 2^53 are bigints. */
import { exactInteger, type Value } from '../../../history/value.ts';

export type Offset = number | bigint;

export const isOffset = (value: Value | undefined): value is Offset =>
  (typeof value === 'bigint' || Number.isInteger(value)) && (value as Offset) >= 0;

export const nextOffset = (offset: Offset): Offset =>
  offset < Number.MAX_SAFE_INTEGER ? Number(offset) + 1 : (exactInteger(BigInt(offset) + 1n) as Offset);

export const compareOffsets = (a: Offset, b: Offset): number => (a < b ? -1 : a > b ? 1 : 0);
