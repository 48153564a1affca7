/** The operations in the reports of etcd's robustness tests. They are ops on one object, the whole store. */

import type { HistoryBuilder } from '../history-builder.ts';
import { readShape } from '../shape.ts';
import { fieldOf, type Value } from '../value.ts';
import {
  branchOf,
  type Exchange,
  etcdFs,
  firstResponseOf,
  firstRevisionOf,
  isRead,
  operationsOf,
  refusalOf,
  requestShape,
  responseShape,
  unknownOperationIn,
} from './etcd/messages.ts';
import type { Dialect, Span, TranslatedOp } from './porcupine.ts';

export const isEtcdRequest = (input: Value): boolean =>
  typeof (fieldOf(input, 'Type') ?? fieldOf(input, 'type')) === 'string' &&
  (fieldOf(input, 'Op') ?? fieldOf(input, 'op')) === undefined;

export class EtcdDialect implements Dialect {
  readonly #builder: HistoryBuilder;
  readonly #ops: TranslatedOp[] = [];
  readonly #exchanges: Exchange[] = [];

  /** The builder receives the gaps and notes. */
  constructor(builder: HistoryBuilder) {
    this.#builder = builder;
  }

  add(span: Span, input: Value, output: Value): boolean {
    if (!isEtcdRequest(input)) return false;
    const { gaps } = this.#builder;
    const onUnknown = (path: string): void => gaps.addField(path, span.line);
    const request = readShape(input, requestShape, 'Input', onUnknown);
    // Defragmentation changes no key, and etcd does not check it either.
    if (request.Type === 'defragment') return true;
    const f = etcdFs.get(request.Type ?? '');
    const unsupported = f === undefined ? request : unknownOperationIn(request);
    if (f === undefined || unsupported !== undefined) {
      gaps.add('both', `the request type "${unsupported?.Type ?? ''}" is not supported`, span.line);
      return true;
    }
    const response = readShape(output, responseShape, 'Output', onUnknown);
    const isUnchecked =
      response.Persisted === true || (response.ClientError !== undefined && refusalOf(request, response) === undefined);
    if (isUnchecked) {
      const feature = response.Persisted ? 'Output.Persisted' : `the ClientError "${response.ClientError}"`;
      gaps.add('valid', `${feature} is not supported`, span.line);
    }
    const hasFailed = output === null || isUnchecked || response.Error !== undefined;
    const knownResponse = hasFailed ? undefined : response;
    this.#ops.push({ span, f, input: request, output: knownResponse });
    const relativeTime = (time: bigint): number => Number(time - this.#ops[0]!.span.call);
    const end = span.return === undefined ? Number.POSITIVE_INFINITY : relativeTime(span.return);
    this.#exchanges.push({ request, response: knownResponse, start: relativeTime(span.call), end });
    return true;
  }

  finish(): readonly TranslatedOp[] {
    const firstRevision = firstRevisionOf(this.#exchanges);
    if (firstRevision === 1) return this.#ops;
    const description = `the requests start at revision ${firstRevision} instead of 1`;
    this.#builder.notes.push(`${description}; the store was assumed to be empty at that revision`);
    if (mayDependOnEarlierData(this.#exchanges, firstRevision)) {
      this.#builder.gaps.add('invalid', `${description}, so they may depend on data that is not in the report`);
    }
    return this.#ops;
  }
}

/**
 * The model starts with an empty store. Returns whether keys, leases, or compactions from before the report could
 * explain a response that the model rejects. Errs on the side of true.
 */
function mayDependOnEarlierData(exchanges: readonly Exchange[], firstRevision: number): boolean {
  const firstResponse = firstResponseOf(exchanges);
  const overwrittenAt = new Map<string, number>();
  for (const { request, response, end } of exchanges) {
    for (const { Type, Put: { Key = '' } = {} } of response ? branchOf(request, response.Txn?.Failure) : []) {
      if (Type === 'put-operation') overwrittenAt.set(Key, Math.min(end, overwrittenAt.get(Key) ?? end));
    }
  }
  return exchanges.some(({ request, response, start }) => {
    if (response === undefined && isRead(request)) return false;
    if (response === undefined && start <= firstResponse) return true;
    if ((request.Type !== 'range' && request.Type !== 'txn') || request.Range?.Revision !== undefined) return true;
    const isOld = (key = ''): boolean => start <= (overwrittenAt.get(key) ?? start);
    const results = [response?.Range ?? {}, ...(response?.Txn?.Results ?? [])];
    return (
      request.Txn?.Conditions?.some(({ Key, ExpectedVersion }) => isOld(Key) || ExpectedVersion !== undefined) ||
      operationsOf(request).some(
        ({ Type, Put, Delete }) => Put?.LeaseID !== undefined || (Type === 'delete-operation' && isOld(Delete?.Key)),
      ) ||
      results.some(
        ({ KVs = [], Count = KVs.length }) =>
          Count !== KVs.length ||
          KVs.some(
            ({ Key, ModRevision = 0, Version = 1 }) => Version > 1 || (ModRevision <= firstRevision && isOld(Key)),
          ),
      )
    );
  });
}
