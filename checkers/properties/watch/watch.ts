/** Checks the histories of the `watch` workload. See node-contract/services/watch.ts for its ops. */
import type { History } from '../../../history/history.ts';
import { isWithin } from '../../../history/invoked-fs.ts';
import { fieldOf, formatValue, isArray, type Value, valueKey } from '../../../history/value.ts';
import type { Checker } from '../../checker.ts';
import { formatWhen } from '../../event-times.ts';
import { checkAllKeys, UncheckableOp, unknownCall } from '../object-checker.ts';
import type { Property } from '../property.ts';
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
    const isOfJepsen = (line: number): boolean =>
      history.f(line) === 'final-watch' || (history.f(line) === 'watch' && history.isNil(line));
    return checkAllKeys(history, history.clientInvocations().some(isOfJepsen) ? checkWatchLogs : checkWatches);
  },
};

export const watchProperty: Property = {
  name: 'watch',
  summary: "Watches deliver every change once and in order. Also reads the watch test of Jepsen's etcd suite.",
  fs: ['change', 'watch', 'poll', 'write', 'final-watch'],
  recognizes: (fs) => (fs.includes('watch') || fs.includes('final-watch')) && isWithin(fs, watchProperty.fs),
  checker: () => watch,
  checkedFor: 'ordered and complete events',
  headlines,
};

function checkWatches(history: History): WatchVerdict {
  const writes: Write[] = [];
  const watches: Watch[] = [];
  /** The responses of each open watch, by process and id. */
  const open = new Map<string, WatchResponse[]>();
  let stalled: string | undefined;
  for (const invocation of history.clientInvocations()) {
    const completion = history.completionOf(invocation);
    const type = completion < 0 ? 'info' : history.type(completion);
    const line = completion < 0 ? invocation : completion;
    const [f, process, node] = [history.f(line), history.process(line), history.node(invocation)];
    const [asked, result] = [new Fields(history, invocation), new Fields(history, line)];
    if (f === 'change') {
      if (type === 'fail') continue;
      const changes = (type === 'ok' ? result : asked)
        .tuples('changes', 2)
        .map(([key, value]) => ({ key: key!, value: value! }));
      writes.push({ line, changes, revision: type === 'ok' ? result.revision('revision') : undefined });
      continue;
    }
    if (f !== 'watch' && f !== 'poll') throw unknownCall(f, invocation, 'watch', ['change', 'watch', 'poll']);
    const id = valueKey([process, asked.get('id')]);
    const name = `The watch of process ${process}${node === undefined ? '' : ` on ${node}`}`;
    if (type !== 'ok') {
      // A poll that timed out may have consumed responses, so later ones could show a gap that the server did not cause.
      if (open.delete(id) && asked.get('until') !== null && history.error(line) === 'timeout')
        stalled ??= `${name} had not reached revision ${asked.revision('until')} ${formatWhen(history, line)}, so its last events were not checked`;
    } else if (f === 'watch') {
      const key = asked.get('key');
      const start = asked.get('from') === null ? undefined : asked.revision('from');
      // etcd 3.6 reads its revision after it has registered the watch, so the first events may precede that revision.
      const startMax = result.revision('revision') + 1;
      const responses: WatchResponse[] = [];
      open.set(id, responses);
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
        open.get(id)?.push(responseOf(new Fields(history, line, response)));
    }
  }
  const streams = { writes, watches, topicsOf: (key: Value) => ['all', keyTopic(key)] };
  return watchVerdict(streams, checkStreams(history, streams).findings, stalled);
}

function responseOf(fields: Fields): WatchResponse {
  const { line } = fields;
  if (fields.get('progress') !== null) return { line, progress: fields.revision('progress') };
  if (fields.get('compacted') !== null) return { line, compacted: fields.revision('compacted') };
  const events = fields.tuples('events', 3).map(([revision, key, value]) => {
    if (!Number.isSafeInteger(revision)) fields.refuse('events', 'a list of [revision, key, value]');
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
    return Number.isSafeInteger(value) && (value as number) > 0 ? (value as number) : this.refuse(name, 'a revision');
  }

  list(name: string): readonly Value[] {
    const value = this.get(name);
    return isArray(value) ? value : this.refuse(name, 'a list');
  }

  tuples(name: string, length: number): readonly (readonly Value[])[] {
    return this.list(name).map((each) =>
      isArray(each) && each.length === length ? each : this.refuse(name, `a list of tuples of ${length} items`),
    );
  }

  refuse(name: string, expected: string): never {
    throw new UncheckableOp(`expected ${expected} in the field ${name} of ${formatValue(this.#map)}`, this.line);
  }
}
