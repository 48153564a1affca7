/** Checks the fields `PrevValue` and `IsCreate` of etcd's watch events. A compaction removes `PrevValue`. */
import { type EtcdEvent, type EtcdValue, valueText } from '../../../history/formats/etcd/messages.ts';
import type { Value } from '../../../history/value.ts';
import { firstIndexFrom, type KnownChanges, keyTopic, type WatchEvent, type Write } from './streams.ts';

export function storedValueOf(stored: EtcdValue | undefined): string {
  const text = valueText(stored);
  return text.startsWith('"') ? (stored?.Value ?? '') : text;
}

type Field = 'PrevValue' | 'IsCreate';

/** Returns the field that contradicts the key's previous event. `IsCreate` is undefined if it was not recorded. */
export function contradictedField(
  before: WatchEvent,
  { PrevValue }: EtcdEvent,
  isCreate: boolean | undefined,
): Field | undefined {
  const isSame = PrevValue?.ModRevision === before.revision && storedValueOf(PrevValue.Value) === before.value;
  if (PrevValue !== undefined && !isSame) return 'PrevValue';
  return isCreate === (before.value !== null) ? 'IsCreate' : undefined;
}

export type FirstEvents = ReturnType<typeof firstEvents>;

/**
 * Checks a watch's first event of a key against the writes. Those of unknown outcome may have filled any other revision.
 */
export function firstEvents(
  known: KnownChanges,
  writes: readonly Write[],
  leased: ReadonlySet<Value>,
  firstRevision: number,
) {
  /** For each key, the values that writes of unknown outcome may have given it. Null is a delete. */
  const attemptsByKey = new Map<Value, Set<Value>>();
  const acknowledged: readonly { readonly revision: number }[] = known.revisions.filter(
    ({ candidates }) => candidates === undefined,
  );
  for (const { key, value } of writes.flatMap(({ revision, changes }) => (revision === undefined ? changes : [])))
    attemptsByKey.set(key, (attemptsByKey.get(key) ?? new Set<Value>()).add(value));
  return { check };

  /** Returns the wrong field, and the last known change of the key if there is one. */
  function check(
    { key, revision }: WatchEvent,
    event: EtcdEvent,
    isCreate: boolean | undefined,
  ): readonly [Field | undefined, WatchEvent | undefined] {
    const changes = known.byTopic.get(keyTopic(key)) ?? [];
    const index = firstIndexFrom(changes, revision);
    const before = changes[index - 1];
    // The order of two changes within one revision is not known.
    const isAmbiguous =
      changes[index + 1]?.revision === revision || (before && changes[index - 2]?.revision === before.revision);
    if (isAmbiguous || (before === undefined && firstRevision > 1)) return [undefined, before];
    const last = before ?? { key, value: null, revision: 1 };
    const attempts = attemptsByKey.get(key);
    const { PrevValue } = event;
    const previous = PrevValue?.ModRevision ?? 0;
    if (PrevValue !== undefined && previous > last.revision) {
      const isPossible =
        previous < revision && hasGap(previous, previous + 1) && attempts?.has(storedValueOf(PrevValue.Value));
      return [isPossible ? (isCreate ? 'IsCreate' : undefined) : 'PrevValue', before];
    }
    const mayHaveFlipped = last.value === null ? attempts !== undefined : attempts?.has(null) || leased.has(key);
    const isExcused = PrevValue === undefined && mayHaveFlipped && hasGap(last.revision + 1, revision);
    return [isExcused ? undefined : contradictedField(last, event, isCreate), before];
  }

  /** Whether no write was acknowledged for some revision in [from, to). */
  function hasGap(from: number, to: number): boolean {
    return firstIndexFrom(acknowledged, to) - firstIndexFrom(acknowledged, from) < to - from;
  }
}
