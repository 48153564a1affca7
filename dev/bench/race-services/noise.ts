/** Incidental values, which differ between runs of a correct service. */

import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { type Dialect, timeSpellings } from './values.ts';

const stamps = Object.entries(timeSpellings).map(([name, { format }]) => [`at_${name}`, () => format(new Date())]);

/** The values that the application generates, by the name of their column or field. */
export const applicationNoise: Readonly<Record<string, () => string>> = {
  trace: () => randomUUID(),
  etag: () => randomBytes(12).toString('hex'),
  slug: () => randomBytes(9).toString('base64url'),
  letters: () => String.fromCharCode(...Array.from({ length: 10 }, () => 97 + randomInt(26))),
  sortable: () => Date.now().toString(36) + randomBytes(4).toString('hex'),
  ticket: () => String(randomInt(1_000_000)),
  expires: () => String(Date.now() + 3_600_000),
  remark: () => `saved on ${new Date()}`,
  envelope: () => JSON.stringify({ id: randomUUID(), at: Date.now(), kind: 'saved' }),
  ...Object.fromEntries(stamps),
};

/** The columns that the database generates. */
export const databaseNoise: Readonly<Record<string, Record<Dialect, readonly [type: string, expression: string]>>> = {
  updated_at: { postgres: ['timestamptz', 'now()'], mysql: ['datetime(6)', 'now(6)'] },
  unix_time: { postgres: ['bigint', 'extract(epoch FROM clock_timestamp())'], mysql: ['bigint', 'unix_timestamp()'] },
  revision: { postgres: ['uuid', 'gen_random_uuid()'], mysql: ['char(36)', 'uuid()'] },
  weight: { postgres: ['double precision', 'random()'], mysql: ['double', 'rand()'] },
};

export const generate = (names: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(names.map((name) => [name, applicationNoise[name]!()]));
