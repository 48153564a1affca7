/** Checks the histories of the `watch` workload. See node-contract/services/watch.ts for its ops. */
import type { History } from '../../../history/history.ts';
import { isWithin } from '../../../history/invoked-fs.ts';
import { fieldOf, formatValue, isArray, type Value, valueKey } from '../../../history/value.ts';
import type { Checker } from '../../checker.ts';
import { formatWhen } from '../../event-times.ts';
import { checkAllKeys } from '../object-checker.ts';
import type { Property } from '../property.ts';
import { UncheckableOp, unknownCall } from '../uncheckable-ops.ts';
import { headlines } from './headlines.ts';
import { checkWatchLogs } from './logs.ts';
import {
  checkStreams,
  keyTopic,
  type Watch,
  type WatchResponse,
  type WatchVerdict,
  type Write,
  watchVerdict,
} from './streams.ts';

/** Also checks the watch test of Jepsen, whose `watch` ops have no argument. */
export const watch: Checker = {
  name: 'watch',
  check(history) {
    const isJepsenWatch = (line: number): boolean =>
      history.f(line) === 'final-watch' || (history.f(line) === 'watch' && history.isNil(line));
    return checkAllKeys(history, history.clientInvocations().some(isJepsenWatch) ? checkWatchLogs : checkWatches);
  },
};

export const watchProperty: Property = {
  name: 'watch',
  summary: "Watches deliver every change once and in order. Also reads the watch test of Jepsen's etcd suite.",
  fs: ['change', 'watch', 'poll', 'write', 'final-watch'],
  recognizes: (fs) => (fs.includes('watch') || fs.includes('final-watch')) && isWithin(fs, watchProperty.fs),
  checker: () => watch,
  hasSeparateKinds: true,
  checkedFor: 'ordered and complete events',
  headlines,
};

function checkWatches(history: History): WatchVerdict {
  const writes: Write[] = [];
  const watches: Watch[] = [];
  /** The responses of each open watch, by process and id. */
  const openWatches = new Map<string, WatchResponse[]>();
  let stallReason: string | undefined;
  for (const invocation of history.clientInvocations()) {
    const completion = history.completionOf(invocation);
    const type = completion < 0 ? 'info' : history.type(completion);
    const line = completion < 0 ? invocation : completion;
    const [f, process, node] = [history.f(line), history.process(line), history.node(invocation)];
    const [request, result] = [new Fields(history, invocation), new Fields(history, line)];
    if (f === 'change') {
      if (type === 'fail') continue;
      const changes = (type === 'ok' ? result : request)
        .tuples('changes', 2)
        .map(([key, value]) => ({ key: key!, value: value! }));
      writes.push({ line, changes, revision: type === 'ok' ? result.revision('revision') : undefined });
      continue;
    }
    if (f !== 'watch' && f !== 'poll') throw unknownCall(f, invocation, 'watch', ['change', 'watch', 'poll']);
    const id = valueKey([process, request.get('id')]);
    const name = `The watch of process ${process}${node === undefined ? '' : ` on ${node}`}`;
    if (type !== 'ok') {
      // A poll that timed out may have consumed responses, so later ones could show a gap that the server did not cause.
      if (openWatches.delete(id) && request.get('until') !== null && history.error(line) === 'timeout')
        stallReason ??= `${name} had not reached revision ${request.revision('until')} ${formatWhen(history, line)}, so its last events were not checked`;
    } else if (f === 'watch') {
      const key = request.get('key');
      const start = request.get('from') === null ? undefined : request.revision('from');
      // etcd 3.6 reads its revision after it has registered the watch, so the first events may precede that revision.
      const startMax = result.revision('revision') + 1;
      const responses: WatchResponse[] = [];
      openWatches.set(id, responses);
      watches.push({
        line,
        name,
        start,
        startMax,
        responses,
        topic: key === null ? 'all' : keyTopic(key),
      });
    } else {
      for (const response of result.list('responses'))
        openWatches.get(id)?.push(responseOf(new Fields(history, line, response)));
    }
  }
  const streams = { writes, watches, topicsOf: (key: Value) => ['all', keyTopic(key)] };
  return watchVerdict(streams, checkStreams(history, streams).findings, stallReason);
}

function responseOf(fields: Fields): WatchResponse {
  const { line } = fields;
  if (fields.get('progress') !== null) return { line, progress: fields.revision('progress') };
  if (fields.get('compacted') !== null) return { line, compacted: fields.revision('compacted') };
  const events = fields.tuples('events', 3).map(([revision, key, value]) => {
    if (!Number.isSafeInteger(revision)) fields.throwInvalid('events', 'a list of [revision, key, value]');
    return { revision: revision as number, key: key!, value: value! };
  });
  return { line, events };
}

/** Reads the fields of a map in an op, and throws an `UncheckableOp` for one of the wrong type. */
class Fields {
  readonly line: number;
  readonly #map: Value;

  constructor(history: History, line: number, map = history.value(line)) {
    this.line = line;
    this.#map = map;
  }

  get(name: string): Value {
    return fieldOf(this.#map, name) ?? null;
  }

  revision(name: string): number {
    const value = this.get(name);
    return Number.isSafeInteger(value) && (value as number) > 0
      ? (value as number)
      : this.throwInvalid(name, 'a revision');
  }

  list(name: string): readonly Value[] {
    const value = this.get(name);
    return isArray(value) ? value : this.throwInvalid(name, 'a list');
  }

  tuples(name: string, length: number): readonly (readonly Value[])[] {
    return this.list(name).map((each) =>
      isArray(each) && each.length === length ? each : this.throwInvalid(name, `a list of tuples of ${length} items`),
    );
  }

  throwInvalid(name: string, expected: string): never {
    throw new UncheckableOp(`expected ${expected} in the field ${name} of ${formatValue(this.#map)}`, this.line);
  }
}
