/** Maps the op names that databases and clients use to those of ftest's workloads. */
import { isBankHistory } from '../checkers/properties/bank.ts';
import type { Gap } from '../history/gaps.ts';
import { type History, okCode } from '../history/history.ts';
import { fsOf } from '../history/invoked-fs.ts';
import { isArray } from '../history/value.ts';

/** For each type of object, the canonical op names and their synonyms. */
const synonymTables: readonly Readonly<Record<string, readonly string[]>>[] = [
  {
    read: ['get', 'load', 'fetch', 'r', 'select'],
    write: ['set', 'store', 'put', 'update', 'w', 'assign'],
    cas: ['compareandset', 'compareandswap', 'compareexchange', 'compareandexchange', 'cmpxchg', 'testandset', 'setif'],
  },
  {
    read: ['get', 'load', 'fetch', 'r', 'value'],
    add: ['plus'],
    inc: ['incr', 'incrby', 'increment'],
    dec: ['decr', 'decrby', 'decrement'],
  },
  {
    read: ['get', 'list', 'members', 'smembers', 'all', 'getall', 'elements', 'readall'],
    add: ['insert', 'sadd', 'broadcast'],
    remove: ['delete', 'del', 'srem', 'discard'],
    contains: ['has', 'exists', 'ismember', 'sismember', 'includes'],
  },
  {
    enqueue: ['enq', 'offer', 'produce', 'publish', 'send', 'put'],
    dequeue: ['deq', 'poll', 'consume', 'receive', 'take', 'fetch', 'nextmessage'],
  },
  { acquire: ['obtain', 'trylock', 'tryacquire', 'lock'], release: ['unlock', 'free'] },
  { get: ['read', 'load', 'fetch'], put: ['set', 'write', 'store'], append: ['concat'] },
];

const normalizeName = (name: string): string => name.toLowerCase().replace(/[\s_-]+/g, '');

/** Matches the normalized name of a final op, such as `final-read`, `read-final`, or `strong-read`. */
const finalName = /^(?:final(.+)|(.+)final|strong(read))$/;

/**
 * Renames synonyms such as `GET`, `set`, and `compareAndSet` to the names that workloads use, and adds a note that
 * lists them. An op such as `final-read` becomes a `read` with the extra field `final?`. `workloadFs` lists the ops of each
 * candidate workload.
 */
export function withKnownOps(recorded: History, workloadFs: readonly (readonly string[])[]): History {
  const isKnown = (names: readonly string[]): boolean =>
    workloadFs.some((fs) => fs.length === 0 || names.every((name) => fs.includes(name)));
  if (fsOf(recorded).length === 0 || isKnown(fsOf(recorded))) return recorded;
  const renamed = renamedTo(recorded, workloadFs, isKnown);
  if (renamed !== undefined || !recorded.fNames.includes('crash')) return renamed ?? recorded;
  return renamedTo(withoutCrashes(recorded), workloadFs, isKnown) ?? recorded;
}

/** Returns undefined if no family of names turns the ops into those of a workload. */
function renamedTo(
  history: History,
  workloadFs: readonly (readonly string[])[],
  isKnown: (names: readonly string[]) => boolean,
): History | undefined {
  const fs = fsOf(history);
  const canonical = new Map(workloadFs.flat().map((name) => [normalizeName(name), name]));
  const baseOf = (f: string): string =>
    (canonical.has(normalizeName(f)) ? undefined : finalName.exec(normalizeName(f))?.slice(1).find(Boolean)) ?? f;
  const finalFs = fs.filter((f) => baseOf(f) !== f);
  if (isBankHistory(history)) return history;
  for (const synonyms of [{}, ...synonymTables]) {
    const names = fs.map((f) => {
      const name = canonicalNameOf(synonyms, baseOf(f), canonical) ?? f;
      return name === 'dequeue' && f !== name && returnsBatches(history, f) ? 'drain' : name;
    });
    if (!isKnown(names)) continue;
    const renamed = new Map(fs.flatMap((f, i) => (f === names[i] ? [] : [[f, names[i]!] as const])));
    const notes = [...renamed]
      .filter(([f, name]) => normalizeName(f) !== normalizeName(name))
      .map(([f, name]) => `${f} was read as ${finalFs.includes(f) ? 'a final ' : ''}${name}`);
    const batchFs = fs.filter((f) => renamed.get(f) === 'drain' && normalizeName(baseOf(f)) !== 'drain');
    const revised = withFinalFlags(history, finalFs).withGaps(batchGaps(history, batchFs)).renamed(renamed);
    return notes.length === 0 ? revised : revised.revised({ notes: [...history.notes, notes.join(', ')] });
  }
  return undefined;
}

function withFinalFlags(history: History, fs: readonly string[]): History {
  if (fs.length === 0) return history;
  const lines = [...history.fIds.keys()].filter((line) => history.isClient(line) && fs.includes(history.f(line)));
  return history.withExtra(lines, { 'final?': true });
}

/** Turns `crash` ops into non-client ops. Jepsen tests use them to make a client reconnect, and they touch no data. */
function withoutCrashes(history: History): History {
  const crash = history.fNames.indexOf('crash');
  const processNames = [...history.processNames, 'crash'];
  return history.revised({
    processNames,
    processes: history.processes.map((process, line) =>
      history.fIds[line] === crash ? -processNames.length : process,
    ),
  });
}

/** Returns the ok completions of the ops named in `fs`, in invocation order. */
const completionsOf = (history: History, fs: readonly string[]): readonly number[] =>
  Array.from(history.clientInvocations(), (line) => history.completionOf(line)).filter(
    (line) => history.types[line] === okCode && fs.includes(history.f(line)),
  );

/** Whether `f` returns batches of messages: it returns lists, and no other op sends a list. */
const returnsBatches = (history: History, f: string): boolean =>
  completionsOf(history, [f]).some((line) => isArray(history.value(line))) &&
  !history.clientInvocations().some((line) => history.f(line) !== f && isArray(history.value(line)));

/** Reports a gap if the last batch was not empty, because only an empty batch proves that the queue was drained. */
function batchGaps(history: History, fs: readonly string[]): readonly Gap[] {
  const last = completionsOf(history, fs).at(-1);
  const batch = last === undefined ? [] : history.value(last);
  if (!isArray(batch) || batch.length === 0) return [];
  const reason = `the last ${history.f(last!)} (line ${history.line(last!)}) returned messages, so more may be left: repeat it until it returns none`;
  return [{ blocks: 'invalid', reason }];
}

function canonicalNameOf(
  synonyms: Readonly<Record<string, readonly string[]>>,
  f: string,
  canonical: ReadonlyMap<string, string>,
): string | undefined {
  const name = normalizeName(f);
  const canonicalName = Object.keys(synonyms).find((each) => each === name || synonyms[each]!.includes(name));
  return canonicalName ?? canonical.get(name);
}
