/** The requests and responses in the reports of etcd's robustness tests (etcd, tests/robustness/model/types.go). */
import type { Shaped } from '../../shape.ts';

/** etcd records a value of 20 bytes or more by its hash. */
const storedValue = { Value: 'text', Hash: 'integer' } as const;

const range = { Start: 'text', End: 'text', Limit: 'integer', KeysOnly: 'boolean' } as const;

const operation = {
  Type: 'text',
  Range: range,
  Put: { Key: 'text', Value: storedValue, LeaseID: 'id' },
  Delete: { Key: 'text' },
} as const;

export const requestShape = {
  Type: 'text',
  Range: { ...range, Revision: 'integer' },
  Txn: {
    Conditions: [{ Key: 'text', ExpectedRevision: 'integer', ExpectedVersion: 'integer' }],
    OperationsOnSuccess: [operation],
    OperationsOnFailure: [operation],
  },
  LeaseGrant: { LeaseID: 'id' },
  LeaseRevoke: { LeaseID: 'id' },
  Compact: { Revision: 'integer' },
  Defragment: {},
} as const;

const result = {
  KVs: [{ Key: 'text', Value: storedValue, ModRevision: 'measure', Version: 'measure' }],
  Count: 'measure',
  Deleted: 'integer',
} as const;

export const responseShape = {
  Range: result,
  Txn: { Failure: 'boolean', Results: [result] },
  // The request has the same id.
  LeaseGrant: { LeaseID: 'ignored' },
  LeaseRevoke: {},
  Compact: {},
  Defragment: {},
  Revision: 'measure',
  ClientError: 'text',
  Error: 'text',
  Persisted: 'boolean',
  PersistedRevision: 'integer',
  MemberID: 'ignored',
} as const;

const event = {
  Type: 'text',
  Key: 'text',
  Value: storedValue,
  Revision: 'integer',
  IsCreate: 'answer',
  PrevValue: { Value: storedValue, ModRevision: 'integer', Version: 'ignored' },
} as const;

/** A record of `watch.json` (tests/robustness/model/watch.go). */
export const watchShape = {
  Request: {
    Key: 'text',
    Revision: 'integer',
    WithPrefix: 'boolean',
    WithProgressNotify: 'ignored',
    WithPrevKV: 'ignored',
  },
  // An error ends the watch, which claims nothing about its events.
  Responses: [{ Events: [event], IsProgressNotify: 'boolean', Revision: 'integer', Time: 'ignored', Error: 'ignored' }],
  // The file and line of the record, which ftest adds.
  Source: 'text',
} as const;

/** The `f` of the op that holds one watch with all of its responses. */
export const etcdWatchF = 'etcd-watch';

export type EtcdWatch = Shaped<typeof watchShape>;
export type EtcdEvent = Shaped<typeof event>;
export type EtcdRequest = Shaped<typeof requestShape>;
export type EtcdResponse = Shaped<typeof responseShape>;
export type EtcdOperation = Shaped<typeof operation>;
export type EtcdRange = Shaped<typeof range>;
export type EtcdResult = Shaped<typeof result>;
export type EtcdValue = Shaped<typeof storedValue>;

/** The `f` of each request type that the model checks. */
export const etcdFs: ReadonlyMap<string, string> = new Map([
  ['range', 'etcd-range'],
  ['txn', 'etcd-txn'],
  ['leaseGrant', 'etcd-grant'],
  ['leaseRevoke', 'etcd-revoke'],
  ['compact', 'etcd-compact'],
]);

const operationTypes: readonly (string | undefined)[] = ['range-operation', 'put-operation', 'delete-operation'];

/** The operations of both branches of a transaction. */
export const operationsOf = ({ Txn }: EtcdRequest): readonly EtcdOperation[] => [
  ...(Txn?.OperationsOnSuccess ?? []),
  ...(Txn?.OperationsOnFailure ?? []),
];

/** The operations of the branch that a transaction took. */
export const branchOf = ({ Txn }: EtcdRequest, hasFailed: boolean | undefined): readonly EtcdOperation[] =>
  (hasFailed === true ? Txn?.OperationsOnFailure : Txn?.OperationsOnSuccess) ?? [];

export const eventsOf = ({ Responses = [] }: EtcdWatch): readonly EtcdEvent[] =>
  Responses.flatMap(({ Events = [] }) => Events);

export const unknownOperationIn = (request: EtcdRequest): EtcdOperation | undefined =>
  operationsOf(request).find(({ Type }) => !operationTypes.includes(Type));

/** Whether a request cannot change the store. */
export const isRead = (request: EtcdRequest): boolean =>
  request.Type === 'range' ||
  (request.Type === 'txn' && operationsOf(request).every(({ Type }) => Type === 'range-operation'));

/** Classifies the error with which etcd refuses a range or a compaction. Returns undefined for any other response. */
export function refusalOf(
  { Type }: EtcdRequest,
  { ClientError = '' }: EtcdResponse,
): 'compacted' | 'future' | undefined {
  if (Type !== 'range' && Type !== 'compact') return undefined;
  if (ClientError.includes('has been compacted')) return 'compacted';
  return ClientError.includes('future rev') ? 'future' : undefined;
}

/** A request with its response. */
export interface Exchange {
  readonly request: EtcdRequest;
  /** Undefined if the outcome is unknown. */
  readonly response: EtcdResponse | undefined;
  /** When it was invoked and when it returned, in any unit. `end` is infinite if it did not return. */
  readonly start: number;
  readonly end: number;
}

/** Whether the request certainly changed a key. */
export const createsRevision = ({ request, response }: Exchange): boolean =>
  response !== undefined &&
  branchOf(request, response.Txn?.Failure).some(
    ({ Type }, i) => Type === 'put-operation' || response.Txn?.Results?.[i]?.Deleted !== undefined,
  );

/** The time of the first response that has a revision. */
export const firstResponseOf = (exchanges: readonly Exchange[]): number =>
  exchanges.reduce(
    (first, { response, end }) => ((response?.Revision ?? 0) > 0 ? Math.min(first, end) : first),
    Number.POSITIVE_INFINITY,
  );

/**
 * The revision of the store before these requests: 1, as in a new cluster, if the earliest responses allow that, and
 * otherwise the revision that they imply.
 */
export function firstRevisionOf(exchanges: readonly Exchange[]): number {
  const firstResponse = firstResponseOf(exchanges);
  let [first, uncertainWrites] = [Number.POSITIVE_INFINITY, 0];
  for (const exchange of exchanges) {
    const { request, response, start } = exchange;
    if (start > firstResponse) continue;
    const isCertain = createsRevision(exchange);
    const revision = response?.Revision ?? 0;
    if (revision > 0) first = Math.min(first, isCertain ? revision - 1 : revision);
    const usesLease = request.Type === 'leaseRevoke' || operationsOf(request).some(({ Put }) => Put?.LeaseID);
    if (revision > 0 ? usesLease && !isCertain : usesLease || (request.Type === 'txn' && !isRead(request)))
      uncertainWrites++;
  }
  return first === Number.POSITIVE_INFINITY || first - uncertainWrites <= 1 ? 1 : first;
}

const encoder = new TextEncoder();

/**
 * A value in quotes, or its hash. etcd's recorder replaces values of 20 bytes or more with their FNV-1a hash, except in
 * the puts of a transaction, so those are hashed here.
 */
export function valueText({ Value = '', Hash }: EtcdValue = {}): string {
  if (Hash !== undefined) return `hash ${Hash}`;
  const bytes = Value.length < 7 ? undefined : encoder.encode(Value);
  if (bytes === undefined || bytes.length < 20) return JSON.stringify(Value);
  return `hash ${bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) >>> 0}`;
}
