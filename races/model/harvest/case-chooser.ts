/** Keeps a few of a suite's requests for each route, as they arrive, so that memory does not grow with the number of tests. */

import { getOrInsert, groupBy } from '../../../checkers/group-by.ts';
import { type Candidate, hasSucceeded, haveSameSettings, type SuiteStatement } from './candidate.ts';
import { isOfSessions } from './deviation.ts';
import { fixtureCasesOf } from './fixture-cases.ts';
import {
  type Harvest,
  type HarvestedCase,
  type HarvestedRequest,
  harvestLimits,
  type LeftOut,
  type Omission,
  type ReadingRequest,
} from './harvest.ts';
import { requestKeyOf } from './readdressing.ts';
import { repetitionOf } from './repetitions.ts';
import { type Login, rivalCasesOf } from './rival-cases.ts';
import { type ReachedLimit, TestProgress } from './test-progress.ts';
import { usesWhatItWrites, variantCasesOf } from './variant-cases.ts';

const variantsOfRouteMax = 3;
const limitsOfRouteMax = 2;
const usualCreatorsMax = 3;
const sequencesMax = 100;

/** A runner may start a process for each test, and each test holds copies of the data. */
const processesMax = 64;

/** Orders the requests of a route by how likely they are to replay, and then to have a race. */
function byPromise(a: Candidate, b: Candidate): number {
  return (
    Number(hasSucceeded(b)) - Number(hasSucceeded(a)) ||
    Math.sign(a.request.mocks.length) - Math.sign(b.request.mocks.length) ||
    Math.sign(b.checkedValues.length) - Math.sign(a.checkedValues.length) ||
    b.checkedInserts.length - a.checkedInserts.length ||
    Number(b.checksOtherRows) - Number(a.checksOtherRows) ||
    b.request.writes.length - a.request.writes.length
  );
}

/** @param isCommon Whether many routes create a table's rows, as they do if a middleware creates a missing one. */
function likelihoodOf(
  { request, checkedInserts, checkedValues }: Candidate,
  isCommon: (table: string) => boolean,
): number {
  if (request.writes.every(isOfSessions)) return 0;
  if (checkedInserts.every(isCommon)) return 1;
  return checkedValues.length > 0 ? 3 : 2;
}

export class CaseChooser {
  /** The best candidates of each route, each of another variant. */
  readonly #byRoute = new Map<string, readonly Candidate[]>();
  /** Two requests that one test has sent in a row, by their routes. */
  readonly #sequences = new Map<string, readonly [Candidate, Candidate]>();
  /** Two different successes of each route in one test. */
  readonly #variantsOfTest = new Map<string, readonly [Candidate, Candidate]>();
  /** A success of each route that has no case, and another body than the best. */
  readonly #alternatives = new Map<string, Candidate>();
  /** The limits of each route that took the most successes to reach. */
  readonly #limits = new Map<string, readonly ReachedLimit[]>();
  /** The number of each route's successes, and their variants. */
  readonly #successes = new Map<string, { count: number; readonly variants: Set<string> }>();
  /** The current test of each process, with the most recently active last. */
  readonly #tests = new Map<number, TestProgress>();
  readonly #logins = new WeakMap<Candidate, readonly Login[]>();
  readonly #omitted = new Map<string, Omission>();
  readonly #readers = new Map<string, ReadingRequest>();

  get routeCount(): number {
    return new Set([...this.#byRoute.keys(), ...this.#omitted.keys()]).size;
  }

  /** Takes every request, whether or not it has written, before `add` does. */
  observe(processId: number, request: HarvestedRequest, statements: readonly SuiteStatement[]): void {
    const test = this.#testOf(processId, request);
    test.noteLogin(request, statements);
    const limit = test.limitShownBy(request, statements);
    if (limit === undefined || !this.#hasRoomFor(limit.last)) return;
    const limits = [...(this.#limits.get(request.route) ?? []), limit];
    limits.sort((a, b) => b.successes - a.successes || byPromise(a.last, b.last));
    this.#limits.set(request.route, limits.slice(0, limitsOfRouteMax));
  }

  add(processId: number, candidate: Candidate): void {
    const { route } = candidate.request;
    const known = this.#byRoute.get(route) ?? [];
    if (known.length === 0 && this.#sizeBytes + candidate.sizeBytes > harvestLimits.totalBytes) {
      this.omit(route, 'size');
      return;
    }
    const variants = groupBy([...known, candidate].sort(byPromise), ({ variant }) => variant);
    const best = [...variants.values()].map(([first]) => first!);
    this.#byRoute.set(route, best.filter((each, i) => i === 0 || hasSucceeded(each)).slice(0, variantsOfRouteMax));
    const test = this.#testOf(processId, candidate.request);
    if (test.latest !== undefined) this.#addSequence(test.latest, candidate);
    this.#addVariantsOfTest(test.latestSuccessOf(route), candidate);
    this.#chooseAlternative(route, [...known, candidate]);
    test.noteCandidate(candidate);
    this.#logins.set(candidate, test.logins);
    if (!hasSucceeded(candidate)) return;
    const successes = getOrInsert(this.#successes, route, () => ({ count: 0, variants: new Set<string>() }));
    successes.count++;
    successes.variants.add(candidate.variant);
  }

  wantsReader(route: string): boolean {
    return !this.#readers.has(route) && this.#readers.size < harvestLimits.readers;
  }

  addReader(route: string, reader: ReadingRequest): void {
    this.#readers.set(route, reader);
  }

  omit(route: string, reason: Omission): void {
    this.#omitted.set(route, reason);
  }

  /** Every route gets its first case before any gets a second, because a search takes them in this order. */
  conclude(): Pick<Harvest, 'cases' | 'readers' | 'omitted' | 'leftOut'> {
    const routes = [...this.#byRoute].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, candidates]) => candidates);
    const creators = groupBy(
      routes.flatMap(([first]) => first!.checkedInserts),
      (table) => table,
    );
    const isCommon = (table: string): boolean =>
      creators.get(table)!.length > Math.max(usualCreatorsMax, routes.length / 2);
    const likelyFirst = routes.sort(([a], [b]) => likelihoodOf(b!, isCommon) - likelihoodOf(a!, isCommon));
    const kept = [...likelyFirst.map(([first]) => first!), ...likelyFirst.flatMap(([, ...others]) => others)];
    const successes = kept.filter(hasSucceeded);
    const caseOf = (candidates: readonly Candidate[]): HarvestedCase => ({
      data: candidates[0]!.data,
      requests: candidates.map(({ request }) => request),
    });
    return {
      cases: [
        ...kept.map((each) => caseOf([each])),
        ...[...this.#sequences.values()].map(caseOf),
        ...this.#limitCases(kept),
        ...successes.flatMap((each) => rivalCasesOf(each, this.#logins.get(each)!)),
        ...likelyFirst.flatMap((candidates) => this.#variantCases(candidates)),
        ...fixtureCasesOf(successes),
        // These come last, because they may exhaust a rate limit that the server keeps in memory.
        ...successes.map(repetitionOf),
      ],
      leftOut: this.#leftOut(),
      readers: [...this.#readers.values()],
      omitted: Object.fromEntries(
        [...this.#omitted].filter(([route]) => !this.#byRoute.get(route)?.some(hasSucceeded)),
      ),
    };
  }

  #testOf(processId: number, { test }: HarvestedRequest): TestProgress {
    const known = this.#tests.get(processId);
    const progress = known?.name === test ? known : new TestProgress(test);
    this.#tests.delete(processId);
    this.#tests.set(processId, progress);
    if (this.#tests.size > processesMax) this.#tests.delete([...this.#tests.keys()][0]!);
    return progress;
  }

  /** A success that has a case of its own is already raced against a copy of itself. */
  #limitCases(kept: readonly Candidate[]): readonly HarvestedCase[] {
    return [...this.#limits.values()].flat().flatMap(({ last, refused }): readonly HarvestedCase[] => {
      const pair = { data: last.data, requests: [last.request, refused] };
      if (!kept.includes(last)) return [{ ...pair, derivation: 'limit' }];
      return requestKeyOf(last.request) === requestKeyOf(refused) ? [] : [{ ...pair, derivation: 'rival' }];
    });
  }

  #variantCases(candidates: readonly Candidate[]): readonly HarvestedCase[] {
    const { route } = candidates[0]!.request;
    return variantCasesOf({
      kept: candidates.filter(hasSucceeded),
      alternative: this.#alternatives.get(route),
      ofOneTest: this.#variantsOfTest.get(route),
    });
  }

  #leftOut(): Record<string, LeftOut> {
    const byRoute = groupBy(this.#kept.filter(hasSucceeded), ({ request }) => request.route);
    const entries = [...this.#successes].map(([route, { count, variants }]): [string, LeftOut] => {
      const kept = byRoute.get(route) ?? [];
      return [
        route,
        { requests: count - kept.length, variants: variants.size - new Set(kept.map(({ variant }) => variant)).size },
      ];
    });
    return Object.fromEntries(entries.filter(([, { requests }]) => requests > 0));
  }

  get #kept(): readonly Candidate[] {
    const atLimits = [...this.#limits.values()].flat().map(({ last }) => last);
    return [...new Set([...this.#byRoute.values(), ...this.#sequences.values(), atLimits].flat())];
  }

  get #sizeBytes(): number {
    const held = new Set([this.#kept, ...this.#variantsOfTest.values(), ...this.#alternatives.values()].flat());
    return [...held].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** Half of the size is reserved for the first cases of further routes. */
  #hasRoomFor({ sizeBytes }: Candidate): boolean {
    return this.#sizeBytes + sizeBytes <= harvestLimits.totalBytes / 2;
  }

  #addVariantsOfTest(first: Candidate | undefined, second: Candidate): void {
    const { route } = second.request;
    if (first === undefined || this.#variantsOfTest.has(route)) return;
    const canBeRaced =
      hasSucceeded(second) &&
      usesWhatItWrites(first) &&
      requestKeyOf(first.request) !== requestKeyOf(second.request) &&
      haveSameSettings(first.request, second.request);
    if (canBeRaced && this.#hasRoomFor(first)) this.#variantsOfTest.set(route, [first, second]);
  }

  /** @param recent The route's candidates before those that are not kept were dropped. */
  #chooseAlternative(route: string, recent: readonly Candidate[]): void {
    const kept = this.#byRoute.get(route)!;
    const { body, test } = kept[0]!.request;
    const fits = (each: Candidate): boolean =>
      hasSucceeded(each) && !kept.includes(each) && each.request.body !== body && each.request.test !== test;
    const [best] = [this.#alternatives.get(route) ?? [], recent].flat().filter(fits).sort(byPromise);
    this.#alternatives.delete(route);
    if (best !== undefined && usesWhatItWrites(best) && this.#hasRoomFor(best)) this.#alternatives.set(route, best);
  }

  #addSequence(first: Candidate, second: Candidate): void {
    const [one, other] = [first.request, second.request];
    const key = `${one.route} ${other.route}`;
    const canBeRaced =
      one.route !== other.route &&
      [first, second].every(hasSucceeded) &&
      one.writes.some((table) => other.writes.includes(table)) &&
      haveSameSettings(one, other);
    if (!canBeRaced || this.#sequences.has(key) || this.#sequences.size === sequencesMax) return;
    if (this.#hasRoomFor(first)) this.#sequences.set(key, [first, second]);
  }
}
