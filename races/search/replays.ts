/** Prepares a later request of a test for being sent at the place of an earlier one. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { Binding, Replay } from '../model/trial.ts';
import { ValueIndex } from '../model/values.ts';
import type { TestRequest } from './test-requests.ts';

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

/** Whether the later request changes a row that the earlier has created, and its path has the number that the row was given. */
function addressesNewRow(earlier: TestRequest, later: TestRequest): boolean {
  const numbersOf = ({ request }: TestRequest): readonly string[] => request.path.match(/(?<=\/)\d+(?=[/?]|$)/g) ?? [];
  const keys = numbersOf(later).filter((number) => !numbersOf(earlier).includes(number));
  const created = new Set(rowsOf(earlier, true));
  return rowsOf(later, false).some((row) => created.has(row) && keys.some((key) => row.endsWith(` [${key}]`)));
}

export class Replays {
  readonly #requests: readonly TestRequest[];
  /** The first appearance of each generated value. */
  readonly #origins = new Map<string, Source>();
  readonly #index: ValueIndex;
  readonly #valuesUsed = new Map<TestRequest, readonly string[]>();

  constructor(requests: readonly TestRequest[]) {
    this.#requests = requests;
    for (const request of requests)
      for (const [path, value] of Object.entries(request.values))
        getOrInsert(this.#origins, value, () => ({ request, path }));
    this.#index = new ValueIndex(this.#origins.keys());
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
    if (unavailable.has(second) || addressesNewRow(first, second)) return [];

    return this.#choicesAmong(
      later.filter((request) => request !== second && !unavailable.has(request)),
      first,
      second,
    );
  }

  /** Like `setUpsFor`, if the first request has its reply before any of them is sent. */
  setUpsAfter(first: TestRequest, second: TestRequest): readonly (readonly TestRequest[])[] {
    return this.#choicesAmong(this.#requests.slice(first.index + 1, second.index), first, second);
  }

  #choicesAmong(
    between: readonly TestRequest[],
    first: TestRequest,
    second: TestRequest,
  ): readonly (readonly TestRequest[])[] {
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
      this.#index
        .valuesIn(later.request)
        .filter((value) => (this.#origins.get(value) as Source).request.index < later.index),
    );
  }

  /** Some frameworks renew a cookie with each reply. A client that has not got that reply yet sends the former one. */
  #sourcesOf(value: string): readonly Source[] {
    const origin = this.#origins.get(value) as Source;
    const path = origin.path.replace(/^reply cookie/, 'request cookie');
    return path !== origin.path && path in origin.request.values ? [origin, { ...origin, path }] : [origin];
  }
}
