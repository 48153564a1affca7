import { type Counter, Counters } from './counter.ts';
import type { Query } from './postgres-session.ts';

interface SequenceRow {
  readonly name: string;
  readonly last: string | null;
  readonly step: string;
  readonly limit: string;
}

const sequencesQuery = `SELECT format('%I.%I', schemaname, sequencename) AS name, last_value::text AS last,
    increment_by::text AS step, (CASE WHEN increment_by > 0 THEN max_value ELSE min_value END)::text AS limit
  FROM pg_sequences ORDER BY 1`;

export class PostgresSequences extends Counters {
  readonly #query: Query;
  readonly #prefix: string;

  constructor(query: Query, prefix: string) {
    super();
    this.#query = query;
    this.#prefix = prefix;
  }

  protected async list(): Promise<readonly Counter[]> {
    const sequences = await this.#query.prepared<SequenceRow>(sequencesQuery);
    // After RESTART WITH, only the sequence itself has its next value.
    const unused = sequences.filter(({ last }) => last === null);
    const selects = unused.map(({ name }) => `SELECT last_value::text AS next FROM ${name}`);
    const starts = unused.length === 0 ? [] : await this.#query<{ next: string }>(selects.join('; '));
    return sequences.map((sequence) => {
      const { name, last, step, limit } = sequence;
      const next = last === null ? BigInt(starts[unused.indexOf(sequence)]!.next) : BigInt(last) + BigInt(step);
      return { name: this.#prefix + name, next, step: BigInt(step), limit: BigInt(limit), isUsed: last !== null };
    });
  }

  protected async set(values: ReadonlyMap<Counter, bigint>): Promise<void> {
    await this.#query('SELECT setval(name, value) FROM unnest($1::text[], $2::int8[]) AS wanted (name, value)', [
      [...values.keys()].map(({ name }) => name.slice(this.#prefix.length)),
      [...values.values()].map(String),
    ]);
  }
}
