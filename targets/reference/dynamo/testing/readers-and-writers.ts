/** Generates reads and writes of the key `x` for random schedules, and checks the replies. */
import type { Random } from '../../../../harness/support/random.ts';
import type { Body, Json, Message } from '../../../../node-contract/message.ts';
import type { Siblings } from '../../../../node-contract/services/siblings.ts';
import type { Call } from '../../../shared/machines/testing/schedule.ts';

type Reading = Body & Siblings;

const valuesIn = (reply: Body | undefined): readonly Json[] => (reply as Partial<Reading> | undefined)?.values ?? [];

export class ReadersAndWriters {
  readonly #replies: readonly Message[];
  /** For each written value, the values that its client had read. */
  readonly #seen = new Map<Json, readonly Json[]>();

  /** @param replies the cluster's growing list of replies to clients */
  constructor(replies: readonly Message[]) {
    this.#replies = replies;
  }

  /**
   * Returns a read or a write with equal probability. Most writes use the context of a recent read, which is often
   * stale.
   */
  request(random: Random): Body {
    if (random.chance(1, 2)) return { type: 'read', key: 'x' } as Body;
    const readings = this.#replies.map(({ body }) => body).filter(({ type }) => type === 'read_ok') as Reading[];
    const reading = readings.length === 0 || random.chance(1, 8) ? undefined : random.pick(readings.slice(-4));
    const value = this.#seen.size + 1;
    this.#seen.set(value, reading?.values ?? []);
    const context = reading === undefined ? {} : { context: reading.context };
    return { type: 'write', key: 'x', value, ...context } as Body;
  }

  /** Checks that each of the last `finalReads` calls returned exactly the writes that were not superseded. */
  violations(calls: readonly Call[], finalReads: number): readonly string[] {
    const happened = new Set(calls.flatMap(({ reply }) => valuesIn(reply)));
    for (const { request, reply } of calls) {
      if (reply?.type === 'write_ok') happened.add((request as unknown as { readonly value: Json }).value);
    }
    // A value that a later write had read happened too, even if the call of that read was abandoned.
    for (const value of happened) for (const seen of this.#seen.get(value) ?? []) happened.add(seen);
    const replaced = new Set([...happened].flatMap((value) => this.#seen.get(value) ?? []));
    const expected = JSON.stringify([...happened].filter((value) => !replaced.has(value)).sort());
    return calls.slice(-finalReads).flatMap(({ node, reply }) => {
      const found = JSON.stringify([...valuesIn(reply)].sort());
      return found === expected ? [] : [`the final read at ${node} returned ${found} instead of ${expected}`];
    });
  }
}
