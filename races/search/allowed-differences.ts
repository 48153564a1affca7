/** Quotes the differences that an allowance has excused, for the account of evidence. Credentials are masked as in a finding. */

import type { Reply } from '../../application/http/http-messages.ts';
import { maskCredentials, withCredentialsMasked } from '../../harness/secrets/secrets.ts';
import { truncate } from '../../history/display.ts';
import type { Json } from '../../history/value.ts';
import type { AllowanceUse } from '../model/gaps.ts';
import { describePair } from '../model/names.ts';
import { matcherOf } from '../serial/generated-values.ts';
import { type Change, isWithin, type TableDifference } from '../serial/outcome.ts';
import { describeTable } from './difference-text.ts';
import { maskedTable } from './masked-rows.ts';
import type { Pair } from './pairs.ts';

const valueLengthMax = 80;

const display = (value: Json | undefined): string =>
  truncate(maskCredentials(JSON.stringify(value ?? null)), valueLengthMax);

const useIn = ({ form, first, second }: Pair, quote: AllowanceUse['quote']): AllowanceUse => ({
  pair: describePair({ form, requests: [first.name, second.name] }),
  quote,
});

/** Quotes the first difference from a serial run. */
export const allowedDifference = (pair: Pair, [difference]: readonly TableDifference[]): AllowanceUse =>
  useIn(pair, () => difference && `${difference.table}: ${describeTable(maskedTable(difference), 'in a serial run')}`);

export const allowedReply = (pair: Pair, { status, body }: Reply): AllowanceUse =>
  useIn(pair, () => `the reply is ${status}${body == null ? '' : ` ${display(withCredentialsMasked(body) as Json)}`}`);

/** Returns the first change in one of the places, with its column unless the place is a whole table. */
export function firstChangeIn(
  changes: readonly Change[],
  places: readonly string[],
): { readonly change: Change; readonly column?: string } | undefined {
  if (places.length === 0) return undefined;
  const matches = matcherOf(places);
  for (const change of changes) {
    const { table, before, after = {} } = change;
    if (matches(table)) return { change };
    const column = Object.keys(after).find(
      (name) =>
        (matches(`${table}.${name}`) || places.some((place) => isWithin(place, `${table}.${name}`))) &&
        JSON.stringify(after[name]) !== JSON.stringify(before?.[name]),
    );
    if (column !== undefined) return { change, column };
  }
  return undefined;
}

/** Quotes the first write to places that are excluded before the comparison, and therefore have no difference. */
export const allowedWrite = (pair: Pair, changes: readonly Change[], places: readonly string[]): AllowanceUse =>
  useIn(pair, () => {
    const { change, column } = firstChangeIn(changes, places) ?? {};
    if (change === undefined) return undefined;
    const { table, before = null, after = null } = change;
    const rows = [{ columns: [], before, actual: after, serial: null }];
    const row = maskedTable({ table, inserted: { actual: 0, serial: 0 }, rows }).rows[0]!;
    if (column !== undefined) return `${table}.${column} is ${display(row.actual?.[column])}`;
    return row.actual === null ? `${table} loses ${display(row.before)}` : `${table} has ${display(row.actual)}`;
  });
