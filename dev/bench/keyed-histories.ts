/**
 * Histories of many objects, each under a key, for measuring checkers: registers, or strings that are appended to, as
 * in Porcupine's tests.
 */
import { randomStream } from '../../harness/random.ts';
import { type History, HistoryBuilder } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';

export interface KeyedShape {
  readonly kind: 'registers' | 'strings';
  readonly clients: number;
  readonly keys: number;
  readonly opsPerKey: number;
  /** How many keys clients draw from at a time; then they move on to others. */
  readonly keysAtOnce: number;
  /** One key in this many has a read of the value before its last change; 0: none has. */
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

/** Each op takes effect when it returns. The same shape gives the same history. */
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
