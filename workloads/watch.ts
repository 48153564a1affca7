/**
 * Half of the clients put and delete a few keys, and the others watch them. Watchers do not write, because a write that
 * times out retires its client, and a watch must stay open on a node that is cut off.
 *
 * Each watcher has one lasting watch, which it resumes whenever the stream ends, and several short ones. These start at
 * the revisions where stores have gone wrong: at a compaction, at a delete, in the past, and in the future.
 */
import { watch } from '../checkers/properties/watch/watch.ts';
import * as gen from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op, Process } from '../history/op.ts';
import type { Change, ChangeRequest, Polled, WatchRequest } from '../node-contract/services/watch.ts';

const keys = [0, 1, 2, 3, 4];

/** The ids of a watcher's watches. */
const lastingId = 0;
const ids = [lastingId, 1, 2, 3];

/** The furthest that a watch starts in the past and in the future, in revisions. */
const pastMax = 200;
const futureMax = 50;

/** The time in which a healthy node must deliver the last write. */
const catchUpMs = 15_000;

interface Cursor {
  readonly key: number | null;
  /** The revision from which the watch would be resumed. */
  next: number;
  isOpen: boolean;
}

const memory = runMemory(() => ({
  /** The highest acknowledged revision, the latest one with a delete, and the latest compaction that was reported. */
  latest: 1,
  deleted: 1,
  compacted: 1,
  hasWrittenAll: false,
  cursors: new Map<string, Cursor>(),
}));

const nextValue = freshNumbers();

const cursorOf = (context: Context, process: Process, id: number): Cursor | undefined =>
  memory(context).cursors.get(`${process} ${id}`);

function observe(context: Context, { type, f, process, value }: Op): void {
  if (type === 'invoke' || process === 'nemesis') return;
  const state = memory(context);
  if (f === 'change') {
    if (type !== 'ok') return;
    const { revision, changes } = value as ChangeRequest & { readonly revision: number };
    state.hasWrittenAll ||= changes.length === keys.length;
    state.latest = Math.max(state.latest, revision);
    if (changes.some(([, written]) => written === null)) state.deleted = revision;
    return;
  }
  const { id } = value as WatchRequest | Polled;
  const cursor = cursorOf(context, process, id);
  if (type === 'ok' && f === 'watch') {
    const { key, from, revision } = value as WatchRequest & { readonly revision: number };
    state.cursors.set(`${process} ${id}`, { key, next: from ?? revision + 1, isOpen: true });
  } else if (cursor !== undefined) {
    const { responses = [], closed = type !== 'ok' } = value as Partial<Polled>;
    cursor.isOpen &&= !closed;
    for (const response of responses) {
      if ('compacted' in response) state.compacted = Math.max(state.compacted, response.compacted);
      cursor.next = Math.max(cursor.next, resumptionAfter(response));
    }
  }
}

function resumptionAfter(response: Polled['responses'][number]): number {
  if ('compacted' in response) return response.compacted;
  return ('progress' in response ? response.progress : (response.events.at(-1)?.[0] ?? 0)) + 1;
}

function write(context: Context): OpDraft {
  const random = context.stream(stream);
  const chosen = random.shuffle(keys).slice(0, random.pick([1, 1, 1, 2, 3]));
  const changes = chosen.map((key): Change => [key, random.chance(2, 5) ? null : nextValue(context)]);
  return { f: 'change', value: { changes } };
}

/** Writes every key, so that every watch gets an event that reveals an earlier gap. */
const writeAll = (context: Context): OpDraft => ({
  f: 'change',
  value: { changes: keys.map((key) => [key, nextValue(context)]) },
});

function watchOrPoll(context: Context, process: Process): OpDraft {
  const random = context.stream(stream);
  const id = random.pick(ids);
  const cursor = cursorOf(context, process, id);
  if (cursor?.isOpen && (id === lastingId || random.chance(3, 4))) return { f: 'poll', value: { id } };
  if (cursor !== undefined && (id === lastingId || random.chance(1, cursor.isOpen ? 5 : 2)))
    return { f: 'watch', value: { id, key: cursor.key, from: cursor.next } };
  if (id === lastingId) return { f: 'watch', value: { id, key: null, from: null } };
  const { latest, deleted, compacted } = memory(context);
  const past = Math.max(1, latest - random.below(random.pick([10, pastMax])));
  const atCompaction = Math.max(compacted - random.below(2), latest - pastMax, 1);
  const from = random.pick([null, past, past, deleted, atCompaction, latest + random.between(1, futureMax)]);
  return { f: 'watch', value: { id, key: random.chance(1, 4) ? random.pick(keys) : null, from } };
}

/** @param writers the number of threads that write. If there is no other thread, they also watch. */
function load(writers: number, hasWatchers: boolean): Generator {
  return gen.ignoringEvents((context, self) => {
    if (context.free.length === 0) return ['pending', self];
    const random = context.stream(stream);
    const thread = random.pick(context.free);
    const process = context.process(thread);
    const isWrite = hasWatchers ? (thread as number) < writers : random.chance(1, 2);
    return [{ ...(isWrite ? write(context) : watchOrPoll(context, process)), process }, self];
  });
}

/** Makes one thread wait until each of its open watches, from `ids[index]` on, has delivered the last write. */
function catchUp(index: number): Generator {
  return gen.ignoringEvents((context, self) => {
    const id = ids[index];
    if (id === undefined) return null;
    if (context.free.length === 0) return ['pending', self];
    const { latest: until } = memory(context);
    const cursor = cursorOf(context, context.process(context.free[0]!), id);
    const rest = catchUp(index + 1);
    if (!cursor?.isOpen || cursor.next > until) return rest.op(context);
    return [{ f: 'poll', value: { id, until }, timeoutMs: catchUpMs }, rest];
  });
}

export const watchWorkload: Workload = {
  name: 'watch',
  summary:
    'Puts and deletes keys while watching them from past, current, and future revisions. Checks that events are ordered, unique, and complete.',
  service: 'watch',
  keepsToNode: true,
  create({ spec: { concurrency } }) {
    const writers = Math.max(1, Math.floor(concurrency / 2));
    const watchFromPast = gen.each((context) => ({
      f: 'watch',
      value: { id: 1, key: null, from: Math.max(memory(context).compacted, memory(context).latest - pastMax) },
    }));
    const lastEvents = gen.phases(
      gen.untilOk(gen.limit(3, gen.each(writeAll))),
      gen.eachThread(gen.sequence(catchUp(0), gen.limit(1, watchFromPast), catchUp(0))),
    );
    return {
      generator: load(writers, concurrency > 1),
      watch: observe,
      probes: [{ f: 'change', generator: gen.each(write) }],
      // A target without `settled` repeats the final reads until two rounds agree, so later rounds are empty.
      finalReads: gen.ignoringEvents((context) => (memory(context).hasWrittenAll ? null : lastEvents.op(context))),
      checkers: [watch],
    };
  },
};
