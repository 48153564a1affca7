/** The state of an etcd store, and the effect of each request on it. */
import {
  branchOf,
  type EtcdOperation,
  type EtcdRange,
  type EtcdRequest,
  type EtcdResponse,
  type EtcdResult,
  refusalOf,
  valueText,
} from '../../../history/formats/etcd/messages.ts';
import { firstWhere } from '../../binary-search.ts';

export interface Entry {
  readonly key: string;
  /** See `valueText`. */
  readonly value: string;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: string | undefined;
  /** Equal for equal entries. */
  readonly hash: number;
}

export interface Store {
  readonly revision: number;
  /** The revision of the last compaction, or -1. */
  readonly compacted: number;
  /** Sorted by key. */
  readonly entries: readonly Entry[];
  /** Sorted. */
  readonly leases: readonly string[];
}

export const emptyStore = (revision: number): Store => ({ revision, compacted: -1, entries: [], leases: [] });

/**
 * Executes a request. Returns the next state, or undefined if etcd would not have sent `response`. Without a response
 * every request is legal. The caller checks the contents of a read at an earlier revision. Linear in the keys.
 */
export function execute(store: Store, request: EtcdRequest, response: EtcdResponse | undefined): Store | undefined {
  const refusal = refusalAt(store, request);
  if (response !== undefined && refusal !== refusalOf(request, response)) return undefined;
  if (refusal !== undefined) return store;
  // The revision in the response to a compaction is not linearizable.
  if (request.Type === 'compact') return { ...store, compacted: request.Compact?.Revision ?? 0 };
  const next = effectOf(store, request, response);
  return next !== undefined && agrees(response?.Revision, next.revision) ? next : undefined;
}

function refusalAt(
  { revision, compacted }: Store,
  { Type, Range, Compact }: EtcdRequest,
): ReturnType<typeof refusalOf> {
  if (Type !== 'compact' && Type !== 'range') return undefined;
  const requested = Type === 'compact' ? (Compact?.Revision ?? 0) : Range?.Revision;
  // A range with a revision of 0 or less reads the latest one.
  if (requested === undefined || (Type === 'range' && requested <= 0)) return undefined;
  if (requested < compacted || (requested === compacted && Type === 'compact')) return 'compacted';
  return requested > revision ? 'future' : undefined;
}

function effectOf(store: Store, request: EtcdRequest, response: EtcdResponse | undefined): Store | undefined {
  switch (request.Type) {
    case 'range': {
      const isChecked = response !== undefined && (request.Range?.Revision ?? 0) <= 0;
      return !isChecked || rangeReturns(store.entries, request.Range, response.Range) ? store : undefined;
    }
    case 'leaseGrant': {
      const id = request.LeaseGrant?.LeaseID;
      return id === undefined || store.leases.includes(id) ? store : { ...store, leases: [...store.leases, id].sort() };
    }
    case 'leaseRevoke': {
      const id = request.LeaseRevoke?.LeaseID ?? '';
      const entries = store.entries.filter(({ lease }) => lease !== id);
      const revision = store.revision + (entries.length < store.entries.length ? 1 : 0);
      return { ...store, revision, entries, leases: store.leases.filter((lease) => lease !== id) };
    }
    default:
      return transact(store, request, response);
  }
}

function transact(store: Store, request: EtcdRequest, response: EtcdResponse | undefined): Store | undefined {
  const hasFailed = (request.Txn?.Conditions ?? []).some(({ Key = '', ExpectedVersion = 0, ExpectedRevision = 0 }) => {
    const entry = find(store.entries, Key);
    return ExpectedVersion > 0 ? entry?.version !== ExpectedVersion : (entry?.modRevision ?? 0) !== ExpectedRevision;
  });
  const operations = branchOf(request, hasFailed);
  const results = response?.Txn?.Results ?? [];
  if (response !== undefined && hasFailed !== (response.Txn?.Failure === true)) return undefined;
  if (results.length > 0 && results.length !== operations.length) return undefined;
  // etcd rejects the whole transaction if a put names a lease that does not exist.
  if (operations.some(({ Put }) => Put?.LeaseID !== undefined && !store.leases.includes(Put.LeaseID)))
    return response === undefined ? store : undefined;
  let { entries } = store;
  for (const [i, operation] of operations.entries()) {
    const before = entries;
    entries = applyOperation(store, entries, operation);
    if (response === undefined) continue;
    const result = results[i] ?? {};
    if ((result.Deleted ?? 0) !== Math.max(0, before.length - entries.length)) return undefined;
    const isRange = operation.Type === 'range-operation';
    if (!rangeReturns(isRange ? entries : [], operation.Range, result)) return undefined;
  }
  return entries === store.entries ? store : { ...store, revision: store.revision + 1, entries };
}

/** Applies one operation of a transaction. Returns the same array if it changes nothing. */
function applyOperation(
  store: Store,
  entries: readonly Entry[],
  { Type, Put, Delete }: EtcdOperation,
): readonly Entry[] {
  if (Type === 'range-operation') return entries;
  const key = (Type === 'put-operation' ? Put?.Key : Delete?.Key) ?? '';
  const index = positionOf(entries, key);
  const existing = entries[index]?.key === key ? entries[index] : undefined;
  if (Type === 'delete-operation') return existing === undefined ? entries : entries.toSpliced(index, 1);
  const lease = Put?.LeaseID;
  const version = (existing?.version ?? 0) + 1;
  const [value, modRevision] = [valueText(Put?.Value), store.revision + 1];
  const entry = { key, value, modRevision, version, lease, hash: hashOf(`${key} ${value} ${modRevision} ${version}`) };
  return entries.toSpliced(index, existing === undefined ? 0 : 1, entry);
}

/** Whether a range over these entries has this result. */
export function rangeReturns(
  entries: readonly Entry[],
  range: EtcdRange = {},
  { KVs = [], Count }: EtcdResult = {},
): boolean {
  const { Start = '', End = `${Start}\0`, Limit = 0, KeysOnly } = range;
  const from = positionOf(entries, Start);
  // An end of "\0" means all keys from the start on.
  const count = Math.max(0, (range.End === '\0' ? entries.length : positionOf(entries, End)) - from);
  if (!agrees(Count, count) || KVs.length !== (Limit > 0 ? Math.min(Limit, count) : count)) return false;
  return KVs.every(({ Key = '', Value, ModRevision, Version }, i) => {
    const { key, value, modRevision, version } = entries[from + i]!;
    const hasValue = (KeysOnly === true && Value === undefined) || valueText(Value) === value;
    return Key === key && hasValue && agrees(ModRevision, modRevision) && agrees(Version, version);
  });
}

/** A number that the report did not record agrees with any other. Reports from before 2025 have no versions. */
const agrees = (recorded: number | undefined, actual: number): boolean => recorded === undefined || recorded === actual;

function find(entries: readonly Entry[], key: string): Entry | undefined {
  const entry = entries[positionOf(entries, key)];
  return entry?.key === key ? entry : undefined;
}

/** The position of the first entry whose key is not less than `key`. */
const positionOf = (entries: readonly Entry[], key: string): number =>
  firstWhere(0, entries.length, (i) => !isBefore(entries[i]!.key, key));

/** Compares by code point, which is the order of UTF-8 bytes that etcd uses. JavaScript's `<` compares UTF-16 units. */
function isBefore(a: string, b: string): boolean {
  let i = 0;
  while (i < a.length && a.charCodeAt(i) === b.charCodeAt(i)) i++;
  return (a.codePointAt(i) ?? -1) < (b.codePointAt(i) ?? -1);
}

function hashOf(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash;
}
