/**
 * An etcd store as one object, checked as the model of etcd's robustness tests checks it (etcd,
 * tests/robustness/model): revisions, versions, ranges, transactions, leases, and compaction. The input of an op is a
 * request and its output a response; see history/formats/etcd/messages.ts. Leases do not expire.
 *
 * There are two differences. The store starts empty, but at the revision that the first response implies. And a read of
 * an earlier revision is checked against the linearization, whereas etcd checks it against the write-ahead log.
 */
import {
  createsRevision,
  type Exchange,
  etcdFs,
  firstRevisionOf,
  isRead,
} from '../../../history/formats/etcd/messages.ts';
import { addTo } from '../../group-by.ts';
import { type Problem, UNCONSTRAINED } from '../automaton.ts';
import type { Calls } from '../calls.ts';
import { HashedStates, MemoizedAutomaton } from '../memoized-automaton.ts';
import type { Model } from '../model.ts';
import { exchangesOf } from './exchanges.ts';
import { relevanceOf } from './relevance.ts';
import { type Entry, emptyStore, execute, rangeReturns, type Store } from './store.ts';
import { describeStore, etcdWords } from './words.ts';

interface State {
  readonly store: Store;
  /**
   * The reads of a given revision whose results differ from what the store held at that revision. Remembering them
   * instead of all earlier contents lets states with different pasts merge.
   */
  readonly refuted: readonly number[];
}

/** The memory of a state with its new entry, apart from its lists. */
const stateBytes = 500;

export function etcdStore(): Model {
  return {
    name: 'etcd-store',
    summary: "The store of etcd's robustness tests: revisions, ranges, transactions, and leases.",
    options: {},
    infersInitial: true,
    fs: [...etcdFs.values()],
    words: etcdWords,
    compile,
  };
}

function compile(calls: Calls): Problem {
  const exchanges = exchangesOf(calls);
  const isTaken = takenRevisions(calls, exchanges);
  const readsAt = readsByRevision(exchanges);
  const refutedBy = ({ entries }: Store, revision: number): readonly number[] =>
    (readsAt.get(revision) ?? []).filter(
      (call) => !rangeReturns(entries, exchanges[call]!.request.Range, exchanges[call]!.response!.Range),
    );

  const successors = (state: State, call: number): readonly State[] => {
    const { request, response } = exchanges[call]!;
    const { refuted } = state;
    const store = refuted.includes(call) ? undefined : execute(state.store, request, response);
    if (store === undefined) return [];
    // Keeping a lease that has no keys allows everything that revoking it does.
    if (response === undefined && request.Type === 'leaseRevoke' && store.revision === state.store.revision) return [];
    if (store.revision === state.store.revision) return [store === state.store ? state : { store, refuted }];
    const newlyRefuted = refutedBy(store, store.revision);
    return [{ store, refuted: newlyRefuted.length === 0 ? refuted : [...refuted, ...newlyRefuted] }];
  };

  const isUncertainWrite = exchanges.map(
    ({ request: { Type }, response }) => response === undefined && (Type === 'txn' || Type === 'leaseRevoke'),
  );
  const store = emptyStore(firstRevisionOf(exchanges));
  const refuted = [...readsAt.keys()].flatMap((read) => (read <= store.revision ? refutedBy(store, read) : []));
  const automaton = new MemoizedAutomaton<State>(
    {
      initial: { store, refuted },
      ops: calls.length,
      successors,
      prunes: ({ store }, call) => isUncertainWrite[call] === true && isTaken(store.revision + 1),
      bytesOf: ({ store }) => stateBytes + 8 * (store.entries.length + store.leases.length),
      readOnly: (call) => isRead(exchanges[call]!.request),
      describe: (state) => describeStore(state.store),
    },
    new HashedStates(hashOf, isSame),
  );
  const op = Int32Array.from(exchanges, ({ request, response }, call) =>
    response === undefined && isRead(request) ? UNCONSTRAINED : call,
  );
  return { automaton, op, matters: relevanceOf(calls, exchanges), events: calls.events, hasManyStates: true };
}

/**
 * Returns a test for the revisions that a write of unknown outcome need not be tried at: those that an acknowledged
 * write created, and those beyond the last one that any op refers to. Without it the search would try every order of
 * the failed writes at every revision.
 *
 * A write that was invoked after its revision had been seen does not count. It is a violation itself, and counting it
 * would put the blame on an earlier op.
 */
function takenRevisions({ events }: Calls, exchanges: readonly Exchange[]): (revision: number) => boolean {
  const taken = new Set<number>();
  let [highestSeen, highestMentioned] = [0, 0];
  for (const event of events) {
    const exchange = exchanges[event >>> 1]!;
    const { request, response } = exchange;
    highestMentioned = Math.max(highestMentioned, request.Compact?.Revision ?? 0, request.Range?.Revision ?? 0);
    if (response === undefined || request.Type === 'compact' || response.ClientError !== undefined) continue;
    const revision = response.Revision;
    highestMentioned = Math.max(highestMentioned, revision ?? Number.POSITIVE_INFINITY);
    if (revision === undefined) continue;
    if ((event & 1) === 1) highestSeen = Math.max(highestSeen, revision);
    else if (revision > highestSeen && createsRevision(exchange)) taken.add(revision);
  }
  return (revision) => revision > highestMentioned || taken.has(revision);
}

/** The successful ranges that name a revision, by that revision. */
function readsByRevision(exchanges: readonly Exchange[]): ReadonlyMap<number, readonly number[]> {
  const reads = new Map<number, number[]>();
  for (const [call, { request, response }] of exchanges.entries()) {
    const revision = request.Type === 'range' ? (request.Range?.Revision ?? 0) : 0;
    if (revision <= 0 || response === undefined || response.ClientError !== undefined) continue;
    addTo(reads, revision, call);
  }
  return reads;
}

function hashOf({ store, refuted }: State): number {
  let hash = Math.imul(store.revision, 0x9e3779b1) ^ Math.imul(store.compacted, 31) ^ (store.leases.length << 20);
  for (const entry of store.entries) hash = Math.imul(hash ^ entry.hash, 0x01000193);
  return hash + refuted.length;
}

const isSame = ({ store: a, refuted }: State, { store: b, refuted: other }: State): boolean =>
  a.revision === b.revision &&
  a.compacted === b.compacted &&
  areSame(refuted, other) &&
  areSame(a.leases, b.leases) &&
  areSame(a.entries, b.entries, isSameEntry);

const isSameEntry = (a: Entry, b: Entry): boolean =>
  a.key === b.key &&
  a.value === b.value &&
  a.modRevision === b.modRevision &&
  a.version === b.version &&
  a.lease === b.lease;

const areSame = <Item>(a: readonly Item[], b: readonly Item[], equal?: (a: Item, b: Item) => boolean): boolean =>
  a.length === b.length && a.every((item, i) => item === b[i] || equal?.(item, b[i]!) === true);
