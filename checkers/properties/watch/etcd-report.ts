/** Checks the watches in a report of etcd's robustness tests against the report's requests. */
import {
  branchOf,
  type EtcdEvent,
  type EtcdOperation,
  type EtcdWatch,
  etcdWatchF,
  eventsOf,
  firstRevisionOf,
  operationsOf,
  watchShape,
} from '../../../history/formats/etcd/messages.ts';
import type { History } from '../../../history/history.ts';
import { readShape } from '../../../history/shape.ts';
import type { Value } from '../../../history/value.ts';
import { exchangesOf } from '../../models/etcd/exchanges.ts';
import { ModelMismatch } from '../../models/model.ts';
import { objectsOf } from '../../models/objects.ts';
import type { Findings } from '../findings.ts';
import { contradictedField, type FirstEvents, firstEvents, storedValueOf } from './etcd-previous.ts';
import type { headlines } from './headlines.ts';
import {
  type Change,
  checkStreams,
  describeEvent,
  keyTopic,
  type Watch,
  type WatchEvent,
  type WatchVerdict,
  type Write,
  watchVerdict,
} from './streams.ts';

/**
 * @param requests the lines of `history` before its first watch
 * @throws ModelMismatch for a request or a watch with an unsupported field, or a request after a watch
 */
export function checkEtcdWatches(history: History, requests: History): WatchVerdict {
  const exchanges = objectsOf(requests).calls.flatMap(exchangesOf);
  const writes = exchanges.flatMap(({ request, response, start, end }): Write[] => {
    if (response === undefined)
      return [false, true].map((hasFailed) => ({
        line: start,
        revision: undefined,
        changes: branchOf(request, hasFailed).flatMap(changeOf),
      }));
    const { Txn, Revision } = response;
    const applied = branchOf(request, Txn?.Failure).filter(
      ({ Type }, i) => Type !== 'delete-operation' || Txn?.Results?.[i]?.Deleted !== undefined,
    );
    return [{ line: end, revision: Revision || undefined, changes: applied.flatMap(changeOf) }];
  });
  const leased = new Set<Value>(
    exchanges.flatMap(({ request }) =>
      operationsOf(request).flatMap(({ Put }) => (Put?.LeaseID ? [Put.Key ?? ''] : [])),
    ),
  );
  const firstRevision = firstRevisionOf(exchanges);
  const recorded = [...history.clientInvocations()].flatMap((line) => {
    if (line < requests.length) return [];
    const throwUnsupported = (feature: string): never => {
      throw new ModelMismatch(line, `the watches of an etcd report do not support ${feature}`);
    };
    if (history.f(line) !== etcdWatchF) throwUnsupported('a request that follows them');
    const record = readShape(history.value(line), watchShape, 'Watch', throwUnsupported);
    return [{ record, watch: watchOf(record, line) }];
  });
  const prefixes = recorded.flatMap(({ record: { Request } }) => (Request?.WithPrefix ? [Request.Key ?? ''] : []));
  const prefixLengths = [...new Set(prefixes.map(({ length }) => length))];
  const streams = {
    topicsOf: (key: Value) => [
      keyTopic(key),
      ...prefixLengths.flatMap((length) =>
        length > String(key).length ? [] : `prefix ${String(key).slice(0, length)}`,
      ),
    ],
    writes,
    watches: recorded.map(({ watch }) => watch),
    isExternal: ({ revision, key, value }: WatchEvent) =>
      revision <= firstRevision || (value === null && leased.has(key)),
  };
  const { findings, known } = checkStreams(history, streams);
  // Early reports lack this field.
  const hasIsCreate = recorded.some(({ record }) => eventsOf(record).some(({ IsCreate }) => IsCreate !== undefined));
  const first = firstEvents(known, writes, leased, firstRevision);
  for (const { record, watch } of recorded) checkPrevious(record, watch, hasIsCreate, first, findings);
  return watchVerdict(streams, findings);
}

function changeOf({ Type, Put, Delete }: EtcdOperation): Change[] {
  if (Type === 'put-operation') return [{ key: Put?.Key ?? '', value: storedValueOf(Put?.Value) }];
  return Type === 'delete-operation' ? [{ key: Delete?.Key ?? '', value: null }] : [];
}

const eventOf = ({ Type, Key = '', Value, Revision = 0 }: EtcdEvent): WatchEvent => ({
  revision: Revision,
  key: Key,
  value: Type === 'delete-operation' ? null : storedValueOf(Value),
});

function watchOf({ Request = {}, Responses = [], Source = 'the report' }: EtcdWatch, line: number): Watch {
  const { Key = '', WithPrefix, Revision } = Request;
  return {
    line,
    name: `The watch at ${Source}`,
    start: Revision,
    isTotal: WithPrefix === true && Key === '',
    topic: WithPrefix ? `prefix ${Key}` : keyTopic(Key),
    responses: Responses.map(({ Events = [], IsProgressNotify, Revision: progress }) => ({
      line,
      events: Events.map(eventOf),
      ...(IsProgressNotify && progress !== undefined && { progress }),
    })),
  };
}

/** Checks `IsCreate` and `PrevValue` against the watch's previous event of the same key, or else against the writes. */
function checkPrevious(
  record: EtcdWatch,
  { line, name }: Watch,
  hasIsCreate: boolean,
  first: FirstEvents,
  findings: Findings<typeof headlines>,
): void {
  const latest = new Map<Value, WatchEvent>();
  for (const each of eventsOf(record)) {
    const event = eventOf(each);
    const isCreate = hasIsCreate ? each.IsCreate === true : undefined;
    const delivered = latest.get(event.key);
    latest.set(event.key, event);
    const [field, before] = delivered
      ? [contradictedField(delivered, each, isCreate), delivered]
      : first.check(event, each, isCreate);
    if (field === undefined) continue;
    const fact = before === undefined ? 'the writes before that revision' : describeEvent(before);
    findings.add('wrong-previous', () => ({
      lines: [line],
      sentence: `${name} delivered ${describeEvent(event)}, but its ${field} contradicts ${fact}.`,
    }));
  }
}
