/** Generates histories of appendable strings on many keys, as in Porcupine's tests. */
import { randomStream } from '../../harness/random.ts';
import type { History } from '../../history/history.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';

const clients = 5;
const opsPerKey = 20;
/** The size of the sliding window of keys from which clients choose. */
const activeKeys = 5;
const nsPerLine = 100_000;

interface Invocation {
  readonly f: 'get' | 'append';
  readonly key: number;
  readonly value: string | null;
}

/** Generates a valid history deterministically. Each op takes effect when it completes. */
export function stringHistory(ops: number): History {
  const random = randomStream(1, 'keyed strings');
  const builder = new HistoryBuilder();
  const strings = new Map<number, string>();
  const pending = new Map<number, Invocation>();
  for (let invoked = 0; invoked < ops || pending.size > 0; ) {
    const process = random.below(clients);
    const time = builder.length * nsPerLine;
    const op = pending.get(process);
    if (op !== undefined) {
      const string = (strings.get(op.key) ?? '') + (op.value ?? '');
      strings.set(op.key, string);
      builder.push({ time, process, type: 'ok', ...op, value: op.value ?? string });
      pending.delete(process);
    } else if (invoked < ops) {
      const key = Math.min(ops / opsPerKey - activeKeys, Math.floor(invoked / opsPerKey)) + random.below(activeKeys);
      const value = random.below(2) === 0 ? null : `x ${process} ${invoked} y`;
      const invocation = { f: value === null ? 'get' : 'append', key, value } as const;
      builder.push({ time, process, type: 'invoke', ...invocation });
      pending.set(process, invocation);
      invoked++;
    }
  }
  return builder.build();
}
