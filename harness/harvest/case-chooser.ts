/** Keeps a few of a suite's requests for each route, as they arrive, so that memory does not grow with the number of tests. */

import { groupBy } from '../../checkers/group-by.ts';
import { isOfSessions } from './deviation.ts';
import { fixtureCasesOf } from './fixture-cases.ts';
import {
  type DataCopy,
  type Harvest,
  type HarvestedCase,
  type HarvestedRequest,
  harvestLimits,
  type Omission,
  type ReadingRequest,
} from './harvest.ts';

/** A request that has written, with the data before it. */
export interface Candidate {
  readonly request: HarvestedRequest;
  readonly data: DataCopy;
  readonly sizeBytes: number;
  /** The tables in which it has updated rows, and deleted rows. */
  readonly updates: readonly string[];
  readonly deletes: readonly string[];
  /** The tables that it has read before it inserted into them, which is the usual form of a duplicate. */
  readonly checkedInserts: readonly string[];
  /** Whether it has searched one of those for a value that it was given, such as a name that must be unique. */
  readonly checksGivenValue: boolean;
}

const variantsOfRouteMax = 2;
const usualCreatorsMax = 3;
const sequencesMax = 100;

const hasSucceeded = ({ request }: Candidate): boolean => request.status < 400;

/** Orders the requests of a route by how likely they are to replay, and then to have a race. */
function byPromise(a: Candidate, b: Candidate): number {
  return (
    Number(hasSucceeded(b)) - Number(hasSucceeded(a)) ||
    Math.sign(a.request.mocks.length) - Math.sign(b.request.mocks.length) ||
    Number(b.checksGivenValue) - Number(a.checksGivenValue) ||
    b.checkedInserts.length - a.checkedInserts.length ||
    b.request.writes.length - a.request.writes.length
  );
}

/** @param isCommon Whether many routes create a table's rows, as they do if a middleware creates a missing one. */
function likelihoodOf(
  { request, checkedInserts, checksGivenValue }: Candidate,
  isCommon: (table: string) => boolean,
): number {
  if (request.writes.every(isOfSessions)) return 0;
  if (checkedInserts.every(isCommon)) return 1;
  return checksGivenValue ? 3 : 2;
}

const variantOf = ({ request }: Candidate): string => `${request.status} ${request.writes}`;

export class CaseChooser {
  /** The best candidates of each route, each with another status or other tables. */
  readonly #byRoute = new Map<string, readonly Candidate[]>();
  /** Two requests that one test has sent in a row, by their routes. */
  readonly #sequences = new Map<string, readonly [Candidate, Candidate]>();
  /** The latest candidate of each process. */
  readonly #latest = new Map<number, Candidate>();
  readonly #omitted = new Map<string, Omission>();
  readonly #readers = new Map<string, ReadingRequest>();

  get routeCount(): number {
    return new Set([...this.#byRoute.keys(), ...this.#omitted.keys()]).size;
  }

  add(processId: number, candidate: Candidate): void {
    const { route } = candidate.request;
    const known = this.#byRoute.get(route) ?? [];
    if (known.length === 0 && this.#sizeBytes + candidate.sizeBytes > harvestLimits.totalBytes) {
      this.omit(route, 'size');
      return;
    }
    const variants = groupBy([...known, candidate].sort(byPromise), variantOf);
    const best = [...variants.values()].map(([first]) => first!);
    this.#byRoute.set(route, best.filter((each, i) => i === 0 || hasSucceeded(each)).slice(0, variantsOfRouteMax));
    const previous = this.#latest.get(processId);
    if (previous !== undefined) this.#addSequence(previous, candidate);
    this.#latest.set(processId, candidate);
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
  conclude(): Pick<Harvest, 'cases' | 'readers' | 'omitted'> {
    const routes = [...this.#byRoute].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, candidates]) => candidates);
    const creators = groupBy(
      routes.flatMap(([first]) => first!.checkedInserts),
      (table) => table,
    );
    const isCommon = (table: string): boolean =>
      creators.get(table)!.length > Math.max(usualCreatorsMax, routes.length / 2);
    const likelyFirst = routes.sort(([a], [b]) => likelihoodOf(b!, isCommon) - likelihoodOf(a!, isCommon));
    const best = likelyFirst.map(([first]) => first!);
    const caseOf = (candidates: readonly Candidate[]): HarvestedCase => ({
      data: candidates[0]!.data,
      requests: candidates.map(({ request }) => request),
    });
    return {
      cases: [
        ...[...best, ...likelyFirst.flatMap(([, ...others]) => others)].map((each) => caseOf([each])),
        ...[...this.#sequences.values()].map(caseOf),
        ...fixtureCasesOf(best.filter(hasSucceeded)),
      ],
      readers: [...this.#readers.values()],
      omitted: Object.fromEntries(
        [...this.#omitted].filter(([route]) => !this.#byRoute.get(route)?.some(hasSucceeded)),
      ),
    };
  }

  get #sizeBytes(): number {
    const kept = [...this.#byRoute.values(), ...this.#sequences.values()].flat();
    return kept.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  #addSequence(first: Candidate, second: Candidate): void {
    const [one, other] = [first.request, second.request];
    const key = `${one.route} ${other.route}`;
    const canBeRaced =
      one.test === other.test &&
      one.route !== other.route &&
      [first, second].every(hasSucceeded) &&
      one.writes.some((table) => other.writes.includes(table)) &&
      JSON.stringify(one.context.settings) === JSON.stringify(other.context.settings);
    if (!canBeRaced || this.#sequences.has(key) || this.#sequences.size === sequencesMax) return;
    if (this.#sizeBytes + first.sizeBytes <= harvestLimits.totalBytes / 2) this.#sequences.set(key, [first, second]);
  }
}
