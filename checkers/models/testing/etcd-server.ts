/** A reference etcd that keeps every revision in full, with random requests for it and mutations of its responses. */
import fc from 'fast-check';
import type { Operation, Server } from './porcupine-operations.ts';

type Range = { Start: string; End: string; Limit: number; KeysOnly: boolean };
type Step =
  | { Type: 'range-operation'; Range: Range }
  | { Type: 'put-operation'; Put: { Key: string; Value: { Value: string }; LeaseID: number } }
  | { Type: 'delete-operation'; Delete: { Key: string } };
type Condition = { Key: string; ExpectedRevision: number; ExpectedVersion: number };

export type Request =
  | { Type: 'range'; Range: Range & { Revision: number } }
  | { Type: 'txn'; Txn: { Conditions: Condition[]; OperationsOnSuccess: Step[]; OperationsOnFailure: Step[] } }
  | { Type: 'leaseGrant'; LeaseGrant: { LeaseID: number } }
  | { Type: 'leaseRevoke'; LeaseRevoke: { LeaseID: number } }
  | { Type: 'compact'; Compact: { Revision: number } };

export type Response = Record<string, unknown>;

type Keys = Record<string, { value: string; ModRevision: number; Version: number; lease: number }>;

interface State {
  /** The keys at revision i + 1. */
  revisions: Keys[];
  compacted: number;
  leases: number[];
}

const compacted = { ClientError: 'mvcc: required revision has been compacted' };
const future = { ClientError: 'mvcc: required revision is a future revision' };

function range(keys: Keys, { Start, End, Limit, KeysOnly }: Range): Response {
  const found = Object.keys(keys)
    .sort()
    .filter((key) => (End === '' ? key === Start : key >= Start && key < End));
  const KVs = found.slice(0, Limit || undefined).map((Key) => {
    const { value, ModRevision, Version } = keys[Key]!;
    return { Key, Value: KeysOnly ? {} : { Value: value }, ModRevision, Version };
  });
  return { KVs, Count: found.length };
}

function execute(state: State, request: Request): Response {
  const revision = state.revisions.length;
  const keys = { ...state.revisions.at(-1)! };
  let hasChanged = false;
  const remove = (key: string): number => {
    if (!(key in keys)) return 0;
    delete keys[key];
    hasChanged = true;
    return 1;
  };
  const commit = (): number => (hasChanged ? state.revisions.push(keys) : revision);
  switch (request.Type) {
    case 'range': {
      const at = request.Range.Revision || revision;
      if (at > revision) return future;
      return at < state.compacted
        ? compacted
        : { Range: range(state.revisions[at - 1]!, request.Range), Revision: revision };
    }
    case 'compact':
      if (request.Compact.Revision <= state.compacted) return compacted;
      if (request.Compact.Revision > revision) return future;
      state.compacted = request.Compact.Revision;
      return { Compact: {}, Revision: -1 };
    case 'leaseGrant':
      state.leases.push(request.LeaseGrant.LeaseID);
      return { LeaseGrant: {}, Revision: revision };
    case 'leaseRevoke':
      state.leases = state.leases.filter((lease) => lease !== request.LeaseRevoke.LeaseID);
      for (const [key, { lease }] of Object.entries(keys)) if (lease === request.LeaseRevoke.LeaseID) remove(key);
      return { LeaseRevoke: {}, Revision: commit() };
    case 'txn': {
      const holds = request.Txn.Conditions.every(({ Key, ExpectedRevision, ExpectedVersion }) =>
        ExpectedVersion > 0
          ? keys[Key]?.Version === ExpectedVersion
          : (keys[Key]?.ModRevision ?? 0) === ExpectedRevision,
      );
      const branch = request.Txn[holds ? 'OperationsOnSuccess' : 'OperationsOnFailure'];
      // Reports record this refusal as an error, like a timeout.
      if (branch.some((step) => 'Put' in step && ![0, ...state.leases].includes(step.Put.LeaseID)))
        return etcdServer.timeout;
      const Results = branch.map((step) => {
        if (step.Type === 'range-operation') return range(keys, step.Range);
        if (step.Type === 'delete-operation') return { Deleted: remove(step.Delete.Key) };
        const { Key, Value, LeaseID } = step.Put;
        keys[Key] = {
          value: Value.Value,
          ModRevision: revision + 1,
          Version: (keys[Key]?.Version ?? 0) + 1,
          lease: LeaseID,
        };
        hasChanged = true;
        return {};
      });
      return { Txn: { Failure: !holds, Results }, Revision: commit() };
    }
  }
}

export const etcdServer: Server<State, Request, Response> = {
  initial: () => ({ revisions: [{}], compacted: -1, leases: [] }),
  execute,
  timeout: { Error: 'context deadline exceeded' },
};

const Key = fc.constantFrom('a', 'b', 'c');
const LeaseID = fc.constantFrom(7, 8);
const ranges = {
  Start: Key,
  End: fc.constantFrom('', 'c', 'd'),
  Limit: fc.constantFrom(0, 0, 1),
  KeysOnly: fc.constantFrom(false, false, true),
};
const record = <T>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<T> =>
  fc.record(fields, { noNullPrototype: true }) as fc.Arbitrary<T>;
const put = record({
  Type: fc.constant('put-operation' as const),
  Put: record({ Key, Value: record({ Value: fc.constantFrom('1', '2', '3') }), LeaseID: fc.constantFrom(0, 0, 0, 7) }),
});
const steps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: put },
    record({ Type: fc.constant('delete-operation' as const), Delete: record({ Key }) }),
    record({ Type: fc.constant('range-operation' as const), Range: record(ranges) }),
  ),
  { minLength: 1, maxLength: 2 },
);
const condition = record({
  Key,
  ExpectedRevision: fc.constantFrom(0, 2, 3),
  ExpectedVersion: fc.constantFrom(0, 0, 1),
});

export const etcdRequests: fc.Arbitrary<Request> = fc.oneof(
  {
    weight: 6,
    arbitrary: record({
      Type: fc.constant('txn' as const),
      Txn: record({
        Conditions: fc.array(condition, { maxLength: 1 }),
        OperationsOnSuccess: steps,
        OperationsOnFailure: steps,
      }),
    }),
  },
  {
    weight: 4,
    arbitrary: record({
      Type: fc.constant('range' as const),
      Range: record({ ...ranges, Revision: fc.constantFrom(0, 0, 0, 1, 2, 3) }),
    }),
  },
  record({ Type: fc.constant('leaseGrant' as const), LeaseGrant: record({ LeaseID }) }),
  record({ Type: fc.constant('leaseRevoke' as const), LeaseRevoke: record({ LeaseID }) }),
  record({ Type: fc.constant('compact' as const), Compact: record({ Revision: fc.nat(4) }) }),
);

/** The read with which etcd's tests prove that the cluster is new. */
export const firstRead: Operation<Request, Response> = {
  ClientId: 99,
  Input: { Type: 'range', Range: { Start: 'a', End: '', Limit: 0, KeysOnly: false, Revision: 0 } },
  Call: 1,
  Output: { Range: { KVs: [], Count: 0 }, Revision: 1 },
  Return: 2,
};

/** Changes one number, value, or branch in a response. `choice` selects which. */
export function mutated(response: Response, choice: number): Response {
  const text = JSON.stringify(response);
  const spots = [...text.matchAll(/(?<=:"?)(?:\d+|true|false)/g)];
  if (spots.length === 0) return response;
  const { 0: old, index } = spots[choice % spots.length]!;
  const step = Number(old) <= 1 || Math.floor(choice / spots.length) % 2 === 0 ? 1 : -1;
  const changed = old === 'true' ? 'false' : old === 'false' ? 'true' : Number(old) + step;
  return JSON.parse(`${text.slice(0, index)}${changed}${text.slice(index + old.length)}`) as Response;
}
