/**
 * `seq-kv`: a store that is sequentially consistent, and no more. All writes have one order, and no client goes back in
 * it; but a client may see any of the last states that it has not passed yet. A write that changes nothing there has its
 * place there, too.
 */
import { valuesEqual } from '../../history/value.ts';
import type { Json } from '../../protocol/message.ts';
import { isKeyValueRequest, keyOf, keyValueStep } from './key-value.ts';
import { answered, type ProvidedService, unsupported } from './service.ts';

/** How many states can be seen, the newest included. */
const statesMax = 32;

/** A value, and the number of the state in which it came. */
type Version = readonly [state: number, value: Json];

export function seqKv(): ProvidedService {
  /** By key, its versions, oldest first: the last one that has left all states that can be seen, and the later ones. */
  const versions = new Map<string, Version[]>();
  /** By client, the state up to which it has come. */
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
      // It would change the past: the newest state decides.
      const now = keyValueStep(request, valueIn(key, last));
      if (now.written !== undefined) write(key, now.written);
      seen.set(client, last);
      return answered(request, now.answer);
    },
  };
}
