/** Follows the requests of one test, to find its users and the limits that it reaches. */

import { overlaps } from '../../../application/statements/access.ts';
import { resourcesOf } from '../../../application/statements/footprint.ts';
import { conditionsIn } from '../lookups.ts';
import { type Candidate, hasSucceeded, haveSameSettings, type SuiteStatement } from './candidate.ts';
import { isOfSessions } from './deviation.ts';
import { type HarvestedRequest, harvestLimits } from './harvest.ts';
import { loginKeyOf, loginValuesOf } from './readdressing.ts';
import type { Login } from './rival-cases.ts';

const loginsMax = 8;

/** Each success holds a copy of the data, and a suite without names is one long test. */
const routesMax = 8;

interface Streak {
  readonly last: Candidate;
  /** The number of the route's successes since its previous refusal. */
  readonly successes: number;
}

export interface ReachedLimit extends Streak {
  readonly refused: HarvestedRequest;
}

const dataWrittenBy = ({ writes }: HarvestedRequest): readonly string[] =>
  writes.filter((table) => !isOfSessions(table));

export class TestProgress {
  readonly name: string;
  /** Grows until the test ends. */
  readonly logins: Login[] = [];
  latest: Candidate | undefined;
  readonly #streaks = new Map<string, Streak>();

  constructor(name: string) {
    this.name = name;
  }

  noteCandidate(candidate: Candidate): void {
    const { route } = candidate.request;
    this.latest = candidate;
    if (!hasSucceeded(candidate)) return;
    const successes = (this.#streaks.get(route)?.successes ?? 0) + 1;
    this.#streaks.delete(route);
    this.#streaks.set(route, { last: candidate, successes });
    if (this.#streaks.size > routesMax) this.#streaks.delete([...this.#streaks.keys()][0]!);
  }

  /** Returns undefined if the route has been refused at a limit since. */
  latestSuccessOf(route: string): Candidate | undefined {
    return this.#streaks.get(route)?.last;
  }

  noteLogin(request: HarvestedRequest, statements: readonly SuiteStatement[]): void {
    if (request.status === 401 || this.logins.length === loginsMax || loginValuesOf(request).length === 0) return;
    const key = loginKeyOf(request);
    if (this.logins.every((each) => loginKeyOf(each.request) !== key))
      this.logins.push({ request: { ...request, body: '' }, conditions: conditionsIn(statements) });
  }

  /** A refusal shows a limit only if it has used data that the success wrote. A form may refuse with 200, but then writes nothing. */
  limitShownBy(request: HarvestedRequest, statements: readonly SuiteStatement[]): ReachedLimit | undefined {
    const streak = this.#streaks.get(request.route);
    if (streak === undefined || request.status >= 500 || request.body.length > harvestLimits.bodyBytes)
      return undefined;
    const success = streak.last.request;
    const isRefused = request.status >= 400 || dataWrittenBy(request).length === 0;
    const { reads, writes } = resourcesOf(statements);
    // Only SQL statements are known, so a request that writes no table may count in Redis.
    const usesItsData =
      success.writes.length === 0 ? request.status >= 400 : overlaps([...reads, ...writes], dataWrittenBy(success));
    if (!isRefused || !usesItsData || !haveSameSettings(success, request)) return undefined;
    this.#streaks.delete(request.route);
    return { ...streak, refused: request };
  }
}
