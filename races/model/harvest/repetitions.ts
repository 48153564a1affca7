/** Repeats a request until it is refused, to reach a limit that its test does not. */

import { overlaps, resourcesOf } from '../../../application/statements/access.ts';
import type { Json } from '../../../history/value.ts';
import type { Change } from '../../serial/outcome.ts';
import { withFields } from '../fields.ts';
import type { RecordedRequest } from '../trial.ts';
import type { Candidate } from './candidate.ts';
import { findsRow, keysWith } from './copied-rows.ts';
import { isOfSessions } from './deviation.ts';
import { type HarvestedCase, type HarvestedRequest, harvestLimits } from './harvest.ts';

const alphabets = ['abcdefghijklmnopqrstuvwxyz', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'];

/** A value that is the key of another row is a reference, and must stay. */
export function repetitionOf({ request, data, checkedValues }: Candidate): HarvestedCase {
  const unique = checkedValues.filter((each) => !findsRow(each, data) && keysWith(each.value, data).length === 0);
  // A segment of the path is more often the subject of the limit.
  const uniqueValues = unique.map(({ value }) => value).filter((value) => !request.path.split(/[/?]/).includes(value));
  return { data, requests: [request], derivation: 'repetition', uniqueValues };
}

/** Keeps the value's format, by changing only its first number of two digits, or otherwise its first letter or digit. */
function varied(value: string, step: number): string {
  if (/\d\d/.test(value))
    return value.replace(/\d\d(?!\d)/, (digits) => String((Number(digits) + step) % 100).padStart(2, '0'));
  return value.replace(/[a-z\d]/i, (first) => {
    const letters = alphabets.find((each) => each.includes(first));
    return letters?.[(letters.indexOf(first) + step) % letters.length] ?? String(Number(first) + step);
  });
}

function repeated(request: HarvestedRequest, uniqueValues: readonly string[], step: number): HarvestedRequest {
  const { path, body } = withFields({ ...request, role: '', port: 0 }, ({ value }) => {
    // A form spells a space as a plus sign.
    const unique = uniqueValues.find((each) => each === value || each === value.replaceAll('+', ' '));
    return unique === undefined || step === 0 ? undefined : varied(unique, step);
  });
  return { ...request, path, body };
}

/** Returns the most requests that a case sends. */
export function requestsOf({
  requests,
  derivation,
  uniqueValues = [],
}: HarvestedCase<unknown>): readonly HarvestedRequest[] {
  if (derivation !== 'repetition') return requests;
  return Array.from({ length: harvestLimits.repetitions + 1 }, (_, step) => repeated(requests[0]!, uniqueValues, step));
}

const isNumber = (value: Json): boolean =>
  typeof value === 'number' || (typeof value === 'string' && /^-?\d+(?:\.\d+)?$/.test(value));

const addsRowOrCounts = ({ before, after = {} }: Change): boolean =>
  before === undefined || Object.entries(after).some(([column, value]) => isNumber(value) && value !== before[column]);

/** Whether a request has read a table, and then added a row to it or changed a number in it. */
export function mayApproachLimit({ reply, statements, changes }: RecordedRequest): boolean {
  const isReadFirst = (table: string): boolean => {
    // A commit repeats the writes of its transaction, and a trigger hides its own.
    const write = statements.findLastIndex(({ writes, verb }) => verb !== 'commit' && overlaps(writes, [table]));
    return overlaps(resourcesOf(write < 0 ? statements : statements.slice(0, write + 1)).reads, [table]);
  };
  const tables = new Set(changes.filter(addsRowOrCounts).map(({ table }) => table));
  return reply.kind === 'ok' && [...tables].some((table) => !isOfSessions(table) && isReadFirst(table));
}
