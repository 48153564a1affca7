/** Describes the requests and states of etcd in explanations. */
import {
  branchOf,
  type EtcdOperation,
  type EtcdRange,
  type EtcdRequest,
  type EtcdResponse,
  type EtcdResult,
  valueText,
} from '../../../history/formats/etcd/messages.ts';
import type { Calls } from '../calls.ts';
import type { Words } from '../model.ts';
import { exchangeOf } from './exchanges.ts';
import type { Store } from './store.ts';

const listedMax = 4;

const formatList = (items: readonly string[]): string =>
  `${items.slice(0, listedMax).join(', ')}${items.length > listedMax ? `, and ${items.length - listedMax} more` : ''}`;

const quoted = (key = ''): string => JSON.stringify(key);

/** Lists the latest writes first, because the text may be truncated. */
export function describeStore({ revision, compacted, entries }: Store): string {
  const latest = entries.toSorted((a, b) => b.modRevision - a.modRevision);
  const keys = latest.map(({ key, value, modRevision }) => `${quoted(key)} = ${value} @${modRevision}`);
  return `revision ${revision}${compacted < 0 ? '' : `, compacted at ${compacted},`} {${formatList(keys)}}`;
}

const rangeText = ({ Start, End, Limit }: EtcdRange = {}): string =>
  `${End === undefined ? quoted(Start) : `[${quoted(Start)}, ${quoted(End)})`}${Limit === undefined ? '' : ` limit ${Limit}`}`;

function resultText({ KeysOnly }: EtcdRange = {}, { KVs = [], Count = KVs.length }: EtcdResult = {}): string {
  const keys = KVs.map(({ Key, Value, ModRevision, Version }) => {
    const parts = [
      quoted(Key),
      !KeysOnly && `= ${valueText(Value)}`,
      ModRevision && `@${ModRevision}`,
      Version && `v${Version}`,
    ];
    return parts.filter(Boolean).join(' ');
  });
  return `{${formatList(keys)}}${Count === KVs.length ? '' : ` of ${Count} keys`}`;
}

function operationText({ Type, Range, Put, Delete }: EtcdOperation, result?: EtcdResult): string {
  if (Type === 'range-operation') return `get ${rangeText(Range)}${result ? ` → ${resultText(Range, result)}` : ''}`;
  if (Type === 'delete-operation')
    return `delete ${quoted(Delete?.Key)}${result ? ` → ${result.Deleted ?? 0} deleted` : ''}`;
  return `put ${quoted(Put?.Key)} = ${valueText(Put?.Value)}${Put?.LeaseID === undefined ? '' : ` with lease ${Put.LeaseID}`}`;
}

function transactionText(request: EtcdRequest, response: EtcdResponse | undefined): string {
  const conditions = (request.Txn?.Conditions ?? []).map(({ Key, ExpectedVersion, ExpectedRevision = 0 }) =>
    ExpectedVersion === undefined ? `${quoted(Key)} @${ExpectedRevision}` : `${quoted(Key)} v${ExpectedVersion}`,
  );
  const hasFailed = response?.Txn?.Failure;
  const operations = branchOf(request, hasFailed).map((operation, i) =>
    operationText(operation, response && (response.Txn?.Results?.[i] ?? {})),
  );
  const guard =
    conditions.length === 0 && !hasFailed
      ? ''
      : `if ${formatList(conditions)}${hasFailed ? ' (false), else' : ', then'} `;
  return `transaction (${guard}${formatList(operations) || 'nothing'})`;
}

function requestText(request: EtcdRequest, response?: EtcdResponse): string {
  const { Type, Range, LeaseGrant, LeaseRevoke, Compact } = request;
  switch (Type) {
    case 'range': {
      const resultPart =
        response === undefined || response.ClientError ? '' : ` → ${resultText(Range, response.Range)}`;
      return `get of ${rangeText(Range)}${Range?.Revision === undefined ? '' : ` as of revision ${Range.Revision}`}${resultPart}`;
    }
    case 'leaseGrant':
      return `grant of lease ${LeaseGrant?.LeaseID ?? 0}`;
    case 'leaseRevoke':
      return `revocation of lease ${LeaseRevoke?.LeaseID ?? 0}`;
    case 'compact':
      return `compaction at revision ${Compact?.Revision ?? 0}`;
    default:
      return transactionText(request, response);
  }
}

/**
 * Describes an op that returned a higher revision than the last op to return, and did so before that op was invoked.
 */
function describeRevisionDecrease(calls: Calls): string | undefined {
  const last = calls.events.at(-1)! >>> 1;
  const revision = exchangeOf(calls, last).response?.Revision ?? 0;
  for (let call = last - 1; call >= 0 && revision > 0; call--) {
    const { response, end } = exchangeOf(calls, call);
    if (end < calls.invocation[last]! && (response?.Revision ?? 0) > revision) {
      return `The revision decreased: process ${calls.process[call]} had received revision ${response!.Revision} before process ${calls.process[last]} sent the request that received revision ${revision}.`;
    }
  }
  return undefined;
}

export const etcdWords: Words = {
  noun: (calls, call) => requestText(exchangeOf(calls, call).request),
  past(calls, call) {
    const { request, response = {} } = exchangeOf(calls, call);
    const { ClientError, Revision = 0 } = response;
    const outcome = ClientError
      ? ` with the error ${quoted(ClientError)}`
      : Revision > 0
        ? ` with revision ${Revision}`
        : '';
    return `completed a ${requestText(request, response)}${outcome}`;
  },
  tally: describeRevisionDecrease,
};
