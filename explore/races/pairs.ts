/** Chooses the requests of a test that are raced, and ranks them by how likely they are to have a race. */

import { conflicts } from '../../harness/races/access.ts';
import type { RaceForm } from '../../harness/races/results.ts';
import type { Replay } from '../../harness/races/trial.ts';
import { interruptionsOf, jobHoldsOf, standInResponsesOf } from './orders.ts';
import type { RecordedTest, TestRequest } from './recorded-test.ts';
import { changeSameRow, createsRowOf, Replays } from './replays.ts';

/** The order in which pairs are tested. About half of all known races are those of one request with itself. */
export const ranks = {
  twice: 0,
  rivals: 1,
  neighboursOnRow: 2,
  job: 3,
  'lost-response': 3,
  crash: 4,
  neighbours: 5,
  sameRow: 6,
  sameTable: 7,
  /** An earlier pair sends the same statements, with other effects. */
  variant: 8,
};

export interface Pair {
  readonly form: RaceForm;
  readonly first: TestRequest;
  /** The same as `first` unless the form is `pair`. */
  readonly second: TestRequest;
  readonly replay?: Replay;
  /** The choices of requests to send before the two. The first with which the second request works is used. */
  readonly setUps: readonly (readonly Replay[])[];
  readonly rank: keyof typeof ranks;
}

/** A request is paired with at most this many of the following ones that may write. */
const distanceMax = 40;

/** A request that was refused has written nothing, but it may succeed in a race. */
const mayWrite = ({ isWriting, position }: TestRequest): boolean => isWriting || position[1] === 0;

/** Returns the later requests up to the next reset of a database. */
function followersOf({ index }: TestRequest, requests: readonly TestRequest[]): readonly TestRequest[] {
  const followers: TestRequest[] = [];
  for (let at = index + 1; at < requests.length && followers.length < distanceMax; at++) {
    const request = requests[at] as TestRequest;
    if (request.followsReset) break;
    if (mayWrite(request)) followers.push(request);
  }
  return followers;
}

function rankOf(first: TestRequest, second: TestRequest, distance: number): Pair['rank'] {
  const sharesRow = changeSameRow(first, second);
  if (first.name === second.name && (sharesRow || second.reply.kind !== 'ok')) return 'rivals';
  if (distance === 0) return sharesRow ? 'neighboursOnRow' : 'neighbours';
  return sharesRow ? 'sameRow' : 'sameTable';
}

/** Remembers the pairs of all tests, so that those that do the same thing are chosen once. */
export class PairChooser {
  readonly #signatures = new Set<string>();
  readonly #pairKeys = new Set<string>();
  readonly #codePaths = new Set<string>();
  readonly #keepsAll: boolean;

  /** @param keepsAll Whether to include the pairs that cannot have a race, as those of a finding may be after its fix. */
  constructor(keepsAll: boolean) {
    this.#keepsAll = keepsAll;
  }

  get distinctRequests(): number {
    return this.#signatures.size;
  }

  pairsOf(test: RecordedTest): readonly Pair[] {
    const writing = test.requests.filter(({ isWriting }) => isWriting);
    const pairs = [...writing.flatMap((request) => this.#alone(request, test)), ...this.#together(writing, test)];
    return pairs.map((pair) => this.#postponeVariant(pair));
  }

  #postponeVariant(pair: Pair): Pair {
    const { rank, first, second } = pair;
    const key = JSON.stringify([rank, first.codePath, second.codePath, first.user === second.user]);
    if (this.#codePaths.has(key)) return { ...pair, rank: 'variant' };
    this.#codePaths.add(key);
    return pair;
  }

  #alone(request: TestRequest, { background, requests }: RecordedTest): readonly Pair[] {
    if (this.#signatures.has(request.signature)) return [];
    this.#signatures.add(request.signature);
    const canBeInterrupted = this.#keepsAll || interruptionsOf(request.statements).length > 0;
    const hasJobs =
      background.sites.length > 0 || requests.some(({ statements }) => statements.some((each) => each.isAfterReply));
    const mayHaveJob = this.#keepsAll || (hasJobs && jobHoldsOf(request.statements).length > 0);
    const forms: Exclude<RaceForm, 'pair'>[] = ['twice'];
    if (canBeInterrupted) forms.push('crash');
    if (canBeInterrupted && mayHaveJob) forms.push('job');
    if (standInResponsesOf(request.statements, request.changes).length > 0) forms.push('lost-response');
    return forms.map((form) => ({ form, first: request, second: request, setUps: [[]], rank: form }));
  }

  /** If several pairs do the same thing, the closest is used. */
  #together(writing: readonly TestRequest[], { requests }: RecordedTest): readonly Pair[] {
    const replays = new Replays(requests);
    const candidates = writing
      .flatMap((first) => followersOf(first, requests).map((second, distance) => ({ first, second, distance })))
      .filter(({ first, second }) => (this.#keepsAll || conflicts(first, second)) && !isSameRequest(first, second))
      .sort((a, b) => a.distance - b.distance);
    return candidates.flatMap(({ first, second, distance }): Pair[] => {
      const [sharesRow, isSameUser] = [changeSameRow(first, second), first.user === second.user];
      const key = JSON.stringify([
        first.signature,
        second.signature,
        sharesRow,
        createsRowOf(first, second),
        isSameUser,
      ]);
      const choices = this.#pairKeys.has(key) ? [] : replays.setUpsFor(first, second);
      if (choices.length === 0) return [];
      this.#pairKeys.add(key);
      const setUps = choices.map((choice) => choice.map((request) => replays.replayOf(request)));
      return [
        {
          form: 'pair',
          first,
          second,
          replay: replays.replayOf(second),
          setUps,
          rank: rankOf(first, second, distance),
        },
      ];
    });
  }
}

const isSameRequest = ({ request: a, user }: TestRequest, { request: b, user: otherUser }: TestRequest): boolean =>
  a.path === b.path && a.method === b.method && a.body === b.body && user === otherUser;
