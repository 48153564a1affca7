/**
 * Generates multi-key histories for benchmarks. Each key holds a register or, as in Porcupine's tests, an appendable
 * string.
 */
import { randomStream } from '../../harness/random.ts';
import type { History } from '../../history/history.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import type { Value } from '../../history/value.ts';

export interface KeyedShape {
  readonly kind: 'registers' | 'strings';
  readonly clients: number;
  readonly keys: number;
  readonly opsPerKey: number;
  /** The size of the sliding window of keys from which clients choose. */
  readonly keysAtOnce: number;
  /** Reads of every nth key return the value before the latest write. 0 disables stale reads. */
  readonly staleEvery: number;
  readonly seed: number;
}

interface Pending {
  readonly f: string;
  readonly key: number;
  readonly input: Value;
  output: Value;
}

const nsPerLine = 100_000;

/** Generates a history deterministically. Each op takes effect when it completes. */
export function generateKeyedHistory({
  kind,
  clients,
  keys,
  opsPerKey,
  keysAtOnce,
  staleEvery,
  seed,
}: KeyedShape): History {
  const random = randomStream(seed, `keyed ${kind}`);
  const builder = new HistoryBuilder();
  const [readName, writeName] = kind === 'registers' ? ['read', 'write'] : ['get', 'append'];
  const start: Value = kind === 'registers' ? null : '';
  const now = new Map<number, Value>();
  const before = new Map<number, Value>();
  const pending: (Pending | undefined)[] = Array.from({ length: clients }, () => undefined);
  const all = keys * opsPerKey;
  let line = 0;
  let invoked = 0;
  let returned = 0;
  const push = (process: number, type: 'invoke' | 'ok', { f, key }: Pending, value: Value): void => {
    builder.push({ time: line++ * nsPerLine, process, type, f, key, value });
  };
  while (returned < all) {
    const client = random.below(clients);
    const op = pending[client];
    if (op === undefined) {
      if (invoked === all) continue;
      const key = Math.min(keys - keysAtOnce, Math.floor(invoked / opsPerKey)) + random.below(keysAtOnce);
      const isRead = random.below(2) === 0;
      const fresh: Value = kind === 'registers' ? invoked : `x ${client} ${invoked} y`;
      const begun: Pending = { f: isRead ? readName! : writeName!, key, input: isRead ? null : fresh, output: null };
      pending[client] = begun;
      push(client, 'invoke', begun, begun.input);
      invoked++;
      continue;
    }
    const { f, key, input } = op;
    const held = now.get(key) ?? start;
    if (f === readName) {
      const isStale = staleEvery > 0 && key % staleEvery === 0 && before.has(key);
      push(client, 'ok', op, isStale ? before.get(key)! : held);
    } else {
      before.set(key, held);
      now.set(key, kind === 'registers' ? input : `${held as string}${input as string}`);
      push(client, 'ok', op, input);
    }
    pending[client] = undefined;
    returned++;
  }
  return builder.build();
}
