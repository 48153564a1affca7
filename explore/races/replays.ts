/** Prepares a later request of a test for being sent at the place of an earlier one. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { Binding, Replay } from '../../harness/races/trial.ts';
import { containsValue } from '../../harness/races/values.ts';
import type { TestRequest } from './recorded-test.ts';

interface Source {
  readonly request: TestRequest;
  readonly path: string;
}

const rowsOf = ({ changes }: TestRequest, areNew: boolean): readonly string[] =>
  changes.flatMap(({ table, key, before }) =>
    key !== undefined && (before === undefined) === areNew ? `${table} ${key}` : [],
  );

const intersects = (some: readonly string[], others: ReadonlySet<string>): boolean =>
  some.some((each) => others.has(each));

export const changeSameRow = (a: TestRequest, b: TestRequest): boolean =>
  intersects(rowsOf(a, false), new Set(rowsOf(b, false)));

export const createsRowOf = (a: TestRequest, b: TestRequest): boolean =>
  intersects(rowsOf(a, true), new Set(rowsOf(b, false)));

export class Replays {
  readonly #requests: readonly TestRequest[];
  /** The first appearance of each generated value. */
  readonly #origins = new Map<string, Source>();
  readonly #valuesUsed = new Map<TestRequest, readonly string[]>();

  constructor(requests: readonly TestRequest[]) {
    this.#requests = requests;
    for (const request of requests)
      for (const [path, value] of Object.entries(request.values))
        getOrInsert(this.#origins, value, () => ({ request, path }));
  }

  replayOf(later: TestRequest): Replay {
    const { position, request, sequences } = later;
    const bindings = this.#valuesOf(later).map(
      (value): Binding => ({
        value,
        sources: this.#sourcesOf(value).map((each) => ({ position: each.request.position, path: each.path })),
      }),
    );
    return { position, request, sequences, bindings };
  }

  /**
   * Returns the choices of requests between the two to send before both, the shortest first. There are none if the second
   * needs a value from the reply to the first, because no client could then send both at once.
   */
  setUpsFor(first: TestRequest, second: TestRequest): readonly (readonly TestRequest[])[] {
    const unavailable = new Set([first]);
    const isMissing = ({ request, path }: Source): boolean => unavailable.has(request) && path.startsWith('reply');
    const later = this.#requests.slice(first.index + 1, second.index + 1);
    for (const request of later)
      if (this.#valuesOf(request).some((value) => this.#sourcesOf(value).every(isMissing))) unavailable.add(request);
    if (unavailable.has(second)) return [];

    const between = later.filter((request) => request !== second && !unavailable.has(request));
    const needed = [second];
    for (const request of between.toReversed()) {
      const isOfOtherUser = request.isWriting && request.user === second.user && request.user !== first.user;
      if (isOfOtherUser || needed.some((each) => this.#provides(request, each))) needed.unshift(request);
    }
    const all = between.filter((request) => request.isWriting || needed.includes(request));
    return all.length < needed.length ? [all] : [needed.slice(0, -1), all];
  }

  #provides(earlier: TestRequest, later: TestRequest): boolean {
    return (
      createsRowOf(earlier, later) ||
      this.#valuesOf(later).some((value) => this.#origins.get(value)?.request === earlier)
    );
  }

  #valuesOf(later: TestRequest): readonly string[] {
    return getOrInsert(this.#valuesUsed, later, () =>
      [...this.#origins].flatMap(([value, { request }]) =>
        request.index < later.index && containsValue(later.request, value) ? value : [],
      ),
    );
  }

  /** Some frameworks renew a cookie with each reply. A client that has not got that reply yet sends the former one. */
  #sourcesOf(value: string): readonly Source[] {
    const origin = this.#origins.get(value) as Source;
    const path = origin.path.replace(/^reply cookie/, 'request cookie');
    return path !== origin.path && path in origin.request.values ? [origin, { ...origin, path }] : [origin];
  }
}
