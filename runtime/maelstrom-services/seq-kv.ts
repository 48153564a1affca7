/**
 * `seq-kv`: a store that is only sequentially consistent. Writes are totally ordered and no client moves backwards in
 * that order, but a client may observe any recent state at or after the last one it saw. A write that would not change
 * the observed state is ordered at that state too.
 */
import { valuesEqual } from '../../history/value.ts';
import type { Json } from '../../node-contract/message.ts';
import { isKeyValueRequest, keyOf, keyValueStep } from './key-value.ts';
import { type ProvidedService, replyWith, unsupported } from './service.ts';

/** The number of recent states that clients can observe, including the latest. */
const statesMax = 32;

/** A value and the number of the state that introduced it. */
type Version = readonly [state: number, value: Json];

export function seqKv(): ProvidedService {
  /** Each key's versions, oldest first. Only those that an observable state can contain are kept. */
  const versions = new Map<string, Version[]>();
  /** The latest state that each client has observed. */
  const seen = new Map<string, number>();
  let latestState = 0;

  const valueIn = (key: string, state: number): Json | undefined =>
    versions.get(key)?.findLast(([from]) => from <= state)?.[1];

  const write = (key: string, value: Json): void => {
    latestState++;
    const known = versions.get(key) ?? [];
    const firstNeeded = Math.max(
      0,
      known.findLastIndex(([from]) => from <= latestState - statesMax + 1),
    );
    versions.set(key, [...known.slice(firstNeeded), [latestState, value]]);
  };

  return {
    answer(client, request, random) {
      if (!isKeyValueRequest(request)) return unsupported('seq-kv', request);
      const key = keyOf(request);
      const oldest = Math.max(seen.get(client) ?? 0, latestState - statesMax + 1, 0);
      const state = random.between(oldest, latestState);
      const before = valueIn(key, state);
      const { answer, written } = keyValueStep(request, before);
      if (written === undefined || (before !== undefined && valuesEqual(before, written))) {
        seen.set(client, state);
        return replyWith(request, answer);
      }
      // The request would change a past state, so evaluate it against the latest one instead.
      const latest = keyValueStep(request, valueIn(key, latestState));
      if (latest.written !== undefined) write(key, latest.written);
      seen.set(client, latestState);
      return replyWith(request, latest.answer);
    },
  };
}
