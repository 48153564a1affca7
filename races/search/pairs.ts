/** Chooses the requests of a test that are raced, and ranks them by how likely they are to have a race. */

import { conflicts, overlaps } from '../../application/statements/access.ts';
import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { Gaps } from '../model/gaps.ts';
import type { JobFault } from '../model/jobs.ts';
import type { RaceForm } from '../model/results.ts';
import type { Experiment, Replay } from '../model/trial.ts';
import { isDerived, precedesLimit } from './derived-requests.ts';
import { distanceMax, followersOf, mayWrite } from './followers.ts';
import { jobPairsOf, rivalsOfJobs } from './jobs/job-pairs.ts';
import { interruptionsOf, jobHoldsOf, standInResponsesOf } from './orders.ts';
import type { RecordedTest } from './recorded-test.ts';
import { changeSameRow, createsRowOf, Replays } from './replays.ts';
import type { TestRequest } from './test-requests.ts';
import { withWebhooks } from './webhook-pairs.ts';

/** The order in which pairs are tested. About half of all known races are those of one request with itself. */
export const ranks = {
  twice: 0,
  /** The last of several similar requests that succeeds before one is refused. */
  beforeLimit: 1,
  rivals: 1,
  neighboursOnRow: 2,
  job: 3,
  jobCrash: 2,
  /** A job and the next request that uses its data. */
  jobAndRequest: 3,
  'late-webhook': 3,
  'lost-response': 3,
  crash: 4,
  neighbours: 5,
  twoJobs: 5,
  pause: 5,
  sameRow: 6,
  /** One request writes back what it has read, and the other changes that. */
  rewrite: 6,
  /** The last of several similar requests, which may have reached a limit that the test does not show. */
  last: 6,
  sameTable: 7,
  /** An earlier pair sends the same statements, with other effects, or the two share only a counter of attempts. */
  variant: 8,
};

export interface Pair {
  readonly form: RaceForm;
  readonly first: TestRequest;
  /** The same as `first` unless the form is `pair` or `late-webhook`. If only one is a job, that is `first`. */
  readonly second: TestRequest;
  readonly replay?: Replay;
  /** The choices of requests to send before the two. The first with which the second request works is used. */
  readonly setUps: readonly (readonly Replay[])[];
  readonly rank: keyof typeof ranks;
  /** Whether running the first again must leave what running it once leaves. */
  readonly expectsOnce?: boolean;
  /** The number of copies of the application in all runs of a pair with a job. */
  readonly copies?: 1 | 2;
  readonly sharesTrigger?: boolean;
  readonly fault?: JobFault;
  readonly pendingWork?: Experiment['pendingWork'];
}

/** At most this many requests with one name are sent twice because the next one is refused. */
const limitsMax = 5;

const mayUndo = ({ rewrites }: TestRequest, { changes }: TestRequest): boolean =>
  rewrites.length > 0 && changes.some(({ table, before }) => before !== undefined && overlaps(rewrites, [table]));

function sharesOnlyCounters(first: TestRequest, second: TestRequest, counters: readonly string[]): boolean {
  const withoutCounters = ({ reads, writes }: TestRequest) => ({
    reads,
    writes: writes.filter((table) => !overlaps([table], counters)),
  });
  return (
    first.name !== second.name &&
    conflicts(first, second) &&
    !conflicts(withoutCounters(first), withoutCounters(second))
  );
}

/** A test reaches a limit last, so the first of several similar requests may be far from it. */
function nearLimit(requests: readonly TestRequest[]): readonly (readonly [TestRequest, Pair['rank']])[] {
  return [...groupBy(requests, ({ name }) => name).values()].flatMap((similar) => {
    const hasSucceeded = ({ changes, reply }: TestRequest): boolean => changes.length > 0 && reply.kind === 'ok';
    const beforeLimit = similar
      .filter((each, i) => hasSucceeded(each) && !hasSucceeded(similar[i + 1] ?? each))
      .slice(-limitsMax);
    const last = similar
      .filter(hasSucceeded)
      .slice(-1)
      .filter((each) => !beforeLimit.includes(each));
    return [
      ...beforeLimit.map((each) => [each, 'beforeLimit'] as const),
      ...last.map((each) => [each, 'last'] as const),
    ];
  });
}

const namesOf = ({ first, second }: Pick<Pair, 'first' | 'second'>): string =>
  [first.name, second.name].sort().join(' and ');

function rankOf(first: TestRequest, second: TestRequest, distance: number): Pair['rank'] {
  if (!first.isWriting || !mayWrite(second)) return 'rewrite';
  const sharesRow = changeSameRow(first, second);
  if (second.origin?.derivation === 'rival' && second.isWriting && second.reply.kind === 'ok')
    return sharesRow ? 'sameRow' : 'neighbours';
  if (first.name === second.name && (sharesRow || second.reply.kind !== 'ok')) return 'rivals';
  if (distance === 0) return sharesRow ? 'neighboursOnRow' : 'neighbours';
  return sharesRow ? 'sameRow' : 'sameTable';
}

/** Remembers the pairs of all tests, so that those that do the same thing are chosen once. */
export class PairChooser {
  readonly #signatures = new Set<string>();
  readonly #variants = new Set<string>();
  readonly #pairKeys = new Set<string>();
  readonly #codePaths = new Set<string>();
  /** The names of the requests that have been paired, and the reason for those that conflict but have not. */
  readonly #paired = new Set<string>();
  readonly #unpaired = new Map<string, 'dependent-requests' | 'far-apart'>();
  /** The names of the harvested requests that conflict with one of another case. */
  readonly #separate = new Set<string>();
  readonly #keepsAll: boolean;

  /** @param keepsAll Whether to include the pairs that cannot have a race, as those of a finding may be after its fix. */
  constructor(keepsAll: boolean) {
    this.#keepsAll = keepsAll;
  }

  get distinctRequests(): number {
    return this.#signatures.size;
  }

  get gaps(): Gaps {
    const gaps = new Gaps().add('separate-tests', this.#separate);
    for (const [names, code] of this.#unpaired) if (!this.#paired.has(names)) gaps.add(code, [names]);
    return gaps;
  }

  pairsOf(test: RecordedTest): readonly Pair[] {
    // A replay could not recreate the data of a derived request from that request's test alone.
    const ofTests = test.requests.filter((each) => !isDerived(each));
    const writing = ofTests.filter(({ isWriting }) => isWriting);
    const alone = writing.flatMap((request) => this.#alone(request, test));
    const chosen = new Set(alone.map(({ first }) => first));
    const atLimits = test.requests.filter(precedesLimit).map((each) => [each, 'beforeLimit'] as const);
    const further = [...nearLimit(ofTests), ...atLimits]
      .filter(([request]) => !chosen.has(request))
      .map(([request, rank]): Pair => ({ form: 'twice', first: request, second: request, setUps: [[]], rank }));
    const pairs = [...alone, ...further, ...this.#together(test)];
    for (const pair of pairs) this.#paired.add(namesOf(pair));
    this.#noteFarApart(writing);
    const ofJobs = jobPairsOf(test, this.#keepsAll).filter((pair) => this.#isNew(pair));
    for (const pair of ofJobs) this.#paired.add(namesOf(pair));
    for (const pair of rivalsOfJobs(test)) getOrInsert(this.#unpaired, namesOf(pair), () => 'far-apart' as const);
    return [
      ...withWebhooks(
        pairs.map((pair) => this.#postponeVariant(pair)),
        test,
        this.#keepsAll,
      ),
      ...ofJobs,
    ];
  }

  #isNew({ form, first, second, expectsOnce }: Pair): boolean {
    const isOwnTrigger = second === first.job?.trigger;
    const key = JSON.stringify([form, [first.signature, second.signature].sort(), isOwnTrigger, expectsOnce]);
    return !this.#pairKeys.has(key) && Boolean(this.#pairKeys.add(key));
  }

  #noteFarApart(writing: readonly TestRequest[]): void {
    const distinct = [...new Map(writing.map((request) => [request.signature, request])).values()];
    for (const [index, first] of distinct.entries()) {
      for (const second of distinct.slice(index + 1).filter((each) => conflicts(first, each))) {
        const names = namesOf({ first, second });
        // A hundred routes have thousands of such pairs.
        if (first.origin === undefined) getOrInsert(this.#unpaired, names, () => 'far-apart' as const);
        else if (!this.#paired.has(names)) this.#separate.add(first.name).add(second.name);
      }
    }
  }

  #postponeVariant(pair: Pair): Pair {
    const { rank, first, second } = pair;
    if (precedesLimit(first)) return pair;
    const key = JSON.stringify([rank, first.codePath, second.codePath, first.user === second.user]);
    if (this.#codePaths.has(key)) return { ...pair, rank: 'variant' };
    this.#codePaths.add(key);
    return pair;
  }

  #alone(request: TestRequest, { background, requests }: RecordedTest): readonly Pair[] {
    // A harvest chooses a route's requests for their different statements. Each is raced, but the verdict counts them once.
    const variant = request.signature + (request.origin === undefined ? '' : request.codePath);
    if (this.#variants.has(variant)) return [];
    this.#variants.add(variant);
    this.#signatures.add(request.signature);
    const canBeInterrupted = this.#keepsAll || interruptionsOf(request.statements).length > 0;
    const hasJobs =
      background.sites.length > 0 || requests.some(({ statements }) => statements.some((each) => each.isAfterReply));
    const mayHaveJob = this.#keepsAll || (hasJobs && jobHoldsOf(request.statements).length > 0);
    const forms: (RaceForm & Pair['rank'])[] = ['twice'];
    if (canBeInterrupted) forms.push('crash');
    if (canBeInterrupted && mayHaveJob) forms.push('job');
    if (standInResponsesOf(request.statements, request.changes).length > 0) forms.push('lost-response');
    return forms.map((form) => ({ form, first: request, second: request, setUps: [[]], rank: form }));
  }

  /** If several pairs do the same thing, the closest is used. */
  #together({ requests, attemptCounters }: RecordedTest): readonly Pair[] {
    const replays = new Replays(requests);
    const candidatesOf = (first: TestRequest) => {
      const withDistance = (second: TestRequest, distance: number) => ({ first, second, distance });
      const writers = first.isWriting ? followersOf(first, requests, mayWrite).map(withDistance) : [];
      // The fix of a finding may have removed the write altogether.
      const isRewrite = (second: TestRequest): boolean =>
        mayUndo(first, second) || mayUndo(second, first) || (this.#keepsAll && conflicts(first, second));
      const rewrites = followersOf(first, requests, isRewrite).map((second) =>
        withDistance(second, distanceMax + second.index - first.index),
      );
      return [...writers.filter(({ second }) => this.#keepsAll || conflicts(first, second)), ...rewrites];
    };
    const candidates = requests
      .filter(({ isWriting, rewrites }) => isWriting || rewrites.length > 0 || this.#keepsAll)
      .flatMap(candidatesOf)
      .filter(({ first, second }) => !isSameRequest(first, second))
      .sort((a, b) => a.distance - b.distance);
    return candidates.flatMap(({ first, second, distance }): Pair[] => {
      const [sharesRow, isSameUser] = [changeSameRow(first, second), first.user === second.user];
      const key = JSON.stringify([
        first.signature,
        second.signature,
        sharesRow,
        createsRowOf(first, second),
        isSameUser,
        // A derived case differs from others in its data.
        isDerived(first) && first.index,
      ]);
      const choices = this.#pairKeys.has(key) ? [] : replays.setUpsFor(first, second);
      if (choices.length === 0) {
        this.#unpaired.set(namesOf({ first, second }), 'dependent-requests');
        return [];
      }
      this.#pairKeys.add(key);
      const setUps = choices.map((choice) => choice.map((request) => replays.replayOf(request)));
      return [
        {
          form: 'pair',
          first,
          second,
          replay: replays.replayOf(second),
          setUps,
          rank: sharesOnlyCounters(first, second, attemptCounters) ? 'variant' : rankOf(first, second, distance),
        },
      ];
    });
  }
}

const isSameRequest = ({ request: a, user }: TestRequest, { request: b, user: otherUser }: TestRequest): boolean =>
  a.path === b.path && a.method === b.method && a.body === b.body && user === otherUser;
