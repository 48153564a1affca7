/**
 * `seq-kv`: a store that is only sequentially consistent. Writes are totally ordered and no client moves backwards in
 * that order, but a client may observe any recent state at or after the last one it saw. A write that would not change
 * the observed state is ordered at that state too.
 */
import { valuesEqual } from '../../history/value.ts';
import type { Json } from '../../node-contract/message.ts';
import { isKeyValueRequest, keyOf, keyValueStep } from './key-value.ts';
import { answered, type ProvidedService, unsupported } from './service.ts';

/** The number of recent states that clients can observe, including the latest. */
const statesMax = 32;

/** A value and the number of the state that introduced it. */
type Version = readonly [state: number, value: Json];

export function seqKv(): ProvidedService {
  /** Each key's versions, oldest first. Only those that an observable state can contain are kept. */
  const versions = new Map<string, Version[]>();
  /** The latest state that each client has observed. */
  const seen = new Map<string, number>();
  let last = 0;

  const valueIn = (key: string, state: number): Json | undefined =>
    versions.get(key)?.findLast(([from]) => from <= state)?.[1];

  const write = (key: string, value: Json): void => {
    last++;
    const known = versions.get(key) ?? [];
    const firstNeeded = Math.max(
      0,
      known.findLastIndex(([from]) => from <= last - statesMax + 1),
    );
    versions.set(key, [...known.slice(firstNeeded), [last, value]]);
  };

  return {
    answer(client, request, random) {
      if (!isKeyValueRequest(request)) return unsupported('seq-kv', request);
      const key = keyOf(request);
      const oldest = Math.max(seen.get(client) ?? 0, last - statesMax + 1, 0);
      const state = random.between(oldest, last);
      const before = valueIn(key, state);
      const { answer, written } = keyValueStep(request, before);
      if (written === undefined || (before !== undefined && valuesEqual(before, written))) {
        seen.set(client, state);
        return answered(request, answer);
      }
      // The request would change a past state, so evaluate it against the latest one instead.
      const now = keyValueStep(request, valueIn(key, last));
      if (now.written !== undefined) write(key, now.written);
      seen.set(client, last);
      return answered(request, now.answer);
    },
  };
}
